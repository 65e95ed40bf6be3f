package io.mooring.bench.target;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * What processes have used so far, read from {@code /proc}.
 *
 * @param cpuMs time on any core, in user and kernel mode
 * @param residentKib memory in RAM now, which includes mapped files that are cached
 * @param privateKib the part of it that is not a mapped file
 */
public record ProcessUsage(long cpuMs, long residentKib, long privateKib) {

  private static final long TICKS_PER_SECOND = 100;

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
    long sum = 0;
    for (long pid : pids) {
      try (DirectoryStream<Path> threads =
          Files.newDirectoryStream(Path.of("/proc/" + pid + "/task"))) {
        for (Path thread : threads) {
          String stat = Files.readString(thread.resolve("stat"), StandardCharsets.ISO_8859_1);
          sum += stat.contains(" CompilerThre)") ? cpuMs(stat) : 0;
        }
      } catch (IOException | DirectoryIteratorException ended) {
        // What has ended does not compile.
      }
    }
    return sum;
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
