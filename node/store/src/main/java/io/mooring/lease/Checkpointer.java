package io.mooring.lease;

import io.mooring.api.etcdserverpb.LeaseCheckpoint;
import io.mooring.api.internalpb.CheckpointLeases;
import io.mooring.api.internalpb.Command;
import io.mooring.base.Check;
import io.mooring.eventloop.Loop;
import io.mooring.machine.Outcome;
import io.mooring.machine.lease.Lease;
import io.mooring.raft.Proposals;
import io.vertx.core.Future;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * Replicates the remaining TTL of long leases for the {@link Lessor}, so that a new leader does not
 * restart them with their full TTL. At most one batch of checkpoints is in flight. Confined to the
 * lessor's event loop.
 */
final class Checkpointer {

  private final Loop loop;
  private final Proposals proposals;
  private final LeaseTiming timing;
  private final DeadlineQueue queue;
  private final Interval interval;

  /** The term in which this member is the leader, or 0 if it is not. */
  private long term;

  private boolean inFlight;

  Checkpointer(Loop loop, Proposals proposals, LeaseTiming timing, DeadlineQueue queue) {
    this.loop = loop;
    this.proposals = proposals;
    this.timing = timing;
    this.queue = queue;
    this.interval = new Interval(timing.maxCheckpointIntervalNs());
  }

  void observeLeader(long currentTerm, long leaderId) {
    interval.observeLeader(currentTerm, leaderId, loop.nowNs());
  }

  void promote(long newTerm) {
    term = newTerm;
    inFlight = false;
  }

  void demote() {
    term = 0;
  }

  boolean isInFlight() {
    return inFlight;
  }

  /**
   * Schedules a long lease to be due no later than one checkpoint interval after {@code fromNs}.
   */
  void schedule(int slot, long fromNs) {
    if (hasLongTtl(slot)) {
      queue.ensureDueBy(slot, fromNs + interval.currentNs(loop.nowNs()));
    }
  }

  private boolean hasLongTtl(int slot) {
    return queue.ttlSeconds(slot) >= timing.minCheckpointTtlSeconds();
  }

  /**
   * Adds a checkpoint to the batch if an unexpired lease needs one, and schedules its next
   * checkpoint.
   *
   * @param pinned whether a renewal of the lease is in progress
   * @return false if the checkpoint has to wait, in which case the caller schedules a retry
   */
  boolean collect(int slot, Lease lease, long nowNs, boolean pinned, List<LeaseCheckpoint> batch) {
    if (!hasLongTtl(slot)) {
      return true;
    }
    long intervalNs = interval.currentNs(loop.nowNs());
    long remainingNs = queue.deadlineNs(slot) - nowNs;
    // Round up, because a checkpointed TTL may be too long but must never be too short.
    long remainingSeconds = (remainingNs + Lessor.secondsToNanos(1) - 1) / Lessor.secondsToNanos(1);
    if (!expectsRenewal(slot, remainingNs, intervalNs)
        && remainingSeconds < lease.effectiveSeconds()) {
      if (inFlight || pinned) {
        return false;
      }
      batch.add(checkpoint(lease.id(), remainingSeconds));
      queue.setFlag(slot, Lessor.CHECKPOINTED, true); // even a failed proposal may be applied
    }
    queue.ensureDueBy(slot, nowNs + intervalNs);
    return true;
  }

  /**
   * Returns whether a lease was granted or renewed in this term, recently enough that its client is
   * probably alive. A checkpoint would then only turn the next renewal into a write.
   *
   * <p>Clients renew after a third of the TTL. Shortly after an election, that is far longer than
   * the checkpoint interval. Skipping these checkpoints cannot keep an abandoned lease alive,
   * because the next leader inherits the lease, and inherited leases are never skipped.
   */
  private boolean expectsRenewal(int slot, long remainingNs, long intervalNs) {
    long ttlNs = Lessor.secondsToNanos(queue.ttlSeconds(slot));
    long renewalWindowNs =
        Math.max(intervalNs, Math.min(timing.maxCheckpointIntervalNs(), ttlNs / 2));
    return !queue.hasFlag(slot, Lessor.INHERITED) && ttlNs - remainingNs < renewalWindowNs;
  }

