package io.mooring.machine.auth;

import io.mooring.api.internalpb.Command;

/**
 * The user that sent a request, as authenticated by the member that received it.
 *
 * @param user name; empty without authentication
 * @param authRevision revision of the auth table that was used for authentication, unsigned
 */
public record Caller(String user, long authRevision) {

  /** No user: the request had no token, or authentication is off. */
  public static final Caller ANONYMOUS = new Caller("", 0);

  /** Returns a caller whose login no change of the users outdates. Its permissions still apply. */
  public static Caller timeless(String user) {
    return new Caller(user, -1);
  }

  /** Returns the caller of a command. */
  public static Caller of(Command command) {
    return command.getUser().isEmpty() && command.getAuthRevision() == 0
        ? ANONYMOUS
        : new Caller(command.getUser(), command.getAuthRevision());
  }
}
