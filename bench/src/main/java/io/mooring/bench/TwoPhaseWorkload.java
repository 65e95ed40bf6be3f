package io.mooring.bench;

import io.mooring.bench.report.Criterion;
import io.mooring.bench.report.Metric;
import io.mooring.bench.report.ReliabilityIssue;
import java.io.IOException;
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
abstract class TwoPhaseWorkload extends RoundsWorkload {

  // Time budget per target for the warm-up rounds and measured rounds. A slow startup reduces it.
  private static final int DEFAULT_BUDGET_SECONDS = 59;
  private static final int MIN_BUDGET_SECONDS = 48;
  private static final int BUDGET_WITH_STARTUP_SECONDS =
      97; // three targets finish within five minutes

  private static final int WARM_UP_SECONDS = 16;
  private static final int SETTLING_SECONDS = 2;
  private static final int MIN_ROUNDS = 3;
  private static final int MAX_WARM_UP_ROUNDS = 4;

  @Option(
      names = "--seconds",
      description = "Duration of each of the two phases of a round [1s or less]")
  double seconds = 1;

  @Option(
      names = "--rounds",
      description =
          "Number of times each target is measured [as many as fit in a minute; at least 3]")
  private @Nullable Integer rounds;

  /** Whether the warm-up rounds are over, so that rounds are recorded. */
  boolean recording;

  final Metric throughput;
  final ResourceMeter resourceMeter;

  /**
   * Creates the workload.
   *
   * @param unit what the throughput counts, such as {@code request}
   */
  TwoPhaseWorkload(WorkloadContext context, Metric throughput, String unit) {
    super(context, Scope.ANY_SERVER);
    this.throughput = throughput.forCriterion(Criterion.SPEED);
    this.resourceMeter = new ResourceMeter(unit, context.run());
    uses(store, cluster, compaction, warmUp);
    supportsQuick = true;
    warmUp.setDefault(WARM_UP_SECONDS);
    warmUp.useRoundMetrics(throughput, resourceMeter.compilerMsPerSecond);
  }

  @Override
  void validateOptions() {
    fitRounds(DEFAULT_BUDGET_SECONDS, 2.0 * seconds + SETTLING_SECONDS);
  }

  private void fitRounds(double remainingSeconds, double turnSeconds) {
    roundRunner.setDefault(
        rounds != null ? rounds : Math.max(MIN_ROUNDS, (int) (remainingSeconds / turnSeconds)));
  }

  @Override
  final double expectedSeconds() {
    return warmUp.maxSeconds() + roundRunner.rounds() * (2.0 * seconds + SETTLING_SECONDS);
  }

  /**
   * Runs unrecorded rounds until the JIT compilers are idle, and then the measured rounds. The
   * unrecorded rounds are needed because the earlier {@code --warm-up} phase runs only at full
   * load, so the fixed-rate phase and the end of a turn trigger recompilation.
   */
  @Override
  final void measure(List<ConnectedTarget> targets) throws IOException {
    Rounds.runOnce(
        targets, ConnectedTarget::compactAll); // don't charge the warm-up's history to a turn
    ConnectedTarget.awaitIdle(targets);
    double warmUpSecondsPerRound =
        4 * Math.max(1, seconds); // a shorter phase doesn't settle any faster
    int warmUpRounds =
        Math.min(MAX_WARM_UP_ROUNDS, (int) (warmUp.maxSeconds() / warmUpSecondsPerRound));
    double remainingSeconds =
        BUDGET_WITH_STARTUP_SECONDS - (double) progress.elapsedSeconds() / targets.size();
    remainingSeconds =
        Math.max(MIN_BUDGET_SECONDS, Math.min(DEFAULT_BUDGET_SECONDS, remainingSeconds));
    boolean compiling = true;
    for (int i = 0; i < warmUpRounds && compiling; i++) {
      progress.startStep("warm-up round");
      long startNs = System.nanoTime();
      Rounds.runOnce(targets, connectedTarget -> measureTarget(connectedTarget, targets));
      double turnSeconds = (System.nanoTime() - startNs) / 1e9 / targets.size();
      compiling =
          targets.stream()
              .anyMatch(
                  it -> warmUp.isCompiling(it.name(), TargetWarmUp.IDLE_COMPILER_MS_PER_SECOND));
      remainingSeconds -= turnSeconds;
      fitRounds(remainingSeconds, turnSeconds);
      warmUp.onWarmUpRound();
      report().clear();
      resourceMeter.clear();
    }
    recording = true;
    super.measure(targets);
  }

  @Override
  final Map<ReliabilityIssue, String> reliabilityWarnings() {
    Map<ReliabilityIssue, String> warningsByIssue =
        resourceMeter.reliabilityWarnings(roundRunner.rounds());
    if (warmUp.stillWarmingUp().stream().anyMatch(Targets::isEngine)) {
      warningsByIssue.put(ReliabilityIssue.WARMING_UP, warmUp.warnings().get(0));
    }
    return warningsByIssue;
  }
}
