package io.mooring.replica;

import io.mooring.admission.SpaceQuota;
import io.mooring.background.AutoCompaction;
import io.mooring.lease.LeaseTiming;
import io.mooring.raft.DriverConfig;

/**
 * The settings of a replica.
 *
 * @param maxRequestBytes the largest request of a client
 * @param slowApplyNs a command that takes longer is logged
 * @param largeDeleteKeys a delete of so many keys runs beside the apply thread
 * @param snapshotBytesPerSecond the limit of all outgoing snapshots together
 */
public record ReplicaConfig(
    DriverConfig driver,
    long electionTimeoutNs,
    LeaseTiming leases,
    SpaceQuota quota,
    Retention retention,
    long maxRequestBytes,
    long slowApplyNs,
    int largeDeleteKeys,
    long snapshotBytesPerSecond) {

  /**
   * How much history the leader keeps; see {@link AutoCompaction}.
   *
   * @param ageNs 0 for no limit
   * @param revisions 0 for no limit; counts only without an age
   * @param bySpace whether the oldest history is dropped before a member is full
   */
  public record Retention(long ageNs, long revisions, boolean bySpace) {}

  public long memberId() {
    return driver.core().memberId();
  }
}
