package io.mooring.store;

import io.mooring.admission.SpaceQuota;
import io.mooring.background.AutoCompaction;
import io.mooring.lease.LeaseTiming;
import io.mooring.raft.DriverConfig;

/**
 * A store's settings.
 *
 * @param maxRequestBytes the maximum size of a client request
 * @param slowApplyNs a command that takes longer than this to apply is logged
 * @param largeDeleteKeys a delete of at least this many keys runs on the delete thread
 * @param snapshotBytesPerSecond the combined rate limit for all outgoing Raft snapshots
 */
public record StoreConfig(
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
   * How much history the leader retains; see {@link AutoCompaction}.
   *
   * @param ageNs 0 for no limit
   * @param revisions 0 for no limit; ignored if {@code ageNs} is set
   * @param bySpace whether the oldest history is compacted before a member runs out of space
   */
  public record Retention(long ageNs, long revisions, boolean bySpace) {}

  public long memberId() {
    return driver.core().memberId();
  }
}
