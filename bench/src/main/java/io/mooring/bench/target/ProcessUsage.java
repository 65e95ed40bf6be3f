package io.mooring.bench.target;

import io.mooring.api.os.ProcFs;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * The cumulative resource use of a set of processes, read from {@code /proc}. Without {@code /proc}
 * every value is NaN, as is anything computed from one.
 *
 * @param cpuMs user and kernel CPU time on all cores
 * @param residentKib the current RSS, which includes cached pages of mapped files
 * @param anonymousKib the anonymous RSS, which excludes mapped files
 */
public record ProcessUsage(double cpuMs, double residentKib, double anonymousKib) {

  private static final long TICKS_PER_SECOND = 100;

  /** Suffix of a JIT compiler thread's name, which Linux truncates to 15 characters. */
  private static final String COMPILER_THREAD_SUFFIX = "CompilerThre";

  /** The initial value for sums of {@code /proc} figures: 0, or NaN without {@code /proc}. */
  static final double ZERO_OR_NAN = ProcFs.AVAILABLE ? 0 : Double.NaN;

  private static final ProcessUsage NONE = new ProcessUsage(ZERO_OR_NAN, ZERO_OR_NAN, ZERO_OR_NAN);

  /** Returns the total for these processes. One that has exited counts as zero. */
  public static ProcessUsage of(List<Long> pids) {
    return pids.stream().map(ProcessUsage::of).reduce(NONE, ProcessUsage::plus);
  }

  private static ProcessUsage of(long pid) {
    try {
      String stat = ProcFs.read(pid + "/stat");
      List<String> status = lines(pid + "/status");
      return new ProcessUsage(
          cpuMs(stat), parseField(status, "VmRSS:"), parseField(status, "RssAnon:"));
    } catch (IOException e) {
      return NONE;
    }
  }

  /** Counts the open files and sockets of a process. */
  public static double openFiles(long pid) {
    return ZERO_OR_NAN + ProcFs.list(pid + "/fd").size();
  }

  /** Returns the total JIT compiler CPU time of those processes that are JVMs. */
  public static long compilerMs(List<Long> pids) {
    return ThreadTimes.of(pids).sum(ThreadUsage::compilerMs);
  }

  /**
   * The resource use of one thread. All of its CPU time counts as {@code compilerMs} for a JIT
   * compiler thread, and otherwise as {@code workMs}.
   *
   * @param name the Linux thread name, of at most 15 characters
   */
  public record ThreadUsage(long pid, String name, long compilerMs, long workMs, long wakeUps) {
    ThreadUsage minus(ThreadUsage other) {
      return new ThreadUsage(
          pid, name, compilerMs - other.compilerMs, workMs - other.workMs, wakeUps - other.wakeUps);
    }
  }

  /** Returns the resource use of a process's threads, by thread ID. */
  static Map<Long, ThreadUsage> threads(long pid) {
    Map<Long, ThreadUsage> all = new HashMap<>();
    for (String id : ProcFs.list(pid + "/task")) {
      String thread = pid + "/task/" + id;
      try {
        List<String> status = lines(thread + "/status");
        String stat = ProcFs.read(thread + "/stat");
        String name = stat.substring(stat.indexOf('(') + 1, stat.lastIndexOf(')'));
        long ms = cpuMs(stat);
        long compilerMs = name.endsWith(COMPILER_THREAD_SUFFIX) ? ms : 0;
        long wakeUps = parseField(status, "voluntary_ctxt_switches:");
        all.put(Long.valueOf(id), new ThreadUsage(pid, name, compilerMs, ms - compilerMs, wakeUps));
      } catch (IOException ended) {
        // The thread has exited, so it counts as zero.
      }
    }
    return all;
  }

  private static long cpuMs(String stat) {
    // Skip the command name, which is in parentheses and may contain spaces.
    String[] fields = stat.substring(stat.lastIndexOf(')') + 2).split(" ");
    return (Long.parseLong(fields[11]) + Long.parseLong(fields[12])) * 1_000 / TICKS_PER_SECOND;
  }

  private static List<String> lines(String file) throws IOException {
    return ProcFs.read(file).lines().toList();
  }

  private static long parseField(List<String> lines, String name) {
    for (String line : lines) {
      if (line.startsWith(name)) {
        return Long.parseLong(line.substring(name.length()).replace("kB", "").strip());
      }
    }
    return 0;
  }

  private ProcessUsage plus(ProcessUsage other) {
    return new ProcessUsage(
        cpuMs + other.cpuMs, residentKib + other.residentKib, anonymousKib + other.anonymousKib);
  }
}
