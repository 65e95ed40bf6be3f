package io.mooring.bench;

import io.mooring.bench.load.RegistryShape;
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
    uses(rounds);
    loadsKeys = true;
    rounds.setDefault(1);
  }

  @Override
  void measure(Turn turn) throws IOException {
    turn.killAllTargets();
    List<String> engines = Collections.nCopies(MEMBERS, turn.name.replaceFirst(":.*", ""));
    try (RegistryScenario scenario =
        RegistryScenario.startProduction(this, turn.target, engines, List.of())) {
      LocalServers servers = scenario.cluster.servers();
      List<Long> pids = servers.processes();
      ConnectedTarget.awaitIdle(List.of(scenario.cluster));
      ToDoubleFunction<String> atRest = scenario.scrapeMetrics(0);
      double listed = atRest.applyAsDouble("mooring_catalogue_instances");
      if (listed < instances) {
        warnings.add(
            Text.format(
                "%s: the heap is too small; the catalog holds only %,.0f instances.",
                turn.name, listed));
      }
      addBytes(
          "Live heap",
          "with all clients connected, before there is any history",
          turn,
          member -> LiveHeap.bytes(pids.get(member), warnings));
      String estimate = "the catalog's own estimate; limited to an eighth of the heap by default";
      turn.record(
          metrics.bytes("Catalogue", estimate), atRest.applyAsDouble("mooring_catalogue_bytes"));
      addBytes("Disk, at first", "before there is any history", turn, servers::diskBytes);
      turn.record(
          metrics.rate("Instances replaced", "delete, lease grant and put"),
          scenario.measurePeakRate(seconds));
      scenario.verify(turn.name);
      scenario.cluster.checkAlive();
      MemberMeasurement memory =
          member -> 1_024 * ProcessUsage.of(List.of(pids.get(member))).anonymousKib();
      addBytes("Memory", "after the workload", turn, memory);
      addBytes("Disk, after the load", "including the Raft log", turn, servers::diskBytes);
      String counted = "keys, values and history; for the memory engine, the heap they use";
      turn.record(
          details.bytes("Quota used, after the load", counted),
          scenario.scrapeMetrics(0).applyAsDouble("mooring_quota_used_bytes"));
    }
  }

  private interface MemberMeasurement {
    double measure(int member) throws IOException;
  }

  /** Measures every member and reports the largest value. */
  private void addBytes(String title, String explanation, Turn turn, MemberMeasurement figure)
      throws IOException {
    double largest = 0;
    for (int member = 0; member < MEMBERS; member++) {
      largest = Math.max(largest, figure.measure(member));
    }
    turn.record(metrics.bytes(title, explanation), largest);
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
