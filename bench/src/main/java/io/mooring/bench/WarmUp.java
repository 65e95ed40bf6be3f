package io.mooring.bench;

import io.mooring.bench.load.Load;
import io.mooring.bench.report.Section;
import io.mooring.bench.report.Unit;
import io.mooring.bench.target.ProcessUsage;
import io.mooring.bench.target.Target;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.LongSupplier;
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
  private static final long IDLE_COMPILER_MS_PER_SECOND = 100;

  /** Full load that reports its progress, and ends when that tells it to. */
  @FunctionalInterface
  interface FullLoad {
    void run(Load.Progress watcher) throws IOException;
  }

  @Option(
      names = "--warm-up",
      description = "at most; it ends when the rate no longer rises [${DEFAULT-VALUE}s]")
  private int mostSeconds;

  private final Progress progress;
  private final Map<String, List<Double>> curves = new LinkedHashMap<>();
  private final Map<String, Double> rates = new HashMap<>();
  private final List<String> stillRising = new ArrayList<>();

  WarmUp(Progress progress) {
    this(24, progress);
  }

  WarmUp(int mostSeconds, Progress progress) {
    this.mostSeconds = mostSeconds;
    this.progress = progress;
  }

  int mostSeconds() {
    return mostSeconds;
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
    progress.step(target + " warms up");
    load.run(trend);
    curves.put(target, trend.curve);
    rates.put(target, trend.lastRate());
    if (trend.rising()) {
      stillRising.add(target);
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

  /** Names the targets whose warm-up ended too early. */
  List<String> warnings() {
    return stillRising.isEmpty()
        ? List.of()
        : List.of(
            ("Still getting faster after %s s of warm-up: %s. --warm-up %s shows more of their"
                    + " speed.")
                .formatted(mostSeconds, String.join(", ", stillRising), mostSeconds * 4));
  }

  /** Decides whether the rate still rises, from the mean of the last seconds and those before. */
  private final class Trend implements Load.Progress {
    private final List<Double> curve = new ArrayList<>();
    private final List<Long> counts = new ArrayList<>(List.of(0L));
    private final LongSupplier compilerMs;
    private final boolean endsWhenFlat;
    private long seenCompilerMs;
    private boolean compiling;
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
      if (ended || elapsedSeconds > mostSeconds) {
        return false;
      }
      meanRate = succeeded / elapsedSeconds;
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
      compiling = nowMs - seenCompilerMs > IDLE_COMPILER_MS_PER_SECOND;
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
      return compiling || before == 0 || lastRate() > STILL_RISING * before;
    }
  }
}
