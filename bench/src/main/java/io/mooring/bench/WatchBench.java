package io.mooring.bench;

import io.mooring.bench.client.Connector;
import io.mooring.bench.load.FanOut;
import io.mooring.bench.report.Metric;
import io.mooring.bench.report.Section;
import io.mooring.bench.report.Unit;
import io.mooring.bench.target.Disk;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * Measures how fast changes reach many watchers of one prefix.
 *
 * <p>As with requests, a round has two phases: full load gives the events that a target delivers in
 * a second, and a fixed rate of changes that is the same for all gives the latencies.
 */
final class WatchBench implements Workload {

  private final BenchOptions options;
  private final int watchers;
  private final Connector connector;
  private final Progress progress;
  private final WarmUp warmUp;
  private final Cost cost;
  private final List<String> warnings = new ArrayList<>();

  private final Metric delivered =
      new Metric("Events delivered", "to all watchers together", Unit.PER_SECOND, true);
  private final Metric missed = new Metric("Events that a watcher missed", "", Unit.COUNT, false);

  WatchBench(BenchOptions options, Connector connector, Disk disk, Progress progress) {
    this.options = options;
    this.watchers = options.watchers(BenchOptions.FAN_OUT_WATCHERS);
    this.connector = connector;
    this.progress = progress;
    this.warmUp = new WarmUp(options.warmUpSeconds(), progress);
    this.cost = new Cost("event", options.threads(), disk);
  }

  /** The watchers last for one turn, so that they cost the other targets and loads nothing. */
  private FanOut open(Subject subject) throws IOException {
    return FanOut.open(connector, subject.recipients(), subject.space, watchers, options.threads());
  }

  @Override
  public void warmUp(Subject subject) throws IOException {
    try (FanOut fanOut = open(subject)) {
      String target = subject.target.name();
      warmUp.run(
          subject.target, watcher -> note(target, fanOut.run(0, options.warmUpSeconds(), watcher)));
    }
  }

  @Override
  public Section measure(List<Subject> subjects) throws IOException {
    double rate = options.rate() > 0 ? options.rate() : warmUp.commonRate(watchers);
    String pace = "at " + Unit.COUNT.format(rate) + " changes a second for all";
    Metric first =
        new Metric("Change to first watcher", "median " + pace, Unit.MICROSECONDS, false);
    Metric last = new Metric("Change to last watcher", "median " + pace, Unit.MICROSECONDS, false);
    Metric slowest =
        new Metric(
            "Slowest 1 % of changes", "until the last watcher has them", Unit.MICROSECONDS, false);
    Turns.take(
        "watch",
        options.rounds(),
        subjects,
        progress,
        subject -> {
          String target = subject.target.name();
          try (FanOut fanOut = open(subject)) {
            Subject.awaitRest(subjects);
            cost.measure(subject, subjects, () -> fullLoad(target, fanOut));
            FanOut.Outcome paced = run(target, fanOut, rate);
            first.add(target, paced.first().getValueAtPercentile(50));
            last.add(target, paced.last().getValueAtPercentile(50));
            slowest.add(target, paced.last().getValueAtPercentile(99));
          }
        });
    List<Metric> metrics = new ArrayList<>(List.of(delivered, last, first, slowest));
    metrics.addAll(cost.metrics(false));
    warnings.addAll(warmUp.warnings());
    warnings.addAll(cost.warnings());
    return new Section(
        "watch", describe(), metrics, List.of(missed), warmUp.curves(), WarmUp.STEP_MS, warnings);
  }

  private String describe() {
    return ("%,d watchers on %,d connections each see every change of %,d keys with values of %,d"
            + " bytes. Under full load %d changes are under way, and the next one starts when all"
            + " watchers have one of them.%s")
        .formatted(
            watchers,
            FanOut.connections(watchers),
            options.keys(),
            options.valueBytes(),
            FanOut.WINDOW,
            options.recipients().describe(options.clusterSize()));
  }

  private long fullLoad(String target, FanOut fanOut) throws IOException {
    long events = run(target, fanOut, 0).events();
    delivered.add(target, (double) events / options.seconds());
    return events;
  }

  private FanOut.Outcome run(String target, FanOut fanOut, double rate) throws IOException {
    FanOut.Outcome outcome =
        fanOut.run(
            rate,
            options.seconds(),
            (elapsed, events) -> {
              progress.now(Unit.PER_SECOND.format(events / Math.max(0.1, elapsed)));
              return false;
            });
    missed.add(target, outcome.missed());
    note(target, outcome);
    return outcome;
  }

  private void note(String target, FanOut.Outcome outcome) {
    if (outcome.missed() > 0) {
      warnings.add(
          "%s: watchers still missed %,d events after ten seconds."
              .formatted(target, outcome.missed()));
    }
    if (!outcome.failure().isEmpty()) {
      warnings.add("%s: puts failed and were repeated: %s".formatted(target, outcome.failure()));
    }
  }
}
