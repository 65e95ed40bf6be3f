package io.mooring.bench.target;

import com.sun.management.OperatingSystemMXBean;
import io.mooring.api.os.OperatingSystem;
import io.mooring.api.os.ProcFs;
import io.mooring.bench.support.Text;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * The machine that runs the benchmark.
 *
 * @param cores the number of processors available to this process
 * @param processor the CPU model name
 * @param memoryMib the total memory of the machine or container
 * @param system the operating system and its version
 * @param fileSystem the type of the file system that holds the servers' data
 */
public record HostInfo(
    int cores, String processor, long memoryMib, String system, String fileSystem) {

  /** Describes this machine. A file system type that cannot be determined is an empty string. */
  public static HostInfo describe(Path dataDirectory) {
    return new HostInfo(
        Runtime.getRuntime().availableProcessors(),
        processorName(),
        ManagementFactory.getPlatformMXBean(OperatingSystemMXBean.class).getTotalMemorySize() >> 20,
        OperatingSystem.NAME + " " + System.getProperty("os.version"),
        fileSystem(dataDirectory));
  }

  /** Describes the CPU and memory, as a phrase for the report. */
  public String hardware() {
    return Text.format("%d cores of %s with %,d MiB of memory", cores, processor, memoryMib);
  }

  /** Whether a directory is on a RAM-backed file system. */
  public static boolean isRamDisk(Path directory) {
    return fileSystem(directory).matches("tmpfs|ramfs");
  }

  /** Returns the type of a directory's file system, such as {@code ext4} or {@code tmpfs}. */
  private static String fileSystem(Path directory) {
    try {
      return Files.getFileStore(directory).type();
    } catch (IOException e) {
      return "";
    }
  }

  private static String processorName() {
    for (String line : ProcFs.lines("cpuinfo")) {
      int colon = line.indexOf(':');
      if (colon > 0 && line.substring(0, colon).strip().equals("model name")) {
        return line.substring(colon + 1).strip();
      }
    }
    // Linux on ARM has no such line, and other systems have no /proc.
    return System.getenv()
        .getOrDefault("PROCESSOR_IDENTIFIER", System.getProperty("os.arch") + " CPU");
  }

  /**
   * The CPU time of the whole machine since boot, in clock ticks.
   *
   * @param busy non-idle time, including time stolen by other virtual machines
   * @param total the total time of all cores
   */
  public record CpuTicks(long busy, long total) {

    /** Reads {@code /proc/stat}. Both values are 0 on systems without {@code /proc}. */
    public static CpuTicks read() {
      for (String line : ProcFs.lines("stat")) {
        if (line.startsWith("cpu ")) {
          String[] ticks = line.substring(4).strip().split(" ");
          long total = 0;
          // Skip the last two fields (guest time), which are already included in the first two.
          for (int i = 0; i < Math.min(8, ticks.length); i++) {
            total += Long.parseLong(ticks[i]);
          }
          long idle = Long.parseLong(ticks[3]) + Long.parseLong(ticks[4]);
          return new CpuTicks(total - idle, total);
        }
      }
      return new CpuTicks(0, 0);
    }
  }
}
