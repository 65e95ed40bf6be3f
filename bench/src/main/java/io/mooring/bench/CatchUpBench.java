package io.mooring.bench;

import io.mooring.bench.load.ClientPool;
import io.mooring.bench.load.KeyWatchers;
import io.mooring.bench.load.Recorder;
import io.mooring.bench.report.Metric;
import io.mooring.bench.report.Section;
import io.mooring.bench.report.Unit;
import io.mooring.bench.support.Text;
import java.io.IOException;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * Measures how much a lagging watcher reduces put throughput. Each round has two phases of puts:
 * one without a watcher, and one in which a watcher reads history as fast as the target sends it.
 */
@Command(
    name = "catch-up",
    header = "Put throughput while a lagging watcher catches up",
    description =
        "Measures how much put throughput drops while a watcher reads history as fast as the server"
            + " can send it.")
final class CatchUpBench extends Workload {

  @Option(
      names = "--behind",
      description = "Number of revisions the watcher starts behind [500000]")
  private int behind = 500_000;

  @Option(names = "--seconds", description = "Duration of each of the two phases of a round [3s]")
  private double seconds = 3;

  private final Metric putsWithWatcher = metrics.rate("Puts beside the watcher", "");
  private final Metric putsWithoutWatcher = metrics.rate("Puts alone", "");
  private final Metric events = metrics.rate("Events to the watcher", "");

  CatchUpBench(WorkloadContext context) {
    super(context, Scope.ANY_SERVER);
    uses(store, clients, cluster, rounds, warmUp);
  }

  @Override
  void warmUp(Turn turn) throws IOException {
    long firstRevision = turn.target.revision();
    progress.startStep(turn.name + ": writing history");
    while (turn.target.revision() - firstRevision < behind) {
      Recorder puts = put(turn, seconds, ClientPool.PhaseListener.NONE);
      if (puts.succeededCalls() == 0) {
        throw new IOException(turn.name + " rejected all puts: " + puts.failures().keySet());
      }
    }
    // Include the watcher in the warm-up. Otherwise its code path would be JIT-compiled during the
    // rounds and counted as the watcher's cost.
    try (KeyWatchers _ = watch(turn)) {
      warmUp.run(turn.target, trend -> put(turn, warmUp.maxSeconds(), trend));
    }
  }

  @Override
  void measure(Turn turn) throws IOException {
    turn.awaitIdle();
    turn.record(putsWithoutWatcher, measurePutRate(turn));
    turn.awaitIdle(); // don't charge the first phase's writes to the second
    try (KeyWatchers watch = watch(turn)) {
      turn.record(putsWithWatcher, measurePutRate(turn));
      turn.record(events, watch.events() / seconds);
    }
  }

  @Override
  String describe() {
    return Text.format(
        "%s write to %s while a watcher starts %,d revisions behind.%s",
        clients.describe(), store.data().describe(), behind, cluster.describe());
  }

  @Override
  List<Metric> mainMetrics() {
    Metric kept =
        new Metric("Share that writers keep", "", Unit.COUNT, true)
            .addQuotients(1, putsWithWatcher, putsWithoutWatcher);
    return List.of(putsWithWatcher, putsWithoutWatcher, kept, events);
  }

  @Override
  Section.Curves curves() {
    return warmUp.curves();
  }

  private KeyWatchers watch(Turn turn) throws IOException {
    return turn.target.watch(1, turn.target.revision() - behind);
  }

  private double measurePutRate(Turn turn) throws IOException {
    return turn.check(put(turn, seconds, new Timeline(progress))).succeededCalls() / seconds;
  }

  /** Sends puts without compacting, because the watcher needs the history. */
  private static Recorder put(Turn turn, double seconds, ClientPool.PhaseListener listener)
      throws IOException {
    return turn.target.putWithoutCompaction(0, seconds, listener);
  }
}
