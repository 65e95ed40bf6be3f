package io.mooring.machine.auth;

import io.mooring.api.internalpb.Command;

/**
 * The user who sent a request, as authenticated by the member that received it.
 *
 * @param user the user name; empty if the request is unauthenticated
 * @param authRevision the auth revision at which the user was authenticated; unsigned
 */
public record Caller(String user, long authRevision) {

  /**
   * The caller of a request that had no credentials, or that was sent with authentication disabled.
   */
  public static final Caller ANONYMOUS = new Caller("", 0);

  /**
   * Returns a caller whose credentials never become outdated when users or roles change. Its
   * permissions are still checked.
   */
  public static Caller neverOutdated(String user) {
    return new Caller(user, -1);
  }

  /** Returns the caller of a command. */
  public static Caller of(Command command) {
    return command.getUser().isEmpty() && command.getAuthRevision() == 0
        ? ANONYMOUS
        : new Caller(command.getUser(), command.getAuthRevision());
  }
}
