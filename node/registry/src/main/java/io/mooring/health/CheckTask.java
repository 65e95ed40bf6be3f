package io.mooring.health;

import io.mooring.base.Check;
import io.mooring.catalogue.HealthCheck;
import io.mooring.catalogue.InstanceName;
import io.mooring.catalogue.Probe;
import java.util.concurrent.TimeUnit;

/** One check of one instance, with its latest results. Confined to the loop of the checks. */
final class CheckTask {

  final InstanceName instance;

  /** Orders tasks that are due at the same time. */
  final long number;

  // As the catalogue has them.
  HealthCheck check;
  boolean instanceIsUp;

  /** Whether the check has left the catalogue. */
  boolean removed;

  /** When the time for {@code removeAfter} began. It counts only while the check is critical. */
  long criticalSinceNs;

  /** When it is due. It must not change while the task waits in the schedule. */
  long dueNs;

  /** Whether {@link #dueNs} is at the task's own place within its interval. */
  boolean spread;

  /** Whether the latest probe has failed here, and passed on another member. */
  boolean overruled;

  /** Whether a probe has had an answer since this member went on duty. */
  boolean hasAnswered;

  /** Failures that have changed nothing, since the check was critical already. */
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

  /** Returns whether the check is critical because nothing came back from its instance. */
  boolean isKnownSilent() {
    return new Verdict(check.state(), check.reason()).isSilence();
  }

  /** Returns the interval of its probe. */
  long intervalNs() {
    return TimeUnit.MILLISECONDS.toNanos(Check.present(check.probe(), "no probe").intervalMs());
  }

  /** Returns when the check removes its instance, if it stays critical. */
  long removalNs() {
    return criticalSinceNs + TimeUnit.MILLISECONDS.toNanos(check.removeAfterMs());
  }

  boolean isRemovalDue(long nowNs) {
    return check.leadsToRemoval() && nowNs >= removalNs();
  }

  /** Returns whether one more failure makes as many in a row as the probe asks for. */
  boolean failsWithNext(Probe probe) {
    return failuresInARow + 1 >= probe.failures();
  }

  /** Counts a result, and returns whether it has come as often in a row as the probe asks for. */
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

  /** Forgets its results, which another member's have followed. */
  void forgetResults(long nowNs) {
    criticalSinceNs = nowNs;
    overruled = false;
    hasAnswered = false;
    passesInARow = 0;
    failuresInARow = 0;
  }
}
