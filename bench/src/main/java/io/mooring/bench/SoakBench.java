package io.mooring.bench;

import static io.mooring.bench.ProductionRegistry.EACH_ENGINE;
import static io.mooring.bench.ProductionRegistry.PATIENCE_SECONDS;
import static io.mooring.bench.support.Waits.await;

import io.mooring.bench.load.Registry;
import io.mooring.bench.load.RegistryShape;
import io.mooring.bench.report.Metric;
import io.mooring.bench.report.Section;
import io.mooring.bench.report.Unit;
import io.mooring.bench.support.Text;
import io.mooring.bench.support.Waits;
import io.mooring.bench.target.LocalServers;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** A busy registry whose history has filled its quota, and the routine work on it. */
@Command(
    name = "soak",
    header = "One hour of sustained load at the storage quota, then maintenance",
    description =
        "Fills the quota of three members with history, using the production guide's settings."
            + " Watched instances are then renewed and replaced, first without restarts and then"
            + " during maintenance operations. Counts rejected requests, lost instances and missed"
            + " events, and checks that disk and memory usage stay flat.")
final class SoakBench extends RoundsWorkload {

  private static final String TARGET = "cluster";
  private static final int MEMBERS = 3;
  private static final int USUAL_RATE = 500;
  private static final int MOST_BACKUPS = 12;
  private static final int SECONDS_PER_BACKUP = 300;
  private static final int MOST_SAMPLES = 720;
  private static final int MOST_BEST_RATE_SECONDS = 20;

  @Option(
      names = "--instances",
      description = "Number of instances, each with its own lease [10000]")
  private int instances = 10_000;

  @Option(names = "--rate", description = "Instances replaced per second [500]")
  private int rate;

  @Option(names = "--seconds", description = "Duration of the phase without restarts [1h]")
  private int seconds = 3_600;

  @Option(names = "--quota", description = "Storage quota of each member [2GiB]")
  private long quotaBytes = 2L << 30;

  @Option(
      names = "--member-engines",
      paramLabel = "A,B,C",
      description = "Storage engine of each of the three members [lmdb,rocksdb,memory]")
  private String memberEngines = String.join(",", EACH_ENGINE);

  private final Metric refused =
      Metric.count("Refused calls", "because of the quota or overload; must be 0");
  private final Metric expired =
      Metric.count("Vanished instances", "expired despite renewals; must be 0");
  private final Metric missed = Metric.count("Missed events", "must be 0");
  private final Metric failedBackups = Metric.count("Failed backups", "must be 0");
  private final Metric written =
      new Metric(
          "Quotas written", "bytes of records written, divided by the quota", Unit.COUNT, true);
  private final Metric reach =
      new Metric(
          "History",
          "age of the oldest revision before the maintenance phase",
          Unit.MICROSECONDS,
          true);
  private final Metric newRate = Metric.rate("Best rate, new store", "instances replaced");
  private final Metric fullRate =
      Metric.rate(
          "Best rate, full history", "including the time to compact the same amount of history");
  private final Map<String, Metric> times = new LinkedHashMap<>();
  private final List<Footprints> footprints = new ArrayList<>();

  private interface Work {
    void run() throws IOException;
  }

  SoakBench(Setup setup) {
    super(setup, Scope.OWN_MEMBERS_OF_ONE_ENGINE);
    loadsKeys = true;
    turns.prefer(1);
  }

  @Override
  void check() {
    if (engines().size() != MEMBERS || !EACH_ENGINE.containsAll(engines())) {
      throw new IllegalArgumentException(
          "--member-engines: must list three engines, each one of " + EACH_ENGINE);
    }
  }

  private List<String> engines() {
    return List.of(memberEngines.split(",", -1));
  }

  /** The engine names a member, with its number if an earlier member has that engine, too. */
  private String nameOf(int member) {
    String engine = engines().get(member);
    return engines().indexOf(engine) == member ? engine : engine + " " + (member + 1);
  }

  private RegistryShape shape() {
    return RegistryShape.productionOnHosts(instances);
  }

  private long quota() {
    return Math.max(quotaBytes, shape().smallQuotaBytes());
  }

  private int perSecond() {
    return rate == 0 ? USUAL_RATE : rate;
  }

  private int bestRateSeconds() {
    return Math.max(1, Math.min(MOST_BEST_RATE_SECONDS, seconds / 3));
  }

  private int backups() {
    return Math.max(MEMBERS, Math.min(MOST_BACKUPS, seconds / SECONDS_PER_BACKUP));
  }

  @Override
  void turn(Subject subject, List<Subject> all) throws IOException {
    // The margin for a rate like that of the fill would keep half of the quota free.
    try (ProductionRegistry registry = start(subject)) {
      RoutineWork work = new RoutineWork(registry);
      FullHistory history = new FullHistory(work, shape(), progress);
      history.bestRates(bestRateSeconds()).forEach(it -> newRate.add(TARGET, it));
      history.fill();
      // Each watcher gets an event, or it would resume at a revision from before the fill.
      registry.clients.deploy(shape().services());
      warnings.addAll(registry.outcome().warnings(TARGET));
      List<Double> dropUs = history.timeDrop();
      for (int member = 0; member < MEMBERS; member++) {
        addTime(nameOf(member) + ": dropping a MiB", dropUs.get(member));
      }
      history.bestRates(bestRateSeconds()).forEach(it -> fullRate.add(TARGET, it));
      for (int i = 0; i < MEMBERS; i++) {
        int member = i;
        time(
            nameOf(member) + ": from a kill to ready",
            () ->
                work.killAndStart(
                    member, "--auto-compaction-by-space=true", "--initial-cluster-state=join"));
      }
      peers.add(registry.facts(TARGET));
      serve(work, history);

      Registry.Outcome outcome = registry.outcome();
      Registry.Calls calls = await(registry.clients.calls(), PATIENCE_SECONDS);
      refused.add(TARGET, (double) calls.refused());
      expired.add(TARGET, (double) outcome.expired());
      missed.add(TARGET, (double) outcome.missed());
      written.add(
          TARGET,
          (double) (history.filledBytes() + calls.reregistered() * shape().valueBytes()) / quota());
      warnings.addAll(outcome.warnings(TARGET));
      warnings.addAll(calls.warnings(TARGET));
    }
  }

