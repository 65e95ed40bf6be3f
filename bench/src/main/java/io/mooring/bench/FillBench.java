package io.mooring.bench;

import io.mooring.bench.report.Criterion;
import io.mooring.bench.report.Metric;
import io.mooring.bench.report.ReliabilityIssue;
import io.mooring.bench.support.Text;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import picocli.CommandLine.Command;

/** Starts members with empty data directories, and measures how fast they load all keys. */
@Command(
    name = "fill",
    header = "Bulk loading into an empty cluster",
    description =
        "Starts members with empty data directories and measures how fast they load all keys, in"
            + " transactions of up to 100 puts.")
final class FillBench extends Workload {

  private final Metric rate =
      metrics.rate("Keys loaded", "into new members").forCriterion(Criterion.SPEED);

  FillBench(WorkloadContext context) {
    super(context, Scope.DISPOSABLE_SERVERS);
    uses(store, clients, cluster, rounds);
    unusedOptions.addAll(List.of("--leases", "--distribution"));
    loadsKeys = true;
  }

  @Override
  void measure(Turn turn) throws IOException {
    if (turn.target.filled) {
      turn.target.startEmpty();
    }
    turn.awaitIdle();
    double keys = (double) store.data().count() * store.versions();
    turn.record(rate, keys * 1e9 / turn.runAndMeasureInterference(turn.target::fill));
  }

  @Override
  Map<ReliabilityIssue, String> reliabilityWarnings() {
    return resourceMeter.reliabilityWarnings(rounds.count());
  }

  @Override
  String describe() {
    return Text.format(
        "%s are loaded in %s order, in transactions of up to 100 puts, 16 at a time. %,d"
            + " clients are connected.%s",
        store.data().describe(), store.order(), clients.count(), cluster.describe());
  }
}
