package io.mooring.lease;

import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides whether the expiry of a group is held. The group consists of all regularly renewed
 * leases, or of the keys under a prefix.
 *
 * <p>The number of leases that run out does not tell an outage from a workload whose clients come
 * and go without revoking. But in such a workload new leases replace the abandoned ones. So what
 * counts is the <i>loss</i>: by how much the healthy part of the group has shrunk since those
 * leases began to run out.
 *
 * <pre>
 *                    healthy            running out   loss
 *   outage           10,000 → 7,000     3,000         3,000
 *   steady workload  10,000 → 10,000    3,000         0
 * </pre>
 *
 * <p>Confined to the event loop of {@link ExpiryGuard}.
 */
final class ExpiryHold {

  private static final Logger LOG = LoggerFactory.getLogger(ExpiryHold.class);

  /** When most clients are back, the others may be on their way; gRPC's first retries take this. */
  static final long RETURN_NS = TimeUnit.SECONDS.toNanos(10);

  private final String what;
  private final int percent;
  private final int minLoss;

  private long healthy;
  private long runningOut;
  private int leasesRunningOut;

  /** The number of leases that run out, by the value of {@link #healthy} when they began to. */
  private final TreeMap<Long, Integer> baselines = new TreeMap<>();

  private boolean holding;

  /** The size of the group when the hold began. Abandoned leases pile up afterwards. */
  private long heldSize;

  /** When the loss was last above the limit. */
  private long exceededNs;

  /** That time, or the time of the last late renewal if it is later. */
  private long returningNs;

  /**
   * Creates an empty group.
   *
   * @param what what is counted, in the plural; for the log
   * @param percent share of the group that may be lost; 100 to never hold it
   * @param minLoss a loss that is allowed whatever its share is
   */
  ExpiryHold(String what, int percent, int minLoss) {
    this.what = what;
    this.percent = percent;
    this.minLoss = minLoss;
  }

  /** Changes the size of the healthy part. */
  void addHealthy(long count) {
    healthy += count;
  }

  /** Sets the size of the whole group, including the part that runs out. */
  void resize(long size) {
    healthy = Math.max(0, size - runningOut);
  }

  /**
   * Counts a healthy lease as running out.
   *
   * @param weight its part of the group
   * @return the baseline to pass to {@link #endRunningOut}
   */
  long beginRunningOut(int weight) {
    // Rounded down by at most 0.1%, so that a million leases share a few thousand entries.
    long baseline = healthy - healthy % Math.max(1, Long.highestOneBit(healthy) >> 10);
    baselines.merge(baseline, 1, Integer::sum);
    healthy = Math.max(0, healthy - weight);
    runningOut += weight;
    leasesRunningOut++;
    return baseline;
  }

  /** Removes a lease that runs out from the group. */
  void endRunningOut(int weight, long baseline) {
    baselines.computeIfPresent(baseline, (same, leases) -> leases == 1 ? null : leases - 1);
    runningOut -= weight;
    leasesRunningOut--;
  }

  int leasesRunningOut() {
    return leasesRunningOut;
  }

  /** Takes note that a late renewal has saved a lease. */
  void saved(long nowNs) {
    returningNs = nowNs;
  }

  /** Returns the last decision. */
  boolean isHolding() {
    return holding;
  }

  /** Begins, continues or ends the hold, and returns whether the group is held. */
  boolean decide(long nowNs) {
    boolean exceeded = leasesRunningOut > 1 && loss() > limit();
    if (exceeded) {
      exceededNs = nowNs;
      returningNs = nowNs;
    }
    boolean returning =
        leasesRunningOut > 0
            && nowNs - returningNs < RETURN_NS
            && nowNs - exceededNs < ExpiryGuard.MAX_HOLD_NS;
    if (!holding && exceeded) {
      holding = true;
      heldSize = healthy + runningOut;
      LOG.warn(
          "{} of {} {} are not renewed in time: their expiry is held for up to {} times their TTL",
          runningOut,
          healthy + runningOut,
          what,
          ExpiryGuard.HOLD_TTLS);
    } else if (holding && !returning) {
      holding = false;
      LOG.info("{} expire again: {} are left that are not renewed in time", what, runningOut);
    }
    return holding;
  }

  private long loss() {
    return Math.min(runningOut, baselines.lastKey() - healthy);
  }

  private long limit() {
    long size = healthy + runningOut;
    return Math.max(minLoss, (holding ? Math.min(size, heldSize) : size) * percent / 100);
  }
}
