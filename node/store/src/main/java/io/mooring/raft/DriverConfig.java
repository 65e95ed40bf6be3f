package io.mooring.raft;

import io.mooring.base.Check;
import io.mooring.base.Limits;
import io.mooring.base.Resources;
import io.mooring.base.TimeoutPolicy;
import io.mooring.raft.core.RaftConfig;

/**
 * Settings of a driver, constant while it runs. A request above one of its bounds is refused with
 * "too many requests".
 *
 * @param core settings of the consensus core
 * @param processEpoch random for each start of the process, so that a sequence number from before a
 *     restart never matches a new proposal
 * @param maxEntryBytes largest entry, header included
 * @param tickNs one tick of the core, which is its heartbeat interval
 * @param requestTimeoutNs the server's own deadline for a write or a linearizable read
 * @param maxApplyGap ordinary writes are refused while more entries than this are committed and not
 *     applied
 * @param maxApplyGapPrivileged the same for privileged writes; see {@link ProposalInbox}
 * @param maxWaiting proposals, and reads, that may wait for a turn of the raft loop; as many of
 *     each may wait behind it for a leader, a commit or apply
 * @param maxWaitingBytes of proposals that wait for a turn, as many of those that wait for a
 *     leader, and as many of those that were sent to one and are not committed
 * @param retainedEntries entries kept in the log on disk although the engine has them durably
 * @param maxHeldLogBytes size of the log on disk up to which these are kept, and on a leader also
 *     those that other members lack; with 0 such a member gets a snapshot once the entries are not
 *     in memory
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
    long maxHeldLogBytes) {

  /** Validates the bounds. */
  public DriverConfig {
    Check.that(maxEntryBytes > 0, "maxEntryBytes", maxEntryBytes);
    Check.that(tickNs > 0, "tickNs", tickNs);
    Check.that(requestTimeoutNs > 0, "requestTimeoutNs", requestTimeoutNs);
    Check.that(maxApplyGapPrivileged >= maxApplyGap, "privileged bound below the ordinary one");
    Check.that(maxWaitingBytes >= maxEntryBytes, "the largest entry never fits (R28)");
    Check.that(maxWaiting > 0, "maxWaiting", maxWaiting);
  }

  /**
   * The limits of etcd.
   *
   * @param tickNs interval of heartbeats
   * @param electionTimeoutNs determines the request timeout, by {@link TimeoutPolicy}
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
            resources.smaller(Limits.WAITING_WRITE_BYTES, Limits.WAITING_WRITE_BYTES_HEAP_PART),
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

  /** The same settings with another {@link #maxHeldLogBytes}. */
  public DriverConfig withMaxHeldLogBytes(long bytes) {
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
