package io.mooring.bench;

import io.mooring.bench.client.Connector;
import io.mooring.bench.load.Registry;
import io.mooring.bench.load.RegistryShape;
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
  private final RegistryShape shape;
  private final Metric register =
      new Metric(
          "All instances register", "until all watchers have them", Unit.MICROSECONDS, false);
  private final Metric change =
      new Metric("Change to last watcher", "median", Unit.MICROSECONDS, false);

  RegisterBench(BenchOptions options, Connector connector, Progress progress) {
    this.options = options;
    this.connector = connector;
    this.progress = progress;
    shape =
        RegistryShape.manyServices(
            options.instances(),
            options.watchers(BenchOptions.REGISTRY_WATCHERS),
            options.members());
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
            .formatted(options.instances(), shape.services(), shape.watchers(), CHANGES_PER_SECOND),
        List.of(register, change),
        List.of(),
        Map.of(),
        0,
        List.of());
  }

  private void round(Subject subject) throws IOException {
    subject.startEmpty();
    String target = subject.target.name();
    try (Registry registry = new Registry(connector, subject.target.endpoints(), shape)) {
      RegistryBench.await(registry.connect(), PATIENCE_SECONDS);
      RegistryBench.await(registry.watch(), PATIENCE_SECONDS);
      long startNs = System.nanoTime();
      RegistryBench.await(registry.register(), PATIENCE_SECONDS);
      awaitWatchers(registry);
      register.add(target, (System.nanoTime() - startNs) / 1_000.0);
      RegistryBench.await(
          registry.change(CHANGES_PER_SECOND, options.seconds()),
          options.seconds() + PATIENCE_SECONDS);
      Histogram latencies = awaitWatchers(registry);
      change.add(target, (double) latencies.getValueAtPercentile(50));
    }
  }

  private static Histogram awaitWatchers(Registry registry) throws IOException {
    Registry.Outcome outcome =
        RegistryBench.await(registry.outcome(PATIENCE_SECONDS), 2 * PATIENCE_SECONDS);
    if (outcome.missed() > 0) {
      throw new IOException("watchers missed %,d events".formatted(outcome.missed()));
    }
    return outcome.latencies();
  }
}
