package io.mooring.bench;

import io.mooring.bench.report.Doubt;
import io.mooring.bench.report.Metric;
import io.mooring.bench.report.Need;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/**
 * A workload whose turns have two phases. The first runs at the same fixed rate for all targets,
 * which makes their latencies comparable. The second runs at full load and measures throughput.
 *
 * <p>Turns are short, so that all targets in a round see the same noise, and so that there are
 * enough rounds to narrow the confidence intervals. Each target finishes its deferred work at the
 * end of its turn, and {@link Cost} charges it for that work.
 */
abstract class TwoPhaseWorkload extends RoundsWorkload {

  // Time budget per target for the warm-up rounds and measured rounds. A slow startup reduces it.
  private static final int USUAL_SECONDS = 59;
  private static final int LEAST_SECONDS = 48;
  private static final int SECONDS_WITH_START = 97; // three targets finish within five minutes

  private static final int WARM_UP_SECONDS = 16;
  private static final int SETTLING_SECONDS = 2;
  private static final int FEWEST_ROUNDS = 3;
  private static final int MOST_REHEARSALS = 4;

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
  boolean counting;

  final Metric throughput;
  final Cost cost;

  /**
   * Creates the workload.
   *
   * @param unit what the throughput counts, such as {@code request}
   */
  TwoPhaseWorkload(Setup setup, Metric throughput, String unit) {
    super(setup, Scope.ANY_SERVER);
    this.throughput = throughput.answering(Need.SPEED);
    this.cost = new Cost(unit, setup.run());
    uses(store, cluster, compaction, warmUp);
    suitsQuick = true;
    warmUp.prefer(WARM_UP_SECONDS);
    warmUp.judgeAlsoBy(throughput, cost.compilerMsPerSecond);
  }

  @Override
  void check() {
    fitRounds(USUAL_SECONDS, 2.0 * seconds + SETTLING_SECONDS);
  }

  private void fitRounds(double leftSeconds, double turnSeconds) {
    turns.prefer(
        rounds != null ? rounds : Math.max(FEWEST_ROUNDS, (int) (leftSeconds / turnSeconds)));
  }

  @Override
  final double expectedSeconds() {
    return warmUp.mostSeconds() + turns.rounds() * (2.0 * seconds + SETTLING_SECONDS);
  }

  /**
   * Runs unrecorded rounds until the JIT compilers are idle, and then the measured rounds. The
   * warm-up runs only at full load, so the JVM recompiles when it first sees the fixed-rate phase
   * and the end of a turn.
   */
  @Override
  final void measure(List<Subject> subjects) throws IOException {
    Turns.once(subjects, Subject::compactAll); // don't charge the warm-up's history to a turn
    Subject.awaitRest(subjects);
    double turnBudget = 4 * Math.max(1, seconds); // a shorter phase doesn't settle any faster
    int rehearsals = Math.min(MOST_REHEARSALS, (int) (warmUp.mostSeconds() / turnBudget));
    double leftSeconds = SECONDS_WITH_START - (double) progress.elapsedSeconds() / subjects.size();
    leftSeconds = Math.max(LEAST_SECONDS, Math.min(USUAL_SECONDS, leftSeconds));
    boolean compiling = true;
    for (int i = 0; i < rehearsals && compiling; i++) {
      progress.step("warm-up round");
      long startNs = System.nanoTime();
      Turns.once(subjects, subject -> turn(subject, subjects));
      double turnSeconds = (System.nanoTime() - startNs) / 1e9 / subjects.size();
      compiling =
          subjects.stream()
              .anyMatch(it -> warmUp.compiles(it.name(), WarmUp.IDLE_COMPILER_MS_PER_SECOND));
      leftSeconds -= turnSeconds;
      fitRounds(leftSeconds, turnSeconds);
      warmUp.rehearsed();
      report().clear();
      cost.clear();
    }
    counting = true;
    super.measure(subjects);
  }

  @Override
  final Map<Doubt, String> doubts() {
    Map<Doubt, String> doubts = cost.doubts(turns.rounds());
    if (warmUp.stillRising().stream().anyMatch(Targets::isEngine)) {
      doubts.put(Doubt.WARMING_UP, warmUp.warnings().get(0));
    }
    return doubts;
  }
}
