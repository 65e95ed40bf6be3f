package io.mooring.bench;

import static io.mooring.bench.RegistryScenario.await;

import io.mooring.bench.load.HistoryWriter;
import io.mooring.bench.support.Text;
import io.mooring.loadclient.Waits;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntPredicate;
import java.util.function.ToDoubleFunction;
import java.util.stream.IntStream;

/** Fills a registry's quota with history, and measures the cost of that history. */
final class HistoryFiller {

  /**
   * Fraction of the quota at which filling stops. After {@link #timeCompaction} has removed 1/12 of
   * the fill, usage is near the threshold for size-based compaction.
   */
  private static final double FULL_FRACTION = 0.95;

  private static final int TIMED_COMPACTION_DIVISOR = 12;

  /**
   * Fraction of the quota to compact down to before defragmenting. With less free space in its
   * file, defragmenting {@code lmdb} would return immediately.
   */
  private static final double DEFRAGMENTATION_FRACTION = 0.65;

  private static final int COMPACTION_STEPS = 25;

  private static final String USED_BYTES = "mooring_quota_used_bytes";
  private static final String COMPACT_REVISION = "etcd_debugging_mvcc_compact_revision";

  private static final String COMPACTION_MS =
      "etcd_debugging_mvcc_db_compaction_total_duration_milliseconds_sum";

  /**
   * Enough rounds for JIT compilation to finish, and for the leases abandoned in the first round to
   * expire.
   */
  private static final int WARM_UP_ROUNDS = 4;

  private static final int ROUNDS = 3;

  /** A round writes at most 1/64 of the quota, because nothing is compacted during the round. */
  private static final int ROUND_QUOTA_DIVISOR = 64;

  private final MaintenanceOperations maintenance;
  private final RegistryScenario registry;
  private final ConnectedTarget cluster;
  private final ProgressDisplay progress;

  // The revision range and size of the fill.
  private long firstRevision;
  private long lastRevision;
  private long filledBytes;
  private long compactedBytes;

  /** Size-based compaction must still be disabled on the registry's members. */
  HistoryFiller(RegistryScenario registry, ProgressDisplay progress) {
    this.registry = registry;
    this.cluster = registry.cluster;
    this.maintenance = new MaintenanceOperations(cluster);
    this.progress = progress;
  }

  long filledBytes() {
    return filledBytes;
  }

  void fill() throws IOException {
    firstRevision = cluster.revision();
    maintenance.compact(firstRevision);
    try (HistoryWriter writer = new HistoryWriter(cluster.connector, cluster.endpoint())) {
      for (QuotaUsage usage = highestQuotaUsage();
          usage.fraction() < FULL_FRACTION;
          usage = highestQuotaUsage()) {
        progress.showStatus(Text.format("filling, %.0f %%", 100 * usage.fraction()));
        // Write at most a quarter of the remaining space, because storing a record adds overhead,
        // especially on the heap.
        long bytes = (long) (usage.limitBytes * Math.min(0.1, (1 - usage.fraction()) / 4));
        await(writer.write(bytes));
        filledBytes += bytes;
      }
    }
    ConnectedTarget.awaitIdle(List.of(cluster));
    lastRevision = cluster.revision();
  }

  /**
   * Compacts part of the fill while the cluster is idle, and returns each member's compaction time
   * in microseconds per MiB.
   */
  List<Double> timeCompaction() throws IOException {
    long bytes = filledBytes / TIMED_COMPACTION_DIVISOR;
    List<Double> beforeMs = compactionMs();
    compactBytes(bytes);
    List<Double> afterMs = compactionMs();
    return IntStream.range(0, afterMs.size())
        .mapToObj(i -> 1e3 * (afterMs.get(i) - beforeMs.get(i)) * (1 << 20) / bytes)
        .toList();
  }

  private List<Double> compactionMs() throws IOException {
    List<Double> all = new ArrayList<>();
    for (int member = 0; member < cluster.target.endpoints().size(); member++) {
      all.add(registry.scrapeMetrics(member).applyAsDouble(COMPACTION_MS));
    }
    return all;
  }

  private void compactBytes(long bytes) throws IOException {
    compactedBytes = Math.min(filledBytes, compactedBytes + bytes);
    maintenance.compact(
        firstRevision
            + (long) ((double) compactedBytes / filledBytes * (lastRevision - firstRevision)));
  }

  /**
   * Returns the instances replaced per second in each round. After the fill, each round also
   * compacts as much history as it wrote. The members' automatic compactions are minutes apart, so
   * a round would otherwise include either a whole one or none.
   */
  List<Double> measurePeakRates(int seconds) throws IOException {
    progress.showStatus("measuring peak throughput");
    double maxInstances =
        highestQuotaUsage().limitBytes / ROUND_QUOTA_DIVISOR / registry.shape.valueBytes();
    List<Double> rates = new ArrayList<>();
    while (rates.size() < WARM_UP_ROUNDS + ROUNDS) {
      long beganNs = System.nanoTime();
      IntPredicate shouldContinue = Waits.during(seconds).and(number -> number < maxInstances);
      long replaced = await(registry.clients.reregisterAtFullSpeed(shouldContinue));
      if (filledBytes > 0) {
        compactBytes(replaced * registry.shape.valueBytes());
      }
      double rate = replaced * 1e9 / (System.nanoTime() - beganNs);
      rates.add(rate);
      progress.showStatus(Text.format("peak throughput %,.0f/s in round %d", rate, rates.size()));
    }
    // Let the watchers catch up, so that the fill doesn't compact revisions they still need.
    await(registry.clients.outcome(RegistryScenario.LOSS_TIMEOUT_SECONDS));
    return rates.subList(WARM_UP_ROUNDS, rates.size());
  }

  /**
   * Compacts until usage falls to {@link #DEFRAGMENTATION_FRACTION}. It uses small steps, because
   * the fill's revisions are far larger than later ones.
   */
  void compactForDefragmentation() throws IOException {
    long newest = cluster.revision();
    long revision = (long) registry.scrapeMetrics(0).applyAsDouble(COMPACT_REVISION);
    while (revision < newest && highestQuotaUsage().fraction() > DEFRAGMENTATION_FRACTION) {
      long span = revision < lastRevision ? lastRevision - firstRevision : newest - lastRevision;
      revision = Math.min(newest, revision + span / COMPACTION_STEPS + 1);
      maintenance.compact(revision);
    }
  }

  /** A member's usage of its quota or heap limit. */
  private record QuotaUsage(double usedBytes, double limitBytes) {
    double fraction() {
      return usedBytes / limitBytes;
    }
  }

  private QuotaUsage highestQuotaUsage() throws IOException {
    QuotaUsage fullest = new QuotaUsage(0, 1);
    for (int member = 0; member < cluster.target.endpoints().size(); member++) {
      cluster.awaitWrite(cluster.target.endpoints().get(member)); // wait for it to catch up
      ToDoubleFunction<String> metrics = registry.scrapeMetrics(member);
      QuotaUsage usage =
          new QuotaUsage(
              metrics.applyAsDouble(USED_BYTES),
              metrics.applyAsDouble("etcd_server_quota_backend_bytes"));
      fullest = usage.fraction() >= fullest.fraction() ? usage : fullest;
    }
    return fullest;
  }
}
