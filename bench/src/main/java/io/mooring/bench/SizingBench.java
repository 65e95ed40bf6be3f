package io.mooring.bench;

import io.mooring.bench.load.RegistryShape;
import io.mooring.bench.report.Metric;
import io.mooring.bench.support.Text;
import io.mooring.bench.target.LiveHeap;
import io.mooring.bench.target.LocalServers;
import io.mooring.bench.target.ProcessUsage;
import java.io.IOException;
import java.util.Collections;
import java.util.List;
import java.util.function.ToDoubleFunction;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Measures the resources that a member needs for a given number of instances. */
@Command(
    name = "sizing",
    header = "Heap, memory, disk and peak throughput for a given number of instances",
    description =
        "Starts three members with the production guide's settings, registers the instances with"
            + " their connections and watchers, and then replaces instances as fast as possible."
            + " Warns if the heap is too small; set its size with MOORING_JAVA_OPTS.")
final class SizingBench extends RegistryPreset {

  private static final int MEMBERS = 3;

  @Option(
      names = "--seconds",
      description = "Duration of the warm-up, and of the measurement [30s]")
  private double seconds = 30;

  SizingBench(WorkloadContext context) {
    super(context, Scope.OWN_MEMBERS, 10_000);
    uses(roundRunner);
    loadsKeys = true;
    roundRunner.setDefault(1);
  }

  @Override
  void measureTarget(ConnectedTarget connectedTarget, List<ConnectedTarget> allTargets)
      throws IOException {
    allTargets.forEach(one -> one.servers().killAndForget());
    String target = connectedTarget.name();
    List<String> engines = Collections.nCopies(MEMBERS, target.replaceFirst(":.*", ""));
    try (RegistryScenario scenario =
        RegistryScenario.startProduction(this, connectedTarget, engines, List.of())) {
      LocalServers servers = scenario.cluster.servers();
      List<Long> pids = servers.processes();
      ConnectedTarget.awaitIdle(List.of(scenario.cluster));
      ToDoubleFunction<String> atRest = scenario.scrapeMetrics(0);
      double listed = atRest.applyAsDouble("mooring_catalogue_instances");
      if (listed < instances) {
        warnings.add(
            Text.format(
                "%s: the heap is too small; the catalog holds only %,.0f instances.",
                target, listed));
      }
      addBytes(
          "Live heap",
          "with all clients connected, before there is any history",
          target,
          member -> LiveHeap.bytes(pids.get(member), warnings));
      String estimate = "the catalog's own estimate; limited to an eighth of the heap by default";
      metrics
          .getOrAdd(Metric.bytes("Catalogue", estimate))
          .add(target, atRest.applyAsDouble("mooring_catalogue_bytes"));
      addBytes("Disk, at first", "before there is any history", target, servers::diskBytes);
      metrics
          .getOrAdd(Metric.rate("Instances replaced", "delete, lease grant and put"))
          .add(target, scenario.measurePeakRate(seconds));
      scenario.verify(target);
      scenario.cluster.checkAlive();
      MemberMeasurement memory =
          member -> 1_024 * ProcessUsage.of(List.of(pids.get(member))).anonymousKib();
      addBytes("Memory", "after the workload", target, memory);
      addBytes("Disk, after the load", "including the Raft log", target, servers::diskBytes);
      String counted = "keys, values and history; for the memory engine, the heap they use";
      details
          .getOrAdd(Metric.bytes("Quota used, after the load", counted))
          .add(target, scenario.scrapeMetrics(0).applyAsDouble("mooring_quota_used_bytes"));
    }
  }

  private interface MemberMeasurement {
    double measure(int member) throws IOException;
  }

  /** Measures every member and reports the largest value. */
  private void addBytes(String title, String explanation, String target, MemberMeasurement figure)
      throws IOException {
    double largest = 0;
    for (int member = 0; member < MEMBERS; member++) {
      largest = Math.max(largest, figure.measure(member));
    }
    metrics.getOrAdd(Metric.bytes(title, explanation)).add(target, largest);
  }

  @Override
  RegistryShape shape() {
    return RegistryShape.production(instances);
  }

  @Override
  String describe() {
    return RegistryScenario.describeProduction(shape())
        + Text.format(
            " Instances are then replaced at full speed for %s s, after a warm-up of the same"
                + " length. Sizes are for the largest member.",
            Text.decimal(seconds));
  }
}
