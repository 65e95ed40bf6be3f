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
final class ColdBench extends Workload {
  private static final int FIRST_SECONDS = 10;

  /** Duration of the puts in one round. */
  private static final int ROUND_SECONDS = FIRST_SECONDS + 2;

  @Option(names = "--seconds", description = "Time spent warming up the load generator [3s]")
  private double seconds = 3;

  private final Metric firstTenSecondsRate = metrics.rate("First ten seconds", "puts");
  private final Metric firstTwoSecondsRate = metrics.rate("First two seconds", "puts");
  private final Metric afterTenSecondsRate =
      metrics.rate("After ten seconds", "puts in the following two seconds");
  private final Map<String, List<Double>> curves = new LinkedHashMap<>();

  ColdBench(WorkloadContext context) {
    super(context, Scope.DISPOSABLE_SERVERS);
    uses(store.keys(), clients, cluster, compaction, rounds);
  }

  @Override
  List<String> series() {
    return List.of("cold start");
  }

  /** Warms up the load generator, which would otherwise be cold for the first target. */
  @Override
  void warmUp(Turn turn) throws IOException {
    turn.target.put(seconds, ClientPool.PhaseListener.NONE);
  }

  @Override
  void measure(Turn turn) throws IOException {
    turn.awaitIdle();
    turn.target.startEmpty();
    Timeline puts = turn.saturate("put", ROUND_SECONDS);
    turn.record(firstTenSecondsRate, puts.rate(0, FIRST_SECONDS));
    turn.record(firstTwoSecondsRate, puts.rate(0, 2));
    turn.record(afterTenSecondsRate, puts.rate(FIRST_SECONDS, ROUND_SECONDS));
    curves.put(turn.name, puts.curve(ROUND_SECONDS));
  }

  @Override
  String describe() {
    return "New members with empty data directories receive puts from %s, on %s.%s"
        .formatted(clients.describe(), store.data().describe(), cluster.describe());
  }

  @Override
  Section.Curves curves() {
    return new Section.Curves(curves, List.of(), TargetWarmUp.STEP_MS);
  }
}
