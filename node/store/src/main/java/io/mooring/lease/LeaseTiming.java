package io.mooring.lease;

import io.mooring.base.TimeoutPolicy;
import java.util.concurrent.TimeUnit;

/**
 * Intervals and limits of {@link LeaseExpiry}.
 *
 * @param tickNs interval between two checks for leases that are due
 * @param electionTimeoutNs added to the deadline of every lease when this member becomes leader,
 *     because leases cannot be renewed during an election
 * @param requestTimeoutNs how long a request waits for a leader, or for a revocation in progress
 * @param batchLeases maximum number of leases that one proposal revokes; it is smaller while
 *     applying them takes long
 * @param proposalsInFlight maximum number of revoking proposals in flight
 * @param checkpointNs longest interval between two checkpoints of a lease; it is shorter while
 *     leaders change often
 * @param checkpointLeases maximum number of leases in one checkpoint proposal
 * @param checkpointTtlSeconds shortest TTL of which the remaining time is replicated. A lease with
 *     a shorter one starts anew when the leader changes. This delays its expiry little, and saves
 *     writes just after the change, when a registry renews all of its leases anyway.
 * @param turnLeases maximum number of leases that one task of the event loop loads or checks;
 *     renewals wait for that task
 * @param maxWaiting maximum number of queued requests, and of queued lease changes
 */
public record LeaseTiming(
    long tickNs,
    long electionTimeoutNs,
    long requestTimeoutNs,
    int batchLeases,
    int proposalsInFlight,
    long checkpointNs,
    int checkpointLeases,
    long checkpointTtlSeconds,
    int turnLeases,
    int maxWaiting) {

  /** Returns a server's settings. The request timeout is etcd's: 5 s and two election timeouts. */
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
}
