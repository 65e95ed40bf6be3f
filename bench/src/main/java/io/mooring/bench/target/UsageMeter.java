package io.mooring.bench.target;

import io.mooring.bench.target.ProcessUsage.OfThread;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Tells what some processes use from one reading to the next, also when threads come and go. */
public final class UsageMeter {

  private Map<Long, Double> cpuMs = Map.of();
  private ThreadTimes threads = new ThreadTimes(Map.of());
  private long readNs;

  /**
   * The use between two readings.
   *
   * @param cpuMs of each process
   * @param compilerMs the part of all processes' time that the compilers of JVMs took
   * @param wakeUps how often a thread has gone to sleep of its own accord
   * @param privateKib as in {@link ProcessUsage}, at the second reading
   */
  public record Reading(
      double seconds, List<Double> cpuMs, double compilerMs, double wakeUps, double privateKib) {

    public double totalCpuMs() {
      return cpuMs.stream().mapToDouble(ms -> ms).sum();
    }
  }

  /** Takes the first reading. */
  public UsageMeter(List<Long> pids) {
    read(pids);
  }

  /** Returns the use since the last reading; of a process that is new, since its start. */
  public Reading read(List<Long> pids) {
    Map<Long, Double> cpuNowMs = new HashMap<>();
    ThreadTimes threadsNow = ThreadTimes.of(pids);
    List<Double> usedMs = new ArrayList<>();
    double privateKib = ProcessUsage.NO_USE;
    for (long pid : pids) {
      ProcessUsage usage = ProcessUsage.of(List.of(pid));
      cpuNowMs.put(pid, usage.cpuMs());
      usedMs.add(Math.max(0, usage.cpuMs() - cpuMs.getOrDefault(pid, 0.0)));
      privateKib += usage.privateKib();
    }
    double compilerMs = ProcessUsage.NO_USE + threadsNow.since(threads).sum(OfThread::compilerMs);
    double wakeUps = ProcessUsage.NO_USE + threadsNow.since(threads).sum(OfThread::wakeUps);
    long nowNs = System.nanoTime();
    Reading reading = new Reading((nowNs - readNs) / 1e9, usedMs, compilerMs, wakeUps, privateKib);
    cpuMs = cpuNowMs;
    threads = threadsNow;
    readNs = nowNs;
    return reading;
  }
}
