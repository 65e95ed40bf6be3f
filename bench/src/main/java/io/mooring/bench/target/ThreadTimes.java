package io.mooring.bench.target;

import java.util.HashMap;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.OptionalDouble;

/**
 * The CPU time of each thread of some processes at one moment, without the compilers of a JVM.
 *
 * @param cpuMs by the ids of the process and of the thread
 */
public record ThreadTimes(Map<Long, Map<Long, Long>> cpuMs) {

  /** Reads the times now. */
  public static ThreadTimes of(List<Long> pids) {
    Map<Long, Map<Long, Long>> cpuMs = new HashMap<>();
    for (long pid : pids) {
      Map<Long, Long> threads = cpuMs.computeIfAbsent(pid, absent -> new HashMap<>());
      ProcessUsage.threads(pid).forEach((id, thread) -> threads.put(id, thread.workMs()));
    }
    return new ThreadTimes(cpuMs);
  }

  /**
   * Finds the thread that has worked most since an earlier reading, and returns its share of the
   * time of its process, from 0 to 1. It will be the first to fill a core, so its process can use
   * the inverse number of cores. Empty if no thread has worked.
   */
  public OptionalDouble busiestShareSince(ThreadTimes earlier) {
    OptionalDouble share = OptionalDouble.empty();
    long mostMs = 0;
    for (Map.Entry<Long, Map<Long, Long>> process : cpuMs.entrySet()) {
      Map<Long, Long> before = earlier.cpuMs.getOrDefault(process.getKey(), Map.of());
      LongSummaryStatistics usedMs =
          process.getValue().entrySet().stream()
              .mapToLong(thread -> thread.getValue() - before.getOrDefault(thread.getKey(), 0L))
              .summaryStatistics();
      if (usedMs.getMax() > mostMs) {
        mostMs = usedMs.getMax();
        share = OptionalDouble.of((double) mostMs / usedMs.getSum());
      }
    }
    return share;
  }
}