  private ProductionRegistry start(Subject subject) throws IOException {
    List<String> flags =
        List.of("--quota-backend-bytes=" + quota(), "--auto-compaction-by-space=false");
    return new ProductionRegistry(subject, setup, engines(), flags, shape());
  }

  private void serve(RoutineWork work, FullHistory history) throws IOException {
    Registry instanceClients = work.registry().clients;
    long beganNs = System.nanoTime();
    long before = await(instanceClients.calls(), PATIENCE_SECONDS).reregistered();
    AtomicBoolean ended = new AtomicBoolean();
    CompletableFuture<Void> load = instanceClients.redeploy(perSecond(), ended::get);
    try {
      stayUp(work);
      operate(work, history);
    } finally {
      ended.set(true);
    }
    await(load, PATIENCE_SECONDS);
    long replaced = await(instanceClients.calls(), PATIENCE_SECONDS).reregistered() - before;
    double reached = replaced * 1e9 / (System.nanoTime() - beganNs);
    if (reached < 0.95 * perSecond()) {
      warnings.add(
          Text.format(
              "The cluster could not sustain --rate; it reached %,.0f per second.", reached));
    }
  }

  /** Samples and backups take turns on this thread, while the clients go on. */
  private void stayUp(RoutineWork work) throws IOException {
    LocalServers servers = work.registry().cluster.servers();
    for (int member = 0; member < MEMBERS; member++) {
      footprints.add(new Footprints(TARGET, member, nameOf(member)));
    }
    long beganNs = System.nanoTime();
    int samples = 0;
    int saved = 0;
    int failures = 0;
    for (double part = 0;
        part < 1 || saved < backups();
        part = (System.nanoTime() - beganNs) / 1e9 / seconds) {
      work.registry().cluster.checkAlive();
      int third = Math.min(2, (int) (3 * part));
      int due = (int) (part * TimeUnit.SECONDS.toMillis(seconds) / sampleMs()) + 1;
      if (samples < due) {
        progress.now(Text.format("%.0f %%", 100 * part));
        for (Footprints member : footprints) {
          member.sample(servers, third, due - samples);
        }
        samples = due;
      }
      if (saved < backups() && part >= (saved + 0.75) / backups()) {
        footprints.forEach(member -> member.sampleHeap(servers, third, warnings));
        failures += saveBackup(work, saved++ % MEMBERS) ? 0 : 1;
      }
      Waits.pause(100);
    }
    footprints.forEach(Footprints::end);
    failedBackups.add(TARGET, failures);
    reach.add(
        TARGET, 1e6 * work.registry().metrics(0).applyAsDouble("mooring_history_reach_seconds"));
  }

  private long sampleMs() {
    return TimeUnit.SECONDS.toMillis(Math.max(1, seconds / MOST_SAMPLES));
  }

  private boolean saveBackup(RoutineWork work, int member) {
    try {
      time(nameOf(member) + ": backup", () -> work.saveBackup(member));
      return true;
    } catch (IOException e) {
      warnings.add("A backup from " + nameOf(member) + " failed: " + e.getMessage());
      return false;
    }
  }

  /** The first member keeps its files, which have aged, until the defragmentation. */
  private void operate(RoutineWork work, FullHistory history) throws IOException {
    time(
        "Rolling restart",
        () -> {
          for (int member = 0; member < MEMBERS; member++) {
            work.restart(member);
          }
        });
    time(nameOf(2) + ": replacement", () -> work.replace(2));
    String other = engines().get(1).equals("lmdb") ? "rocksdb" : "lmdb";
    time(nameOf(1) + ": change to " + other, () -> work.restart(1, "--storage-engine=" + other));

    history.leaveFreePages();
    time(
        "Defragmentation", () -> addTime("Slowest put in a defragmentation", work.defragmentAll()));
  }

  private void time(String title, Work work) throws IOException {
    progress.now(title);
    long beganNs = System.nanoTime();
    work.run();
    addTime(title, (System.nanoTime() - beganNs) / 1e3);
  }

  private void addTime(String title, double microseconds) {
    times
        .computeIfAbsent(title, first -> Metric.time(title, "with the quota full of history"))
        .add(TARGET, microseconds);
  }

  @Override
  Section report() {
    String description =
        ProductionRegistry.describe(shape())
            + Text.format(
                " The engines are %s. History first fills the quota of %s, or the heap limit of the"
                    + " memory engine. Then %,d instances per second are replaced, while half of"
                    + " all instances only renew. This runs for %,d s with periodic backups, and"
                    + " continues during maintenance.",
                String.join(", ", engines()),
                Unit.BYTES.format((double) quota()),
                perSecond(),
                seconds);
    List<Metric> metrics =
        new ArrayList<>(
            List.of(refused, expired, missed, failedBackups, written, reach, newRate, fullRate));
    metrics.addAll(times.values());
    footprints.stream().flatMap(Footprints::growths).forEach(metrics::add);
    List<Metric> timelines = footprints.stream().flatMap(Footprints::timelines).toList();
    return section(description, metrics)
        .withDetails(footprints.stream().flatMap(Footprints::lastValues).toList())
        .withCurves(new Section.Curves(Map.of(), timelines, sampleMs()));
  }
}
