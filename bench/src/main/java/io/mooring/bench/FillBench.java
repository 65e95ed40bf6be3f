package io.mooring.bench;

import io.mooring.bench.report.Aspect;
import io.mooring.bench.report.Metric;
import io.mooring.bench.report.Section;
import io.mooring.bench.support.Text;
import java.io.IOException;
import java.util.List;
import java.util.Set;
import picocli.CommandLine.Command;

/** Starts new members on empty directories, and measures how fast they take all keys. */
@Command(
    name = "fill",
    header = "new members take all keys",
    description =
        "Starts new members on empty directories, and measures how fast they take all keys, "
            + "by transactions of up to 100 puts.")
final class FillBench extends RoundsWorkload {

  private final Metric rate = Metric.rate("Keys loaded", "by new members").weighedAs(Aspect.SPEED);

  FillBench(Setup setup) {
    super(setup, Scope.DISPOSABLE_SERVERS);
    uses(store, clients, cluster, turns);
  }

  @Override
  Set<String> unusedOptions() {
    return Set.of("--leases", "--distribution");
  }

  @Override
  boolean loadsKeys() {
    return true;
  }

  @Override
  double expectedSeconds() {
    return turns.rounds() * (Setup.START_SECONDS + setup.fillSeconds());
  }

  @Override
  void turn(Subject subject, List<Subject> all) throws IOException {
    if (subject.isFilled()) {
      subject.startEmpty();
    }
    Subject.awaitRest(all);
    double keys = (double) store.data().count() * store.versions();
    rate.add(subject.name(), keys * 1e9 / subject.fill());
  }

  @Override
  Section report() {
    String description =
        Text.format(
            "%s are put in %s order, by transactions of up to 100 puts, 16 at a time."
                + " %,d clients are connected.%s",
            store.data().describe(), store.order(), clients.count(), cluster.describe());
    return section(description, List.of(rate));
  }
}
