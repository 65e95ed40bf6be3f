package io.mooring.bench;

import static io.mooring.bench.ProductionRegistry.EACH_ENGINE;
import static io.mooring.bench.ProductionRegistry.PATIENCE_SECONDS;
import static io.mooring.bench.support.Waits.await;

import io.mooring.bench.load.PastInstances;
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
import java.util.function.ToDoubleFunction;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** A busy registry whose history has filled its quota, and the routine work on it. */
@Command(
    name = "soak",
    header = "an hour of a busy registry with a full history, and routine work on it",
    description =
        "Three members with the settings of the production guide fill their quota with history. "
            + "Instances then renew and are replaced while watchers look on: first without a "
            + "restart, and then during an operator's work. It counts what is refused or lost, and "
            + "whether disk and memory stay level.")
final class SoakBench extends RoundsWorkload {

  private static final String TARGET = "cluster";
  private static final int MEMBERS = 3;
  private static final int USUAL_RATE = 500;
  private static final int MOST_BACKUPS = 12;
  private static final int SECONDS_PER_BACKUP = 300;
  private static final int MOST_SAMPLES = 720;
  private static final int MOST_BEST_RATE_SECONDS = 20;

  /** The fill ends here. Without a twelfth of that, the history is at its margin. */
  private static final double FULL = 0.95;

  private static final int TIMED_DROP_PART = 12;

  /** With less free space in its file, a defragmentation of lmdb would return at once. */
  private static final double DEFRAGMENTED = 0.65;

  private static final int DROP_STEPS = 25;

  private static final String USED_BYTES = "mooring_quota_used_bytes";
  private static final String COMPACT_REVISION = "etcd_debugging_mvcc_compact_revision";

  @Option(names = "--instances", description = "each with a lease [10000]")
  private int instances = 10_000;

  @Option(names = "--rate", description = "instances that are replaced in a second [500]")
  private int rate;

  @Option(names = "--seconds", description = "of the load without a restart [1h]")
  private int seconds = 3_600;

  @Option(names = "--quota", description = "of each member [2GiB]")
  private long quotaBytes = 2L << 30;

  @Option(
      names = "--member-engines",
      paramLabel = "A,B,C",
      description = "one for each member [lmdb,rocksdb,memory]")
  private String memberEngines = String.join(",", EACH_ENGINE);

  private final Metric refused = Metric.count("Refused calls", "for space or load; must be 0");
  private final Metric expired = Metric.count("Vanished instances", "although renewed; must be 0");
  private final Metric missed = Metric.count("Missed events", "must be 0");
  private final Metric failedBackups = Metric.count("Failed backups", "must be 0");
  private final Metric written =
      new Metric("Quotas written", "the records, divided by the quota", Unit.COUNT, true);
  private final Metric reach =
      new Metric(
          "History", "how far back it reaches before the routine work", Unit.MICROSECONDS, true);
  private final Metric newRate = Metric.rate("Best rate, new store", "instances replaced");
  private final Metric fullRate = Metric.rate("Best rate, full history", "instances replaced");
  private final Map<String, Metric> times = new LinkedHashMap<>();
  private final List<Footprints> footprints = new ArrayList<>();

