package io.mooring.bench;

import io.mooring.bench.load.ClientPool;
import io.mooring.bench.load.FanOut;
import io.mooring.bench.report.Criterion;
import io.mooring.bench.report.Latencies;
import io.mooring.bench.report.Metric;
import io.mooring.bench.report.Unit;
import io.mooring.bench.support.Text;
import java.io.IOException;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Measures how fast changes reach many watchers of one prefix. */
@Command(
    name = "watch",
    header = "Event fan-out to many watchers of one prefix",
    description =
        "Measures events delivered per second, latency to the first and last watcher, and missed"
            + " events.")
final class WatchBench extends TwoPhaseWorkload {

  @Option(names = "--watchers", description = "Number of watchers [1000]")
  private int watchers = 1_000;

  @Option(
      names = "--rate",
      description =
          "Changes per second while measuring latency [half the slowest target's throughput]")
  private int rate;

  private final Metric toLastWatcher = metrics.time("Change to last watcher", "median");
  private final Metric toFirstWatcher = metrics.time("Change to first watcher", "median");
  private final Metric p99ToLastWatcher =
      metrics
          .time("Slowest 1 % of changes", "until the last watcher receives the event")
          .forCriterion(Criterion.LATENCY);
  private final Metric missed = details.count("Events that a watcher missed", "");

  WatchBench(WorkloadContext context) {
    super(context, Metric.rate("Events delivered", "all watchers combined"), "event");
    latencies = new Latencies("Event delivery to the last watcher at the fixed rate");
  }

  /** Opens watchers for a single turn, so that they don't affect other targets or workloads. */
  private FanOut open(Turn turn) throws IOException {
    return FanOut.open(
        turn.target.connector,
        turn.target.recipients(),
        turn.target.keySpace,
        watchers,
        context.run().threads());
  }

  @Override
  void warmUp(Turn turn) throws IOException {
    try (FanOut fanOut = open(turn)) {
      warmUp.run(turn.target, trend -> run(turn, fanOut, 0, warmUp.maxSeconds(), trend));
    }
  }

  @Override
  void measure(Turn turn) throws IOException {
    try (FanOut fanOut = open(turn)) {
      FanOut.Outcome paced = run(turn, fanOut, fixedRate());
      turn.recordLatencies(paced.toLastWatcher());
      turn.record(toFirstWatcher, paced.toFirstWatcher().getValueAtPercentile(50));
      turn.record(toLastWatcher, paced.toLastWatcher().getValueAtPercentile(50));
      turn.record(p99ToLastWatcher, paced.toLastWatcher().getValueAtPercentile(99));
      measureThroughput(turn, /* writes= */ true, () -> run(turn, fanOut, 0).events());
    }
  }

  private double fixedRate() {
    return rate > 0 ? rate : warmUp.commonRate(watchers);
  }

  @Override
  String describe() {
    return Text.format(
        "%,d watchers on %,d connections each receive every change to %s. Under full load, %d"
            + " changes are in flight, and a new one starts when one has reached all watchers."
            + " Latency is measured at %s changes per second for all targets.%s",
        watchers,
        FanOut.connections(watchers),
        store.data().describe(),
        FanOut.WINDOW,
        Unit.COUNT.format(fixedRate()),
        cluster.describe());
  }

  private FanOut.Outcome run(Turn turn, FanOut fanOut, double perSecond) throws IOException {
    FanOut.Outcome outcome = run(turn, fanOut, perSecond, seconds, new Timeline(progress));
    turn.record(missed, outcome.missed());
    return outcome;
  }

  private FanOut.Outcome run(
      Turn turn,
      FanOut fanOut,
      double perSecond,
      double phaseSeconds,
      ClientPool.PhaseListener listener)
      throws IOException {
    FanOut.Outcome outcome =
        fanOut.run(
            perSecond, phaseSeconds, turn.target.withPeriodicCompaction(phaseSeconds, listener));
    if (outcome.missed() > 0) {
      warnings.add(
          Text.format(
              "%s: %,d events had not reached their watchers after ten seconds.",
              turn.name, outcome.missed()));
    }
    if (!outcome.failure().isEmpty()) {
      warnings.add("%s: puts failed and were retried: %s".formatted(turn.name, outcome.failure()));
    }
    return outcome;
  }
}