  /**
   * Proposes a batch built by {@link #collect}.
   *
   * @param knownIndex the log index up to which the queue contains all grants (P18)
   */
  void propose(List<LeaseCheckpoint> batch, long knownIndex) {
    inFlight = true;
    long proposalTerm = term;
    submit(batch, knownIndex)
        .onComplete(done -> {
          if (proposalTerm == term) {
            inFlight = false;
          }
        });
  }

  /**
   * Clears the checkpoints of leases that are about to be renewed.
   *
   * @return succeeds once each lease's full TTL applies again; fails with "leader changed" if the
   *     entry was committed in another term
   */
  Future<Void> clear(List<Long> ids, long knownIndex) {
    Check.that(term != 0, "only the leader may clear checkpoints (P21)", term);
    long proposalTerm = term;
    return submit(ids.stream().map(id -> checkpoint(id, 0)).toList(), knownIndex)
        .compose(outcome -> {
          if (outcome.rejection() != null) {
            return Future.failedFuture(outcome.rejection().exception());
          }
          if (proposalTerm == term) {
            ids.forEach(this::onCleared);
          }
          return Future.succeededFuture();
        });
  }

  private void onCleared(long leaseId) {
    int slot = queue.find(leaseId);
    if (slot != DeadlineQueue.NOT_FOUND) {
      queue.setFlag(slot, Lessor.CHECKPOINTED, false);
    }
  }

  private static LeaseCheckpoint checkpoint(long leaseId, long remainingSeconds) {
    return LeaseCheckpoint.newBuilder().setID(leaseId).setRemainingTTL(remainingSeconds).build();
  }

  private Future<Outcome> submit(List<LeaseCheckpoint> batch, long knownIndex) {
    CheckpointLeases.Builder body =
        CheckpointLeases.newBuilder().setTerm(term).setAsOf(knownIndex).addAllCheckpoints(batch);
    Command command = Command.newBuilder().setCheckpointLeases(body).build();
    return proposals.propose(loop, command, loop.nowNs() + timing.requestTimeoutNs());
  }

  /**
   * Computes the checkpoint interval. A new leader restarts each lease with its checkpointed TTL.
   * If leaders changed faster than they checkpoint, each one would restart the lease with the same
   * TTL, and it would never expire.
   *
   * <p>The interval is therefore half the tenure of the previous leader or of the current one,
   * whichever is longer. Checkpoints are rare while leadership is stable, and frequent while it is
   * not. For example, if a leader lasted 20 s, its successor checkpoints after 10 s. Tenures cannot
   * keep halving forever, so the TTL of every unrenewed lease shrinks as long as a leader
   * occasionally lasts a few seconds.
   *
   * <p>A member that has just started has seen no leader, and assumes that the previous tenure was
   * short. This covers members that crash repeatedly.
   */
  private static final class Interval {

    /** TTLs are whole seconds, so shorter intervals gain nothing. */
    private static final long MIN_NS = TimeUnit.SECONDS.toNanos(2);

    private final long maxNs;
    private long term;
    private long leaderId;

    /** When the current leader was first seen. */
    private long sinceNs;

    /** The previous leader's tenure. */
    private long previousTenureNs;

    Interval(long maxNs) {
      this.maxNs = maxNs;
    }

    void observeLeader(long currentTerm, long currentLeaderId, long nowNs) {
      if (currentTerm == term && currentLeaderId == leaderId) {
        return;
      }
      if (leaderId != 0) {
        previousTenureNs = nowNs - sinceNs;
      }
      term = currentTerm;
      leaderId = currentLeaderId;
      sinceNs = nowNs;
    }

    long currentNs(long nowNs) {
      long tenureNs = leaderId == 0 ? 0 : nowNs - sinceNs;
      return Math.min(maxNs, Math.max(MIN_NS, Math.max(previousTenureNs, tenureNs) / 2));
    }
  }
}
