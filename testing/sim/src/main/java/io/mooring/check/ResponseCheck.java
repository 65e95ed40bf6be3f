package io.mooring.check;

import io.mooring.check.Operation.Kind;
import io.mooring.check.Operation.Outcome;
import java.util.List;

/**
 * Checks every response against the committed log. An acknowledged write must appear in the log
 * exactly once, at the revision in its response, and a rejected write must not appear. The versions
 * in a response must match the log at that revision, even for serializable reads and reads at past
 * revisions.
 */
public final class ResponseCheck {

  private ResponseCheck() {}

  /**
   * Checks a history. The log's own consistency is checked by {@link
   * CommittedLog#checkConsistency}.
   */
  public static void check(List<Operation> history, CommittedLog log, Report report) {
    long replayed = 0;
    for (Operation operation : history) {
      if (operation.isWrite()) {
        checkWrite(operation, log, report);
      }
      if (operation.hasResult()) {
        replayed++;
        checkResponse(operation, log, report);
      }
    }
    report.addChecked("replayed answers", replayed);
  }

  private static void checkWrite(Operation operation, CommittedLog log, Report report) {
    long origin = operation.callNs();
    if (operation.changedStore()) {
      Change change = log.changeAt(operation.object(), operation.revision());
      boolean present =
          operation.value() == null
              ? change != null && change.value() == null
              : inLogAt(operation, log, operation.revision());
      report.check(present, "P5 acknowledged but not in the log: %s", operation.describe(origin));
    } else if (operation.value() != null && operation.outcome() != Outcome.UNKNOWN) {
      report.check(
          log.changeThatWrote(operation.object(), operation.value()) == null,
          "P7 refused but in the log: %s",
          operation.describe(origin));
    }
  }

  private static boolean inLogAt(Operation operation, CommittedLog log, long revision) {
    Change change = log.changeThatWrote(operation.object(), String.valueOf(operation.value()));
    return change != null && change.revision() == revision;
  }

  private static void checkResponse(Operation operation, CommittedLog log, Report report) {
    boolean reportsPreviousState = operation.changedStore() && operation.kind() != Kind.APPEND;
    List<Version> state =
        log.stateAt(
            operation.object(),
            reportsPreviousState ? operation.revision() - 1 : operation.revision());
    report.check(
        operation.observed() == null || operation.observed().equals(state),
        "M2 M3 the log has %s for %s",
        state,
        operation.describe(operation.callNs()));
    if (operation.kind() == Kind.CAS) {
      long mod = state.isEmpty() ? 0 : state.get(0).modRevision();
      report.check(
          (mod == operation.expectedMod()) == (operation.outcome() == Outcome.DONE),
          "P6 the log has mod=%d for %s",
          mod,
          operation.describe(operation.callNs()));
    }
  }
}
