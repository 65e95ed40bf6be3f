package io.mooring.bench;

import io.mooring.bench.load.Load;
import io.mooring.bench.options.ClientOptions;
import io.mooring.bench.options.ClusterOptions;
import io.mooring.bench.options.CompactionOptions;
import io.mooring.bench.options.Converters;
import io.mooring.bench.options.KeyOptions;
import io.mooring.bench.report.Metric;
import io.mooring.bench.report.Section;
import io.mooring.bench.report.Unit;
import io.mooring.bench.target.LocalServers;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * Measures the first seconds of new processes, in which a JVM still compiles the program. Each
 * round starts the members on empty directories, and sends puts from the moment at which all serve.
 */
@Command(
    name = "cold",
    header = "puts in the first ten seconds of new processes",
    description =
        "Starts new members on empty directories, and sends puts from the moment at which all"
            + " serve, while a JVM still compiles the program.")
final class ColdBench implements Workload {
  private static final int FIRST_SECONDS = 10;

  /** How long the puts of one round last. */
  private static final int ROUND_SECONDS = FIRST_SECONDS + 2;

  @Mixin private final KeyOptions keys;
  @Mixin private final ClientOptions clients;
  @Mixin private final ClusterOptions cluster;
  @Mixin private final CompactionOptions compaction;
  @Mixin private final Turns turns;

  @Option(
      names = "--seconds",
      paramLabel = "TIME",
      converter = Converters.Seconds.class,
      description = "of puts that warm up the load generator [3s]")
  private int seconds = 3;

  private final Progress progress;
  private final Metric first = new Metric("First ten seconds", "puts", Unit.PER_SECOND, true);
  private final Metric start = new Metric("First two seconds", "puts", Unit.PER_SECOND, true);
  private final Metric then =
      new Metric("After ten seconds", "puts in the next two", Unit.PER_SECOND, true);
  private final Map<String, List<Double>> curves = new LinkedHashMap<>();
  private final List<String> warnings = new ArrayList<>();

  ColdBench(Setup setup) {
    keys = setup.store().keys();
    clients = setup.clients();
    cluster = setup.cluster();
    compaction = setup.compaction();
    turns = new Turns(setup.progress());
    progress = setup.progress();
  }

  @Override
  public Scope scope() {
    return Scope.DISPOSABLE_SERVERS;
  }

  @Override
  public double expectedSeconds() {
    return seconds + turns.rounds() * (double) (ROUND_SECONDS + Setup.START_SECONDS);
  }

  @Override
  public int progressSteps() {
    return turns.rounds();
  }

  /** Warms up the load generator, which would otherwise be cold for the first target. */
  @Override
  public void warmUp(Subject subject) throws IOException {
    subject.put(seconds, Load.Progress.NONE);
  }

  @Override
  public void measure(List<Subject> subjects) throws IOException {
    turns.take(
        "cold start",
        subjects,
        subject -> {
          LocalServers servers = subject.servers();
          String target = servers.name();
          Subject.awaitRest(subjects);
          subject.startEmpty();
          Timeline puts = new Timeline(progress);
          warnings.addAll(subject.failures(subject.put(ROUND_SECONDS, puts)));
          first.add(target, puts.rate(0, FIRST_SECONDS));
          start.add(target, puts.rate(0, 2));
          then.add(target, puts.rate(FIRST_SECONDS, ROUND_SECONDS));
          curves.put(target, puts.curve(ROUND_SECONDS));
        });
  }

  @Override
  public void restore(Subject subject) throws IOException {
    subject.fill();
  }

  @Override
  public Section report() {
    String description =
        "New members on empty directories get puts from %s, to %s.%s"
            .formatted(clients.describe(), keys.data().describe(), cluster.describe());
    return Section.of(name(), description, List.of(first, start, then))
        .withCurves(new Section.Curves(curves, List.of(), WarmUp.STEP_MS))
        .withWarnings(warnings);
  }
}
