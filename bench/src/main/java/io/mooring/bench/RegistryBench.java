package io.mooring.bench;

import static io.mooring.bench.support.Waits.await;

import io.mooring.bench.load.Registry;
import io.mooring.bench.load.RegistryShape;
import io.mooring.bench.report.Latencies;
import io.mooring.bench.report.Metric;
import io.mooring.bench.report.Section;
import io.mooring.bench.support.Text;
import io.mooring.bench.target.LocalServers;
import io.mooring.bench.target.ProcessUsage;
import io.mooring.bench.target.Recipients;
import java.io.IOException;
import java.util.List;
import org.HdrHistogram.Histogram;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * A day of a service registry in some seconds: all instances register, change now and then while
 * many watchers look on, a new release changes a fifth of them at once, and in a cluster the leader
 * is killed in the middle. In the end a tenth of the instances dies.
 */
@Command(
    name = "registry",
    header = "Registration, updates, a deploy and lease expiry for one service",
    description =
        "Instances of one watched service register and are updated, a deploy changes a fifth of"
            + " them at once, and then a tenth stop renewing. With --members 3, the leader is"
            + " killed halfway through. Counts missed events and late expirations. Clients always"
            + " use all members.")
final class RegistryBench extends RoundsWorkload {

  private static final int CHANGES_PER_SECOND = 50;
  private static final int PART_SECONDS = 6;

  /** The changes of a release are open calls of one connection. */
  private static final int MAX_RELEASED = 8_000;

  private static final int PATIENCE_SECONDS = 30;
  private static final int REGISTER_SECONDS = 300;

  @Option(names = "--instances", description = "Number of instances in the service [1000]")
  private int instances = 1_000;

  @Option(
      names = "--watchers",
      description = "Number of watchers, each following all instances [200]")
  private int watchers = 200;

  private final Latencies latencies = new Latencies("Event delivery to the last watcher");
  private final Metric last = Metric.time("Change to last watcher", "median");
  private final Metric slowest =
      Metric.time("Slowest 1 % of changes", "until the last watcher receives the event");
  private final Metric register =
      Metric.time("All instances register", "one lease and one key each");
  private final Metric renewals = Metric.rate("Renewals", "successful, from the deploy onward");
  private final Metric late =
      Metric.time(
          "Slowest 1 % of expiries",
          "from the end of a dead instance's TTL until the first watcher is notified");
  private final Metric cpu = Metric.time("CPU time", "all members, for the whole scenario");
  private final Metric missed = Metric.count("Events that a watcher missed", "");
  private final Metric expired = Metric.count("Instances that vanished although renewed", "");

  RegistryBench(Setup setup) {
    super(setup, Scope.ANY_SERVER);
    uses(store, members, turns);
  }

  @Override
  Section report() {
    List<Metric> metrics = List.of(last, slowest, register, renewals, late, cpu);
    String description =
        Text.format(
            "%,d instances have a lease TTL of %d s, and %,d watchers follow all of them. There are"
                + " %d updates per second, and a deploy changes %,d instances at once%s. Finally,"
                + " %,d instances stop renewing. The store also holds %s.%s",
            instances,
            ttlSeconds(),
            watchers,
            CHANGES_PER_SECOND,
            released(),
            members.count() > 2 ? ". The leader is killed halfway through" : "",
            dying(),
            store.data().describe(),
            Recipients.ALL.describe(cluster.size()));
    return section(description, metrics)
        .withDetails(List.of(missed, expired))
        .withLatencies(latencies);
  }

  /** A lease that the release or the new leader has harmed ends only after its TTL. */
  private int lastPartSeconds() {
    return ttlSeconds() * 3 / 2;
  }

  private int ttlSeconds() {
    return RegistryShape.oneService(instances, 1).ttlSeconds();
  }

  private int released() {
    return Math.min(MAX_RELEASED, Math.max(1, instances / 5));
  }

  private int dying() {
    return Math.max(1, instances / 10);
  }

  @Override
  void turn(Subject subject, List<Subject> all) throws IOException {
    String target = subject.name();
    Registry registry =
        new Registry(subject.connector, subject.target.endpoints(), instances, watchers);
    double cpuBeforeMs = subject.target.usage().cpuMs();
    long startNs = System.nanoTime();
    await(registry.register(), REGISTER_SECONDS);
    register.add(target, (System.nanoTime() - startNs) / 1_000.0);
    await(registry.watch(), REGISTER_SECONDS);
    await(registry.change(CHANGES_PER_SECOND, PART_SECONDS), 2 * PART_SECONDS);
    registry.deploy(released());
    int killed = -1;
    double killedCpuMs = 0;
    if (members.count() > 2 && subject.target instanceof LocalServers servers) {
      killed = subject.leader();
      killedCpuMs = ProcessUsage.of(List.of(servers.processes().get(killed))).cpuMs();
      servers.kill(killed);
    }
    int seconds = lastPartSeconds();
    long renewedBefore = registry.renewed();
    long releasedNs = System.nanoTime();
    await(registry.change(CHANGES_PER_SECOND, seconds), 2 * seconds);
    renewals.add(
        target, (registry.renewed() - renewedBefore) * 1e9 / (System.nanoTime() - releasedNs));
    Registry.Outcome outcome = await(registry.outcome(PATIENCE_SECONDS), REGISTER_SECONDS);
    Histogram expiries = await(registry.die(dying(), PATIENCE_SECONDS), REGISTER_SECONDS);
    if (expiries.getTotalCount() > 0) {
      late.add(target, (double) expiries.getValueAtPercentile(99));
    }
    await(registry.finish(), REGISTER_SECONDS);
    double cpuMs = subject.target.usage().cpuMs() + killedCpuMs - cpuBeforeMs;
    if (killed >= 0 && subject.target instanceof LocalServers servers) {
      servers.startMember(killed);
      subject.awaitReturn();
    }
    latencies.add(target, outcome.latencies());
    last.add(target, (double) outcome.latencies().getValueAtPercentile(50));
    slowest.add(target, (double) outcome.latencies().getValueAtPercentile(99));
    missed.add(target, (double) outcome.missed());
    expired.add(target, (double) outcome.expired());
    if (!subject.target.processes().isEmpty()) {
      cpu.add(target, cpuMs * 1_000.0);
    }
    warnings.addAll(outcome.warnings(target));
  }
}
