package io.mooring.bench;

import io.mooring.bench.load.Load;
import io.mooring.bench.report.Metric;
import io.mooring.bench.report.Need;
import io.mooring.bench.report.Ratio;
import io.mooring.bench.report.Section;
import io.mooring.bench.report.Unit;
import io.mooring.bench.support.Text;
import io.mooring.bench.target.ProcessUsage;
import io.mooring.bench.target.Target;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.LongSupplier;
import java.util.stream.IntStream;
import picocli.CommandLine.Option;

/**
 * Lets targets reach their full speed, judged by the curve and not by the clock, and keeps the
 * curves for the report. Has the option of the loads that need it.
 */
final class WarmUp {

  /** Time between two points of the curves. */
  static final long STEP_MS = 500;

  private static final double STILL_RISING = 1.05;
  private static final int TREND_SECONDS = 3;
  private static final double SHARE_OF_SLOWEST = 0.5;

  /** With busier compilers a flat curve is only a plateau: the fast code is still being made. */
  static final long IDLE_COMPILER_MS_PER_SECOND = 100;

  /** A JVM goes on compiling a little for minutes; only this much spoils the rounds. */
  private static final long BUSY_COMPILER_MS_PER_SECOND = 200;

  /** A first round that is every target's slowest is chance, unless it lacks this much. */
  private static final double SLOW_FIRST_ROUND = 0.85;

  /** Full load that reports its progress, and ends when that tells it to. */
  interface FullLoad {
    void run(Load.Progress watcher) throws IOException;
  }

  @Option(
      names = "--warm-up",
      description =
          "Maximum warm-up time; ends early once throughput stops rising [${DEFAULT-VALUE}s]")
  private Number mostSeconds = 24; // a double would appear in the help as 24.0

  private final Progress progress;
  private final Map<String, List<Double>> curves = new LinkedHashMap<>();
  private final Map<String, Double> rates = new HashMap<>();
  private final List<String> risingCurves = new ArrayList<>();
  private Metric roundRates = Metric.rate("", "");
  private Metric roundCompilerMs = Metric.count("", "");

  WarmUp(Progress progress) {
    this.progress = progress;
  }

  /** Changes the default. */
  void prefer(int usualSeconds) {
    mostSeconds = usualSeconds;
  }

  double mostSeconds() {
    return mostSeconds.doubleValue();
  }

  /** Warms up one target. */
  void run(Target target, FullLoad load) throws IOException {
    run(target.name(), () -> ProcessUsage.compilerMs(target.processes()), load);
  }

  /** Warms up a target whose compilers have used the given CPU time so far. */
  void run(String target, LongSupplier compilerMs, FullLoad load) throws IOException {
    follow(target, new Trend(compilerMs, /* endsWhenFlat= */ true), load);
  }

  /**
   * Warms up a target for the longest time, under a load whose rate swings so much that its curve
   * can look flat by chance.
   */
  void runForLongestTime(String target, LongSupplier compilerMs, FullLoad load) throws IOException {
    follow(target, new Trend(compilerMs, /* endsWhenFlat= */ false), load);
  }

  private void follow(String target, Trend trend, FullLoad load) throws IOException {
    progress.step(target + ": warming up");
    load.run(trend);
    curves.put(target, trend.curve);
    rates.put(target, trend.lastRate());
    if (trend.rising()) {
      risingCurves.add(target);
    }
  }

  /** Returns what each target did a second during its warm-up, in steps of {@link #STEP_MS}. */
  Section.Curves curves() {
    return new Section.Curves(curves, List.of(), STEP_MS);
  }

  /**
   * Returns half of what the slowest target can do, so that none is overloaded, in two digits.
   *
   * @param counted how many times the load counts one request or change
   */
  double commonRate(int counted) {
    double slowest = rates.values().stream().mapToDouble(rate -> rate / counted).min().orElse(0);
    double rate = Math.max(1, slowest * SHARE_OF_SLOWEST);
    double unit = Math.pow(10, Math.max(0, Math.floor(Math.log10(rate)) - 1));
    return Math.floor(rate / unit) * unit;
  }

  /** Lets the measured rounds show, too, whether the targets were warm. */
  void judgeAlsoBy(Metric rates, Metric compilerMsPerSecond) {
    roundRates = rates;
    roundCompilerMs = compilerMsPerSecond;
  }

  /** Notes that the warm-up has gone on behind the curves, so that their ends say nothing. */
  void rehearsed() {
    risingCurves.clear();
  }

  /** Whether the compilers of a target took more than so much in most rounds so far. */
  boolean compiles(String target, long msPerSecond) {
    return !roundCompilerMs.values(target).isEmpty()
        && roundCompilerMs.median(target) > msPerSecond;
  }

