package io.mooring.bench;

import io.mooring.bench.load.Load;
import io.mooring.bench.report.Metric;
import io.mooring.bench.report.Section;
import io.mooring.bench.report.Unit;
import io.mooring.bench.target.LocalServers;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Measures the first seconds of new processes, in which a JVM still compiles the program. Each
 * round starts the members on empty directories, and sends puts from the moment at which all serve.
 */
final class ColdBench implements Workload {
  private static final int FIRST_SECONDS = 10;

  /** How long the puts of one round last. */
  static final int ROUND_SECONDS = FIRST_SECONDS + 2;

  private final BenchOptions options;
  private final Progress progress;

  ColdBench(BenchOptions options, Progress progress) {
    this.options = options;
    this.progress = progress;
  }

  /** Warms up the load generator, which would otherwise be cold for the first target. */
  @Override
  public void warmUp(Subject subject) throws IOException {
    subject.put(options.seconds(), Load.Progress.NONE);
  }

  @Override
  public Section measure(List<Subject> subjects) throws IOException {
    Metric first = new Metric("First ten seconds", "puts", Unit.PER_SECOND, true);
    Metric start = new Metric("First two seconds", "puts", Unit.PER_SECOND, true);
    Metric then = new Metric("After ten seconds", "puts in the next two", Unit.PER_SECOND, true);
    Map<String, List<Double>> curves = new LinkedHashMap<>();
    List<String> warnings = new ArrayList<>();
    Turns.take(
        "cold start",
        options.rounds(),
        subjects,
        progress,
        subject -> {
          LocalServers servers = subject.servers();
          String target = servers.name();
          Subject.awaitRest(subjects);
          servers.startEmpty();
          subject.awaitReturn();
          Timeline puts = new Timeline(progress);
          warnings.addAll(subject.failures(subject.put(ROUND_SECONDS, puts)));
          first.add(target, puts.rate(0, FIRST_SECONDS));
          start.add(target, puts.rate(0, 2));
          then.add(target, puts.rate(FIRST_SECONDS, ROUND_SECONDS));
          curves.put(target, puts.curve(ROUND_SECONDS));
        });
    for (Subject subject : subjects) {
      Turns.take(subject, subjects, Subject::fill); // for the loads that follow
    }
    return new Section(
        "cold",
        "New members on empty directories get puts of %,d bytes from %,d clients.%s"
            .formatted(
                options.valueBytes(),
                options.clients(),
                options.recipients().describe(options.clusterSize())),
        List.of(first, start, then),
        List.of(),
        curves,
        WarmUp.STEP_MS,
        warnings);
  }
}
