package io.mooring.service.call;

import io.mooring.machine.auth.AuthTable;
import io.mooring.machine.auth.Caller;
import org.jspecify.annotations.Nullable;

/**
 * The credentials that a call presents. {@link AccessControl} uses the first non-null one of {@code
 * caller}, {@code token}, {@code password} and {@code certificateName}.
 *
 * @param caller a user that is already authenticated, for example by the member that forwarded the
 *     call
 * @param token the token as sent, without the {@code Bearer } prefix
 * @param certificateName the common name in the client's verified certificate. Set only with {@code
 *     --client-cert-auth}, and never for calls through the JSON gateway
 * @param password a password sent with the request, by a client that cannot refresh a token
 */
public record Credentials(
    @Nullable Caller caller,
    @Nullable String token,
    @Nullable String certificateName,
    CredentialCache.@Nullable Password password) {

  /** Omits the token, which would let anyone impersonate its user. */
  @Override
  public String toString() {
    return "Credentials[" + caller + ", " + certificateName + (token == null ? "]" : ", a token]");
  }

  /** No credentials. */
  public static final Credentials NONE = new Credentials(null, null, null, null);

  /** The member itself, which acts as root regardless of changes to users and roles. */
  public static final Credentials MEMBER = of(Caller.neverOutdated(AuthTable.ROOT));

  /** Returns the credentials that a client has sent. */
  public static Credentials of(@Nullable String token, @Nullable String certificateName) {
    return token == null && certificateName == null
        ? NONE
        : new Credentials(null, token, certificateName, null);
  }

  /** Returns the credentials of an already authenticated user, as in a call from another member. */
  public static Credentials of(Caller caller) {
    return new Credentials(caller, null, null, null);
  }
}
