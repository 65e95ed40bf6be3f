package io.mooring.bench.target;

import io.mooring.bench.target.ProcessUsage.ThreadUsage;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Measures the resource use of processes between consecutive readings, even if threads start or
 * exit.
 */
public final class UsageMeter {

  private Map<Long, Double> cpuMs = Map.of();
  private ThreadTimes threads = new ThreadTimes(Map.of());
  private long readNs;

  /**
   * The resource use between two readings.
   *
   * @param cpuMs the CPU time of each process
   * @param compilerMs the part of each process's CPU time that JIT compilers used
   * @param wakeUps the number of voluntary context switches
   * @param anonymousKib the anonymous RSS at the second reading
   */
  public record Reading(
      double seconds,
      List<Double> cpuMs,
      List<Double> compilerMs,
      double wakeUps,
      double anonymousKib) {

    public double totalCpuMs() {
      return cpuMs.stream().mapToDouble(ms -> ms).sum();
    }
  }

  /** Takes the first reading. */
  public UsageMeter(List<Long> pids) {
    read(pids);
  }

  /** Returns the use since the previous reading or, for a new process, since it started. */
  public Reading read(List<Long> pids) {
    Map<Long, Double> cpuNowMs = new HashMap<>();
    ThreadTimes threadsNow = ThreadTimes.of(pids);
    ThreadTimes used = threadsNow.since(threads);
    List<Double> usedMs = new ArrayList<>();
    List<Double> compilerMs = new ArrayList<>();
    double anonymousKib = ProcessUsage.ZERO_OR_NAN;
    for (long pid : pids) {
      ProcessUsage usage = ProcessUsage.of(List.of(pid));
      cpuNowMs.put(pid, usage.cpuMs());
      usedMs.add(Math.max(0, usage.cpuMs() - cpuMs.getOrDefault(pid, 0.0)));
      compilerMs.add(
          ProcessUsage.ZERO_OR_NAN + used.sum(it -> it.pid() == pid ? it.compilerMs() : 0));
      anonymousKib += usage.anonymousKib();
    }
    double wakeUps = ProcessUsage.ZERO_OR_NAN + used.sum(ThreadUsage::wakeUps);
    long nowNs = System.nanoTime();
    Reading reading =
        new Reading((nowNs - readNs) / 1e9, usedMs, compilerMs, wakeUps, anonymousKib);
    cpuMs = cpuNowMs;
    threads = threadsNow;
    readNs = nowNs;
    return reading;
  }
}
