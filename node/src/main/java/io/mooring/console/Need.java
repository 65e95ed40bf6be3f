package io.mooring.console;

import io.mooring.machine.auth.Access;

/** The least that the caller of a route must have while authentication is on. */
enum Need {
  /** No credentials; but a token must be valid. */
  NOTHING(Access.Need.NOTHING),
  /** Any user. A route that reads keys has them checked, too. */
  USER(Access.Need.USER),
  /** A user with the role root. */
  ROOT(Access.Need.ROOT);

  private final Access.Need need;

  Need(Access.Need need) {
    this.need = need;
  }

  Access access() {
    return Access.need(need);
  }
}
