package io.mooring.bench.target;

import java.io.File;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * What processes have used so far, read from {@code /proc}.
 *
 * @param cpuMs time on any core, in user and kernel mode
 * @param residentKib memory in RAM now, which includes mapped files that are cached
 * @param privateKib the part of it that is not a mapped file
 */
public record ProcessUsage(long cpuMs, long residentKib, long privateKib) {

  private static final long TICKS_PER_SECOND = 100;

  /** The end of the name of a compiler thread, which Linux cuts at 15 characters. */
  private static final String COMPILER = "CompilerThre";

  /** No use of anything; also the answer where there is no {@code /proc}. */
  public static final ProcessUsage NONE = new ProcessUsage(0, 0, 0);

  /** Reads the sum over processes. One that has ended counts as nothing. */
  public static ProcessUsage of(List<Long> pids) {
    ProcessUsage sum = NONE;
    for (long pid : pids) {
      sum = sum.plus(of(Path.of("/proc", Long.toString(pid))));
    }
    return sum;
  }

  private static ProcessUsage of(Path process) {
    try {
      String stat = Files.readString(process.resolve("stat"), StandardCharsets.ISO_8859_1);

      List<String> status = lines(process.resolve("status"));
      return new ProcessUsage(cpuMs(stat), number(status, "VmRSS:"), number(status, "RssAnon:"));
    } catch (IOException e) {
      return NONE;
    }
  }

  /** Returns the CPU time of the compilers of those processes that are JVMs. */
  public static long compilerMs(List<Long> pids) {
    return pids.stream()
        .flatMap(pid -> threads(pid).values().stream())
        .mapToLong(OfThread::compilerMs)
        .sum();
  }

  /** What one thread has used so far; its CPU time only if it is a compiler. */
  record OfThread(long compilerMs, long wakeUps) {}

  /** Reads the threads of a process, by their ids. */
  static Map<Long, OfThread> threads(long pid) {
    Map<Long, OfThread> all = new HashMap<>();
    for (String id : threadIds(pid)) {
      Path thread = Path.of("/proc/" + pid + "/task", id);
      try {
        List<String> status = lines(thread.resolve("status"));
        boolean compiles = status.stream().limit(1).anyMatch(name -> name.endsWith(COMPILER));
        long compilerMs = compiles ? cpuMs(Files.readString(thread.resolve("stat"))) : 0;
        all.put(
            Long.valueOf(id), new OfThread(compilerMs, number(status, "voluntary_ctxt_switches:")));
      } catch (IOException ended) {
        // What has ended uses nothing.
      }
    }
    return all;
  }

  /** Reads the CPU time of the threads of a process that are no compilers, by their ids. */
  static Map<Long, Long> threadCpuMs(long pid) {
    Map<Long, Long> all = new HashMap<>();
    for (String id : threadIds(pid)) {
      try {
        Path file = Path.of("/proc/" + pid + "/task", id, "stat");
        String stat = Files.readString(file, StandardCharsets.ISO_8859_1);
        if (!stat.contains(COMPILER)) {
          all.put(Long.valueOf(id), cpuMs(stat));
        }
      } catch (IOException ended) {
        // What has ended uses nothing.
      }
    }
    return all;
  }

  private static List<String> threadIds(long pid) {
    String[] ids = new File("/proc/" + pid + "/task").list();
    return ids == null ? List.of() : List.of(ids);
  }

  private static long cpuMs(String stat) {
    // The name of the program, in brackets, may contain blanks.
    String[] fields = stat.substring(stat.lastIndexOf(')') + 2).split(" ");
    return (Long.parseLong(fields[11]) + Long.parseLong(fields[12])) * 1_000 / TICKS_PER_SECOND;
  }

  private static List<String> lines(Path file) throws IOException {
    return Files.readAllLines(file, StandardCharsets.ISO_8859_1);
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
