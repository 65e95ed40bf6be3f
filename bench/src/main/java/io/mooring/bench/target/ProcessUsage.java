package io.mooring.bench.target;

import io.mooring.api.os.ProcFs;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * What processes have used so far, read from {@code /proc}. Without it every figure is NaN, and so
 * is all that is computed from one.
 *
 * @param cpuMs time on any core, in user and kernel mode
 * @param residentKib memory in RAM now, which includes mapped files that are cached
 * @param privateKib the part of it that is not a mapped file
 */
public record ProcessUsage(double cpuMs, double residentKib, double privateKib) {

  private static final long TICKS_PER_SECOND = 100;

  /** The end of the name of a compiler thread, which Linux cuts at 15 characters. */
  private static final String COMPILER = "CompilerThre";

  /** Where every sum of figures from {@code /proc} begins. */
  static final double NO_USE = ProcFs.AVAILABLE ? 0 : Double.NaN;

  private static final ProcessUsage NONE = new ProcessUsage(NO_USE, NO_USE, NO_USE);

  /** Reads the sum over processes. One that has ended counts as nothing. */
  public static ProcessUsage of(List<Long> pids) {
    return pids.stream().map(ProcessUsage::of).reduce(NONE, ProcessUsage::plus);
  }

  private static ProcessUsage of(long pid) {
    try {
      String stat = ProcFs.read(pid + "/stat");
      List<String> status = lines(pid + "/status");
      return new ProcessUsage(cpuMs(stat), number(status, "VmRSS:"), number(status, "RssAnon:"));
    } catch (IOException e) {
      return NONE;
    }
  }

  /** Counts the open files and sockets of a process. */
  public static double openFiles(long pid) {
    return NO_USE + ProcFs.list(pid + "/fd").size();
  }

  /** Returns the CPU time of the compilers of those processes that are JVMs. */
  public static long compilerMs(List<Long> pids) {
    return ThreadTimes.of(pids).sum(OfThread::compilerMs);
  }

  /**
   * What one thread has used. Its CPU time is either that of a compiler, or work.
   *
   * @param name as Linux has it, in at most 15 characters
   */
  public record OfThread(long pid, String name, long compilerMs, long workMs, long wakeUps) {
    OfThread minus(OfThread other) {
      return new OfThread(
          pid, name, compilerMs - other.compilerMs, workMs - other.workMs, wakeUps - other.wakeUps);
    }
  }

  /** Reads the threads of a process, by their ids. */
  static Map<Long, OfThread> threads(long pid) {
    Map<Long, OfThread> all = new HashMap<>();
    for (String id : ProcFs.list(pid + "/task")) {
      String thread = pid + "/task/" + id;
      try {
        List<String> status = lines(thread + "/status");
        String stat = ProcFs.read(thread + "/stat");
        String name = stat.substring(stat.indexOf('(') + 1, stat.lastIndexOf(')'));
        long ms = cpuMs(stat);
        long compilerMs = name.endsWith(COMPILER) ? ms : 0;
        long wakeUps = number(status, "voluntary_ctxt_switches:");
        all.put(Long.valueOf(id), new OfThread(pid, name, compilerMs, ms - compilerMs, wakeUps));
      } catch (IOException ended) {
        // What has ended uses nothing.
      }
    }
    return all;
  }

  private static long cpuMs(String stat) {
    // The name of the program, in brackets, may contain blanks.
    String[] fields = stat.substring(stat.lastIndexOf(')') + 2).split(" ");
    return (Long.parseLong(fields[11]) + Long.parseLong(fields[12])) * 1_000 / TICKS_PER_SECOND;
  }

  private static List<String> lines(String file) throws IOException {
    return ProcFs.read(file).lines().toList();
  }

  private static long number(List<String> lines, String name) {
    for (String line : lines) {
      if (line.startsWith(name)) {
        return Long.parseLong(line.substring(name.length()).replace("kB", "").strip());
      }
    }
    return 0;
  }

  private ProcessUsage plus(ProcessUsage other) {
    return new ProcessUsage(
        cpuMs + other.cpuMs, residentKib + other.residentKib, privateKib + other.privateKib);
  }
}
