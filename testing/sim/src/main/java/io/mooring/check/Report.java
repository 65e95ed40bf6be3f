package io.mooring.check;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Counts what was checked and collects the problems that were found. Only one thread may fill it.
 */
public final class Report {

  private static final int MAX_PROBLEMS = 50;

  private final Map<String, Long> judged = new TreeMap<>();
  private final List<String> problems = new ArrayList<>();

  /** Adds to the number of checked things of a kind. */
  public void judged(String what, long count) {
    judged.merge(what, count, Long::sum);
  }

  /** Returns the number of checked things of a kind. */
  public long count(String what) {
    return judged.getOrDefault(what, 0L);
  }

  /** Records a broken rule. The message starts with the rule's id, such as P1 or R4. */
  @SuppressWarnings("AnnotateFormatMethod") // Error Prone's annotations are no dependency
  public void problem(String format, Object... args) {
    if (problems.size() < MAX_PROBLEMS) {
      problems.add(String.format(Locale.ROOT, format, args));
    }
  }

  /** Records a broken rule unless the condition holds. */
  public void check(boolean holds, String format, @Nullable Object... args) {
    if (!holds) {
      problem(format, args);
    }
  }

  /** Returns the problems that were found, up to a fixed number. */
  public List<String> problems() {
    return List.copyOf(problems);
  }

  @Override
  public String toString() {
    return "judged " + judged + (problems.isEmpty() ? ", all good" : ", found " + problems);
  }
}
