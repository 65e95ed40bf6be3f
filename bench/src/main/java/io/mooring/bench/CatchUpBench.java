package io.mooring.bench;

import io.mooring.bench.load.ClientPool;
import io.mooring.bench.load.KeyWatchers;
import io.mooring.bench.load.Mix;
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
final class CatchUpBench extends RoundsWorkload {

  @Option(
      names = "--behind",
      description = "Number of revisions the watcher starts behind [500000]")
  private int behind = 500_000;

  @Option(names = "--seconds", description = "Duration of each of the two phases of a round [3s]")
  private double seconds = 3;

  private final Metric putsWithWatcher = Metric.rate("Puts beside the watcher", "");
  private final Metric putsWithoutWatcher = Metric.rate("Puts alone", "");
  private final Metric events = Metric.rate("Events to the watcher", "");

  CatchUpBench(WorkloadContext context) {
    super(context, Scope.ANY_SERVER);
    uses(store, clients, cluster, roundRunner, warmUp);
  }

  @Override
  void warmUp(ConnectedTarget connectedTarget) throws IOException {
    String target = connectedTarget.name();
    long firstRevision = connectedTarget.revision();
    progress.startStep(target + ": writing history");
    while (connectedTarget.revision() - firstRevision < behind) {
      Recorder puts = put(connectedTarget, seconds, ClientPool.PhaseListener.NONE);
      if (puts.succeededCalls() == 0) {
        throw new IOException(target + " rejected all puts: " + puts.failures().keySet());
      }
    }
    // Include the watcher in the warm-up. Otherwise its code path would be JIT-compiled during the
    // rounds and counted as the watcher's cost.
    try (KeyWatchers unused = watch(connectedTarget)) {
      warmUp.run(connectedTarget.target, trend -> put(connectedTarget, warmUp.maxSeconds(), trend));
    }
  }

  @Override
  void measureTarget(ConnectedTarget connectedTarget, List<ConnectedTarget> allTargets)
      throws IOException {
    String target = connectedTarget.name();
    ConnectedTarget.awaitIdle(allTargets);
    putsWithoutWatcher.add(target, measurePutRate(connectedTarget));
    ConnectedTarget.awaitIdle(allTargets); // don't charge the first phase's writes to the second
    try (KeyWatchers watch = watch(connectedTarget)) {
      putsWithWatcher.add(target, measurePutRate(connectedTarget));
      events.add(target, watch.events() / seconds);
    }
  }

  @Override
  Section report() {
    String description =
        Text.format(
            "%s write to %s while a watcher starts %,d revisions behind.%s",
            clients.describe(), store.data().describe(), behind, cluster.describe());
    Metric kept =
        new Metric("Share that writers keep", "", Unit.COUNT, true)
            .addQuotients(1, putsWithWatcher, putsWithoutWatcher);
    return section(description, List.of(putsWithWatcher, putsWithoutWatcher, kept, events))
        .withCurves(warmUp.curves());
  }

  private KeyWatchers watch(ConnectedTarget connectedTarget) throws IOException {
    return new KeyWatchers(
        connectedTarget.connector,
        connectedTarget.recipients(),
        connectedTarget.keySpace,
        1,
        connectedTarget.revision() - behind);
  }

  private double measurePutRate(ConnectedTarget connectedTarget) throws IOException {
    Recorder puts = put(connectedTarget, seconds, new Timeline(progress));
    warnings.addAll(connectedTarget.failureWarnings(puts));
    return puts.succeededCalls() / seconds;
  }

  /** Sends puts without compacting, because the watcher needs the history. */
  private static Recorder put(
      ConnectedTarget connectedTarget, double seconds, ClientPool.PhaseListener listener)
      throws IOException {
    return connectedTarget
        .clientPool()
        .run(Mix.parse("put", connectedTarget.keySpace), 0, seconds, listener);
  }
}
