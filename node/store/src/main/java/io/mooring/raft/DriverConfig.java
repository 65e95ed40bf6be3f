package io.mooring.raft;

import io.mooring.base.Check;
import io.mooring.base.Limits;
import io.mooring.base.Resources;
import io.mooring.base.TimeoutPolicy;
import io.mooring.raft.core.RaftConfig;

/**
 * Settings for a {@link RaftDriver}, which are constant while it runs. A request that exceeds one
 * of the queue limits is rejected with "too many requests".
 *
 * @param core settings for the Raft core
 * @param processEpoch a random value for each run of the process, so that a sequence number from
 *     before a restart never matches a new proposal
 * @param maxEntryBytes the maximum entry size, including the header
 * @param tickNs the duration of one core tick, which is the heartbeat interval
 * @param requestTimeoutNs the server-side timeout for a write or linearizable read
 * @param maxApplyGap ordinary writes are rejected while more than this many entries are committed
 *     but not applied
 * @param maxApplyGapPrivileged the same limit for privileged writes; see {@link ProposalInbox}
 * @param maxWaiting a count limit that applies separately to uncommitted writes, to reads queued
 *     for the Raft event loop, and to reads in progress. Privileged writes may use twice as many
 * @param maxWaitingBytes a size limit that applies separately to writes that have not been proposed
 *     yet, and to those forwarded to a leader but not yet committed
 * @param retainedEntries how many entries stay in the on-disk log after the engine has stored them
 *     durably
 * @param maxRetainedLogBytes the on-disk log size up to which those entries are retained and, on a
 *     leader, also the entries that other members are missing. If 0, a lagging member is sent a
 *     snapshot as soon as its entries are no longer in memory
 */
public record DriverConfig(
    RaftConfig core,
    long processEpoch,
    int maxEntryBytes,
    long tickNs,
    long requestTimeoutNs,
    long maxApplyGap,
    long maxApplyGapPrivileged,
    int maxWaiting,
    long maxWaitingBytes,
    long retainedEntries,
    long maxRetainedLogBytes) {

  public DriverConfig {
    Check.that(maxEntryBytes > 0, "maxEntryBytes", maxEntryBytes);
    Check.that(tickNs > 0, "tickNs", tickNs);
    Check.that(requestTimeoutNs > 0, "requestTimeoutNs", requestTimeoutNs);
    Check.that(maxApplyGapPrivileged >= maxApplyGap, "maxApplyGapPrivileged is below maxApplyGap");
    Check.that(maxWaitingBytes >= maxEntryBytes, "maxWaitingBytes is below maxEntryBytes (R28)");
    Check.that(maxWaiting > 0, "maxWaiting", maxWaiting);
  }

  /**
   * Returns settings with etcd's limits.
   *
   * @param tickNs the heartbeat interval
   * @param electionTimeoutNs determines the request timeout; see {@link TimeoutPolicy}
   */
  public static DriverConfig of(
      Resources resources,
      RaftConfig core,
      long processEpoch,
      int maxEntryBytes,
      long tickNs,
      long electionTimeoutNs) {
    long waitingBytes =
        Math.max(
            resources.capToHeapFraction(
                Limits.WAITING_WRITE_BYTES, Limits.WAITING_WRITE_BYTES_HEAP_PART),
            2L * maxEntryBytes);
    return new DriverConfig(
        core,
        processEpoch,
        maxEntryBytes,
        tickNs,
        TimeoutPolicy.requestTimeoutNs(electionTimeoutNs),
        Limits.UNAPPLIED_WRITES,
        Limits.UNAPPLIED_PRIVILEGED_WRITES,
        Limits.WAITING_WRITES,
        waitingBytes,
        5_000,
        Limits.HELD_LOG_BYTES);
  }

  /** Returns a copy with a different {@link #maxRetainedLogBytes}. */
  public DriverConfig withMaxRetainedLogBytes(long bytes) {
    return new DriverConfig(
        core,
        processEpoch,
        maxEntryBytes,
        tickNs,
        requestTimeoutNs,
        maxApplyGap,
        maxApplyGapPrivileged,
        maxWaiting,
        maxWaitingBytes,
        retainedEntries,
        bytes);
  }
}
