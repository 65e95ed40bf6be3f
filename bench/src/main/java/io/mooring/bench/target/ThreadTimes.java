package io.mooring.bench.target;

import io.mooring.bench.target.ProcessUsage.OfThread;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.ToLongFunction;

/**
 * What each thread of some processes has used.
 *
 * @param threads by their ids, which are unique on the machine
 */
public record ThreadTimes(Map<Long, OfThread> threads) {

  /** Begin the names of threads of which a larger machine has more. */
  private static final List<String> POOLS =
      List.of("vert.x-eventloo", "reader-", "cold-reader-", "handshake-", "login-", "GC Thread");

  /** Reads the use since the start. */
  public static ThreadTimes of(List<Long> pids) {
    Map<Long, OfThread> threads = new HashMap<>();
    pids.forEach(pid -> threads.putAll(ProcessUsage.threads(pid)));
    return new ThreadTimes(threads);
  }

  /** Returns the use since an earlier reading, also when threads have come and gone. */
  public ThreadTimes since(ThreadTimes earlier) {
    Map<Long, OfThread> used = new HashMap<>(threads);
    earlier.threads.forEach(
        (id, before) -> used.computeIfPresent(id, (any, now) -> now.minus(before)));
    return new ThreadTimes(used);
  }

  public long sum(ToLongFunction<OfThread> counter) {
    return threads.values().stream().mapToLong(counter).sum();
  }

  /**
   * Returns the thread that will be the first to fill one of many cores: no compiler, and none of a
   * pool.
   */
  public Optional<OfThread> busiest() {
    return threads.values().stream()
        .filter(
            thread -> thread.workMs() > 0 && POOLS.stream().noneMatch(thread.name()::startsWith))
        .max(Comparator.comparingLong(OfThread::workMs));
  }

  /** Returns a thread's share of the work of its process, from 0 to 1. */
  public double share(OfThread thread) {
    return (double) thread.workMs() / sum(it -> it.pid() == thread.pid() ? it.workMs() : 0);
  }
}
