package io.mooring.check;

import io.mooring.check.Operation.Mode;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Checks the revisions in a history's responses against real time, across all objects. Every change
 * must have its own revision. If operation B was called after operation A returned, B's revision
 * must be higher than A's, or may be equal if B changes nothing. The check runs in {@code O(n log
 * n)}, so it suits histories of any length.
 *
 * <p>Each failure message starts with the violated rule: P2 and P3 are in {@code
 * docs/reference/guarantees.md}, and M11 is in {@code docs/internals/invariants.md}.
 */
public final class RevisionOrder {

  private RevisionOrder() {}

  /** Checks a history, ignoring serializable reads and reads at past revisions. */
  public static void check(List<Operation> history, Report report) {
    List<Operation> responded =
        history.stream()
            .filter(each -> each.hasResult() && each.mode() == Mode.LINEARIZABLE)
            .toList();
    report.addChecked("ordered revisions", responded.size());
    checkUnique(responded, report);
    checkRealTime(responded, report);
    responded.forEach(operation -> checkObserved(operation, report));
  }

  private static void checkUnique(List<Operation> responded, Report report) {
    Map<Long, Operation> byRevision = new HashMap<>();
    for (Operation operation : responded) {
      if (operation.changedStore()) {
        Operation other = byRevision.put(operation.revision(), operation);
        report.check(
            other == null && operation.revision() > 1,
            "P2 revision %d twice: %s and %s",
            operation.revision(),
            operation,
            other);
      }
    }
  }

  private static void checkRealTime(List<Operation> responded, Report report) {
    List<Operation> byCall =
        responded.stream().sorted(Comparator.comparingLong(Operation::callNs)).toList();
    List<Operation> byReturn =
        responded.stream().sorted(Comparator.comparingLong(Operation::returnNs)).toList();
    int returned = 0;
    Operation newest = null;
    for (Operation operation : byCall) {
      while (byReturn.get(returned).returnNs() < operation.callNs()) {
        Operation before = byReturn.get(returned++);
        if (newest == null || before.revision() > newest.revision()) {
          newest = before;
        }
      }
      if (newest != null) {
        long floor = newest.revision() + (operation.changedStore() ? 1 : 0);
        report.check(
            operation.revision() >= floor,
            "P3 %s came after %s had returned",
            operation.describe(newest.callNs()),
            newest.describe(newest.callNs()));
      }
    }
  }

  private static void checkObserved(Operation operation, Report report) {
    if (operation.observed() == null) {
      return;
    }
    long previous = 0;
    for (Version version : operation.observed()) {
      report.check(
          version.modRevision() > previous && version.modRevision() <= operation.revision(),
          "M11 shows %s in %s",
          version,
          operation);
      previous = version.modRevision();
    }
  }
}
