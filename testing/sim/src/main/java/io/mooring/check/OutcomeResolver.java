package io.mooring.check;

import io.mooring.check.Operation.Kind;
import io.mooring.check.Operation.Outcome;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Preprocesses the operations on one object before the linearizability search. It infers which
 * revision wrote each value, and from that, which writes with an unknown outcome took effect.
 *
 * <pre>
 *   unknown write, value observed       took effect before the first response that shows it
 *   unknown write, never observed       treated as never applied: if it was applied, a later
 *                                       write replaced it before anyone read it, so omitting
 *                                       it changes no response
 *   unknown read, failed operation      provide no information
 *   unknown delete                      stays open: it may take effect at any later time, or never
 * </pre>
 *
 * <p>The second rule is valid only if every compare-and-set expects a revision that appeared in
 * some response. Our workloads guarantee that, and this class rejects any other expected revision.
 */
final class OutcomeResolver {

  private final Map<String, Operation> writers = new HashMap<>();
  private final Map<String, Long> modRevisionByValue = new HashMap<>();
  private final Map<Long, String> valueByModRevision = new HashMap<>();

  /** For each value, the arrival time of the first response that showed it. */
  private final Map<String, Long> firstSeenNsByValue = new HashMap<>();

  private @Nullable String problem;

  private OutcomeResolver() {}

  /**
   * The operations that the search must order, or the reason why no order exists.
   *
   * @param known operations that must appear in the order
   * @param open deletes that may or may not appear in the order
   * @param problem the contradiction that was found; null if there is none
   */
  record Resolved(List<Operation> known, List<Operation> open, @Nullable String problem) {}

  /** Resolves the operations on one object. */
  static Resolved resolve(List<Operation> operations) {
    OutcomeResolver resolver = new OutcomeResolver();
    operations.forEach(resolver::recordWriter);
    operations.forEach(resolver::recordObserved);
    operations.forEach(resolver::recordExpectedVersion);
    List<Operation> known = new ArrayList<>();
    List<Operation> open = new ArrayList<>();
    for (Operation operation : operations) {
      if (operation.hasResult()) {
        known.add(operation);
      } else if (operation.outcome() == Outcome.UNKNOWN && operation.kind() == Kind.DELETE) {
        open.add(operation);
      } else if (operation.outcome() == Outcome.UNKNOWN && operation.value() != null) {
        Long seen = resolver.firstSeenNsByValue.get(operation.value());
        Long mod = resolver.modRevisionByValue.get(operation.value());
        if (seen != null && mod != null) {
          known.add(operation.asApplied(mod, seen));
        }
      }
    }
    return new Resolved(known, open, resolver.problem);
  }

  private void recordWriter(Operation operation) {
    if (operation.value() == null) {
      return;
    }
    if (writers.put(operation.value(), operation) != null) {
      throw new IllegalArgumentException("written twice: " + operation.value());
    }
    if (operation.outcome() == Outcome.DONE) {
      recordModRevision(new Version(operation.value(), operation.revision()));
    }
  }

  private void recordObserved(Operation operation) {
    if (operation.observed() == null) {
      return;
    }
    for (Version version : operation.observed()) {
      recordModRevision(version);
      firstSeenNsByValue.merge(version.value(), operation.returnNs(), Math::min);
      Operation writer = writers.get(version.value());
      if (writer == null) {
        fail("P1 seen but never written: " + version);
      } else if (writer.outcome() == Outcome.FAILED || writer.outcome() == Outcome.COMPARE_FAILED) {
        fail("P7 seen though it was refused: " + version);
      } else if (writer.callNs() > operation.returnNs()) {
        fail("P1 seen before it was written: " + version);
      }
    }
  }

  /** A successful compare-and-set proves that its expected version existed. */
  private void recordExpectedVersion(Operation operation) {
    if (operation.kind() != Kind.CAS || operation.expectedMod() == 0) {
      return;
    }
    String expected = valueByModRevision.get(operation.expectedMod());
    if (expected == null) {
      throw new IllegalArgumentException(
          "compare-and-set expects a revision that no response contained: " + operation);
    }
    if (operation.outcome() == Outcome.DONE) {
      firstSeenNsByValue.merge(expected, operation.returnNs(), Math::min);
    }
  }

  private void recordModRevision(Version version) {
    Long otherMod = modRevisionByValue.putIfAbsent(version.value(), version.modRevision());
    if (otherMod != null && otherMod != version.modRevision()) {
      fail("P2 written at " + otherMod + " and at " + version.modRevision() + ": " + version);
    }
    String other = valueByModRevision.putIfAbsent(version.modRevision(), version.value());
    if (other != null && !other.equals(version.value())) {
      fail("P2 two values at one mod revision: " + other + ", " + version);
    }
  }

  private void fail(String text) {
    if (problem == null) {
      problem = text;
    }
  }
}
