package io.mooring.bench.target;

import io.mooring.bench.target.ProcessUsage.OfThread;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * The CPU time of each thread of some processes at one moment.
 *
 * @param threads by the ids of the process and of the thread
 */
public record ThreadTimes(Map<Long, Map<Long, OfThread>> threads) {

  /**
   * The thread that will be the first to fill a core. Its figures are NaN if no thread has worked.
   *
   * @param name as Linux has it, in at most 15 characters
   * @param share of the time of its process, from 0 to 1
   */
  public record Busiest(String name, double cpuMs, double share) {}

  /** Reads the times now. */
  public static ThreadTimes of(List<Long> pids) {
    Map<Long, Map<Long, OfThread>> threads = new HashMap<>();
    pids.forEach(pid -> threads.put(pid, ProcessUsage.threads(pid)));
    return new ThreadTimes(threads);
  }

  /** Finds the thread that has worked most since an earlier reading. Compilers do not count. */
  public Busiest busiestSince(ThreadTimes earlier) {
    Busiest busiest = new Busiest("", Double.NaN, Double.NaN);
    long mostMs = 0;
    for (Map.Entry<Long, Map<Long, OfThread>> process : threads.entrySet()) {
      Map<Long, OfThread> before = earlier.threads.getOrDefault(process.getKey(), Map.of());
      String name = null;
      long processMs = 0;
      for (Map.Entry<Long, OfThread> thread : process.getValue().entrySet()) {
        long beforeMs = before.getOrDefault(thread.getKey(), OfThread.UNUSED).workMs();
        long usedMs = thread.getValue().workMs() - beforeMs;
        processMs += usedMs;
        if (usedMs > mostMs) {
          mostMs = usedMs;
          name = thread.getValue().name();
        }
      }
      if (name != null) {
        busiest = new Busiest(name, (double) mostMs, (double) mostMs / processMs);
      }
    }
    return busiest;
  }
}
