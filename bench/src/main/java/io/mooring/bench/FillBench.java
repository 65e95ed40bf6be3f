package io.mooring.bench;

import io.mooring.bench.report.Metric;
import io.mooring.bench.report.Section;
import io.mooring.bench.report.Unit;
import java.io.IOException;
import java.util.List;
import java.util.Map;

/** Starts new members on empty directories, and measures how fast they take all keys. */
final class FillBench implements Workload {

  private final BenchOptions options;
  private final Progress progress;

  FillBench(BenchOptions options, Progress progress) {
    this.options = options;
    this.progress = progress;
  }

  @Override
  public void warmUp(Subject subject) {
    // A store is filled by new members.
  }

  @Override
  public Section measure(List<Subject> subjects) throws IOException {
    Metric rate = new Metric("Keys loaded", "by new members", Unit.PER_SECOND, true);
    Turns.take(
        "fill",
        options.rounds(),
        subjects,
        progress,
        subject -> {
          if (subject.isFilled()) {
            subject.startEmpty();
          }
          Subject.awaitRest(subjects);
          double keys = (double) options.keys() * options.versions();
          rate.add(subject.target.name(), keys * 1e9 / subject.fill());
        });
    return new Section(
        "fill",
        ("%,d new keys with values of %,d bytes in %s order, by transactions of up to 100 puts, 16"
                + " at a time.")
            .formatted(options.keys(), options.valueBytes(), options.order()),
        List.of(rate),
        List.of(),
        Map.of(),
        0,
        List.of());
  }
}
