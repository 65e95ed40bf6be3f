package io.mooring.bench.target;

import io.mooring.api.os.OperatingSystem;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The machine that runs the benchmark.
 *
 * @param cores processors that this program may use
 * @param processor the model's name
 * @param memoryMib all memory
 * @param system the operating system and its version
 * @param fileSystem the type of the file system that holds the servers' data
 */
public record Machine(
    int cores, String processor, long memoryMib, String system, String fileSystem) {

  /** Reads the facts about this machine. What cannot be found out is an empty text, or 0. */
  public static Machine describe(Path dataDirectory) {
    return new Machine(
        Runtime.getRuntime().availableProcessors(),
        value(Path.of("/proc/cpuinfo"), "model name"),
        digits(value(Path.of("/proc/meminfo"), "MemTotal")) / 1_024,
        OperatingSystem.NAME + " " + System.getProperty("os.version"),
        fileSystem(dataDirectory));
  }

  private static long digits(String text) {
    String digits = text.replaceAll("[^0-9]", "");
    return digits.isEmpty() ? 0 : Long.parseLong(digits);
  }

  /** Whether a directory only looks like one on a disk. */
  public static boolean isInMemory(Path directory) {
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

  private static String value(Path file, String name) {
    for (String line : lines(file)) {
      int colon = line.indexOf(':');
      if (colon > 0 && line.substring(0, colon).strip().equals(name)) {
        return line.substring(colon + 1).strip();
      }
    }
    return "";
  }

  private static List<String> lines(Path file) {
    try {
      return Files.readAllLines(file, StandardCharsets.ISO_8859_1);
    } catch (IOException e) {
      return List.of();
    }
  }

  /**
   * Processor time of the whole machine since its start, in ticks.
   *
   * @param busy time in which a core worked, also for other virtual machines
   * @param total time of all cores
   */
  public record Clock(long busy, long total) {

    /** Reads the clock; null where there is no {@code /proc}. */
    public static @Nullable Clock read() {
      for (String line : lines(Path.of("/proc/stat"))) {
        if (line.startsWith("cpu ")) {
          String[] ticks = line.substring(4).strip().split(" ");
          long total = 0;
          // The last two, time of guests, are part of the first two.
          for (int i = 0; i < Math.min(8, ticks.length); i++) {
            total += Long.parseLong(ticks[i]);
          }
          long idle = Long.parseLong(ticks[3]) + Long.parseLong(ticks[4]);
          return new Clock(total - idle, total);
        }
      }
      return null;
    }
  }
}
