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

  /** The term in which this member leads, or 0. */
  private long term;

  private boolean inFlight;

  Checkpointer(Loop loop, Proposals proposals, LeaseTiming timing, DeadlineQueue queue) {
    this.loop = loop;
    this.proposals = proposals;
    this.timing = timing;
    this.queue = queue;
    this.interval = new Interval(timing.checkpointNs());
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

  /** Makes a long lease due within one checkpoint interval of {@code fromNs}. */
  void schedule(int slot, long fromNs) {
    if (isLong(slot)) {
      queue.dueBy(slot, fromNs + interval.ns(loop.nowNs()));
    }
  }

  private boolean isLong(int slot) {
    return queue.ttlSeconds(slot) >= timing.checkpointTtlSeconds();
  }

  /**
   * Adds a checkpoint to the batch if an unexpired lease needs one, and schedules the next.
   *
   * @param pinned whether a renewal of the lease is in progress
   * @return false if the checkpoint has to wait, in which case the caller schedules a retry
   */
  boolean collect(int slot, Lease lease, long nowNs, boolean pinned, List<LeaseCheckpoint> batch) {
    if (!isLong(slot)) {
      return true;
    }
    long intervalNs = interval.ns(loop.nowNs());
    long remainingNs = queue.deadlineNs(slot) - nowNs;
    // Rounded up: a replicated TTL may be too long, but never too short.
    long remainingSeconds = (remainingNs + Lessor.seconds(1) - 1) / Lessor.seconds(1);
    if (!expectsRenewal(slot, remainingNs, intervalNs)
        && remainingSeconds < lease.effectiveSeconds()) {
      if (inFlight || pinned) {
        return false;
      }
      batch.add(checkpoint(lease.id(), remainingSeconds));
      queue.set(slot, Lessor.CHECKPOINTED, true); // even a proposal that fails may be applied
    }
    queue.dueBy(slot, nowNs + intervalNs);
    return true;
  }

  /**
   * Returns whether a lease was granted or renewed in this term, and so recently that its holder is
   * probably alive. A checkpoint would then only turn the next renewal into a write.
   *
   * <p>Clients renew after a third of the TTL, which is far longer than the interval soon after an
   * election. Skipping these checkpoints cannot keep an abandoned lease alive, because the next
   * leader inherits it and makes no such exception.
   */
  private boolean expectsRenewal(int slot, long remainingNs, long intervalNs) {
    long ttlNs = Lessor.seconds(queue.ttlSeconds(slot));
    long patienceNs = Math.max(intervalNs, Math.min(timing.checkpointNs(), ttlNs / 2));
    return !queue.has(slot, Lessor.INHERITED) && ttlNs - remainingNs < patienceNs;
  }

  /**
   * Proposes a batch that {@link #collect} has filled.
   *
   * @param knownIndex the log index up to which the queue contains all grants (P18)
   */
  void propose(List<LeaseCheckpoint> batch, long knownIndex) {
    inFlight = true;
    long proposedIn = term;
    submit(batch, knownIndex)
        .onComplete(
            done -> {
              if (proposedIn == term) {
                inFlight = false;
              }
            });
  }

  /**
   * Resets the replicated TTLs of leases that are about to be renewed.
   *
   * @return succeeds when the whole TTL of each lease counts again; fails with "leader changed" if
   *     the entry was committed in another term
   */
  Future<Void> clear(List<Long> ids, long knownIndex) {
    Check.that(term != 0, "a checkpoint without leading (P21)", term);
    long proposedIn = term;
    return submit(ids.stream().map(id -> checkpoint(id, 0)).toList(), knownIndex)
        .compose(
            outcome -> {
              if (outcome.refusal() != null) {
                return Future.failedFuture(outcome.refusal().exception());
              }
              if (proposedIn == term) {
                ids.forEach(this::cleared);
              }
              return Future.succeededFuture();
            });
  }

  private void cleared(long leaseId) {
    int slot = queue.find(leaseId);
    if (slot != DeadlineQueue.NOT_FOUND) {
      queue.set(slot, Lessor.CHECKPOINTED, false);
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
   * How often the remaining TTL of a lease is replicated. A new leader starts a lease with its
   * replicated TTL. If leaders changed faster than they replicate, each would start the lease anew,
   * and it would never expire.
   *
   * <p>So a leader replicates after half the time for which the previous leader held, or for which
   * it has held itself if that is longer: seldom while leadership is stable, often while it
   * changes. For example, after a leader that held for 20 s the next one replicates after 10 s.
   * Leaders cannot each hold for less than half as long as the one before, so every lease that is
   * not renewed gets shorter, as long as leaders hold for a few seconds now and then.
   *
   * <p>A member that has just started has seen no leader, and assumes that none held for long. This
   * covers members that crash again and again.
   */
  private static final class Interval {

    /** TTLs are whole seconds, so shorter intervals gain nothing. */
    private static final long SHORTEST_NS = TimeUnit.SECONDS.toNanos(2);

    private final long longestNs;
    private long term;
    private long leaderId;

    /** When the current leader was first seen. */
    private long sinceNs;

    /** How long the previous leader held. */
    private long previousHeldNs;

    Interval(long longestNs) {
      this.longestNs = longestNs;
    }

    void observeLeader(long currentTerm, long currentLeaderId, long nowNs) {
      if (currentTerm == term && currentLeaderId == leaderId) {
        return;
      }
      if (leaderId != 0) {
        previousHeldNs = nowNs - sinceNs;
      }
      term = currentTerm;
      leaderId = currentLeaderId;
      sinceNs = nowNs;
    }

    long ns(long nowNs) {
      long heldNs = leaderId == 0 ? 0 : nowNs - sinceNs;
      return Math.min(longestNs, Math.max(SHORTEST_NS, Math.max(previousHeldNs, heldNs) / 2));
    }
  }
}
