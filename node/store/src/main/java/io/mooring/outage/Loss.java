package io.mooring.outage;

import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Counts how much of a group has fallen silent, and tells whether that exceeds its share. A group
 * consists of all regularly renewed leases, of the keys under a prefix, or of the instances of a
 * probed service.
 *
 * <p>The number of silent clients does not tell an outage from a workload whose clients come and go
 * without deregistering. But in such a workload new ones replace the abandoned ones. So what counts
 * is the <i>loss</i>: by how much the healthy part of the group has shrunk since they fell silent.
 *
 * <pre>
 *                    healthy            silent   loss
 *   outage           10,000 → 7,000     3,000    3,000
 *   steady workload  10,000 → 10,000    3,000    0
 * </pre>
 *
 * <p>Confined to one loop.
 */
public final class Loss {

  private static final Logger LOG = LoggerFactory.getLogger(Loss.class);

  /** When most clients are back, the others may be on their way; gRPC's first retries take this. */
  public static final long RETURN_NS = TimeUnit.SECONDS.toNanos(10);

  private final String what;
  private final String symptom;
  private final int percent;
  private final int minLoss;

  private long healthy;
  private long silentWeight;
  private int silentCount;

  /** The number of silent clients, by the value of {@link #healthy} before they fell silent. */
  private final TreeMap<Long, Integer> baselines = new TreeMap<>();

  private boolean holding;

  /** The size of the group when the hold began. Abandoned leases pile up afterwards. */
  private long heldSize;

  /** When the loss was last above the limit. */
  private long exceededNs;

  /** That time, or the time of the last late renewal if it is later. */
  private long returningNs;

  private Loss(String what, String symptom, int percent, int minLoss) {
    this.what = what;
    this.symptom = symptom;
    this.percent = percent;
    this.minLoss = minLoss;
  }

  /**
   * Creates an empty group of leases, or of their keys.
   *
   * @param what what is counted, in the plural; for the log
   * @param percent share of the group that may be lost; 100 to never hold it
   * @param minLoss a loss that is allowed whatever its share is
   */
  public static Loss ofLeases(String what, int percent, int minLoss) {
    String symptom =
        "were not renewed in time; deferring their expiry for up to %s times their TTL"
            .formatted(HoldPolicy.HOLD_TTLS);
    return new Loss(what, symptom, percent, minLoss);
  }

  /** Creates an empty group of probed instances, with the arguments of {@link #ofLeases}. */
  public static Loss ofProbes(String what, int percent) {
    String symptom =
        "are not responding to probes; keeping their status for up to %s s"
            .formatted(TimeUnit.NANOSECONDS.toSeconds(HoldPolicy.MAX_HOLD_NS));
    return new Loss(what, symptom, percent, 1);
  }

  /** Changes the size of the healthy part. */
  public void addHealthy(long count) {
    healthy += count;
  }

  /** Sets the size of the whole group, including the silent part. */
  public void resize(long size) {
    healthy = Math.max(0, size - silentWeight);
  }

  /**
   * Counts a healthy client as silent.
   *
   * @param weight its part of the group
   * @return the baseline to pass to {@link #remove}
   */
  public long add(int weight) {
    // Rounded down by at most 0.1%, so that a million leases share a few thousand entries.
    long baseline = healthy - healthy % Math.max(1, Long.highestOneBit(healthy) >> 10);
    baselines.merge(baseline, 1, Integer::sum);
    healthy = Math.max(0, healthy - weight);
    silentWeight += weight;
    silentCount++;
    return baseline;
  }

  /** Removes a silent client from the group. */
  public void remove(int weight, long baseline) {
    baselines.computeIfPresent(baseline, (same, leases) -> leases == 1 ? null : leases - 1);
    silentWeight -= weight;
    silentCount--;
  }

  public int silentCount() {
    return silentCount;
  }

  /** Takes note that a late renewal has saved a lease. */
  public void saved(long nowNs) {
    returningNs = nowNs;
  }

  /** Returns the last decision. */
  public boolean isHolding() {
    return holding;
  }

  /** Begins, continues or ends the hold, and returns whether the group counts as lost. */
  public boolean decide(long nowNs) {
    boolean exceeded = silentCount > 1 && loss() > limit();
    if (exceeded) {
      exceededNs = nowNs;
      returningNs = nowNs;
    }
    boolean returning =
        silentCount > 0
            && nowNs - returningNs < RETURN_NS
            && nowNs - exceededNs < HoldPolicy.MAX_HOLD_NS;
    if (!holding && exceeded) {
      holding = true;
      heldSize = healthy + silentWeight;
      LOG.warn("{} of {} {} {}", silentWeight, healthy + silentWeight, what, symptom);
    } else if (holding && !returning) {
      holding = false;
      LOG.info("the grace period for {} has ended; {} still unresponsive", what, silentWeight);
    }
    return holding;
  }

  private long loss() {
    return Math.min(silentWeight, baselines.lastKey() - healthy);
  }

  private long limit() {
    long size = healthy + silentWeight;
    return Math.max(minLoss, (holding ? Math.min(size, heldSize) : size) * percent / 100);
  }
}
