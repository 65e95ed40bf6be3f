package io.mooring.service.call;

import io.mooring.machine.auth.AuthTable;
import io.mooring.machine.auth.Caller;
import org.jspecify.annotations.Nullable;

/**
 * What a call brings along to prove its user. {@link AccessControl} looks at the first part that is
 * not null.
 *
 * @param caller the user as another member has authenticated it, for a call that this member
 *     forwards
 * @param token the token as sent, without {@code Bearer }
 * @param certificateName the common name of the client's verified certificate. Only set with {@code
 *     --client-cert-auth}, and never for calls through the JSON gateway
 * @param password sent with the request, by a program that cannot renew a token
 */
public record Credentials(
    @Nullable Caller caller,
    @Nullable String token,
    @Nullable String certificateName,
    PasswordLogins.@Nullable Password password) {

  /** Leaves out the token, with which anyone could act as its user. */
  @Override
  public String toString() {
    return "Credentials[" + caller + ", " + certificateName + (token == null ? "]" : ", a token]");
  }

  /** A call without credentials. */
  public static final Credentials NONE = new Credentials(null, null, null, null);

  /** The member itself, which acts as root however the users change. */
  public static final Credentials MEMBER = of(Caller.timeless(AuthTable.ROOT));

  /** Returns the credentials that a client has sent. */
  public static Credentials of(@Nullable String token, @Nullable String certificateName) {
    return token == null && certificateName == null
        ? NONE
        : new Credentials(null, token, certificateName, null);
  }

  /** Returns the credentials of a call from another member. */
  public static Credentials of(Caller caller) {
    return new Credentials(caller, null, null, null);
  }
}
