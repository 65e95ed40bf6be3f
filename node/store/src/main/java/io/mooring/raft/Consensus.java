package io.mooring.raft;

import io.mooring.api.internalpb.Command;
import io.mooring.eventloop.Loop;
import io.mooring.machine.Outcome;
import io.mooring.machine.View;
import io.mooring.raft.core.LagLimit;
import io.vertx.core.Future;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Writes and reads through consensus, for services and background tasks. Any loop may call; futures
 * resume on the loop that is passed. They fail with {@link io.mooring.api.error.EtcdException}; a
 * write that timed out may still be committed.
 */
public interface Consensus extends Proposals {

  /**
   * Proposes the command of a client, and measures its stages. If the client abandons it before it
   * has left this member, it is dropped, and the future fails with "request canceled".
   *
   * @param write its times are readable once the future has completed
   */
  Future<Outcome> propose(Loop loop, Command command, long deadlineNs, ClientWrite write);

  /**
   * Proposes a command that was checked against a {@link #view} that may be stale.
   *
   * @param write null for a command of the member itself
   * @return fails with {@link StaleViewException} unless the leader finds the limit satisfied
   */
  Future<Outcome> propose(
      Loop loop, Command command, long deadlineNs, @Nullable ClientWrite write, LagLimit lagLimit);

  /**
   * Whether writes of clients are refused for now because this member has applied too little of
   * what is committed. Never blocks.
   */
  boolean backlogged();

  /**
   * Reads with linearizable consistency.
   *
   * @return a view that contains every write acknowledged by any member before this call
   */
  Future<View> linearizable(Loop loop, long deadlineNs);

  /**
   * Like {@link #linearizable}, but need not wait for the machine. For the leader only.
   *
   * @return the encoded commands that may be committed but are not applied; with {@link #view} they
   *     contain every write acknowledged by any member before this call
   */
  Future<List<byte[]>> unappliedCommands(Loop loop, long deadlineNs);

  /**
   * Like {@link #unappliedCommands}, for requests that a follower has forwarded, and without a
   * round of heartbeats.
   *
   * @param term the follower's, read from its {@link #status} after the requests arrived there
   * @return null if the follower's message is not enough to confirm this leader, or if there are
   *     too many commands to search; never fails
   */
  Future<@Nullable List<byte[]>> unappliedCommands(Loop loop, long followerId, long term);

  /** The newest view of this member. Never blocks. */
  View view();

  /**
   * Term, leader and log positions of this member. A new term appears here before this member votes
   * or acknowledges an entry in it. Never blocks.
   */
  RaftStatus status();

  /** For how long this member has known no leader; 0 exactly while it knows one. Never blocks. */
  long leaderlessNs();

  /**
   * The age of this member's state while it lags: it has failed for several seconds to apply what
   * the leader has applied, although it may know a leader. Otherwise 0. Never blocks.
   */
  long lagNs();
}
