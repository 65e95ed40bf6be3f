package io.mooring.health;

import io.mooring.base.Check;
import io.mooring.catalogue.HealthCheck;
import io.mooring.catalogue.InstanceName;
import io.mooring.catalogue.Probe;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The scheduling state and recent results of one check of one instance. Confined to the health
 * checks' event loop.
 */
final class CheckTask {

  final InstanceName instance;

  /** Breaks ties between tasks with the same due time. */
  final long sequence;

  // Copied from the catalog.
  HealthCheck check;
  boolean instanceIsUp;

  /** Whether the check is no longer in the catalog. */
  boolean removed;

  /** When the {@code removeAfter} timer started. Meaningful only while the check is critical. */
  long criticalSinceNs;

  /**
   * When the task is due. This is the schedule's sort key, so it must not change while the task is
   * scheduled.
   */
  long dueNs;

  /** Whether {@link #dueNs} already includes the task's random offset within its interval. */
  boolean jittered;

  /** Whether the latest probe failed on this member but passed on another. */
  boolean overruled;

  /** Whether any probe has received a response since this member took over the checks. */
  boolean hasResponded;

  /** When the instance last responded or registered; null if not since this member took over. */
  @Nullable Long seenNs;

  /** When a cut first explained a failure; null if the check has passed since. */
  @Nullable Long partitionedSinceNs;

  /** The number of failures that had no effect because the check was already critical. */
  int repeatedFailures;

  private int consecutivePasses;
  private int consecutiveFailures;

  CheckTask(InstanceName instance, HealthCheck check, long sequence) {
    this.instance = instance;
    this.check = check;
    this.sequence = sequence;
  }

  boolean isCritical() {
    return check.state() == HealthCheck.State.CRITICAL;
  }

  /** Returns whether the check is critical because its instance is unresponsive. */
  boolean isKnownUnresponsive() {
    return new ProbeResult(check.state(), check.reason()).isUnresponsive();
  }

  /** Returns the probe's interval. */
  long intervalNs() {
    return TimeUnit.MILLISECONDS.toNanos(
        Check.present(check.probe(), "check has no probe").intervalMs());
  }

  /** Returns when the check will remove its instance if it stays critical. */
  long removalDeadlineNs() {
    return criticalSinceNs + TimeUnit.MILLISECONDS.toNanos(check.removeAfterMs());
  }

  boolean isRemovalDue(long nowNs) {
    return check.leadsToRemoval() && nowNs >= removalDeadlineNs();
  }

  /** Returns whether one more failure would reach the probe's threshold of consecutive failures. */
  boolean nextFailureReachesThreshold(Probe probe) {
    return consecutiveFailures + 1 >= probe.failureThreshold();
  }

  /**
   * Records a result, and returns whether the probe's threshold of consecutive passes or failures
   * has been reached.
   */
  boolean recordResult(ProbeResult result, Probe probe) {
    if (result.isCritical()) {
      consecutivePasses = 0;
      consecutiveFailures = Math.min(probe.failureThreshold(), consecutiveFailures + 1);
      return consecutiveFailures == probe.failureThreshold();
    }
    consecutiveFailures = 0;
    partitionedSinceNs = null;
    consecutivePasses = Math.min(probe.passThreshold(), consecutivePasses + 1);
    return consecutivePasses == probe.passThreshold();
  }

  /** Discards the failures so far, and restarts the {@code removeAfter} timer. */
  void forgiveFailures(long nowNs) {
    criticalSinceNs = nowNs;
    consecutiveFailures = 0;
  }

  /** Discards the recorded results, which may have been superseded by another member's. */
  void resetResults(long nowNs) {
    criticalSinceNs = nowNs;
    overruled = false;
    hasResponded = false;
    seenNs = null;
    partitionedSinceNs = null;
    consecutivePasses = 0;
    consecutiveFailures = 0;
  }
}
