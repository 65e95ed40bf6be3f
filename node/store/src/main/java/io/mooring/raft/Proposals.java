package io.mooring.raft;

import io.mooring.api.internalpb.Command;
import io.mooring.eventloop.Loop;
import io.mooring.machine.Outcome;
import io.vertx.core.Future;

/**
 * Proposes commands. Implemented by {@link Consensus} itself, and by the admission control in front
 * of it.
 */
public interface Proposals {

  /**
   * Proposes a command.
   *
   * @param loop the caller's loop
   * @param deadlineNs on the caller's clock; the server's own timeout applies if it is sooner
   * @return the command's outcome, once this member has applied it
   */
  Future<Outcome> propose(Loop loop, Command command, long deadlineNs);
}
