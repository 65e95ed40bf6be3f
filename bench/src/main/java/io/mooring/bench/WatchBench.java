package io.mooring.bench;

import io.mooring.bench.load.ClientPool;
import io.mooring.bench.load.FanOut;
import io.mooring.bench.report.Criterion;
import io.mooring.bench.report.Latencies;
import io.mooring.bench.report.Metric;
import io.mooring.bench.report.Section;
import io.mooring.bench.report.Unit;
import io.mooring.bench.support.Text;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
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

  private final Metric toFirstWatcher = Metric.time("Change to first watcher", "median");
  private final Metric toLastWatcher = Metric.time("Change to last watcher", "median");
  private final Metric p99ToLastWatcher =
      Metric.time("Slowest 1 % of changes", "until the last watcher receives the event")
          .forCriterion(Criterion.LATENCY);
  private final Latencies latencies =
      new Latencies("Event delivery to the last watcher at the fixed rate");
  private final Metric missed = Metric.count("Events that a watcher missed", "");

  WatchBench(WorkloadContext context) {
    super(context, Metric.rate("Events delivered", "all watchers combined"), "event");
  }

  /** Opens watchers for a single turn, so that they don't affect other targets or workloads. */
  private FanOut open(ConnectedTarget connectedTarget) throws IOException {
    return FanOut.open(
        connectedTarget.connector,
        connectedTarget.recipients(),
        connectedTarget.keySpace,
        watchers,
        context.run().threads());
  }

  @Override
  void warmUp(ConnectedTarget connectedTarget) throws IOException {
    try (FanOut fanOut = open(connectedTarget)) {
      warmUp.run(
          connectedTarget.target,
          trend -> run(connectedTarget, fanOut, 0, warmUp.maxSeconds(), trend));
    }
  }

  @Override
  void measureTarget(ConnectedTarget connectedTarget, List<ConnectedTarget> allTargets)
      throws IOException {
    String target = connectedTarget.name();
    try (FanOut fanOut = open(connectedTarget)) {
      FanOut.Outcome paced = run(connectedTarget, fanOut, fixedRate());
      latencies.add(target, paced.toLastWatcher());
      toFirstWatcher.add(target, paced.toFirstWatcher().getValueAtPercentile(50));
      toLastWatcher.add(target, paced.toLastWatcher().getValueAtPercentile(50));
      p99ToLastWatcher.add(target, paced.toLastWatcher().getValueAtPercentile(99));
      connectedTarget.compactAll();
      ResourceMeter.FullLoad full = () -> run(connectedTarget, fanOut, 0).events();
      throughput.add(
          target,
          resourceMeter.measureThroughput(
              connectedTarget, allTargets, seconds, /* writes= */ true, full));
    }
  }

  private double fixedRate() {
    return rate > 0 ? rate : warmUp.commonRate(watchers);
  }

  @Override
  Section report() {
    List<Metric> metrics =
        new ArrayList<>(List.of(throughput, toLastWatcher, toFirstWatcher, p99ToLastWatcher));
    metrics.addAll(resourceMeter.metrics());
    return section(describe(), metrics)
        .withDetails(List.of(missed))
        .withLatencies(latencies)
        .withCurves(warmUp.curves())
        .withWarnings(resourceMeter.warnings());
  }

  private String describe() {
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

  private FanOut.Outcome run(ConnectedTarget connectedTarget, FanOut fanOut, double perSecond)
      throws IOException {
    FanOut.Outcome outcome =
        run(connectedTarget, fanOut, perSecond, seconds, new Timeline(progress));
    missed.add(connectedTarget.name(), outcome.missed());
    return outcome;
  }

  private FanOut.Outcome run(
      ConnectedTarget connectedTarget,
      FanOut fanOut,
      double perSecond,
      double phaseSeconds,
      ClientPool.PhaseListener listener)
      throws IOException {
    String target = connectedTarget.name();
    FanOut.Outcome outcome =
        fanOut.run(
            perSecond,
            phaseSeconds,
            connectedTarget.withPeriodicCompaction(phaseSeconds, listener));
    if (outcome.missed() > 0) {
      warnings.add(
          Text.format(
              "%s: %,d events had not reached their watchers after ten seconds.",
              target, outcome.missed()));
    }
    if (!outcome.failure().isEmpty()) {
      warnings.add("%s: puts failed and were retried: %s".formatted(target, outcome.failure()));
    }
    return outcome;
  }
}
