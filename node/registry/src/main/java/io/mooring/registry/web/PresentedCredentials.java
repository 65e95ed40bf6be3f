package io.mooring.registry.web;

import io.mooring.eventloop.Loop;
import io.mooring.service.call.CredentialCache;
import io.mooring.service.call.Credentials;
import io.vertx.core.Future;
import org.jspecify.annotations.Nullable;

/** The credentials that a request presents, before they have been verified. */
public final class PresentedCredentials {

  /** Represents a request with neither a password nor a token. */
  public static final PresentedCredentials NONE = new PresentedCredentials(null, null);

  private final @Nullable String userAndPassword;
  private final @Nullable String token;

  private PresentedCredentials(@Nullable String userAndPassword, @Nullable String token) {
    this.userAndPassword = userAndPassword;
    this.token = token;
  }

  /** Wraps {@code user:password}. Returns {@link #NONE} for null. */
  public static PresentedCredentials password(@Nullable String userAndPassword) {
    return userAndPassword == null ? NONE : new PresentedCredentials(userAndPassword, null);
  }

  /**
   * Parses an {@code Authorization} header. Returns {@link #NONE} unless it uses the Basic scheme.
   */
  public static PresentedCredentials basic(@Nullable String authorization) {
    return password(CredentialCache.parseBasicAuth(authorization));
  }

  /** Wraps a token issued by Auth.Authenticate. Returns {@link #NONE} for null. */
  public static PresentedCredentials token(@Nullable String token) {
    return token == null ? NONE : new PresentedCredentials(null, token);
  }

  public boolean isNone() {
    return userAndPassword == null && token == null;
  }

  /**
   * Returns the user name that accompanies the password, or an empty string if there is no
   * password.
   */
  String user() {
    return userAndPassword == null ? "" : userAndPassword.split(":", 2)[0];
  }

  /** Verifies a password. A token is passed through, because access control verifies it later. */
  Future<Credentials> verify(CredentialCache passwords, Loop loop, long deadlineNs) {
    // As in the JSON gateway, a client certificate does not identify a user, because a browser
    // would present it on behalf of any website.
    return token == null
        ? passwords.check(loop, deadlineNs, userAndPassword)
        : Future.succeededFuture(Credentials.of(token, null));
  }
}
