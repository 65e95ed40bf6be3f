package io.mooring.check;

import java.util.List;

/** Runs all checks on a recorded run. */
public final class HistoryChecker {

  private HistoryChecker() {}

  /**
   * Checks a run.
   *
   * @param history the operations of all clients
   * @param log the complete committed log
   * @param watchers the histories of watchers that received all events up to the end of the log
   * @param leases the leases that clients granted and allowed to expire
   */
  public static Report check(
      List<Operation> history,
      CommittedLog log,
      List<RecordedWatch> watchers,
      List<RecordedLease> leases) {
    Report report = new Report();
    long unknown =
        history.stream().filter(each -> each.outcome() == Operation.Outcome.UNKNOWN).count();
    report.addChecked("operations", history.size());
    report.addChecked("unknown outcomes", unknown);
    log.checkConsistency(report);
    Linearizability.check(history, report);
    RevisionOrder.check(history, report);
    ResponseCheck.check(history, log, report);
    watchers.forEach(watch -> WatchCheck.check(watch, log, log.lastRevision(), report));
    LeaseCheck.check(leases, watchers, report);
    return report;
  }
}
