package io.mooring.registry.web;

import io.mooring.eventloop.Loop;
import io.mooring.service.call.Credentials;
import io.mooring.service.call.PasswordLogins;
import io.vertx.core.Future;
import org.jspecify.annotations.Nullable;

/** What a request proves its user with, as it was sent and not yet checked. */
public final class Login {

  /** The login of a request without a password or a token. */
  public static final Login NONE = new Login(null, null);

  private final @Nullable String userAndPassword;
  private final @Nullable String token;

  private Login(@Nullable String userAndPassword, @Nullable String token) {
    this.userAndPassword = userAndPassword;
    this.token = token;
  }

  /** Returns the login for {@code user:password}; {@link #NONE} for null. */
  public static Login password(@Nullable String userAndPassword) {
    return userAndPassword == null ? NONE : new Login(userAndPassword, null);
  }

  /** Reads a header {@code Authorization}; {@link #NONE} unless it has the scheme Basic. */
  public static Login basic(@Nullable String authorization) {
    return password(PasswordLogins.ofBasic(authorization));
  }

  /** Returns the login for a token of Auth.Authenticate; {@link #NONE} for null. */
  public static Login token(@Nullable String token) {
    return token == null ? NONE : new Login(null, token);
  }

  public boolean isNone() {
    return userAndPassword == null && token == null;
  }

  /** Returns the name that comes with a password; empty without one. */
  String user() {
    return userAndPassword == null ? "" : userAndPassword.split(":", 2)[0];
  }

  /** Checks a password. A token is passed on, since the access control checks it. */
  Future<Credentials> check(PasswordLogins passwords, Loop loop, long deadlineNs) {
    // As in the gateway, a certificate is no user: a browser sends it for the pages of any site.
    return token == null
        ? passwords.check(loop, deadlineNs, userAndPassword)
        : Future.succeededFuture(Credentials.of(token, null));
  }
}
