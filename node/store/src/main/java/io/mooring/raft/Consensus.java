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
 * Writes and reads through consensus, for services and background tasks. Callable from any loop.
 * Futures complete on the loop that the caller passes, and fail with {@link
 * io.mooring.api.error.EtcdException}. A write that timed out may still be committed.
 */
public interface Consensus extends Proposals {

  /** The {@link #stateAgeNs} of a state that is not known to have ever been up to date. */
  long UNKNOWN_AGE = Long.MAX_VALUE;

  /**
   * Proposes a client's command, and times its stages. If the client abandons the command before it
   * has been appended or forwarded, the command is dropped and the future fails with "request
   * canceled".
   *
   * @param write receives the timings, which may be read once the future has completed
   */
  Future<Outcome> propose(Loop loop, Command command, long deadlineNs, ClientWrite write);

  /**
   * Proposes a command that was checked against a {@link #view} that may be stale.
   *
   * @param write null for a command issued by the member itself
   * @return a future that fails with {@link StaleViewException} unless the leader finds the limit
   *     satisfied
   */
  Future<Outcome> propose(
      Loop loop, Command command, long deadlineNs, @Nullable ClientWrite write, LagLimit lagLimit);

  /**
   * Whether client writes are currently rejected because too many committed entries are waiting to
   * be applied on this member. Never blocks.
   */
  boolean isBacklogged();

  /**
   * Performs a linearizable read.
   *
   * @return a view that contains every write acknowledged by any member before this call
   */
  Future<View> linearizable(Loop loop, long deadlineNs);

  /**
   * Like {@link #linearizable}, but need not wait for the state machine. Only for the leader.
   *
   * @return the encoded commands that may be committed but have not been applied. Together with
   *     {@link #view}, they contain every write acknowledged by any member before this call
   */
  Future<List<byte[]>> unappliedCommands(Loop loop, long deadlineNs);

  /**
   * Like the other overload, but for requests that a follower has forwarded, and without a round of
   * heartbeats.
   *
   * @param term the follower's term, read from its {@link #status} after the requests arrived there
   * @return null if the follower's message is not enough to confirm this leader, or if there are
   *     too many commands to search; never fails
   */
  Future<@Nullable List<byte[]>> unappliedCommands(Loop loop, long followerId, long term);

  /** Returns this member's latest view. Never blocks. */
  View view();

  /**
   * Returns this member's term, leader and log positions. A new term appears here before this
   * member votes or acknowledges an entry in it. Never blocks.
   */
  RaftStatus status();

  /**
   * Returns how long this member has been without a known leader. The result is 0 if and only if it
   * knows one. Never blocks.
   */
  long leaderlessNs();

  /**
   * Returns the age of this member's state if it is lagging, and otherwise 0. A member is lagging
   * when it has failed for several seconds to apply what the leader has applied, even though it may
   * know the leader. Never blocks.
   */
  long lagNs();

  /**
   * Returns the time since this member's state was last known to include everything that the leader
   * had applied, or {@link #UNKNOWN_AGE}. A healthy member checks about once a second. Never
   * blocks.
   */
  long stateAgeNs();
}
