package io.mooring.member;

import io.mooring.eventloop.BlockingFutures;
import io.mooring.eventloop.Loop;
import io.mooring.machine.View;
import io.mooring.raft.Consensus;
import io.mooring.raft.RaftStatus;
import io.vertx.core.Promise;
import java.util.function.Predicate;

/**
 * Detects that a starting member has state worth serving but no leader. A member that has never
 * served has no such state: its empty service lists would overwrite its clients' cached copies.
 */
final class MissingQuorumDetector {

  /** Members that start together elect a leader within this many election timeouts. */
  private static final int ELECTION_TIMEOUTS = 3;

  private final Loop loop;
  private final Consensus consensus;
  private final long electionTimeoutNs;
  private final Predicate<View> hasServed;
  private final Promise<Boolean> quorumMissing = Promise.promise();

  private MissingQuorumDetector(MemberCore core, Predicate<View> hasServed) {
    this.loop = core.loops().caller();
    this.consensus = core.raft();
    this.hasServed = hasServed;
    this.electionTimeoutNs = core.opened.config.timing().electionTimeoutNs();
  }

  /**
   * Blocks until the member has replayed its Raft log and timed out waiting for a leader.
   *
   * @param hasServed whether the member has served clients before, given its replayed state
   * @return true in that case; false as soon as it has a leader or startup is aborted
   */
  static boolean await(MemberCore core, Predicate<View> hasServed) {
    MissingQuorumDetector detector = new MissingQuorumDetector(core, hasServed);
    detector.loop.execute(detector::start);
    return BlockingFutures.awaitWithoutTimeout(
        core.opened.fatal.failOnFatalError(detector.quorumMissing.future()),
        "replaying the Raft log");
  }

  private void start() {
    consensus
        .linearizable(loop, Long.MAX_VALUE)
        .onComplete(ended -> quorumMissing.tryComplete(false));
    check(0);
  }

  private void check(int timeoutsWithoutLeader) {
    if (quorumMissing.future().isComplete()) {
      return;
    }
    boolean waitsForLeader = isReplayedWithoutLeader();
    if (waitsForLeader && timeoutsWithoutLeader == ELECTION_TIMEOUTS) {
      quorumMissing.complete(true);
    } else {
      loop.timer(electionTimeoutNs, () -> check(waitsForLeader ? timeoutsWithoutLeader + 1 : 0));
    }
  }

  private boolean isReplayedWithoutLeader() {
    RaftStatus status = consensus.status();
    View view = consensus.view();
    return hasServed.test(view)
        && status.leaderId() == 0
        && view.appliedIndex() >= status.commitIndex();
  }
}
