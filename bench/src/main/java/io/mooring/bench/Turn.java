package io.mooring.bench;

import io.mooring.bench.load.Mix;
import io.mooring.bench.load.Recorder;
import io.mooring.bench.report.Metric;
import java.io.IOException;
import java.util.List;
import org.HdrHistogram.Histogram;

/**
 * The time in which a {@link Workload} has one target to itself, while the others are idle. It
 * samples the target, and records the results under the target's name.
 */
final class Turn {

  /** The series of the turns that prepare a target. */
  static final String WARM_UP = "warm-up";

  final ConnectedTarget target;
  final List<ConnectedTarget> allTargets;

  /** The target's name in the report. */
  final String name;

  /** One of {@link Workload#series}, or {@link #WARM_UP}. */
  final String series;

  private final Workload workload;

  Turn(Workload workload, ConnectedTarget target, List<ConnectedTarget> allTargets, String series) {
    this.workload = workload;
    this.target = target;
    this.allTargets = allTargets;
    this.name = target.name();
    this.series = series;
  }

  void record(Metric metric, double value) {
    metric.add(name, value);
  }

  void record(Metric metric, long value) {
    metric.add(name, (double) value);
  }

  /** Waits for the background work of all targets; see {@link ConnectedTarget#awaitIdle}. */
  void awaitIdle() throws IOException {
    ConnectedTarget.awaitIdle(allTargets);
  }

  /** Kills the members of all targets, for a workload that starts new ones. */
  void killAllTargets() {
    allTargets.forEach(each -> each.servers().killAndForget());
  }

  /** Adds samples, in microseconds, to the report's latency histogram. */
  void recordLatencies(Histogram samples) {
    workload.latencies.add(name, samples);
  }

  /** Adds a phase's failed requests and compactions to the warnings, and returns the phase. */
  Recorder check(Recorder phase) {
    workload.warnings.addAll(target.failureWarnings(phase));
    return phase;
  }

  /** Runs a {@link Mix} in a closed loop, and returns its throughput over time. */
  Timeline saturate(String mix, double seconds) throws IOException {
    Timeline timeline = new Timeline(workload.progress);
    check(target.run(Mix.parse(mix, target.keySpace), 0, seconds, timeline));
    return timeline;
  }

  /** See {@link ResourceMeter#runAndMeasureInterference}. */
  long runAndMeasureInterference(ResourceMeter.FullLoad load) throws IOException {
    return workload.resourceMeter.runAndMeasureInterference(target, allTargets, load);
  }
}
