package io.mooring.bench;

import static io.mooring.bench.ProductionRegistry.PATIENCE_SECONDS;
import static io.mooring.bench.support.Waits.await;

import io.mooring.bench.load.RegistryShape;
import io.mooring.bench.report.Metric;
import io.mooring.bench.report.Section;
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

/** What a member of a registry needs for a number of instances. */
@Command(
    name = "sizing",
    header = "Heap, memory, disk and peak throughput for a given number of instances",
    description =
        "Starts three members with the production guide's settings, registers the instances with"
            + " their connections and watchers, and then replaces instances as fast as possible."
            + " Warns if the heap is too small; set its size with MOORING_JAVA_OPTS.")
final class SizingBench extends RoundsWorkload {

  private static final int MEMBERS = 3;

  @Option(
      names = "--instances",
      description = "Number of instances, each with its own lease [10000]")
  private int instances = 10_000;

  @Option(
      names = "--seconds",
      description = "Duration of the warm-up, and of the measurement [30s]")
  private double seconds = 30;

  private final Metric heap =
      Metric.bytes("Live heap", "with all clients connected, before there is any history");
  private final Metric catalogue =
      Metric.bytes(
          "Catalogue", "the catalog's own estimate; limited to an eighth of the heap by default");
  private final Metric diskAtRest = Metric.bytes("Disk, at first", "before there is any history");
  private final Metric replaced = Metric.rate("Instances replaced", "delete, lease grant and put");
  private final Metric memory = Metric.bytes("Memory", "after the workload");
  private final Metric disk = Metric.bytes("Disk, after the load", "including the Raft log");
  private final Metric data =
      Metric.bytes(
          "Quota used, after the load",
          "keys, values and history; for the memory engine, the heap they use");

  SizingBench(Setup setup) {
    super(setup, Scope.OWN_MEMBERS);
    uses(turns);
    loadsKeys = true;
    turns.prefer(1);
  }

  @Override
  void turn(Subject subject, List<Subject> all) throws IOException {
    all.forEach(one -> one.servers().dismiss());
    String target = subject.name();
    List<String> engines = Collections.nCopies(MEMBERS, target.replaceFirst(":.*", ""));
    try (ProductionRegistry registry =
        new ProductionRegistry(subject, setup, engines, List.of(), shape())) {
      LocalServers servers = registry.cluster.servers();
      Subject.awaitRest(List.of(registry.cluster));
      ToDoubleFunction<String> atRest = registry.metrics(0);
      catalogue.add(target, atRest.applyAsDouble("mooring_catalogue_bytes"));
      double listed = atRest.applyAsDouble("mooring_catalogue_instances");
      if (listed < instances) {
        warnings.add(
            Text.format(
                "%s: the heap is too small; the catalog holds only %,.0f instances.",
                target, listed));
      }
      heap.add(
          target, largest(member -> LiveHeap.bytes(servers.processes().get(member), warnings)));
      diskAtRest.add(target, largest(servers::diskBytes));

      replaced.add(target, registry.bestRate(seconds));
      warnings.addAll(registry.outcome().warnings(target));
      warnings.addAll(await(registry.clients.calls(), PATIENCE_SECONDS).warnings(target));
      registry.cluster.checkAlive();
      List<Long> processes = servers.processes();
      memory.add(
          target,
          largest(member -> 1_024 * ProcessUsage.of(List.of(processes.get(member))).privateKib()));
      disk.add(target, largest(servers::diskBytes));
      data.add(target, registry.metrics(0).applyAsDouble("mooring_quota_used_bytes"));
    }
  }

  private interface OfMember {
    double measure(int member) throws IOException;
  }

  private static double largest(OfMember figure) throws IOException {
    double largest = 0;
    for (int member = 0; member < MEMBERS; member++) {
      largest = Math.max(largest, figure.measure(member));
    }
    return largest;
  }

  private RegistryShape shape() {
    return RegistryShape.production(instances);
  }

  @Override
  Section report() {
    String description =
        ProductionRegistry.describe(shape())
            + Text.format(
                " Instances are then replaced at full speed for %s s, after a warm-up of the same"
                    + " length. Sizes are for the largest member.",
                Text.decimal(seconds));
    return section(description, List.of(heap, catalogue, memory, diskAtRest, disk, replaced))
        .withDetails(List.of(data));
  }
}
