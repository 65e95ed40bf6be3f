package io.mooring.background;

import io.mooring.base.HealthWarnings;
import io.mooring.eventloop.Loop;
import io.mooring.eventloop.Periodic;
import io.mooring.machine.cluster.MemberNames;
import io.mooring.machine.cluster.MemberTable;
import io.mooring.raft.Consensus;
import io.mooring.raft.FailureTolerance;
import io.mooring.raft.MemberLinks;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;

/**
 * Raises health warnings for a cluster that works but tolerates fewer failures than its operator
 * expects: a voting member is unreachable, or a learner has not been promoted. Runs on the
 * background event loop.
 *
 * <p>Start it once this member has replayed the earlier membership changes.
 */
public final class MembershipWarnings extends Periodic {

  private static final long CHECK_INTERVAL_NS = TimeUnit.SECONDS.toNanos(1);

  /** A restarting member is usually back within this time. */
  static final long REDUCED_GRACE_NS = TimeUnit.SECONDS.toNanos(10);

  /** Long enough for a learner to receive a large store. */
  static final long LEARNER_GRACE_NS = TimeUnit.MINUTES.toNanos(10);

  private final Loop loop;
  private final Consensus consensus;
  private final MemberLinks links;
  private final long memberId;
  private final MemberNames names;
  private final HealthWarnings.HealthWarning lowTolerance;
  private final HealthWarnings.HealthWarning unpromotedLearner;

  /** When this member first saw each current learner. */
  private final Map<Long, Long> learnerSinceNs = new HashMap<>();

  private boolean toleranceReduced;
  private long reducedSinceNs;

  /** Declares the health warnings. Nothing is checked until {@link #start}. */
  public MembershipWarnings(
      Loop loop,
      Consensus consensus,
      MemberLinks links,
      long memberId,
      MemberNames names,
      HealthWarnings warnings) {
    super(loop, CHECK_INTERVAL_NS);
    this.loop = loop;
    this.consensus = consensus;
    this.links = links;
    this.memberId = memberId;
    this.names = names;
    this.lowTolerance = warnings.declare("low-tolerance", "Failure tolerance is reduced");
    this.unpromotedLearner = warnings.declare("lasting-learner", "A learner has not been promoted");
  }

  @Override
  protected void tick() {
    MemberTable members = consensus.view().members();
    checkTolerance(members, loop.nowNs());
    checkLearners(members.learners(), loop.nowNs());
  }

  private void checkTolerance(MemberTable members, long nowNs) {
    FailureTolerance tolerance = FailureTolerance.seenBy(memberId, members, links);
    if (!toleranceReduced) {
      reducedSinceNs = nowNs;
    }
    toleranceReduced = tolerance.isReduced();
    if (!toleranceReduced) {
      lowTolerance.clear();
    } else if (nowNs - reducedSinceNs >= REDUCED_GRACE_NS) {
      lowTolerance.raise(tolerance.describe() + remedy(members));
    }
  }

  private String remedy(MemberTable members) {
    List<Long> unreachable = FailureTolerance.unreachableVoters(memberId, members, links);
    return unreachable.isEmpty()
        ? " Check the server log of %s to see why it has not been promoted."
            .formatted(formatNames(members.learners()))
        : " Start %s, or restore network connectivity.".formatted(formatNames(unreachable));
  }

  private void checkLearners(List<Long> learners, long nowNs) {
    learnerSinceNs.keySet().retainAll(learners);
    List<Long> overdueLearners =
        learners.stream()
            .filter(id ->
                nowNs - learnerSinceNs.computeIfAbsent(id, first -> nowNs) >= LEARNER_GRACE_NS)
            .toList();
    if (overdueLearners.isEmpty()) {
      unpromotedLearner.clear();
    } else {
      unpromotedLearner.raise(
          ("Still a learner after more than %s minutes: %s. A learner's server log shows why it is"
                  + " not catching up (for example, its disk is too small). If it was added"
                  + " manually, run mooring member promote.")
              .formatted(
                  TimeUnit.NANOSECONDS.toMinutes(LEARNER_GRACE_NS), formatNames(overdueLearners)));
    }
  }

  private String formatNames(List<Long> ids) {
    return ids.stream().map(names::of).collect(Collectors.joining(" and "));
  }
}
