package io.mooring.bench;

import io.mooring.bench.load.ClientPool;
import io.mooring.bench.report.Criterion;
import io.mooring.bench.report.Metric;
import io.mooring.bench.report.Ratio;
import io.mooring.bench.report.Section;
import io.mooring.bench.report.Unit;
import io.mooring.bench.support.Text;
import io.mooring.bench.target.ProcessUsage;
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
 * Warms up targets until their throughput stops rising, rather than for a fixed time, and keeps the
 * curves for the report. Declares the {@code --warm-up} option.
 */
final class TargetWarmUp {

  /** Interval between the points of a curve. */
  static final long STEP_MS = 500;

  private static final double STILL_RISING_RATIO = 1.05;
  private static final int TREND_SECONDS = 3;
  private static final double COMMON_RATE_FRACTION = 0.5;

  /**
   * Above this level of JIT activity, a flat curve is only a plateau, because optimized code is
   * still being compiled.
   */
  static final long IDLE_COMPILER_MS_PER_SECOND = 100;

  /**
   * A JVM keeps compiling a little for minutes. Only JIT activity above this level distorts the
   * rounds.
   */
  private static final long BUSY_COMPILER_MS_PER_SECOND = 200;

  /**
   * A first round counts as slow if it is the target's slowest and is below 85% of its median. If
   * there are several targets and all have a slow first round, the warm-up was too short. Anything
   * less is treated as noise.
   */
  private static final double SLOW_FIRST_ROUND_RATIO = 0.85;

  /**
   * A full-load phase that reports its progress to a listener, and stops when the listener says so.
   */
  interface FullLoad {
    void run(ClientPool.PhaseListener listener) throws IOException;
  }

  @Option(
      names = "--warm-up",
      description =
          "Maximum warm-up time; ends early once throughput stops rising [${DEFAULT-VALUE}s]")
  private Number mostSeconds = 24; // a double would appear in the help as 24.0

  private final ProgressDisplay progress;
  private final Map<String, List<Double>> curves = new LinkedHashMap<>();
  private final Map<String, Double> rates = new HashMap<>();
  private final List<String> risingCurves = new ArrayList<>();
  private Metric roundRates = Metric.rate("", "");
  private Metric roundCompilerMs = Metric.count("", "");

  TargetWarmUp(ProgressDisplay progress) {
    this.progress = progress;
  }

  /** Changes the default maximum warm-up time. */
  void setDefault(int defaultSeconds) {
    mostSeconds = defaultSeconds;
  }

  double maxSeconds() {
    return mostSeconds.doubleValue();
  }

  void run(ConnectedTarget target, FullLoad load) throws IOException {
    run(target.name(), () -> ProcessUsage.compilerMs(target.processes()), load);
  }

  /**
   * Warms up a target. {@code compilerMs} supplies the cumulative CPU time of its JIT compilers.
   */
  void run(String target, LongSupplier compilerMs, FullLoad load) throws IOException {
    runAndRecord(target, new Trend(compilerMs, /* endsWhenFlat= */ true), load);
  }

  /**
   * Warms up a target for the maximum time. Use this for a workload whose rate varies so much that
   * its curve can look flat by chance.
   */
  void runForMaxTime(String target, LongSupplier compilerMs, FullLoad load) throws IOException {
    runAndRecord(target, new Trend(compilerMs, /* endsWhenFlat= */ false), load);
  }

  private void runAndRecord(String target, Trend trend, FullLoad load) throws IOException {
    progress.startStep(target + ": warming up");
    load.run(trend);
    curves.put(target, trend.curve);
    rates.put(target, trend.lastRate());
    if (trend.isRising()) {
      risingCurves.add(target);
    }
  }

  /** Returns each target's throughput during its warm-up, in steps of {@link #STEP_MS}. */
  Section.Curves curves() {
    return new Section.Curves(curves, List.of(), STEP_MS);
  }

  /**
   * Returns a rate that overloads no target: half of the slowest target's throughput, rounded down
   * to two significant digits.
   *
   * @param countsPerRequest how many times the warm-up throughput counts each request or change
   */
  double commonRate(int countsPerRequest) {
    double slowest =
        rates.values().stream().mapToDouble(rate -> rate / countsPerRequest).min().orElse(0);
    double rate = Math.max(1, slowest * COMMON_RATE_FRACTION);
    double unit = Math.pow(10, Math.max(0, Math.floor(Math.log10(rate)) - 1));
    return Math.floor(rate / unit) * unit;
  }

  /**
   * Supplies the metrics of the measured rounds, as further evidence of whether the targets were
   * warm.
   */
  void useRoundMetrics(Metric rates, Metric compilerMsPerSecond) {
    roundRates = rates;
    roundCompilerMs = compilerMsPerSecond;
  }

