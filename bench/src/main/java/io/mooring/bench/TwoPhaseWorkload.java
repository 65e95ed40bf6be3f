package io.mooring.bench;

import io.mooring.bench.report.Criterion;
import io.mooring.bench.report.Metric;
import io.mooring.bench.report.ReliabilityIssue;
import io.mooring.bench.report.Section;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/**
 * A workload that measures each target once per round (the target's turn), in two phases. The first
 * runs at the same fixed rate for all targets, which makes their latencies comparable. The second
 * runs at full load and measures throughput.
 *
 * <p>Turns are short, so that all targets in a round see the same noise, and so that there are
 * enough rounds to narrow the confidence intervals. Each target finishes its deferred work at the
 * end of its turn, and {@link ResourceMeter} charges it for that work.
 */
abstract class TwoPhaseWorkload extends Workload {

  // Time budget per target for the warm-up rounds and measured rounds. A slow startup reduces it.
  private static final int DEFAULT_BUDGET_SECONDS = 59;
  private static final int MIN_BUDGET_SECONDS = 48;
  private static final int BUDGET_WITH_STARTUP_SECONDS =
      97; // three targets finish within five minutes

  private static final int WARM_UP_SECONDS = 16;
  private static final int SETTLING_SECONDS = 2;
  private static final int MIN_ROUNDS = 3;

  @Option(
      names = "--seconds",
      description = "Duration of each of the two phases of a round [1s or less]")
  double seconds = 1;

  @Option(
      names = "--rounds",
      description =
          "Number of times each target is measured [as many as fit in a minute; at least 3]")
  private @Nullable Integer givenRounds;

  final Metric throughput;

  /**
   * Creates the workload.
   *
   * @param unit what the throughput counts, such as {@code request}
   */
  TwoPhaseWorkload(WorkloadContext context, Metric throughput, String unit) {
    super(context, Scope.ANY_SERVER, unit);
    this.throughput = metrics.getOrAdd(throughput).forCriterion(Criterion.SPEED);
    uses(store, cluster, compaction, warmUp);
    supportsQuick = true;
    warmUp.setDefault(WARM_UP_SECONDS);
    warmUp.useRoundMetrics(throughput, resourceMeter.compilerMsPerSecond);
  }

  @Override
  void validateOptions() {
    fitRounds(DEFAULT_BUDGET_SECONDS, 2.0 * seconds + SETTLING_SECONDS);
  }

  /** Returns each target's time for the warm-up rounds and the measured rounds. */
  final double budgetSeconds(int targets) {
    double remaining = BUDGET_WITH_STARTUP_SECONDS - (double) progress.elapsedSeconds() / targets;
    return Math.clamp(remaining, MIN_BUDGET_SECONDS, DEFAULT_BUDGET_SECONDS);
  }

  /** Chooses as many rounds as fit in the remaining time, unless {@code --rounds} is given. */
  final void fitRounds(double remainingSeconds, double turnSeconds) {
    rounds.setDefault(
        givenRounds != null
            ? givenRounds
            : Math.max(MIN_ROUNDS, (int) (remainingSeconds / turnSeconds)));
  }

  @Override
  final double expectedSeconds() {
    return warmUp.maxSeconds() + rounds.count() * (2.0 * seconds + SETTLING_SECONDS);
  }

  /** Compacts the history of the fixed-rate phase, and runs and records the phase at full load. */
  final void measureThroughput(Turn turn, boolean writes, ResourceMeter.FullLoad load)
      throws IOException {
    turn.target.compactAll();
    turn.record(
        throughput,
        resourceMeter.measureThroughput(turn.target, turn.allTargets, seconds, writes, load));
  }

  @Override
  List<Metric> mainMetrics() {
    List<Metric> all = new ArrayList<>(metrics.list());
    all.addAll(resourceMeter.metrics());
    return all;
  }

  @Override
  final Section.Curves curves() {
    return warmUp.curves();
  }

  @Override
  final Map<ReliabilityIssue, String> reliabilityWarnings() {
    Map<ReliabilityIssue, String> warningsByIssue =
        resourceMeter.reliabilityWarnings(rounds.count());
    if (warmUp.stillWarmingUp().stream().anyMatch(Targets::isEngine)) {
      warningsByIssue.put(ReliabilityIssue.WARMING_UP, warmUp.warnings().get(0));
    }
    return warningsByIssue;
  }
}
