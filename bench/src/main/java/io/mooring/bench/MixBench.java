package io.mooring.bench;

import io.mooring.bench.load.Mix;
import io.mooring.bench.load.Recorder;
import io.mooring.bench.report.Metric;
import io.mooring.bench.report.Section;
import io.mooring.bench.report.Unit;
import io.mooring.bench.target.Disk;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.HdrHistogram.Histogram;

/**
 * Measures a mix of requests.
 *
 * <p>Each target warms up until its rate no longer rises. Then the targets take turns for some
 * rounds. A round has two phases: one in which the clients send as fast as the target answers,
 * which gives its throughput, and one at a fixed rate that is the same for all, which gives
 * latencies that can be compared.
 */
final class MixBench implements Workload {

  private static final double MOST_UNSENT = 0.01;

  private final String name;
  private final Mix mix;
  private final BenchOptions options;
  private final Progress progress;
  private final WarmUp warmUp;
  private final Cost cost;
  private final List<String> warnings = new ArrayList<>();
  private final Map<String, Map<String, Long>> failures = new LinkedHashMap<>();

  private final Metric throughput = new Metric("Throughput", "", Unit.PER_SECOND, true);
  private final List<Metric> details = new ArrayList<>();

  MixBench(String name, Mix mix, BenchOptions options, Disk disk, Progress progress) {
    this.name = name;
    this.mix = mix;
    this.options = options;
    this.progress = progress;
    this.warmUp = new WarmUp(options.warmUpSeconds(), progress);
    this.cost = new Cost("request", options.threads(), disk);
  }

  /** Lets a target reach its full speed, and keeps the curve. */
  @Override
  public void warmUp(Subject subject) throws IOException {
    String target = subject.target.name();
    subject.followLeader();
    warmUp.run(
        subject.target,
        watcher ->
            noteFailures(target, subject.load().run(mix, 0, options.warmUpSeconds(), watcher)));
  }

  /** Runs all rounds, with the targets in turn, and returns the results. */
  @Override
  public Section measure(List<Subject> subjects) throws IOException {
    double rate = options.rate() > 0 ? options.rate() : warmUp.commonRate(1);
    String pace = "at " + Unit.PER_SECOND.format(rate) + " for all";
    Metric median = new Metric("Median latency", pace, Unit.MICROSECONDS, false);
    Metric slowest = new Metric("99th percentile", pace, Unit.MICROSECONDS, false);
    Metric tail = new Metric("99.9th percentile", pace, Unit.MICROSECONDS, false);
    Turns.take(
        "round",
        options.rounds(),
        subjects,
        progress,
        subject -> {
          String target = subject.target.name();
          Subject.awaitRest(subjects);
          subject.followLeader();
          cost.measure(subject, subjects, () -> fullLoad(subject));
          Recorder recorder = run(subject, rate);
          Histogram latencies = recorder.allLatencies();
          median.add(target, latencies.getValueAtPercentile(50));
          slowest.add(target, latencies.getValueAtPercentile(99));
          tail.add(target, (double) latencies.getValueAtPercentile(99.9));
          if (recorder.unsentCalls() > MOST_UNSENT * rate * options.seconds()) {
            warnings.add(target + " could not keep up with " + Unit.PER_SECOND.format(rate) + ".");
          }
          addDetails(target, recorder);
          if (subject.followLeader()) {
            warnings.add(
                target + " changed its leader under load, so some requests went elsewhere.");
          }
        });
    List<Metric> metrics = new ArrayList<>(List.of(throughput, median, slowest, tail));
    metrics.addAll(cost.metrics(mix.writes()));
    return new Section(
        name, describe(), metrics, details, warmUp.curves(), WarmUp.STEP_MS, conclusions());
  }

  private String describe() {
    return ("%s. %,d keys with values of %,d bytes, %,d clients, each of which sends its next"
            + " request when it has an answer.%s")
        .formatted(
            mix.describe(),
            options.keys(),
            options.valueBytes(),
            options.clients(),
            options.recipients().describe(options.clusterSize()));
  }

  private Recorder run(Subject subject, double rate) throws IOException {
    Recorder recorder =
        subject
            .load()
            .run(
                mix,
                rate,
                options.seconds(),
                (elapsed, succeeded) -> {
                  progress.now(Unit.PER_SECOND.format(succeeded / Math.max(0.1, elapsed)));
                  return false;
                });
    noteFailures(subject.target.name(), recorder);
    return recorder;
  }

  private long fullLoad(Subject subject) throws IOException {
    long succeeded = run(subject, 0).succeededCalls();
    throughput.add(subject.target.name(), (double) succeeded / options.seconds());
    return succeeded;
  }

  private void addDetails(String target, Recorder recorder) {
    for (int i = 0; i < mix.names().size(); i++) {
      Histogram latencies = recorder.latencies(i);
      if (latencies.getTotalCount() > 0) {
        String operation = mix.names().get(i);
        detail(operation + ", median").add(target, latencies.getValueAtPercentile(50));
        detail(operation + ", 99th percentile").add(target, latencies.getValueAtPercentile(99));
      }
    }
  }

  private Metric detail(String title) {
    for (Metric metric : details) {
      if (metric.title().equals(title)) {
        return metric;
      }
    }
    Metric fresh = new Metric(title, "", Unit.MICROSECONDS, false);
    details.add(fresh);
    return fresh;
  }

  private void noteFailures(String target, Recorder recorder) {
    Map<String, Long> known = failures.computeIfAbsent(target, name -> new LinkedHashMap<>());
    recorder.failures().forEach((reason, count) -> known.merge(reason, count, Long::sum));
  }

  private List<String> conclusions() {
    List<String> all = new ArrayList<>();
    failures.forEach(
        (target, reasons) ->
            reasons.forEach(
                (reason, count) ->
                    all.add(
                        String.format(
                            Locale.ROOT, "%s: %,d requests failed: %s", target, count, reason))));
    warnings.stream().distinct().forEach(all::add);
    all.addAll(warmUp.warnings());
    all.addAll(cost.warnings());
    return all;
  }
}
