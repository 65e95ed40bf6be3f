package io.mooring.outage;

import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tracks how much of a group has become unresponsive, and decides whether that exceeds the group's
 * threshold. A group consists of all regularly renewed leases, the keys under a prefix, or the
 * instances of a probed service.
 *
 * <p>The number of unresponsive clients cannot distinguish an outage from a workload whose clients
 * come and go without deregistering. In such a workload, however, new clients replace the abandoned
 * ones. What counts is therefore the <i>loss</i>: how much the healthy part of the group has shrunk
 * since those clients became unresponsive.
 *
 * <pre>
 *                    healthy            unresponsive   loss
 *   outage           10,000 → 7,000     3,000          3,000
 *   steady workload  10,000 → 10,000    3,000          0
 * </pre>
 *
 * <p>Confined to one loop.
 */
public final class FailureRatio {

  private static final Logger LOG = LoggerFactory.getLogger(FailureRatio.class);

  /**
   * How long a deferral continues after most clients are back, because the rest may still be
   * reconnecting. It covers gRPC's first retries.
   */
  public static final long RECONNECT_NS = TimeUnit.SECONDS.toNanos(10);

  private final String groupDescription;
  private final String warningText;
  private final int maxLossPercent;
  private final int alwaysAllowedLoss;

  private long healthy;
  private long unresponsiveWeight;
  private int unresponsiveCount;

  /**
   * The number of unresponsive clients, keyed by the value of {@link #healthy} just before they
   * became unresponsive.
   */
  private final TreeMap<Long, Integer> baselines = new TreeMap<>();

  private boolean deferring;

  /** The group's size when the deferral began. Abandoned leases inflate the size after that. */
  private long sizeAtDeferral;

  /** When the loss last exceeded the limit. */
  private long exceededAtNs;

  /** The later of {@link #exceededAtNs} and the time of the last late renewal. */
  private long reconnectingAtNs;

  private FailureRatio(
      String groupDescription, String warningText, int maxLossPercent, int alwaysAllowedLoss) {
    this.groupDescription = groupDescription;
    this.warningText = warningText;
    this.maxLossPercent = maxLossPercent;
    this.alwaysAllowedLoss = alwaysAllowedLoss;
  }

  /**
   * Creates an empty group of leases or their keys.
   *
   * @param groupDescription a plural noun for what is counted, for the server log
   * @param maxLossPercent the percentage of the group that may be lost; 100 never defers expiry
   * @param alwaysAllowedLoss a loss that is always allowed, regardless of the percentage
   */
  public static FailureRatio ofLeases(
      String groupDescription, int maxLossPercent, int alwaysAllowedLoss) {
    String warningText =
        "were not renewed in time; deferring their expiry for up to %s times their TTL"
            .formatted(DeferralPolicy.DEFERRAL_TTLS);
    return new FailureRatio(groupDescription, warningText, maxLossPercent, alwaysAllowedLoss);
  }

  /** Creates an empty group of probed instances. See {@link #ofLeases} for the parameters. */
  public static FailureRatio ofProbes(String groupDescription, int maxLossPercent) {
    String warningText =
        "are not responding to probes; keeping their status for up to %s s"
            .formatted(TimeUnit.NANOSECONDS.toSeconds(DeferralPolicy.MAX_DEFERRAL_NS));
    return new FailureRatio(groupDescription, warningText, maxLossPercent, 1);
  }

  /** Adds {@code count}, which may be negative, to the size of the healthy part. */
  public void addHealthy(long count) {
    healthy += count;
  }

  /** Sets the size of the whole group, including the unresponsive part. */
  public void resize(long size) {
    healthy = Math.max(0, size - unresponsiveWeight);
  }

  /**
   * Marks a healthy client as unresponsive.
   *
   * @param weight how much the client contributes to the group's size
   * @return the baseline to pass to {@link #removeUnresponsive}
   */
  public long addUnresponsive(int weight) {
    // Round down by at most 0.1%, so that a million leases share a few thousand entries.
    long baseline = healthy - healthy % Math.max(1, Long.highestOneBit(healthy) >> 10);
    baselines.merge(baseline, 1, Integer::sum);
    healthy = Math.max(0, healthy - weight);
    unresponsiveWeight += weight;
    unresponsiveCount++;
    return baseline;
  }

  /** Removes an unresponsive client from the group. */
  public void removeUnresponsive(int weight, long baseline) {
    baselines.computeIfPresent(baseline, (same, leases) -> leases == 1 ? null : leases - 1);
    unresponsiveWeight -= weight;
    unresponsiveCount--;
  }

  public int unresponsiveCount() {
    return unresponsiveCount;
  }

  /** Records that a late renewal has saved a lease. */
  public void recordLateRenewal(long nowNs) {
    reconnectingAtNs = nowNs;
  }

  /** Returns the last result of {@link #updateDeferral}. */
  public boolean isDeferring() {
    return deferring;
  }

  /** Starts, continues or stops deferring expiry, and returns whether the group counts as lost. */
  public boolean updateDeferral(long nowNs) {
    boolean exceeded = unresponsiveCount > 1 && loss() > maxLoss();
    if (exceeded) {
      exceededAtNs = nowNs;
      reconnectingAtNs = nowNs;
    }
    boolean reconnecting =
        unresponsiveCount > 0
            && nowNs - reconnectingAtNs < RECONNECT_NS
            && nowNs - exceededAtNs < DeferralPolicy.MAX_DEFERRAL_NS;
    if (!deferring && exceeded) {
      deferring = true;
      sizeAtDeferral = healthy + unresponsiveWeight;
      LOG.warn(
          "{} of {} {} {}",
          unresponsiveWeight,
          healthy + unresponsiveWeight,
          groupDescription,
          warningText);
    } else if (deferring && !reconnecting) {
      deferring = false;
      LOG.info(
          "no longer deferring the expiry of {}; {} still unresponsive",
          groupDescription,
          unresponsiveWeight);
    }
    return deferring;
  }

  private long loss() {
    return Math.min(unresponsiveWeight, baselines.lastKey() - healthy);
  }

  private long maxLoss() {
    long size = healthy + unresponsiveWeight;
    return Math.max(
        alwaysAllowedLoss,
        (deferring ? Math.min(size, sizeAtDeferral) : size) * maxLossPercent / 100);
  }
}
