package io.mooring.check;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Counts the items that were checked and collects the problems that were found. Not thread-safe.
 */
public final class Report {

  private static final int MAX_PROBLEMS = 50;

  private final Map<String, Long> checked = new TreeMap<>();
  private final List<String> problems = new ArrayList<>();

  /** Adds {@code count} to the number of checked items of one kind. */
  public void addChecked(String kind, long count) {
    checked.merge(kind, count, Long::sum);
  }

  /** Returns the number of checked items of one kind. */
  public long count(String kind) {
    return checked.getOrDefault(kind, 0L);
  }

  /** Records a violation. The message starts with the rule's ID, such as P1 or R4. */
  @SuppressWarnings("AnnotateFormatMethod") // we don't depend on Error Prone's annotations
  public void addProblem(String format, Object... args) {
    if (problems.size() < MAX_PROBLEMS) {
      problems.add(String.format(Locale.ROOT, format, args));
    }
  }

  /** Records a violation unless the condition holds. */
  public void check(boolean holds, String format, @Nullable Object... args) {
    if (!holds) {
      addProblem(format, args);
    }
  }

  /** Returns the problems that were found, up to a fixed number. */
  public List<String> problems() {
    return List.copyOf(problems);
  }

  @Override
  public String toString() {
    return "judged " + checked + (problems.isEmpty() ? ", all good" : ", found " + problems);
  }
}
