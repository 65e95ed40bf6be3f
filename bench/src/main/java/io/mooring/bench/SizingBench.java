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
    header = "heap, memory, disk and best rate of a registry with so many instances",
    description =
        "Three members of one engine, with the settings of the production guide, take the "
            + "instances, their connections and their watchers. Then instances are replaced as "
            + "fast as possible. It warns if the heap is too small; MOORING_JAVA_OPTS sets that.")
final class SizingBench extends RoundsWorkload {

  private static final int MEMBERS = 3;

  @Option(names = "--instances", description = "each with a lease [10000]")
  private int instances = 10_000;

  @Option(names = "--seconds", description = "of the warm-up, and again of the measurement [30s]")
  private int seconds = 30;

  private final Metric heap =
      Metric.bytes("Live heap", "with all clients, before there is any history");
  private final Metric catalogue =
      Metric.bytes("Catalogue", "its own estimate; by default it may take an eighth of the heap");
  private final Metric diskAtRest = Metric.bytes("Disk, at first", "before there is any history");
  private final Metric replaced = Metric.rate("Instances replaced", "a delete, a lease and a put");
  private final Metric memory = Metric.bytes("Memory", "without mapped files, after the load");
  private final Metric disk = Metric.bytes("Disk, after the load", "with the log");
  private final Metric data =
      Metric.bytes(
          "Quota used, after the load", "keys, values and history; for memory, their heap");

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
                "%s: the heap is too small; the catalogue has only %,.0f instances.",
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
                " Instances are then replaced at full speed for %d s, after a warm-up of that"
                    + " length. Sizes are those of the largest member.",
                seconds);
    return section(description, List.of(heap, catalogue, memory, diskAtRest, disk, replaced))
        .withDetails(List.of(data));
  }
}
