package io.mooring.bench;

import static io.mooring.bench.RegistryScenario.await;
import static io.mooring.bench.RegistryScenario.microsSince;

import io.mooring.bench.load.RegistryClients;
import io.mooring.bench.load.RegistryShape;
import io.mooring.bench.report.Metric;
import io.mooring.bench.support.Text;
import io.mooring.bench.target.LocalServers;
import io.mooring.bench.target.Recipients;
import io.mooring.bench.target.UsageMeter;
import java.io.IOException;
import java.util.List;
import org.HdrHistogram.Histogram;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * Compresses a day of a service registry into seconds. All instances register and are updated
 * occasionally while many watchers follow them. A deploy then updates a fifth of them at the same
 * time and, in a cluster, the leader is killed right after the deploy starts. Finally, a tenth of
 * the instances stop renewing.
 */
@Command(
    name = "registry",
    header = "Registration, updates, a deploy and lease expiry for one service",
    description =
        "Instances of one watched service register and are updated, a deploy changes a fifth of"
            + " them at once, and then a tenth stop renewing. With --members 3, the leader is"
            + " killed after the deploy. Counts missed events and late expirations. Clients always"
            + " use all members.")
final class RegistryBench extends RegistryPreset {

  private static final int CHANGES_PER_SECOND = 50;
  private static final int UPDATE_PHASE_SECONDS = 6;

  /** Caps the size of the deploy, whose puts are all in flight on one connection. */
  private static final int MAX_DEPLOYED = 8_000;

  @Option(
      names = "--watchers",
      description = "Number of watchers, each following all instances [200]")
  private int watchers = 200;

  private final Metric medianDelivery =
      metrics.getOrAdd(Metric.time("Change to last watcher", "median"));
  private final Metric p99Delivery =
      metrics.getOrAdd(
          Metric.time("Slowest 1 % of changes", "until the last watcher receives the event"));
  private final Metric register =
      metrics.getOrAdd(Metric.time("All instances register", "one lease and one key each"));
  private final Metric renewals =
      metrics.getOrAdd(Metric.rate("Renewals", "successful, from the deploy onward"));
  private final Metric p99ExpiryDelay =
      metrics.getOrAdd(
          Metric.time(
              "Slowest 1 % of expiries",
              "from the end of a dead instance's TTL until the first watcher is notified"));
  private final Metric cpu =
      metrics.getOrAdd(Metric.time("CPU time", "all members, for the whole scenario"));
  private final Metric missed = details.getOrAdd(Metric.count("Events that a watcher missed", ""));
  private final Metric expired =
      details.getOrAdd(Metric.count("Instances that vanished although renewed", ""));

  RegistryBench(WorkloadContext context) {
    super(context, Scope.ANY_SERVER, 1_000);
    uses(store, members, roundRunner);
  }

  @Override
  RegistryShape shape() {
    return RegistryShape.oneService(instances, watchers);
  }

  @Override
  String describe() {
    return Text.format(
        "%,d instances have a lease TTL of %d s, and %,d watchers follow all of them. There are"
            + " %d updates per second, and a deploy changes %,d instances at once%s. Finally,"
            + " %,d instances stop renewing. The store also holds %s.%s",
        instances,
        shape().ttlSeconds(),
        watchers,
        CHANGES_PER_SECOND,
        deployedCount(),
        members.count() > 2 ? ". The leader is killed after the deploy" : "",
        expiringCount(),
        store.data().describe(),
        Recipients.ALL.describe(cluster.size()));
  }

  private int deployedCount() {
    return Math.min(MAX_DEPLOYED, Math.max(1, instances / 5));
  }

  private int expiringCount() {
    return Math.max(1, instances / 10);
  }

  @Override
  void measureTarget(ConnectedTarget connectedTarget, List<ConnectedTarget> allTargets)
      throws IOException {
    String target = connectedTarget.name();
    try (RegistryScenario scenario = new RegistryScenario(this, connectedTarget)) {
      RegistryClients registry = scenario.clients;
      UsageMeter meter = new UsageMeter(connectedTarget.target.processes());
      register.add(target, scenario.populate());
      await(registry.updateAtRate(CHANGES_PER_SECOND, UPDATE_PHASE_SECONDS));
      registry.deploy(deployedCount());
      int killed = -1;
      double cpuMs = 0;
      if (members.count() > 2 && connectedTarget.target instanceof LocalServers servers) {
        killed = connectedTarget.leader();
        cpuMs = meter.read(servers.processes()).totalCpuMs(); // read before the leader is killed
        servers.kill(killed);
      }
      long renewedBefore = registry.renewalCount();
      long deployedAtNs = System.nanoTime();
      // Run for longer than the TTL, since a lease lost to the deploy or the failover expires only
      // then.
      int seconds = scenario.shape.ttlSeconds() * 3 / 2;
      await(registry.updateAtRate(CHANGES_PER_SECOND, seconds));
      renewals.add(
          target, (registry.renewalCount() - renewedBefore) * 1e6 / microsSince(deployedAtNs));
      RegistryClients.Outcome outcome = scenario.verify(target);
      Histogram expiries =
          await(registry.stopRenewing(expiringCount(), RegistryScenario.LOSS_TIMEOUT_SECONDS));
      if (expiries.getTotalCount() > 0) {
        p99ExpiryDelay.add(target, (double) expiries.getValueAtPercentile(99));
      }
      await(registry.finish());
      if (!connectedTarget.target.processes().isEmpty()) {
        cpu.add(
            target, 1_000 * (cpuMs + meter.read(connectedTarget.target.processes()).totalCpuMs()));
      }
      if (killed >= 0) {
        connectedTarget.servers().startMember(killed);
        connectedTarget.awaitRestart();
      }
      latencies.add(target, outcome.latencies());
      medianDelivery.add(target, (double) outcome.latencies().getValueAtPercentile(50));
      p99Delivery.add(target, (double) outcome.latencies().getValueAtPercentile(99));
      missed.add(target, (double) outcome.missed());
      expired.add(target, (double) outcome.expired());
    }
  }
}
