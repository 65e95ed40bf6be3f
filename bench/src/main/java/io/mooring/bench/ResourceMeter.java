package io.mooring.bench;

import io.mooring.bench.options.RunOptions;
import io.mooring.bench.report.Criterion;
import io.mooring.bench.report.Metric;
import io.mooring.bench.report.ReliabilityIssue;
import io.mooring.bench.report.Unit;
import io.mooring.bench.target.DiskUsage;
import io.mooring.bench.target.HostInfo;
import io.mooring.bench.target.ProcessUsage;
import io.mooring.bench.target.ProcessUsage.ThreadUsage;
import io.mooring.bench.target.ThreadTimes;
import java.io.IOException;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Measures a target's resource use under full load, and detects whether the load generator or other
 * processes limited the result.
 */
final class ResourceMeter {

  private static final int CORES = Runtime.getRuntime().availableProcessors();
  private static final double MAX_INTERFERENCE_SHARE = 0.1;
  private static final double GENERATOR_SATURATION_SHARE = 0.9;

  /** A phase at full load. */
  @FunctionalInterface
  interface FullLoad {
    /** Runs the phase and returns the number of requests or events. */
    long run() throws IOException;
  }

  /** Cumulative resource use at one point in time. */
  private final class Reading {
    final long timeNs = System.nanoTime();
    final HostInfo.CpuTicks machine = HostInfo.CpuTicks.read();
    final double generatorMs = ProcessUsage.of(List.of(ProcessHandle.current().pid())).cpuMs();
    final double writtenBytes = DiskUsage.writtenBytes(run.dataDirectory());
    final List<Long> members;
    final ProcessUsage usage;
    final ThreadTimes threads;
    final double benchmarkCpuMs;

    Reading(ConnectedTarget connectedTarget, List<ConnectedTarget> allTargets) {
      members = connectedTarget.target.processes();
      usage = ProcessUsage.of(members);
      threads = ThreadTimes.of(members);
      benchmarkCpuMs = generatorMs + ProcessUsage.of(ConnectedTarget.processes(allTargets)).cpuMs();
    }

    double compilerMsSince(Reading earlier) {
      return (double) threads.since(earlier.threads).sum(ThreadUsage::compilerMs);
    }

    double msSince(Reading earlier) {
      return (timeNs - earlier.timeNs) / 1e6;
    }
  }

  private final RunOptions run;
  private final Metric cpu;
  private final Metric memory =
      Metric.bytes("Resident memory", "including cached pages of the database files");

  // Titles are stable identifiers in the JSON report. Labels maps this one to "Anonymous RSS".
  private final Metric anonymousRss =
      Metric.bytes("Memory of its own", "resident memory, excluding file-backed pages")
          .forCriterion(Criterion.MEMORY);
  private final Metric busiestThread =
      new Metric(
              "Busiest thread",
              "share of its member's CPU time; at 25%, more than four cores won't help",
              Unit.PERCENT,
              false)
          .unranked();
  private final Metric busiestTime;
  private final Metric written;
  final Metric compilerMsPerSecond = Metric.count("Compilers", "under full load");
  private final List<Double> interference = new ArrayList<>();
  private final Set<String> generatorLimitedTargets = new LinkedHashSet<>();

  /**
   * Creates empty metrics.
   *
   * @param unit what is counted, such as {@code request}
   */
  ResourceMeter(String unit, RunOptions run) {
    this.run = run;
    this.cpu = Metric.time("CPU time for each " + unit, "all cores, under full load");
    this.busiestTime = Metric.time("Its time for each " + unit, "CPU time of the busiest thread");
    this.written = Metric.bytes("Written to disk", "whole machine, per " + unit);
  }

