package io.mooring.health;

import io.mooring.base.Check;
import io.mooring.catalogue.HealthCheck;
import io.mooring.catalogue.InstanceName;
import io.mooring.catalogue.Probe;
import java.util.concurrent.TimeUnit;

/**
 * The scheduling state and recent results of one check of one instance. Confined to the health
 * checks' event loop.
 */
final class CheckTask {

  final InstanceName instance;

  /** Breaks ties between tasks with the same due time. */
  final long number;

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
  boolean spread;

  /** Whether the latest probe failed on this member but passed on another. */
  boolean overruled;

  /** Whether any probe has received a response since this member took over the checks. */
  boolean hasAnswered;

  /** The number of failures that had no effect because the check was already critical. */
  int repeatedFailures;

  private int passesInARow;
  private int failuresInARow;

  CheckTask(InstanceName instance, HealthCheck check, long number) {
    this.instance = instance;
    this.check = check;
    this.number = number;
  }

  boolean isCritical() {
    return check.state() == HealthCheck.State.CRITICAL;
  }

  /** Returns whether the check is critical because its instance is unresponsive. */
  boolean isKnownSilent() {
    return new Verdict(check.state(), check.reason()).isSilence();
  }

  /** Returns the probe's interval. */
  long intervalNs() {
    return TimeUnit.MILLISECONDS.toNanos(Check.present(check.probe(), "no probe").intervalMs());
  }

  /** Returns when the check will remove its instance if it stays critical. */
  long removalNs() {
    return criticalSinceNs + TimeUnit.MILLISECONDS.toNanos(check.removeAfterMs());
  }

  boolean isRemovalDue(long nowNs) {
    return check.leadsToRemoval() && nowNs >= removalNs();
  }

  /** Returns whether one more failure would reach the probe's threshold of consecutive failures. */
  boolean failsWithNext(Probe probe) {
    return failuresInARow + 1 >= probe.failures();
  }

  /**
   * Records a result, and returns whether the probe's threshold of consecutive passes or failures
   * has been reached.
   */
  boolean count(Verdict result, Probe probe) {
    if (result.isCritical()) {
      passesInARow = 0;
      failuresInARow = Math.min(probe.failures(), failuresInARow + 1);
      return failuresInARow == probe.failures();
    }
    failuresInARow = 0;
    passesInARow = Math.min(probe.passes(), passesInARow + 1);
    return passesInARow == probe.passes();
  }

  /** Discards the recorded results, which may have been superseded by another member's. */
  void forgetResults(long nowNs) {
    criticalSinceNs = nowNs;
    overruled = false;
    hasAnswered = false;
    passesInARow = 0;
    failuresInARow = 0;
  }
}
