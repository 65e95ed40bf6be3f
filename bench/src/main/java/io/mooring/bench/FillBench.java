package io.mooring.bench;

import io.mooring.bench.options.ClientOptions;
import io.mooring.bench.options.ClusterOptions;
import io.mooring.bench.options.StoreOptions;
import io.mooring.bench.report.Aspect;
import io.mooring.bench.report.Metric;
import io.mooring.bench.report.Section;
import io.mooring.bench.report.Unit;
import java.io.IOException;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** Starts new members on empty directories, and measures how fast they take all keys. */
@Command(
    name = "fill",
    header = "new members take all keys",
    description =
        "Starts new members on empty directories, and measures how fast they take all keys, "
            + "by transactions of up to 100 puts.")
final class FillBench implements Workload {

  @Mixin private final StoreOptions store;
  @Mixin private final ClientOptions clients;
  @Mixin private final ClusterOptions cluster;
  @Mixin private final Turns turns;

  private final Setup setup;
  private final Metric rate =
      new Metric("Keys loaded", "by new members", Unit.PER_SECOND, true).weighedAs(Aspect.SPEED);

  FillBench(Setup setup) {
    this.setup = setup;
    store = setup.store();
    clients = setup.clients();
    cluster = setup.cluster();
    turns = new Turns(setup.progress());
  }

  @Override
  public Scope scope() {
    return Scope.DISPOSABLE_SERVERS;
  }

  @Override
  public Set<String> unusedOptions() {
    return Set.of("--leases", "--distribution");
  }

  @Override
  public boolean loadsKeys() {
    return true;
  }

  @Override
  public double expectedSeconds() {
    return turns.rounds() * (Setup.START_SECONDS + setup.fillSeconds());
  }

  @Override
  public int progressSteps() {
    return turns.rounds();
  }

  @Override
  public void measure(List<Subject> subjects) throws IOException {
    turns.take(
        "fill",
        subjects,
        subject -> {
          if (subject.isFilled()) {
            subject.startEmpty();
          }
          Subject.awaitRest(subjects);
          double keys = (double) store.data().count() * store.versions();
          rate.add(subject.target.name(), keys * 1e9 / subject.fill());
        });
  }

  @Override
  public Section report() {
    String description =
        String.format(
            Locale.ROOT,
            "%s are put in %s order, by transactions of up to 100 puts, 16 at a time."
                + " %,d clients are connected.%s",
            store.data().describe(),
            store.order(),
            clients.count(),
            cluster.describe());
    return Section.of(name(), description, List.of(rate));
  }
}
