package io.mooring.bench;

import static io.mooring.bench.ProductionRegistry.EACH_ENGINE;
import static io.mooring.bench.ProductionRegistry.PATIENCE_SECONDS;
import static io.mooring.bench.support.Waits.await;

import io.mooring.api.etcdserverpb.SnapshotRequest;
import io.mooring.bench.client.Endpoint;
import io.mooring.bench.load.Registry;
import io.mooring.bench.load.RegistryShape;
import io.mooring.bench.report.Metric;
import io.mooring.bench.report.Section;
import io.mooring.bench.report.Unit;
import io.mooring.bench.support.Text;
import io.mooring.bench.support.Waits;
import io.mooring.bench.target.LocalServers;
import io.mooring.bench.target.ProcessUsage;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.ToDoubleFunction;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** A long time of a busy registry, compressed by a quota that its history fills many times. */
@Command(
    name = "soak",
    header = "an hour of a busy registry whose history fills the quota 50 times",
    description =
        "Three members with the settings of the production guide, one on each engine. Instances "
            + "renew and are replaced while watchers look on, backups are saved, and members "
            + "restart. It counts what is refused or lost, and whether disk and memory stay level.")
final class SoakBench extends RoundsWorkload {

  private static final String TARGET = "cluster";
  private static final int USUAL_RATE = 500;
  private static final int QUOTAS_WRITTEN = 50;
  private static final int BACKUPS = 12;
  private static final int MOST_SAMPLES = 720;

  /** Each member restarts once in each third, so that the thirds can be compared. */
  private static final int MOST_RESTARTS = 9;

  private static final int MIN_SECONDS_PER_RESTART = 60;

  /** A cluster that lags behind the rate gets a quarter more time, and at least this. */
  private static final int MIN_OVERTIME_SECONDS = 90;

  @Option(names = "--instances", description = "each with a lease [10000]")
  private int instances = 10_000;

  @Option(names = "--rate", description = "instances that are replaced in a second [500]")
  private int rate;

  @Option(names = "--seconds", description = "of the load [1h]")
  private int seconds = 3_600;

  private final Metric refused = Metric.count("Refused calls", "for space or load; must be 0");
  private final Metric expired = Metric.count("Vanished instances", "although renewed; must be 0");
  private final Metric missed = Metric.count("Missed events", "must be 0");
  private final Metric failedBackups = Metric.count("Failed backups", "must be 0");
  private final Metric written =
      new Metric("Quotas written", "the records, divided by the quota", Unit.COUNT, true);
  private final Metric reach =
      new Metric("History", "how far back it reaches at the end", Unit.MICROSECONDS, true);
  private final List<Footprint> footprints = new ArrayList<>();

  /** The disk or the memory of one member over time. */
  private static final class Footprint {
    final Metric timeline;
    final Metric last;
    final Metric growth;
    private final double[] peakByThird = new double[3];

    Footprint(String title) {
      timeline = Metric.bytes(title, "of one member");
      last = Metric.bytes(title + ", last third", "the highest value");
      growth = new Metric(title + ", level", "last third, in % of the second", Unit.PERCENT, false);
    }

    void add(int third, double bytes) {
      timeline.add(TARGET, bytes);
      peakByThird[third] = Math.max(peakByThird[third], bytes);
    }

    void end() {
      boolean sampled = peakByThird[1] > 0 && peakByThird[2] > 0; // a restart may take a third
      last.add(TARGET, sampled ? peakByThird[2] : Double.NaN);
      growth.add(TARGET, sampled ? 100 * peakByThird[2] / peakByThird[1] : Double.NaN);
    }
  }

  SoakBench(Setup setup) {
    super(setup, Scope.OWN_MEMBERS_OF_ONE_ENGINE);
    loadsKeys = true;
    turns.prefer(1);
    for (String engine : EACH_ENGINE) {
      footprints.add(new Footprint(engine + ": disk"));
      footprints.add(new Footprint(engine + ": memory"));
    }
  }

  @Override
  double expectedSeconds() {
    return seconds;
  }

  private int perSecond() {
    return rate == 0 ? USUAL_RATE : rate;
  }

  private int restarts() {
    return Math.max(1, Math.min(MOST_RESTARTS, seconds / MIN_SECONDS_PER_RESTART));
  }

  private long quotaBytes() {
    RegistryShape shape = RegistryShape.productionOnHosts(instances);
    long writtenBytes = (long) perSecond() * seconds * shape.valueBytes();
    return Math.max(writtenBytes / QUOTAS_WRITTEN, shape.smallQuotaBytes());
  }

  @Override
  void turn(Subject subject, List<Subject> all) throws IOException {
    RegistryShape shape = RegistryShape.productionOnHosts(instances);
    List<String> quota = List.of("--quota-backend-bytes=" + quotaBytes());
    try (ProductionRegistry registry =
        new ProductionRegistry(subject, setup, EACH_ENGINE, quota, shape)) {
      peers.add(registry.facts(TARGET));
      serve(registry);
      double reachSeconds = 0;
      for (int member = 0; member < EACH_ENGINE.size(); member++) {
        ToDoubleFunction<String> metrics = registry.metrics(member);
        reachSeconds =
            Math.max(reachSeconds, metrics.applyAsDouble("mooring_history_reach_seconds"));
      }
      Registry.Outcome outcome = registry.outcome();
      Registry.Calls calls = await(registry.clients.calls(), PATIENCE_SECONDS);
      refused.add(TARGET, (double) calls.refused());
      expired.add(TARGET, (double) outcome.expired());
      missed.add(TARGET, (double) outcome.missed());
      written.add(TARGET, (double) calls.reregistered() * shape.valueBytes() / quotaBytes());
      reach.add(TARGET, reachSeconds * 1e6);
      footprints.forEach(Footprint::end);
      warnings.addAll(outcome.warnings(TARGET));
      warnings.addAll(calls.warnings(TARGET));
    }
  }

