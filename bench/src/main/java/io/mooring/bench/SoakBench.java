package io.mooring.bench;

import static io.mooring.bench.RegistryScenario.ALL_ENGINES;
import static io.mooring.bench.RegistryScenario.await;
import static io.mooring.bench.RegistryScenario.microsSince;

import io.mooring.bench.load.RegistryClients;
import io.mooring.bench.load.RegistryShape;
import io.mooring.bench.report.Metric;
import io.mooring.bench.report.Unit;
import io.mooring.bench.support.Text;
import io.mooring.loadclient.Waits;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Runs a busy registry whose history has filled its quota, and performs maintenance on it. */
@Command(
    name = "soak",
    header = "One hour of sustained load at the storage quota, then maintenance",
    description =
        "Fills the quota of three members with history, using the production guide's settings."
            + " Watched instances are then renewed and replaced, first without restarts and then"
            + " during maintenance operations. Counts rejected requests, lost instances and missed"
            + " events, and checks that disk and memory usage stay flat.")
final class SoakBench extends RegistryPreset {

  private static final String TARGET = "cluster";
  private static final int MEMBERS = 3;
  private static final int MAX_BACKUPS = 12;
  private static final int SECONDS_PER_BACKUP = 300;
  private static final int MAX_SAMPLES = 720;
  private static final int MAX_PEAK_RATE_SECONDS = 20;

  @Option(names = "--rate", description = "Instances replaced per second [500]")
  private int rate = 500;

  @Option(names = "--seconds", description = "Duration of the phase without restarts [1h]")
  private int seconds = 3_600;

  @Option(names = "--quota", description = "Storage quota of each member [2GiB]")
  private long quotaBytes = 2L << 30;

  @Option(
      names = "--member-engines",
      paramLabel = "A,B,C",
      description = "Storage engine of each of the three members [lmdb,rocksdb,memory]")
  private String memberEngines = String.join(",", ALL_ENGINES);

  private final Metric rejected =
      metrics.count("Refused calls", "because of the quota or overload; must be 0");
  private final Metric expired =
      metrics.count("Vanished instances", "expired despite renewals; must be 0");
  private final Metric missed = metrics.count("Missed events", "must be 0");
  private final Metric failedBackups = metrics.count("Failed backups", "must be 0");

  private interface Work {
    void run() throws IOException;
  }

  SoakBench(WorkloadContext context) {
    super(context, Scope.OWN_MEMBERS_OF_ONE_ENGINE, 10_000);
    loadsKeys = true;
    rounds.setDefault(1);
  }

  @Override
  void validateOptions() {
    if (engines().size() != MEMBERS || !ALL_ENGINES.containsAll(engines())) {
      throw new IllegalArgumentException(
          "--member-engines: must list three engines, each one of " + ALL_ENGINES);
    }
  }

  private List<String> engines() {
    return List.of(memberEngines.split(",", -1));
  }

  /**
   * Names a member after its engine, adding its number if an earlier member uses the same engine.
   */
  private String nameOf(int member) {
    String engine = engines().get(member);
    return engines().indexOf(engine) == member ? engine : engine + " " + (member + 1);
  }

  @Override
  RegistryShape shape() {
    return RegistryShape.productionOnHosts(instances);
  }

  private long quota() {
    return Math.max(quotaBytes, shape().smallQuotaBytes());
  }

  private int peakRateSeconds() {
    return Math.clamp(seconds / 3, 1, MAX_PEAK_RATE_SECONDS);
  }

  private int backups() {
    return Math.clamp(seconds / SECONDS_PER_BACKUP, MEMBERS, MAX_BACKUPS);
  }

  @Override
  void measure(Turn turn) throws IOException {
    // Disable size-based compaction. Its safety margin grows with the write rate, so it would keep
    // half of the quota free during the fill.
    List<String> flags =
        List.of("--quota-backend-bytes=" + quota(), "--auto-compaction-by-space=false");
    try (RegistryScenario scenario =
        RegistryScenario.startProduction(this, turn.target, engines(), flags)) {
      MaintenanceOperations maintenance = new MaintenanceOperations(scenario.cluster);
      HistoryFiller history = new HistoryFiller(scenario, progress);
      Metric newRate = metrics.rate("Best rate, new store", "instances replaced");
      history.measurePeakRates(peakRateSeconds()).forEach(it -> newRate.add(TARGET, it));
      String compacting = "including the time to compact the same amount of history";
      Metric fullRate = metrics.rate("Best rate, full history", compacting);
      history.fill();
      // Send every watcher an event, or it would resume from a revision before the fill.
      scenario.clients.deploy(shape().services());
      scenario.verify(TARGET);
      List<Double> compactionUsPerMib = history.timeCompaction();
      for (int member = 0; member < MEMBERS; member++) {
        addTime(nameOf(member) + ": dropping a MiB", compactionUsPerMib.get(member));
      }
      history.measurePeakRates(peakRateSeconds()).forEach(it -> fullRate.add(TARGET, it));
      for (int i = 0; i < MEMBERS; i++) {
        int member = i;
        time(
            nameOf(member) + ": from a kill to ready",
            () ->
                maintenance.killAndStart(
                    member, "--auto-compaction-by-space=true", "--initial-cluster-state=join"));
      }
      scenario.addToReportAs(TARGET);
      runWorkload(scenario, maintenance, history);
      RegistryClients.Outcome outcome = scenario.verify(TARGET);
      rejected.add(TARGET, (double) outcome.rejected());
      expired.add(TARGET, (double) outcome.expired());
      missed.add(TARGET, (double) outcome.missed());
      double bytes = (double) history.filledBytes() + outcome.replaced() * shape().valueBytes();
      String written = "bytes of records written, divided by the quota";
      metrics
          .getOrAdd(new Metric("Quotas written", written, Unit.COUNT, true))
          .add(TARGET, bytes / quota());
    }
  }

