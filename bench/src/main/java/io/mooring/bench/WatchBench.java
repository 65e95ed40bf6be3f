package io.mooring.bench;

import io.mooring.bench.load.FanOut;
import io.mooring.bench.options.ClusterOptions;
import io.mooring.bench.options.CompactionOptions;
import io.mooring.bench.options.Converters;
import io.mooring.bench.options.StoreOptions;
import io.mooring.bench.report.Aspect;
import io.mooring.bench.report.Latencies;
import io.mooring.bench.report.Metric;
import io.mooring.bench.report.Section;
import io.mooring.bench.report.Unit;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * Measures how fast changes reach many watchers of one prefix.
 *
 * <p>As with requests, a round has two phases: full load gives the events that a target delivers in
 * a second, and a fixed rate of changes that is the same for all gives the latencies.
 */
@Command(
    name = "watch",
    header = "many watchers of one prefix that all see every change",
    description =
        "Measures the events that a server delivers in a second, the latency to the first and"
            + " to the last watcher, and the events that are missed.")
final class WatchBench implements Workload {

  @Mixin private final StoreOptions store;
  @Mixin private final ClusterOptions cluster;
  @Mixin private final CompactionOptions compaction;
  @Mixin private final Turns turns;
  @Mixin private final WarmUp warmUp;

  @Option(
      names = "--watchers",
      paramLabel = "N",
      converter = Converters.Clients.class,
      description = "of the prefix [1000]")
  private int watchers = 1_000;

  @Option(
      names = "--rate",
      paramLabel = "N",
      converter = Converters.Rate.class,
      description = "changes a second for the latencies [half of what the slowest target can]")
  private int rate;

  @Option(
      names = "--seconds",
      paramLabel = "TIME",
      converter = Converters.Seconds.class,
      description = "of each of the two phases of a turn [3s]")
  private int seconds = 3;

  private final Setup setup;
  private final Cost cost;
  private final List<String> warnings = new ArrayList<>();

  private final Metric delivered =
      new Metric("Events delivered", "to all watchers together", Unit.PER_SECOND, true)
          .weighedAs(Aspect.SPEED);
  private final Metric first =
      new Metric("Change to first watcher", "median", Unit.MICROSECONDS, false);
  private final Metric last =
      new Metric("Change to last watcher", "median", Unit.MICROSECONDS, false);
  private final Metric slowest =
      new Metric(
              "Slowest 1 % of changes", "until the last watcher has them", Unit.MICROSECONDS, false)
          .weighedAs(Aspect.LATENCY);
  private final Latencies latencies =
      new Latencies("Changes at the fixed rate, until the last watcher");
  private final Metric missed = new Metric("Events that a watcher missed", "", Unit.COUNT, false);

  WatchBench(Setup setup) {
    this.setup = setup;
    store = setup.store();
    cluster = setup.cluster();
    compaction = setup.compaction();
    turns = new Turns(setup.progress());
    warmUp = new WarmUp(setup.progress());
    cost = new Cost("event", setup.run());
  }

  @Override
  public Scope scope() {
    return Scope.ANY_SERVER;
  }

  @Override
  public double expectedSeconds() {
    return warmUp.mostSeconds() + 2.0 * turns.rounds() * seconds;
  }

  @Override
  public int progressSteps() {
    return 1 + turns.rounds();
  }

  /** The watchers last for one turn, so that they cost the other targets and loads nothing. */
  private FanOut open(Subject subject) throws IOException {
    return FanOut.open(
        subject.connector, subject.recipients(), subject.space, watchers, setup.run().threads());
  }

  @Override
  public void warmUp(Subject subject) throws IOException {
    try (FanOut fanOut = open(subject)) {
      String target = subject.target.name();
      warmUp.run(
          subject.target,
          watcher ->
              note(
                  target,
                  fanOut.run(
                      0, warmUp.mostSeconds(), subject.compacting(warmUp.mostSeconds(), watcher))));
      subject.compactionWarnings(); // those of a warm-up do not count
    }
  }

  @Override
  public void measure(List<Subject> subjects) throws IOException {
    turns.take(
        "watch",
        subjects,
        subject -> {
          String target = subject.target.name();
          try (FanOut fanOut = open(subject)) {
            Subject.awaitRest(subjects);
            cost.measure(subject, subjects, () -> fullLoad(subject, fanOut));
            FanOut.Outcome paced = run(subject, fanOut, fixedRate());
            warnings.addAll(subject.compactionWarnings());
            latencies.add(target, paced.last());
            first.add(target, paced.first().getValueAtPercentile(50));
            last.add(target, paced.last().getValueAtPercentile(50));
            slowest.add(target, paced.last().getValueAtPercentile(99));
          }
        });
  }

  private double fixedRate() {
    return rate > 0 ? rate : warmUp.commonRate(watchers);
  }

  @Override
  public Section report() {
    List<Metric> metrics = new ArrayList<>(List.of(delivered, last, first, slowest));
    metrics.addAll(cost.metrics(false));
    List<String> all = new ArrayList<>(warnings);
    all.addAll(warmUp.warnings());
    all.addAll(cost.warnings());
    return Section.of(name(), describe(), metrics)
        .withDetails(List.of(missed))
        .withLatencies(latencies)
        .withCurves(warmUp.curves())
        .withWarnings(all);
  }

  private String describe() {
    return String.format(
        Locale.ROOT,
        "%,d watchers on %,d connections each see every change of %s. Under full load %d"
            + " changes are under way, and the next one starts when all watchers have one of them."
            + " Latencies are taken at %s changes a second for all.%s",
        watchers,
        FanOut.connections(watchers),
        store.data().describe(),
        FanOut.WINDOW,
        Unit.COUNT.format(fixedRate()),
        cluster.describe());
  }

  private long fullLoad(Subject subject, FanOut fanOut) throws IOException {
    long events = run(subject, fanOut, 0).events();
    delivered.add(subject.target.name(), (double) events / seconds);
    return events;
  }

  private FanOut.Outcome run(Subject subject, FanOut fanOut, double perSecond) throws IOException {
    FanOut.Outcome outcome =
        fanOut.run(perSecond, seconds, subject.compacting(seconds, new Timeline(setup.progress())));
    String target = subject.target.name();
    missed.add(target, outcome.missed());
    note(target, outcome);
    return outcome;
  }

  private void note(String target, FanOut.Outcome outcome) {
    if (outcome.missed() > 0) {
      warnings.add(
          String.format(
              Locale.ROOT,
              "%s: watchers still missed %,d events after ten seconds.",
              target,
              outcome.missed()));
    }
    if (!outcome.failure().isEmpty()) {
      warnings.add("%s: puts failed and were repeated: %s".formatted(target, outcome.failure()));
    }
  }
}
