package io.mooring.check;

import io.mooring.check.Linearizer.Result;
import io.mooring.check.Linearizer.Verdict;
import io.mooring.check.Operation.Kind;
import io.mooring.check.Operation.Mode;
import io.mooring.check.OutcomeResolver.Resolved;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Checks a history for strict serializability, one object at a time. That is sufficient because
 * every operation touches a single object, and a history is linearizable if and only if each
 * object's subhistory is (Herlihy and Wing). {@link RevisionOrder} checks revisions across objects.
 */
public final class Linearizability {

  /** Name of the report counter for checked operations. */
  public static final String CHECKED_OPERATIONS = "linearizable operations";

  private static final int MAX_STATES = 1_000_000;

  private Linearizability() {}

  /** Checks a history, ignoring serializable reads and reads at past revisions. */
  public static void check(List<Operation> history, Report report) {
    check(history, report, MAX_STATES);
  }

  /**
   * Checks a history with a custom memory limit.
   *
   * @param maxStates the maximum number of states to keep in memory per object; a search that
   *     reaches it is reported as a problem
   */
  public static void check(List<Operation> history, Report report, int maxStates) {
    Map<String, List<Operation>> byObject = new TreeMap<>();
    for (Operation operation : history) {
      if (operation.mode() == Mode.LINEARIZABLE) {
        byObject.computeIfAbsent(operation.object(), key -> new ArrayList<>()).add(operation);
      }
    }
    byObject.forEach((object, operations) -> checkObject(object, operations, report, maxStates));
  }

  private static void checkObject(
      String object, List<Operation> operations, Report report, int maxStates) {
    Resolved resolved = OutcomeResolver.resolve(operations);
    report.addChecked(CHECKED_OPERATIONS, resolved.known().size());
    report.addChecked("objects", 1);
    if (resolved.problem() != null) {
      report.addProblem("%s (object %s)", resolved.problem(), object);
      return;
    }
    boolean isList = operations.stream().anyMatch(each -> each.kind() == Kind.APPEND);
    Result result =
        isList
            ? search(new ListModel(), resolved, maxStates)
            : search(new RegisterModel(), resolved, maxStates);
    report.addChecked("states searched", result.states());
    report.check(
        result.verdict() == Verdict.LINEARIZABLE,
        "P1 object %s is %s: %s",
        object,
        result.verdict(),
        result.explanation());
  }

  private static <S> Result search(ObjectModel<S> model, Resolved resolved, int maxStates) {
    return new Linearizer<>(model, resolved.known(), resolved.open(), maxStates).run();
  }
}
