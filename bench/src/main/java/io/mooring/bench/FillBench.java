package io.mooring.bench;

import io.mooring.bench.report.Criterion;
import io.mooring.bench.report.Metric;
import io.mooring.bench.report.ReliabilityIssue;
import io.mooring.bench.report.Section;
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
final class FillBench extends RoundsWorkload {

  private final Metric rate =
      Metric.rate("Keys loaded", "into new members").forCriterion(Criterion.SPEED);
  private final ResourceMeter resourceMeter = new ResourceMeter("key", context.run());

  FillBench(WorkloadContext context) {
    super(context, Scope.DISPOSABLE_SERVERS);
    uses(store, clients, cluster, roundRunner);
    unusedOptions.addAll(List.of("--leases", "--distribution"));
    loadsKeys = true;
  }

  @Override
  void measureTarget(ConnectedTarget connectedTarget, List<ConnectedTarget> allTargets)
      throws IOException {
    if (connectedTarget.filled) {
      connectedTarget.startEmpty();
    }
    ConnectedTarget.awaitIdle(allTargets);
    double keys = (double) store.data().count() * store.versions();
    rate.add(
        connectedTarget.name(),
        keys
            * 1e9
            / resourceMeter.runAndMeasureInterference(
                connectedTarget, allTargets, connectedTarget::fill));
  }

  @Override
  Map<ReliabilityIssue, String> reliabilityWarnings() {
    return resourceMeter.reliabilityWarnings(roundRunner.rounds());
  }

  @Override
  Section report() {
    String description =
        Text.format(
            "%s are loaded in %s order, in transactions of up to 100 puts, 16 at a time. %,d"
                + " clients are connected.%s",
            store.data().describe(), store.order(), clients.count(), cluster.describe());
    return section(description, List.of(rate));
  }
}
