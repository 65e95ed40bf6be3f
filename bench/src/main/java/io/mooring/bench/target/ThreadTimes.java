package io.mooring.bench.target;

import io.mooring.bench.target.ProcessUsage.ThreadUsage;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.ToLongFunction;

/**
 * The resource use of each thread in a set of processes.
 *
 * @param threads keyed by thread ID, which is unique on the machine
 */
public record ThreadTimes(Map<Long, ThreadUsage> threads) {

  /** Name prefixes of the thread pools that grow with the number of cores. */
  private static final List<String> POOL_NAME_PREFIXES =
      List.of("vert.x-eventloo", "reader-", "cold-reader-", "handshake-", "login-", "GC Thread");

  /** Reads each thread's cumulative use since it started. */
  public static ThreadTimes of(List<Long> pids) {
    Map<Long, ThreadUsage> threads = new HashMap<>();
    pids.forEach(pid -> threads.putAll(ProcessUsage.threads(pid)));
    return new ThreadTimes(threads);
  }

  /**
   * Returns the use since an earlier reading, even if threads have started or exited in between.
   */
  public ThreadTimes since(ThreadTimes earlier) {
    Map<Long, ThreadUsage> used = new HashMap<>(threads);
    earlier.threads.forEach(
        (id, before) -> used.computeIfPresent(id, (any, now) -> now.minus(before)));
    return new ThreadTimes(used);
  }

  public long sum(ToLongFunction<ThreadUsage> counter) {
    return threads.values().stream().mapToLong(counter).sum();
  }

  /**
   * Returns the thread that would be the first to saturate a core on a large machine. JIT compilers
   * and pools that grow with the number of cores are excluded.
   */
  public Optional<ThreadUsage> busiest() {
    return threads.values().stream()
        .filter(thread ->
            thread.workMs() > 0 && POOL_NAME_PREFIXES.stream().noneMatch(thread.name()::startsWith))
        .max(Comparator.comparingLong(ThreadUsage::workMs));
  }

  /** Returns a thread's share of its process's CPU time, excluding JIT compilation, from 0 to 1. */
  public double share(ThreadUsage thread) {
    return (double) thread.workMs() / sum(it -> it.pid() == thread.pid() ? it.workMs() : 0);
  }
}