  /**
   * Measures one target while the others are idle, waits for its deferred work, and returns its
   * throughput. The CPU time of the deferred work, divided by the number of cores, is added to the
   * duration of the phase.
   */
  double measureThroughput(
      ConnectedTarget connectedTarget,
      List<ConnectedTarget> allTargets,
      double seconds,
      boolean writes,
      FullLoad load)
      throws IOException {
    String target = connectedTarget.name();
    Reading start = new Reading(connectedTarget, allTargets);
    long count = load.run();
    Reading afterLoad = new Reading(connectedTarget, allTargets);
    connectedTarget.finishDeferredWork(writes);
    Reading end = new Reading(connectedTarget, allTargets);

    recordInterference(start, end);
    double generatorCores = (afterLoad.generatorMs - start.generatorMs) / afterLoad.msSince(start);
    if (generatorCores > GENERATOR_SATURATION_SHARE * run.threads()) {
      generatorLimitedTargets.add(target);
    }
    if (!end.members.isEmpty()) {
      memory.add(target, afterLoad.usage.residentKib() * 1_024.0);
      anonymousRss.add(target, afterLoad.usage.anonymousKib() * 1_024.0);
      compilerMsPerSecond.add(target, afterLoad.compilerMsSince(start) / seconds);
      addCosts(target, Math.max(1, count), start, end);
      if (writes) {
        written.add(target, (end.writtenBytes - start.writtenBytes) / Math.max(1, count));
      }
    }
    double deferredCpuMs =
        end.usage.cpuMs() - afterLoad.usage.cpuMs() - end.compilerMsSince(afterLoad);
    return count
        / (seconds + (deferredCpuMs > 0 ? deferredCpuMs / 1_000 / CORES : 0)); // NaN without /proc
  }

  private void addCosts(String target, long count, Reading start, Reading end) {
    cpu.add(target, (end.usage.cpuMs() - start.usage.cpuMs()) * 1_000 / count);
    ThreadTimes used = end.threads.since(start.threads);
    // Go moves work between threads, so etcd's busiest thread is meaningless.
    ThreadUsage thread = target.equals(Targets.ETCD) ? null : used.busiest().orElse(null);
    if (thread != null) {
      busiestThread.add(target, 100 * used.share(thread));
      busiestTime.add(target, 1e3 * thread.workMs() / count).note(target, thread.name());
    }
  }

  /** Runs a phase and returns its result, recording only the CPU use of other processes. */
  long runAndMeasureInterference(
      ConnectedTarget connectedTarget, List<ConnectedTarget> allTargets, FullLoad load)
      throws IOException {
    Reading start = new Reading(connectedTarget, allTargets);
    long result = load.run();
    recordInterference(start, new Reading(connectedTarget, allTargets));
    return result;
  }

  private void recordInterference(Reading start, Reading end) {
    double total = end.machine.total() - start.machine.total();
    // Skip a phase in which a member restarted, since its CPU time would count as another
    // process's.
    if (start.members.equals(end.members) && total > 0) {
      double benchmarkShare =
          (end.benchmarkCpuMs - start.benchmarkCpuMs) / (end.msSince(start) * CORES);
      interference.add((end.machine.busy() - start.machine.busy()) / total - benchmarkShare);
    }
  }

  /**
   * Discards the state of a warm-up round. The caller must clear the {@link #metrics} separately.
   */
  void clear() {
    compilerMsPerSecond.clear();
    interference.clear();
    generatorLimitedTargets.clear();
  }

  List<Metric> metrics() {
    Metric ceiling =
        Metric.rate(
            "Ceiling, estimated",
            "given enough cores: the rate at which the busiest thread saturates one core");
    busiestTime.targets().stream()
        .filter(target -> busiestTime.roundedMedian(target) > 0)
        .forEach(target -> ceiling.add(target, 1e6 / busiestTime.roundedMedian(target)));
    return List.of(cpu, memory, anonymousRss, written, busiestThread, busiestTime, ceiling);
  }

  /** Returns a warning if other processes used a significant share of the CPU. */
  List<String> interferenceWarnings() {
    double others = interference.stream().mapToDouble(share -> share).average().orElse(0);
    return others <= MAX_INTERFERENCE_SHARE
        ? List.of()
        : List.of(
            "Other processes used %s%% of the CPU during the run. Rerun on an idle machine."
                .formatted(Math.round(100 * others)));
  }

  /** Returns the warnings that can make the verdict unreliable, given the number of rounds. */
  Map<ReliabilityIssue, String> reliabilityWarnings(int rounds) {
    Map<ReliabilityIssue, String> warnings = new EnumMap<>(ReliabilityIssue.class);
    if (rounds == 1) {
      warnings.put(
          ReliabilityIssue.ONE_ROUND,
          "One round is not enough to tell a difference from noise. Increase --rounds.");
    }
    interferenceWarnings().forEach(warning -> warnings.put(ReliabilityIssue.BUSY_MACHINE, warning));
    return warnings;
  }

  /** Returns a warning if the load generator was the bottleneck. */
  List<String> warnings() {
    @SuppressWarnings("InlineFormatString") // too long to read well inline
    String warning =
        "The load generator was the bottleneck for %s. If there are idle cores, try --threads %s.";
    return generatorLimitedTargets.isEmpty()
        ? List.of()
        : List.of(warning.formatted(String.join(", ", generatorLimitedTargets), run.threads() + 1));
  }
}
