package io.mooring.bench;

import io.mooring.bench.load.Registry;
import io.mooring.bench.load.RegistryShape;
import io.mooring.bench.options.Converters;
import io.mooring.bench.options.MemberOptions;
import io.mooring.bench.report.Latencies;
import io.mooring.bench.report.Metric;
import io.mooring.bench.report.Section;
import io.mooring.bench.report.Unit;
import java.io.IOException;
import java.util.List;
import java.util.Locale;
import org.HdrHistogram.Histogram;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The first seconds of a registry on new members: instances register while watchers look on. */
@Command(
    name = "register",
    header = "on new members, instances register beside their watchers",
    description =
        "Starts new members for each round. The instances of up to 100 services register "
            + "beside their watchers, and then change now and then.")
final class RegisterBench implements Workload {

  private static final int CHANGES_PER_SECOND = 50;
  private static final int PATIENCE_SECONDS = 300;

  @Mixin private final MemberOptions members;
  @Mixin private final Turns turns;

  @Option(
      names = "--instances",
      paramLabel = "N",
      converter = Converters.Instances.class,
      description = "of all services [1000]")
  private int instances = 1_000;

  @Option(
      names = "--watchers",
      paramLabel = "N",
      converter = Converters.Clients.class,
      description = "of one service each [200]")
  private int watchers = 200;

  @Option(
      names = "--seconds",
      paramLabel = "TIME",
      converter = Converters.Seconds.class,
      description = "of changes after the registration [3s]")
  private int seconds = 3;

  private final Latencies latencies = new Latencies("Changes, until the last watcher");
  private final Metric register =
      new Metric(
          "All instances register", "until all watchers have them", Unit.MICROSECONDS, false);
  private final Metric change =
      new Metric("Change to last watcher", "median", Unit.MICROSECONDS, false);

  RegisterBench(Setup setup) {
    members = setup.cluster().members();
    turns = new Turns(setup.progress());
  }

  @Override
  public Scope scope() {
    return Scope.DISPOSABLE_SERVERS;
  }

  @Override
  public double expectedSeconds() {
    return turns.rounds() * (2.0 * Setup.START_SECONDS + seconds);
  }

  @Override
  public int progressSteps() {
    return turns.rounds();
  }

  private RegistryShape shape() {
    return RegistryShape.manyServices(instances, watchers, members.count());
  }

  @Override
  public void measure(List<Subject> subjects) throws IOException {
    turns.take(
        "register",
        subjects,
        subject -> {
          Subject.awaitRest(subjects);
          round(subject);
        });
  }

  @Override
  public void restore(Subject subject) throws IOException {
    subject.fill();
  }

  @Override
  public Section report() {
    String description =
        String.format(
            Locale.ROOT,
            "On new members, %,d instances of %d services register with a lease and a key each,"
                + " beside %,d watchers of one service each. Then there are %d changes a second.",
            instances,
            shape().services(),
            watchers,
            CHANGES_PER_SECOND);
    return Section.of(name(), description, List.of(register, change)).withLatencies(latencies);
  }

  private void round(Subject subject) throws IOException {
    subject.startEmpty();
    String target = subject.target.name();
    try (Registry registry = new Registry(subject.connector, subject.target.endpoints(), shape())) {
      RegistryBench.await(registry.connect(), PATIENCE_SECONDS);
      RegistryBench.await(registry.watch(), PATIENCE_SECONDS);
      long startNs = System.nanoTime();
      RegistryBench.await(registry.register(), PATIENCE_SECONDS);
      awaitWatchers(registry);
      register.add(target, (System.nanoTime() - startNs) / 1_000.0);
      RegistryBench.await(registry.change(CHANGES_PER_SECOND, seconds), seconds + PATIENCE_SECONDS);
      Histogram samples = awaitWatchers(registry);
      latencies.add(target, samples);
      change.add(target, (double) samples.getValueAtPercentile(50));
    }
  }

  private static Histogram awaitWatchers(Registry registry) throws IOException {
    Registry.Outcome outcome =
        RegistryBench.await(registry.outcome(PATIENCE_SECONDS), 2 * PATIENCE_SECONDS);
    if (outcome.missed() > 0) {
      throw new IOException(
          String.format(Locale.ROOT, "watchers missed %,d events", outcome.missed()));
    }
    return outcome.latencies();
  }
}
