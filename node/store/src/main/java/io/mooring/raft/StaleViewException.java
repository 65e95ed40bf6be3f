package io.mooring.raft;

import io.mooring.raft.core.LagLimit;

/** The leader rejected a command because its {@link LagLimit} was exceeded. Nothing was written. */
public final class StaleViewException extends RuntimeException {

  private static final long serialVersionUID = 1;

  public StaleViewException() {
    super("the view is too far behind the leader's log", null, false, false);
  }
}