  /** Returns the targets whose warm-up ended too early. */
  Set<String> stillRising() {
    Set<String> rising = new LinkedHashSet<>(risingCurves);
    List<String> targets = roundRates.targets();
    for (String target : targets) {
      if (gains(target) || compiles(target, BUSY_COMPILER_MS_PER_SECOND)) {
        rising.add(target);
      }
    }
    if (targets.size() > 1 && targets.stream().allMatch(this::beginsSlowly)) {
      rising.addAll(targets);
    }
    return rising;
  }

  /** A gain that all targets share is the machine's, and cancels out in the ratios of a round. */
  private boolean gains(String target) {
    List<Double> own = growth(target);
    List<List<Double>> others =
        roundRates.targets().stream()
            .filter(other -> !other.equals(target))
            .map(this::growth)
            .filter(growth -> !growth.isEmpty())
            .toList();
    return !own.isEmpty()
        && exceeds(own, Collections.nCopies(own.size(), 1.0))
        && (others.isEmpty() || others.stream().anyMatch(other -> exceeds(own, other)));
  }

  /** Returns the rate of each round of the later half, divided by its like in the earlier half. */
  private List<Double> growth(String target) {
    List<Double> all = roundRates.values(target);
    int firstLater = (all.size() + 1) / 2;
    return IntStream.range(firstLater, all.size())
        .mapToObj(round -> all.get(round) / Math.max(1, all.get(round - firstLater)))
        .toList();
  }

  private static boolean exceeds(List<Double> growth, List<Double> other) {
    return Ratio.of(growth, other, Need.SPEED).isShown();
  }

  private boolean beginsSlowly(String target) {
    List<Double> all = roundRates.values(target);
    double first = all.get(0);
    return first <= Collections.min(all) && first < SLOW_FIRST_ROUND * roundRates.median(target);
  }

  List<String> warnings() {
    String warning =
        "Still getting faster after the warm-up: %s. Try --warm-up %s to measure steady-state"
            + " speed.";
    return stillRising().isEmpty()
        ? List.of()
        : List.of(
            warning.formatted(String.join(", ", stillRising()), Text.decimal(mostSeconds() * 4)));
  }

  /** Decides whether the rate still rises, from the mean of the last seconds and those before. */
  private final class Trend implements Load.Progress {
    private final List<Double> curve = new ArrayList<>();
    private final List<Long> counts = new ArrayList<>(List.of(0L));
    private final LongSupplier compilerMs;
    private final boolean endsWhenFlat;
    private long seenCompilerMs;
    private int quietSeconds; // of the compilers
    private double stepStart;
    private long stepCount;
    private double meanRate;
    private boolean ended;

    Trend(LongSupplier compilerMs, boolean endsWhenFlat) {
      this.compilerMs = compilerMs;
      this.endsWhenFlat = endsWhenFlat;
      this.seenCompilerMs = compilerMs.getAsLong();
    }

    @Override
    public boolean mayStop(double elapsedSeconds, long succeeded) {
      meanRate = succeeded / Math.min(elapsedSeconds, mostSeconds());
      if (ended || elapsedSeconds > mostSeconds()) {
        return false;
      }
      if (elapsedSeconds * 1_000 >= (curve.size() + 1) * STEP_MS) {
        curve.add((succeeded - stepCount) / (elapsedSeconds - stepStart));
        stepStart = elapsedSeconds;
        stepCount = succeeded;
      }
      if (elapsedSeconds < counts.size()) {
        return false;
      }
      counts.add(succeeded);
      long nowMs = compilerMs.getAsLong();
      quietSeconds = nowMs - seenCompilerMs > IDLE_COMPILER_MS_PER_SECOND ? 0 : quietSeconds + 1;
      seenCompilerMs = nowMs;
      progress.now(Unit.PER_SECOND.format(rate(0, 1)));
      ended = endsWhenFlat && counts.size() > 2 * TREND_SECONDS && !rising();
      return ended;
    }

    /** Mean rate of some seconds that ended the given number of seconds ago. */
    private double rate(int ago, int seconds) {
      int last = counts.size() - 1 - ago;
      int first = Math.max(0, last - seconds);
      return last <= first ? 0 : (double) (counts.get(last) - counts.get(first)) / (last - first);
    }

    /** A warm-up of one second ends before its first whole second is counted. */
    double lastRate() {
      return counts.size() > 1 ? rate(0, TREND_SECONDS) : meanRate;
    }

    boolean rising() {
      double before = rate(TREND_SECONDS, TREND_SECONDS);
      return quietSeconds < TREND_SECONDS || before == 0 || lastRate() > STILL_RISING * before;
    }
  }
}