  /**
   * Called after each warm-up round. The round has warmed up the targets further, so it no longer
   * matters whether their curves were still rising.
   */
  void onWarmUpRound() {
    risingCurves.clear();
  }

  /**
   * Whether a target's median JIT compiler time in the rounds so far exceeds {@code msPerSecond}.
   */
  boolean isCompiling(String target, long msPerSecond) {
    return !roundCompilerMs.values(target).isEmpty()
        && roundCompilerMs.median(target) > msPerSecond;
  }

  /** Returns the targets whose warm-up ended too early. */
  Set<String> stillWarmingUp() {
    Set<String> rising = new LinkedHashSet<>(risingCurves);
    List<String> targets = roundRates.targets();
    for (String target : targets) {
      if (isSpeedingUp(target) || isCompiling(target, BUSY_COMPILER_MS_PER_SECOND)) {
        rising.add(target);
      }
    }
    if (targets.size() > 1 && targets.stream().allMatch(this::hasSlowFirstRound)) {
      rising.addAll(targets);
    }
    return rising;
  }

  /**
   * Whether a target got significantly faster during the rounds. A gain shared by all targets is
   * attributed to the machine, and cancels out in each round's ratios.
   */
  private boolean isSpeedingUp(String target) {
    List<Double> targetGrowth = growth(target);
    List<List<Double>> others =
        roundRates.targets().stream()
            .filter(other -> !other.equals(target))
            .map(this::growth)
            .filter(growth -> !growth.isEmpty())
            .toList();
    return !targetGrowth.isEmpty()
        && exceeds(targetGrowth, Collections.nCopies(targetGrowth.size(), 1.0))
        && (others.isEmpty() || others.stream().anyMatch(other -> exceeds(targetGrowth, other)));
  }

  /**
   * Returns the rate of each round in the second half, divided by that of the corresponding round
   * in the first half.
   */
  private List<Double> growth(String target) {
    List<Double> all = roundRates.values(target);
    int firstLater = (all.size() + 1) / 2;
    return IntStream.range(firstLater, all.size())
        .mapToObj(round -> all.get(round) / Math.max(1, all.get(round - firstLater)))
        .toList();
  }

  private static boolean exceeds(List<Double> growth, List<Double> other) {
    return Ratio.of(growth, other, Criterion.SPEED).isSignificant();
  }

  private boolean hasSlowFirstRound(String target) {
    List<Double> all = roundRates.values(target);
    double first = all.get(0);
    return first <= Collections.min(all)
        && first < SLOW_FIRST_ROUND_RATIO * roundRates.median(target);
  }

  List<String> warnings() {
    return stillWarmingUp().isEmpty()
        ? List.of()
        : List.of(
            ("Still getting faster after the warm-up: %s. Try --warm-up %s to measure steady-state"
                    + " speed.")
                .formatted(String.join(", ", stillWarmingUp()), Text.decimal(maxSeconds() * 4)));
  }

  /**
   * Decides whether throughput is still rising, by comparing the mean of the last few seconds with
   * that of the seconds before.
   */
  private final class Trend implements ClientPool.PhaseListener {
    private final List<Double> curve = new ArrayList<>();
    private final List<Long> counts = new ArrayList<>(List.of(0L));
    private final LongSupplier compilerMs;
    private final boolean endsWhenFlat;
    private long seenCompilerMs;
    private int quietSeconds; // consecutive seconds with idle JIT compilers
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
      meanRate = succeeded / Math.min(elapsedSeconds, maxSeconds());
      if (ended || elapsedSeconds > maxSeconds()) {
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
      progress.showStatus(Unit.PER_SECOND.format(rate(0, 1)));
      ended = endsWhenFlat && counts.size() > 2 * TREND_SECONDS && !isRising();
      return ended;
    }

    /**
     * Returns the mean rate over a window of {@code seconds} that ended {@code ago} seconds ago.
     */
    private double rate(int ago, int seconds) {
      int last = counts.size() - 1 - ago;
      int first = Math.max(0, last - seconds);
      return last <= first ? 0 : (double) (counts.get(last) - counts.get(first)) / (last - first);
    }

    /**
     * Returns the recent rate. Falls back to the overall mean, because a one-second warm-up ends
     * before its first full second is counted.
     */
    double lastRate() {
      return counts.size() > 1 ? rate(0, TREND_SECONDS) : meanRate;
    }

    boolean isRising() {
      double before = rate(TREND_SECONDS, TREND_SECONDS);
      return quietSeconds < TREND_SECONDS
          || before == 0
          || lastRate() > STILL_RISING_RATIO * before;
    }
  }
}
