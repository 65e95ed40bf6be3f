package io.mooring.lease;

import io.mooring.base.TimeoutPolicy;
import java.util.concurrent.TimeUnit;

/**
 * Intervals and limits for {@link LeaseExpiry}.
 *
 * @param tickNs the interval between checks for due leases
 * @param electionTimeoutNs how long it may take for an election to begin
 * @param requestTimeoutNs how long a request waits for a leader, or for a revocation in progress
 * @param maxLeasesPerExpiry the maximum number of leases that one proposal revokes. Batches shrink
 *     when they are slow to apply
 * @param maxProposalsInFlight the maximum number of expiry proposals in flight
 * @param maxCheckpointIntervalNs the maximum interval between a lease's checkpoints. The interval
 *     shrinks when the leader changes frequently
 * @param maxLeasesPerCheckpoint the maximum number of leases in one checkpoint proposal
 * @param minCheckpointTtlSeconds the minimum TTL for a lease to be checkpointed. A shorter lease
 *     restarts with its full TTL when the leader changes. That barely delays its expiry, and saves
 *     writes right after the change, when a registry renews all its leases anyway
 * @param leasesPerTask the maximum number of leases that one event loop task loads or checks.
 *     Renewals have to wait for that task
 * @param maxWaiting the maximum number of queued requests, and separately of queued lease deltas
 */
public record LeaseTiming(
    long tickNs,
    long electionTimeoutNs,
    long requestTimeoutNs,
    int maxLeasesPerExpiry,
    int maxProposalsInFlight,
    long maxCheckpointIntervalNs,
    int maxLeasesPerCheckpoint,
    long minCheckpointTtlSeconds,
    int leasesPerTask,
    int maxWaiting) {

  /**
   * Exceeds every {@link #delegationWindowNs}. Leaders rely on this constant, because members can
   * have different election timeouts.
   */
  static final long MAX_DELEGATION_WINDOW_NS = TimeUnit.SECONDS.toNanos(1);

  /**
   * Returns the settings that a server uses. As in etcd, the request timeout is 5 s plus two
   * election timeouts.
   */
  public static LeaseTiming of(long electionTimeoutNs) {
    return new LeaseTiming(
        TimeUnit.MILLISECONDS.toNanos(100),
        electionTimeoutNs,
        TimeoutPolicy.requestTimeoutNs(electionTimeoutNs),
        2000,
        2,
        TimeUnit.MINUTES.toNanos(5),
        1000,
        120,
        2000,
        16_384);
  }

  /**
   * Returns how long a {@link LeaseDelegate} may renew leases after it last contacted the leader.
   * The remaining tenth allows for clock drift.
   */
  long delegationWindowNs() {
    return Math.min(electionTimeoutNs, MAX_DELEGATION_WINDOW_NS) / 10 * 9;
  }

  /**
   * Returns what a new leader adds to every deadline. Leases cannot be renewed during an election,
   * and the previous leader's delegates may renew them for one more window (L4).
   */
  long promotionExtensionNs() {
    return Math.max(electionTimeoutNs, MAX_DELEGATION_WINDOW_NS);
  }
}