  private void runWorkload(
      RegistryScenario scenario, MaintenanceOperations maintenance, HistoryFiller history)
      throws IOException {
    long beganNs = System.nanoTime();
    long before = await(scenario.clients.outcome(0)).replaced();
    AtomicBoolean ended = new AtomicBoolean();
    CompletableFuture<Void> load = scenario.clients.redeploy(rate, ended::get);
    try {
      runSteadyPhase(maintenance);
      String age = "age of the oldest revision before the maintenance phase";
      metrics
          .getOrAdd(new Metric("History", age, Unit.MICROSECONDS, true))
          .add(
              TARGET,
              1e6 * scenario.scrapeMetrics(0).applyAsDouble("mooring_history_reach_seconds"));
      runMaintenancePhase(maintenance, history);
    } finally {
      ended.set(true);
    }
    await(load);
    long replaced = await(scenario.clients.outcome(0)).replaced() - before;
    double achievedRate = replaced * 1e6 / microsSince(beganNs);
    if (achievedRate < 0.95 * rate) {
      warnings.add(
          Text.format(
              "The cluster could not sustain --rate; it reached %,.0f per second.", achievedRate));
    }
  }

  /**
   * Runs the phase without restarts. This thread alternates between sampling and backups while the
   * clients keep running.
   */
  private void runSteadyPhase(MaintenanceOperations maintenance) throws IOException {
    ResourcePeaks peaks =
        new ResourcePeaks(this, TARGET, maintenance.cluster().servers(), this::nameOf);
    stepSeconds = Math.max(1, seconds / MAX_SAMPLES);
    long beganNs = System.nanoTime();
    int samples = 0;
    int saved = 0;
    int failures = 0;
    for (double elapsedFraction = 0;
        elapsedFraction < 1 || saved < backups();
        elapsedFraction = (System.nanoTime() - beganNs) / 1e9 / seconds) {
      maintenance.cluster().checkAlive();
      int third = Math.min(2, (int) (3 * elapsedFraction));
      int due = (int) (elapsedFraction * seconds / stepSeconds) + 1;
      if (samples < due) {
        progress.showStatus(Text.format("%.0f %%", 100 * elapsedFraction));
        peaks.sample(third, due - samples);
        samples = due;
      }
      if (saved < backups() && elapsedFraction >= (saved + 0.75) / backups()) {
        peaks.sampleHeap(third);
        failures += saveBackup(maintenance, saved++ % MEMBERS) ? 0 : 1;
      }
      Waits.pause(100);
    }
    peaks.report();
    failedBackups.add(TARGET, failures);
  }

  private boolean saveBackup(MaintenanceOperations maintenance, int member) {
    try {
      time(nameOf(member) + ": backup", () -> maintenance.saveBackup(member));
      return true;
    } catch (IOException e) {
      warnings.add("A backup from " + nameOf(member) + " failed: " + e.getMessage());
      return false;
    }
  }

  /**
   * Runs the maintenance phase. The first member is neither replaced nor switched to another
   * engine, so the defragmentation runs on its aged files.
   */
  private void runMaintenancePhase(MaintenanceOperations maintenance, HistoryFiller history)
      throws IOException {
    time(
        "Rolling restart",
        () -> {
          for (int member = 0; member < MEMBERS; member++) {
            maintenance.restart(member);
          }
        });
    time(nameOf(2) + ": replacement", () -> maintenance.replace(2));
    String other = engines().get(1).equals("lmdb") ? "rocksdb" : "lmdb";
    time(
        nameOf(1) + ": change to " + other,
        () -> maintenance.restart(1, "--storage-engine=" + other));

    history.compactForDefragmentation();
    time(
        "Defragmentation",
        () -> addTime("Slowest put in a defragmentation", maintenance.defragmentAll()));
  }

  private void time(String title, Work work) throws IOException {
    progress.showStatus(title);
    long beganNs = System.nanoTime();
    work.run();
    addTime(title, microsSince(beganNs));
  }

  private void addTime(String title, double microseconds) {
    metrics.time(title, "with the quota full of history").add(TARGET, microseconds);
  }

  @Override
  String describe() {
    return RegistryScenario.describeProduction(shape())
        + Text.format(
            " The engines are %s. History first fills the quota of %s, or the heap limit of the"
                + " memory engine. Then %,d instances per second are replaced, while half of"
                + " all instances only renew. This runs for %,d s with periodic backups, and"
                + " continues during maintenance.",
            String.join(", ", engines()), Unit.BYTES.format((double) quota()), rate, seconds);
  }
}
