package io.mooring.bench;

import io.mooring.bench.client.Connector;
import io.mooring.bench.client.Endpoint;
import io.mooring.bench.load.HistoryWatch;
import io.mooring.bench.load.Load;
import io.mooring.bench.load.Recorder;
import io.mooring.bench.report.Metric;
import io.mooring.bench.report.Section;
import io.mooring.bench.report.Unit;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * Measures what writers lose to a watcher that is far behind. A round has two phases of puts: one
 * alone, and one in which a watcher reads the history as fast as the target sends it.
 */
final class CatchUpBench implements Workload {
  private final BenchOptions options;
  private final Connector connector;
  private final Progress progress;
  private final WarmUp warmUp;
  private final Metric disturbed = new Metric("Puts beside the watcher", "", Unit.PER_SECOND, true);
  private final Metric alone = new Metric("Puts alone", "", Unit.PER_SECOND, true);
  private final Metric kept = new Metric("Share that writers keep", "", Unit.COUNT, true);
  private final Metric events = new Metric("Events to the watcher", "", Unit.PER_SECOND, true);
  private final List<String> warnings = new ArrayList<>();

  CatchUpBench(BenchOptions options, Connector connector, Progress progress) {
    this.options = options;
    this.connector = connector;
    this.progress = progress;
    this.warmUp = new WarmUp(options.warmUpSeconds(), progress);
  }

  @Override
  public void warmUp(Subject subject) throws IOException {
    String target = subject.target.name();
    long firstRevision = revision(subject);
    progress.step(target + " gets its history");
    while (revision(subject) - firstRevision < options.behind()) {
      Recorder puts = subject.put(options.seconds(), Load.Progress.NONE);
      if (puts.succeededCalls() == 0) {
        throw new IOException(target + " takes no puts: " + puts.failures().keySet());
      }
    }
    // Without the watcher here, its code would be compiled during the rounds and count as its cost.
    try (HistoryWatch unused = watch(subject)) {
      warmUp.run(subject.target, trend -> subject.put(options.warmUpSeconds(), trend));
    }
  }

  @Override
  public Section measure(List<Subject> subjects) throws IOException {
    Turns.take(
        "catch-up",
        options.rounds(),
        subjects,
        progress,
        subject -> {
          String target = subject.target.name();
          Subject.awaitRest(subjects);
          double without = putRate(subject);
          alone.add(target, without);
          Subject.awaitRest(subjects); // or the second phase would pay for the first one's writes
          try (HistoryWatch watch = watch(subject)) {
            double with = putRate(subject);
            disturbed.add(target, with);
            kept.add(target, with / Math.max(1, without));
            events.add(target, (double) watch.events() / options.seconds());
          }
        });
    warnings.addAll(warmUp.warnings());
    return new Section(
        "catch-up",
        "%,d clients put values of %,d bytes, and a watcher begins %,d revisions back.%s"
            .formatted(
                options.clients(),
                options.valueBytes(),
                options.behind(),
                options.recipients().describe(options.clusterSize())),
        List.of(disturbed, alone, kept, events),
        List.of(),
        warmUp.curves(),
        WarmUp.STEP_MS,
        warnings);
  }

  private HistoryWatch watch(Subject subject) throws IOException {
    return HistoryWatch.open(connector, subject.recipients(), revision(subject) - options.behind());
  }

  private long revision(Subject subject) throws IOException {
    Endpoint member = subject.recipients().get(0);
    return Recipients.status(member, connector).getHeader().getRevision();
  }

  private double putRate(Subject subject) throws IOException {
    Recorder puts = subject.put(options.seconds(), new Timeline(progress));
    warnings.addAll(subject.failures(puts));
    return (double) puts.succeededCalls() / options.seconds();
  }
}
