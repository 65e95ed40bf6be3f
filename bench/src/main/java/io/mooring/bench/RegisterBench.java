package io.mooring.bench;

import io.mooring.bench.client.Connector;
import io.mooring.bench.load.Services;
import io.mooring.bench.report.Metric;
import io.mooring.bench.report.Section;
import io.mooring.bench.report.Unit;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import org.HdrHistogram.Histogram;

/** The first seconds of a registry on new members: instances register while watchers look on. */
final class RegisterBench implements Workload {

  private static final int CHANGES_PER_SECOND = 50;
  private static final int PATIENCE_SECONDS = 300;

  private final BenchOptions options;
  private final Connector connector;
  private final Progress progress;
  private final int watchers;
  private final Metric register =
      new Metric(
          "All instances register", "until all watchers have them", Unit.MICROSECONDS, false);
  private final Metric change =
      new Metric("Change to last watcher", "median", Unit.MICROSECONDS, false);

  RegisterBench(BenchOptions options, Connector connector, Progress progress) {
    this.options = options;
    this.connector = connector;
    this.progress = progress;
    watchers = options.watchers(BenchOptions.REGISTRY_WATCHERS);
  }

  @Override
  public void warmUp(Subject subject) {
    // Each round has new members.
  }

  @Override
  public Section measure(List<Subject> subjects) throws IOException {
    Turns.take(
        "register",
        options.rounds(),
        subjects,
        progress,
        subject -> {
          Subject.awaitRest(subjects);
          round(subject);
        });
    for (Subject subject : subjects) {
      Turns.take(subject, subjects, Subject::fill); // for the loads that follow
    }
    return new Section(
        "register",
        ("On new members, %,d instances of %d services register with a lease and a key each, beside"
                + " %,d watchers of one service each. Then there are %d changes a second.")
            .formatted(
                options.instances(),
                Services.count(options.instances(), watchers),
                watchers,
                CHANGES_PER_SECOND),
        List.of(register, change),
        List.of(),
        Map.of(),
        0,
        List.of());
  }

  private void round(Subject subject) throws IOException {
    subject.servers().startEmpty();
    subject.awaitReturn();
    String target = subject.target.name();
    try (Services services =
        new Services(connector, subject.target.endpoints(), options.instances(), watchers)) {
      RegistryBench.await(services.watch(), PATIENCE_SECONDS);
      long startNs = System.nanoTime();
      RegistryBench.await(services.register(), PATIENCE_SECONDS);
      register.add(target, (System.nanoTime() - startNs) / 1_000.0);
      Histogram latencies =
          RegistryBench.await(
              services.change(CHANGES_PER_SECOND, options.seconds()),
              options.seconds() + PATIENCE_SECONDS);
      change.add(target, (double) latencies.getValueAtPercentile(50));
    }
  }
}
