package io.mooring.bench.report;

import io.mooring.bench.support.Text;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** One measured quantity, with a value for each target and round. */
public final class Metric {

  final String title;
  final String explanation;
  final Unit unit;
  final boolean moreIsBetter;
  private final Map<String, List<Double>> rounds = new LinkedHashMap<>();
  private final Map<String, List<String>> notes = new LinkedHashMap<>();
  @Nullable Criterion criterion;
  double requiredRate;
  boolean ranked = true;
  boolean attempted;

  /**
   * Creates an empty metric.
   *
   * @param explanation one sentence for the reader, without a final period
   */
  public Metric(String title, String explanation, Unit unit, boolean moreIsBetter) {
    this.title = title;
    this.explanation = explanation;
    this.unit = unit;
    this.moreIsBetter = moreIsBetter;
  }

  /** Creates a rate per second, where higher is better. */
  public static Metric rate(String title, String explanation) {
    return new Metric(title, explanation, Unit.PER_SECOND, true);
  }

  /** Creates a duration in microseconds, where lower is better. */
  public static Metric time(String title, String explanation) {
    return new Metric(title, explanation, Unit.MICROSECONDS, false);
  }

  /** Creates a size in bytes, where lower is better. */
  public static Metric bytes(String title, String explanation) {
    return new Metric(title, explanation, Unit.BYTES, false);
  }

  /** Creates a percentage, where higher is better. */
  public static Metric percent(String title, String explanation) {
    return new Metric(title, explanation, Unit.PERCENT, true);
  }

  /** Creates a count, where lower is better. */
  public static Metric count(String title, String explanation) {
    return new Metric(title, explanation, Unit.COUNT, false);
  }

  /** Adds the value of one round. NaN means that it cannot be measured on this system. */
  public Metric add(String target, double value) {
    attempted = true;
    if (!Double.isNaN(value)) {
      rounds.computeIfAbsent(target, name -> new ArrayList<>()).add(value);
    }
    return this;
  }

  /** Discards all rounds so far. */
  public void clear() {
    rounds.clear();
    notes.clear();
    attempted = false;
  }

  /** Annotates a round's value, for example with the name of a thread. */
  public Metric note(String target, String note) {
    notes.computeIfAbsent(target, name -> new ArrayList<>()).add(note);
    return this;
  }

  /** Returns a target's most frequent note; empty if there is none. */
  String note(String target) {
    List<String> all = notes.getOrDefault(target, List.of());
    return all.stream()
        .max(Comparator.comparingInt(it -> Collections.frequency(all, it)))
        .orElse("");
  }

  /** Makes this the metric by which the {@link Verdict} ranks the engines for a criterion. */
  public Metric forCriterion(Criterion rankedCriterion) {
    criterion = rankedCriterion;
    return this;
  }

  /** Sets the request rate of the user's clients; 0 if it is unknown. */
  public Metric withRequiredRate(double perSecond) {
    requiredRate = perSecond;
    return this;
  }

  /**
   * Marks the metric as informational: it explains other metrics, but does not rank the targets.
   */
  public Metric unranked() {
    ranked = false;
    return this;
  }

  /**
   * Returns a copy in which each target is annotated with the ratio of its median to the
   * baseline's.
   */
  public Metric comparedWith(String baseline) {
    Metric copy = withTitle(title);
    copy.attempted = attempted;
    if (!values(baseline).isEmpty() && roundedMedian(baseline) > 0) {
      for (String target : targets()) {
        if (!target.equals(baseline)) {
          copy.note(
              target,
              Text.format("%.2f× %s", roundedMedian(target) / roundedMedian(baseline), baseline));
        }
      }
    }
    return copy;
  }

  /** Returns a copy with another title. */
  Metric withTitle(String newTitle) {
    Metric copy = new Metric(newTitle, explanation, unit, moreIsBetter);
    rounds.forEach((target, values) -> copy.rounds.put(target, new ArrayList<>(values)));
    notes.forEach((target, texts) -> copy.notes.put(target, new ArrayList<>(texts)));
    copy.criterion = criterion;
    copy.requiredRate = requiredRate;
    copy.ranked = ranked;
    return copy;
  }

  String label() {
    return Labels.of(title);
  }

  /**
   * Returns the names of the targets that have values, in the order in which they were first added.
   */
  public List<String> targets() {
    return List.copyOf(rounds.keySet());
  }

  /** Returns the values of a target, one for each round; empty if it has none. */
  public List<Double> values(String target) {
    return rounds.getOrDefault(target, List.of());
  }

  /** Returns the median of the rounds. The target must have values. */
  public double median(String target) {
    return median(values(target));
  }

  static double median(List<Double> values) {
    List<Double> sorted = new ArrayList<>(values);
    Collections.sort(sorted);
    int middle = sorted.size() / 2;
    return sorted.size() % 2 == 1
        ? sorted.get(middle)
        : (sorted.get(middle - 1) + sorted.get(middle)) / 2;
  }

  /**
   * Returns the median, rounded as reports print it. All ratios are computed from these figures, so
   * that a reader can reproduce them. The target must have values.
   */
  public double roundedMedian(String target) {
    return unit.round(median(target));
  }

  /**
   * Adds {@code factor * dividend / divisor} for each target, computed from the rounded medians.
   * Skips targets whose divisor is 0 or whose dividend is missing.
   */
  public Metric addQuotients(double factor, Metric dividend, Metric divisor) {
    for (String target : divisor.targets()) {
      if (!dividend.values(target).isEmpty() && divisor.roundedMedian(target) > 0) {
        add(target, factor * dividend.roundedMedian(target) / divisor.roundedMedian(target));
      }
    }
    return this;
  }

  double lowest(String target) {
    return Collections.min(values(target));
  }

  double highest(String target) {
    return Collections.max(values(target));
  }

  /** Returns the targets from the best median to the worst. */
  List<String> ranking() {
    Comparator<String> ascending = Comparator.comparingDouble(this::median);
    return targets().stream().sorted(moreIsBetter ? ascending.reversed() : ascending).toList();
  }

  /** Formats a target's median with its unit and note, or returns a dash if it has no values. */
  public String format(String target) {
    String note = note(target).isEmpty() ? "" : " (" + note(target) + ")";
    return values(target).isEmpty() ? "–" : unit.format(median(target)) + note;
  }
}
