package io.mooring.bench;

import io.mooring.bench.options.RunOptions;
import io.mooring.bench.report.Aspect;
import io.mooring.bench.report.Metric;
import io.mooring.bench.report.Unit;
import io.mooring.bench.target.Disk;
import io.mooring.bench.target.Machine;
import io.mooring.bench.target.ProcessUsage;
import io.mooring.bench.target.ThreadTimes;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/**
 * What a target takes of the machine under full load, and whether something else than the target
 * was the limit meanwhile.
 */
final class Cost {

  private static final double BUSY_SHARE = 0.1;
  private static final double GENERATOR_LIMIT = 0.9;

  /** Full load for some seconds. */
  @FunctionalInterface
  interface FullLoad {
    /** Returns how many requests or events there were. */
    long run() throws IOException;
  }

  private final RunOptions run;
  private final Metric cpu;
  private final Metric memory =
      Metric.bytes("Resident memory", "cached files of the store included");
  private final Metric ownMemory =
      Metric.bytes("Memory of its own", "the part that no cached file takes")
          .weighedAs(Aspect.MEMORY);
  private final Metric busiestThread =
      new Metric(
              "Busiest thread",
              "its share of a member's CPU time: with 25 %, more than four cores do not help",
              Unit.PERCENT,
              false)
          .unranked();
  private final Metric busiestTime;
  private final Metric ceiling;
  private final Metric written;
  private final List<Double> otherWork = new ArrayList<>();
  private final Set<String> generatorWasLimit = new LinkedHashSet<>();

  /**
   * Creates metrics without values.
   *
   * @param unit what is counted, such as {@code request}
   */
  Cost(String unit, RunOptions run) {
    this.run = run;
    this.cpu = Metric.time("CPU time for each " + unit, "of all cores, under full load");
    this.busiestTime = Metric.time("Its time for each " + unit, "CPU time of the busiest thread");
    this.ceiling =
        Metric.rate(
            "Ceiling, estimated", "with enough cores: the rate at which that thread fills one");
    this.written = Metric.bytes("Written to disk", "by the whole machine, for each " + unit);
  }

  /** Measures one target, while the others rest. */
  void measure(Subject subject, List<Subject> all, FullLoad load) throws IOException {
    String target = subject.name();
    List<Long> ours = new ArrayList<>(List.of(ProcessHandle.current().pid()));
    all.forEach(one -> ours.addAll(one.target.processes()));
    List<Long> members = subject.target.processes();
    ThreadTimes threadsBefore = ThreadTimes.of(members);
    Machine.Clock clockBefore = Machine.Clock.read();
    ProcessUsage oursBefore = ProcessUsage.of(ours);
    ProcessUsage generatorBefore = ProcessUsage.of(ours.subList(0, 1));
    ProcessUsage before = ProcessUsage.of(members);
    double writtenBefore = Disk.writtenBytes(run.dataDirectory());
    long startNs = System.nanoTime();

    long count = Math.max(1, load.run());

    double elapsedMs = (System.nanoTime() - startNs) / 1e6;
    ProcessUsage after = subject.target.usage();
    double generatorMs = ProcessUsage.of(ours.subList(0, 1)).cpuMs() - generatorBefore.cpuMs();
    double oursMs = ProcessUsage.of(ours).cpuMs() - oursBefore.cpuMs();
    Machine.Clock clockAfter = Machine.Clock.read();
    if (!subject.target.processes().isEmpty()) {
      cpu.add(target, (after.cpuMs() - before.cpuMs()) * 1_000.0 / count);
      memory.add(target, after.residentKib() * 1_024.0);
      ownMemory.add(target, after.privateKib() * 1_024.0);
      // The work of Go moves from thread to thread, so theirs says nothing.
      if (!target.equals(Targets.ETCD)) {
        ThreadTimes.Busiest busiest = ThreadTimes.of(members).busiestSince(threadsBefore);
        busiestThread.add(target, 100 * busiest.share());
        busiestTime.add(target, busiest.cpuMs() * 1_000 / count).note(target, busiest.name());
        ceiling.add(target, count * 1_000 / busiest.cpuMs());
      }
      written.add(target, (Disk.writtenBytes(run.dataDirectory()) - writtenBefore) / count);
    }
    // The time of a member that was restarted meanwhile would count as that of another program.
    boolean sameMembers = members.equals(subject.target.processes());
    if (sameMembers && clockAfter.total() > 0) {
      double total = clockAfter.total() - clockBefore.total();
      double busy = clockAfter.busy() - clockBefore.busy();
      int cores = Runtime.getRuntime().availableProcessors();
      otherWork.add(busy / Math.max(1, total) - oursMs / (elapsedMs * cores));
    }
    if (generatorMs / elapsedMs > GENERATOR_LIMIT * run.threads()) {
      generatorWasLimit.add(target);
    }
  }

  /**
   * Returns the metrics that have values.
   *
   * @param writes whether the load writes so much that the disk matters
   */
  List<Metric> metrics(boolean writes) {
    return Metric.measured(
        writes
            ? List.of(cpu, memory, ownMemory, written, busiestThread, busiestTime, ceiling)
            : List.of(cpu, memory, ownMemory, busiestThread, busiestTime, ceiling));
  }

  /** Returns a warning if other programs have used the machine. */
  List<String> otherWork() {
    double others = otherWork.stream().mapToDouble(share -> share).average().orElse(0);
    return others <= BUSY_SHARE
        ? List.of()
        : List.of(
            "Other programs used %s %% of the machine meanwhile. Repeat this when it is quiet."
                .formatted(Math.round(100 * others)));
  }

  /** Names what else may have been the limit. */
  List<String> warnings() {
    List<String> all = new ArrayList<>(otherWork());
    if (!generatorWasLimit.isEmpty()) {
      all.add(
          ("The load generator was the limit for %s, which could be faster. --threads %s helps"
                  + " where cores are free.")
              .formatted(String.join(", ", generatorWasLimit), run.threads() + 1));
    }
    return all;
  }
}
