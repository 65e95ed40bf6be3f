package io.mooring.bench;

import io.mooring.bench.load.ClientPool;
import io.mooring.bench.report.Metric;
import io.mooring.bench.report.Section;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * Measures throughput right after startup, while the JIT compiler is still warming up. Each round
 * starts the members with empty data directories and sends puts as soon as all are ready.
 */
@Command(
    name = "cold",
    header = "Put throughput in the first ten seconds after startup",
    description =
        "Starts members with empty data directories and sends puts as soon as all are ready, while"
            + " the JIT compiler is still warming up.")
final class ColdBench extends RoundsWorkload {
  private static final int FIRST_SECONDS = 10;

  /** Duration of the puts in one round. */
  private static final int ROUND_SECONDS = FIRST_SECONDS + 2;

  @Option(names = "--seconds", description = "Time spent warming up the load generator [3s]")
  private double seconds = 3;

  private final Metric firstTenSecondsRate = Metric.rate("First ten seconds", "puts");
  private final Metric firstTwoSecondsRate = Metric.rate("First two seconds", "puts");
  private final Metric afterTenSecondsRate =
      Metric.rate("After ten seconds", "puts in the following two seconds");
  private final Map<String, List<Double>> curves = new LinkedHashMap<>();

  ColdBench(WorkloadContext context) {
    super(context, Scope.DISPOSABLE_SERVERS);
    uses(store.keys(), clients, cluster, compaction, roundRunner);
    roundName = "cold start";
  }

  /** Warms up the load generator, which would otherwise be cold for the first target. */
  @Override
  void warmUp(ConnectedTarget connectedTarget) throws IOException {
    connectedTarget.put(seconds, ClientPool.PhaseListener.NONE);
  }

  @Override
  void measureTarget(ConnectedTarget connectedTarget, List<ConnectedTarget> allTargets)
      throws IOException {
    String target = connectedTarget.name();
    ConnectedTarget.awaitIdle(allTargets);
    connectedTarget.startEmpty();
    Timeline puts = new Timeline(progress);
    warnings.addAll(connectedTarget.failureWarnings(connectedTarget.put(ROUND_SECONDS, puts)));
    firstTenSecondsRate.add(target, puts.rate(0, FIRST_SECONDS));
    firstTwoSecondsRate.add(target, puts.rate(0, 2));
    afterTenSecondsRate.add(target, puts.rate(FIRST_SECONDS, ROUND_SECONDS));
    curves.put(target, puts.curve(ROUND_SECONDS));
  }

  @Override
  Section report() {
    String description =
        "New members with empty data directories receive puts from %s, on %s.%s"
            .formatted(clients.describe(), store.data().describe(), cluster.describe());
    return section(
            description, List.of(firstTenSecondsRate, firstTwoSecondsRate, afterTenSecondsRate))
        .withCurves(new Section.Curves(curves, List.of(), TargetWarmUp.STEP_MS));
  }
}