  /** The last revision of the fill. */
  private long filledRevision;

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
          "--member-engines: name three, each one of " + EACH_ENGINE);
    }
  }

  @Override
  double expectedSeconds() {
    return seconds;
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
    progress.now("a new store");
    try (ProductionRegistry registry = start(subject, /* bySpace= */ true)) {
      newRate.add(TARGET, registry.bestRate(bestRateSeconds()));
    }
    // The margin for a rate like that of the fill would keep half of the quota free.
    try (ProductionRegistry registry = start(subject, /* bySpace= */ false)) {
      RoutineWork work = new RoutineWork(registry);
      long filledBytes = fill(work);
      for (int i = 0; i < MEMBERS; i++) {
        int member = i;
        time(
            nameOf(member) + ": from a kill to ready",
            () ->
                work.killAndStart(
                    member, "--auto-compaction-by-space=true", "--initial-cluster-state=join"));
      }
      peers.add(registry.facts(TARGET));
      progress.now("the best rate");
      fullRate.add(TARGET, registry.bestRate(bestRateSeconds()));
      serve(work);

      Registry.Outcome outcome = registry.outcome();
      Registry.Calls calls = await(registry.clients.calls(), PATIENCE_SECONDS);
      refused.add(TARGET, (double) calls.refused());
      expired.add(TARGET, (double) outcome.expired());
      missed.add(TARGET, (double) outcome.missed());
      written.add(
          TARGET, (double) (filledBytes + calls.reregistered() * shape().valueBytes()) / quota());
      warnings.addAll(outcome.warnings(TARGET));
      warnings.addAll(calls.warnings(TARGET));
    }
  }

  private ProductionRegistry start(Subject subject, boolean bySpace) throws IOException {
    List<String> flags =
        List.of("--quota-backend-bytes=" + quota(), "--auto-compaction-by-space=" + bySpace);
    return new ProductionRegistry(subject, setup, engines(), flags, shape());
  }

  /** Fills the store, and times a compaction at rest. Returns the bytes that it has written. */
  private long fill(RoutineWork work) throws IOException {
    ProductionRegistry registry = work.registry();
    Subject members = registry.cluster;
    long firstRevision = members.revision();
    long writtenBytes = 0;
    Use use = fullest(registry);
    try (PastInstances past = new PastInstances(members.connector, members.endpoint())) {
      for (; use.part() < FULL; use = fullest(registry)) {
        progress.now(Text.format("filling, %.0f %%", 100 * use.part()));
        // A record takes more than its size, most of all on the heap.
        long bytes = (long) (use.limitBytes * Math.min(0.1, (1 - use.part()) / 4));
        await(past.write(bytes), PATIENCE_SECONDS);
        writtenBytes += bytes;
      }
    }
    Subject.awaitRest(List.of(members));
    filledRevision = members.revision();
    // Each watcher gets an event, or it would resume at a revision from before the fill.
    registry.clients.deploy(shape().services());
    warnings.addAll(registry.outcome().warnings(TARGET));
    work.compact(firstRevision + (filledRevision - firstRevision) / TIMED_DROP_PART);
    double droppedMib = (double) writtenBytes / TIMED_DROP_PART / (1 << 20);
    for (int member = 0; member < MEMBERS; member++) {
      double ms =
          registry
              .metrics(member)
              .applyAsDouble("etcd_debugging_mvcc_db_compaction_total_duration_milliseconds_sum");
      addTime(nameOf(member) + ": dropping a MiB", 1e3 * ms / droppedMib);
    }
    return writtenBytes;
  }

  /** What a member has of its quota, or of its limit of heap. */
  private record Use(double usedBytes, double limitBytes) {
    double part() {
      return usedBytes / limitBytes;
    }
  }

  private static Use fullest(ProductionRegistry registry) throws IOException {
    Use fullest = new Use(0, 1);
    for (int member = 0; member < MEMBERS; member++) {
      registry.cluster.awaitWrite(registry.cluster.target.endpoints().get(member)); // it may lag
      ToDoubleFunction<String> metrics = registry.metrics(member);
      Use use =
          new Use(
              metrics.applyAsDouble(USED_BYTES),
              metrics.applyAsDouble("etcd_server_quota_backend_bytes"));
      fullest = use.part() >= fullest.part() ? use : fullest;
    }
    return fullest;
  }

  private void serve(RoutineWork work) throws IOException {
    Registry instanceClients = work.registry().clients;
    long beganNs = System.nanoTime();
    long before = await(instanceClients.calls(), PATIENCE_SECONDS).reregistered();
    AtomicBoolean ended = new AtomicBoolean();
    CompletableFuture<Void> load = instanceClients.redeploy(perSecond(), ended::get);
    try {
      stayUp(work);
      operate(work);
    } finally {
      ended.set(true);
    }
    await(load, PATIENCE_SECONDS);
    long replaced = await(instanceClients.calls(), PATIENCE_SECONDS).reregistered() - before;
    double reached = replaced * 1e9 / (System.nanoTime() - beganNs);
    if (reached < 0.95 * perSecond()) {
      warnings.add(Text.format("The cluster lagged behind the rate, at %,.0f a second.", reached));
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
  private void operate(RoutineWork work) throws IOException {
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

    leaveFreePages(work);
    time(
        "Defragmentation", () -> addTime("Slowest put in a defragmentation", work.defragmentAll()));
  }

  /**
   * Drops history in small steps, since the revisions of the fill are far larger than later ones.
   */
  private void leaveFreePages(RoutineWork work) throws IOException {
    ProductionRegistry registry = work.registry();
    long newest = registry.cluster.revision();
    long revision = (long) registry.metrics(0).applyAsDouble(COMPACT_REVISION);
    while (revision < newest && fullest(registry).part() > DEFRAGMENTED) {
      long span = revision < filledRevision ? filledRevision - instances : newest - filledRevision;
      revision = Math.min(newest, revision + span / DROP_STEPS + 1);
      work.compact(revision);
    }
  }

  private void time(String title, Work work) throws IOException {
    progress.now(title);
    long beganNs = System.nanoTime();
    work.run();
    addTime(title, (System.nanoTime() - beganNs) / 1e3);
  }

  private void addTime(String title, double microseconds) {
    times
        .computeIfAbsent(title, first -> Metric.time(title, "at a full history"))
        .add(TARGET, microseconds);
  }

  @Override
  Section report() {
    String description =
        ProductionRegistry.describe(shape())
            + Text.format(
                " The engines are %s. History first fills the quota of %s, or the heap's limit of"
                    + " memory. Then %,d instances a second are replaced, while half of them only"
                    + " renew: for %,d s with backups, and during the routine work. Memory is"
                    + " without mapped files.",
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
