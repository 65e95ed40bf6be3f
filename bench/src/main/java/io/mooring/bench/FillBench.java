package io.mooring.bench;

import io.mooring.bench.report.Doubt;
import io.mooring.bench.report.Metric;
import io.mooring.bench.report.Need;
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

  private final Metric rate = Metric.rate("Keys loaded", "into new members").answering(Need.SPEED);
  private final Cost cost = new Cost("key", setup.run());

  FillBench(Setup setup) {
    super(setup, Scope.DISPOSABLE_SERVERS);
    uses(store, clients, cluster, turns);
    unusedOptions.addAll(List.of("--leases", "--distribution"));
    loadsKeys = true;
  }

  @Override
  void turn(Subject subject, List<Subject> all) throws IOException {
    if (subject.filled) {
      subject.startEmpty();
    }
    Subject.awaitRest(all);
    double keys = (double) store.data().count() * store.versions();
    rate.add(subject.name(), keys * 1e9 / cost.watchMachine(subject, all, subject::fill));
  }

  @Override
  Map<Doubt, String> doubts() {
    return cost.doubts(turns.rounds());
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