  /** Samples, backups and restarts take turns on this thread, while the clients go on. */
  private void serve(ProductionRegistry registry) throws IOException {
    long beganNs = System.nanoTime();
    long limitNs = TimeUnit.SECONDS.toNanos(seconds + Math.max(seconds / 4, MIN_OVERTIME_SECONDS));
    CompletableFuture<Void> load = replace(registry.clients, seconds, beganNs + limitNs);
    int samples = 0;
    int backups = 0;
    int failures = 0;
    int restarted = 0;
    while (!load.isDone()) {
      double elapsedMs = (System.nanoTime() - beganNs) / 1e6;
      double part = elapsedMs / TimeUnit.SECONDS.toMillis(seconds);
      if (samples * sampleMs() <= elapsedMs) {
        progress.now(Text.format("%.0f %%", 100 * part));
        int due = (int) (elapsedMs / sampleMs()) + 1;
        sample(registry.cluster.servers(), Math.min(2, (int) (3 * part)), due - samples);
        samples = due;
      } else if (restarted < restarts() && part >= (restarted + 0.5) / restarts()) {
        registry.restart(restarted++ % EACH_ENGINE.size());
      } else if (backups < BACKUPS && part >= (backups + 0.25) / BACKUPS) {
        failures += saveBackup(registry.cluster, backups++ % EACH_ENGINE.size()) ? 0 : 1;
      } else {
        registry.cluster.checkAlive();
        Waits.pause(100);
      }
    }
    failedBackups.add(TARGET, failures);
    double tookSeconds = (System.nanoTime() - beganNs) / 1e9;
    if (tookSeconds > 1.05 * seconds) {
      warnings.add(
          Text.format("The cluster lagged behind the rate, and took %,.0f s.", tookSeconds));
    }
  }

  /** Goes on until the replacements that have missed their turns are made up for, or a deadline. */
  private CompletableFuture<Void> replace(Registry clients, int partSeconds, long deadlineNs) {
    return clients
        .redeploy(perSecond(), partSeconds)
        .thenCompose(ended -> clients.calls())
        .thenCompose(
            calls -> {
              long missingSeconds = seconds - 1 - calls.reregistered() / perSecond();
              long leftSeconds = TimeUnit.NANOSECONDS.toSeconds(deadlineNs - System.nanoTime());
              int more = (int) Math.min(missingSeconds, leftSeconds);
              return more > 0
                  ? replace(clients, more, deadlineNs)
                  : CompletableFuture.completedFuture(null);
            });
  }

  private long sampleMs() {
    return TimeUnit.SECONDS.toMillis(Math.max(1, seconds / MOST_SAMPLES));
  }

  /** One measurement stands for all points of the curves that a restart has delayed. */
  private void sample(LocalServers servers, int third, int points) throws IOException {
    List<Long> processes = servers.processes();
    for (int member = 0; member < processes.size(); member++) {
      double diskBytes = servers.diskBytes(member);
      double memoryBytes = 1_024 * ProcessUsage.of(List.of(processes.get(member))).privateKib();
      for (int i = 0; i < points; i++) {
        footprints.get(2 * member).add(third, diskBytes);
        footprints.get(2 * member + 1).add(third, memoryBytes);
      }
    }
  }

  private boolean saveBackup(Subject cluster, int member) {
    Endpoint from = cluster.target.endpoints().get(member);
    try {
      await(
          cluster.admin.send(
              from, "/etcdserverpb.Maintenance/Snapshot", SnapshotRequest.getDefaultInstance()),
          PATIENCE_SECONDS);
      return true;
    } catch (IOException e) {
      warnings.add("A backup from " + EACH_ENGINE.get(member) + " failed: " + e.getMessage());
      return false;
    }
  }

  @Override
  Section report() {
    String description =
        ProductionRegistry.describe(RegistryShape.productionOnHosts(instances))
            + Text.format(
                " Each member has another engine, and the quota is %s. For %,d s, %,d instances a"
                    + " second are replaced, while half of them only renew."
                    + " Meanwhile up to %d backups are saved, and members"
                    + " restart in turn, %d in all. Memory is without mapped files.",
                Unit.BYTES.format((double) quotaBytes()),
                seconds,
                perSecond(),
                BACKUPS,
                restarts());
    List<Metric> metrics =
        new ArrayList<>(List.of(refused, expired, missed, failedBackups, written, reach));
    footprints.forEach(each -> metrics.add(each.growth));
    List<Metric> timelines = footprints.stream().map(each -> each.timeline).toList();
    return section(description, metrics)
        .withDetails(footprints.stream().map(each -> each.last).toList())
        .withCurves(new Section.Curves(Map.of(), timelines, sampleMs()));
  }
}
