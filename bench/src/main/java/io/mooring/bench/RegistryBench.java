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

  private final Metric medianDelivery = metrics.time("Change to last watcher", "median");
  private final Metric p99Delivery =
      metrics.time("Slowest 1 % of changes", "until the last watcher receives the event");
  private final Metric register =
      metrics.time("All instances register", "one lease and one key each");
  private final Metric renewals = metrics.rate("Renewals", "successful, from the deploy onward");
  private final Metric p99ExpiryDelay =
      metrics.time(
          "Slowest 1 % of expiries",
          "from the end of a dead instance's TTL until the first watcher is notified");
  private final Metric cpu = metrics.time("CPU time", "all members, for the whole scenario");
  private final Metric missed = details.count("Events that a watcher missed", "");
  private final Metric expired = details.count("Instances that vanished although renewed", "");

  RegistryBench(WorkloadContext context) {
    super(context, Scope.ANY_SERVER, 1_000);
    uses(store, members, rounds);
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
    return Math.clamp(instances / 5, 1, MAX_DEPLOYED);
  }

  private int expiringCount() {
    return Math.max(1, instances / 10);
  }

  @Override
  void measure(Turn turn) throws IOException {
    try (RegistryScenario scenario = new RegistryScenario(this, turn.target)) {
      RegistryClients registry = scenario.clients;
      UsageMeter meter = new UsageMeter(turn.target.processes());
      turn.record(register, scenario.populate());
      await(registry.updateAtRate(CHANGES_PER_SECOND, UPDATE_PHASE_SECONDS));
      registry.deploy(deployedCount());
      int killed = -1;
      double cpuMs = 0;
      if (members.count() > 2 && turn.target.isLocal()) {
        LocalServers servers = turn.target.servers();
        killed = turn.target.leader();
        cpuMs = meter.read(servers.processes()).totalCpuMs(); // read before the leader is killed
        servers.kill(killed);
      }
      long renewedBefore = registry.renewalCount();
      long deployedAtNs = System.nanoTime();
      // Run for longer than the TTL, since a lease lost to the deploy or the failover expires only
      // then.
      int seconds = scenario.shape.ttlSeconds() * 3 / 2;
      await(registry.updateAtRate(CHANGES_PER_SECOND, seconds));
      turn.record(
          renewals, (registry.renewalCount() - renewedBefore) * 1e6 / microsSince(deployedAtNs));
      RegistryClients.Outcome outcome = scenario.verify(turn.name);
      Histogram expiries =
          await(registry.stopRenewing(expiringCount(), RegistryScenario.LOSS_TIMEOUT_SECONDS));
      if (expiries.getTotalCount() > 0) {
        turn.record(p99ExpiryDelay, expiries.getValueAtPercentile(99));
      }
      await(registry.finish());
      if (!turn.target.processes().isEmpty()) {
        turn.record(cpu, 1_000 * (cpuMs + meter.read(turn.target.processes()).totalCpuMs()));
      }
      if (killed >= 0) {
        turn.target.servers().startMember(killed);
        turn.target.awaitRestart();
      }
      turn.recordLatencies(outcome.latencies());
      turn.record(medianDelivery, outcome.latencies().getValueAtPercentile(50));
      turn.record(p99Delivery, outcome.latencies().getValueAtPercentile(99));
      turn.record(missed, outcome.missed());
      turn.record(expired, outcome.expired());
    }
  }
}
