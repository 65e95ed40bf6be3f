package io.mooring.client.internal;

import io.mooring.api.error.EtcdError;
import io.mooring.api.etcdserverpb.AuthenticateRequest;
import io.mooring.client.MooringException;
import io.mooring.client.MooringException.Reason;
import org.jspecify.annotations.Nullable;

/** Authenticates a {@link Transport}, and keeps its auth token. Confined to the event loop. */
final class Authenticator {

  private final Transport transport;
  private final ClientSettings settings;
  private @Nullable String token;
  private boolean authenticating;

  Authenticator(Transport transport, ClientSettings settings) {
    this.transport = transport;
    this.settings = settings;
    this.token = settings.user == null ? "" : null;
  }

  /**
   * Returns the token: null if the client must authenticate first, or "" if there is no user or
   * authentication is disabled.
   */
  @Nullable String token() {
    return token;
  }

  boolean isAuthenticating() {
    return authenticating;
  }

  /**
   * Discards a rejected token unless it has already been replaced. Returns whether a new token can
   * be obtained, which requires a configured user.
   */
  boolean discardToken(String rejected) {
    if (settings.user != null && rejected.equals(token)) {
      token = null;
    }
    return settings.user != null;
  }

  /**
   * Sends an authentication request unless one is in progress. Its result resumes or fails the
   * waiting calls. A member without a leader issues a token that only it accepts, which is enough
   * for serializable reads and is replaced like an expired one after a failover.
   */
  void authenticate() {
    if (authenticating || settings.user == null) {
      return;
    }
    authenticating = true;
    AuthenticateRequest request =
        AuthenticateRequest.newBuilder()
            .setName(settings.user)
            .setPassword(settings.password)
            .build();
    var _ =
        transport
            .callInternal(Call.of(Rpc.AUTHENTICATE, request).leaderOptional())
            .whenComplete((response, error) -> {
              authenticating = false;
              if (error == null || StatusException.is(error, EtcdError.AUTH_NOT_ENABLED)) {
                token = error == null ? response.getToken() : "";
              } else if (error instanceof MooringException failure
                  && (failure.reason() != Reason.UNAVAILABLE || settings.failFast)) {
                transport.failWaiting(failure);
              }
              transport.dispatchWaiting();
            });
  }
}
