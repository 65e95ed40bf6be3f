package io.mooring.bench.target;

import io.mooring.api.os.FileOps;
import io.mooring.api.os.OperatingSystem;
import io.mooring.api.os.ProcFs;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * The total disk usage of a target's members. All values are NaN on systems where a mapped file's
 * size does not reflect its contents.
 *
 * @param totalBytes all files
 * @param engineBytes the storage engine's files, which grow with the store
 * @param logBytes the Raft log, which is the same for all engines and is truncated periodically
 */
public record DiskUsage(double totalBytes, double engineBytes, double logBytes) {

  private static final int SECTOR_BYTES = 512;
  private static final int WRITTEN_SECTORS_FIELD = 6;

  // File name patterns in a member directory, each matching Mooring's name and etcd's.
  private static final String ENGINE = "engine-[0-9]+|snap";
  private static final String LOG = "log|wal";

  /**
   * Measures the files.
   *
   * @param root the directory that contains all of the target's files
   * @param dataDirectories the data directories of its members
   */
  static DiskUsage of(Path root, List<Path> dataDirectories) throws IOException {
    if (OperatingSystem.EXTENDS_MAPPED_FILES) {
      return new DiskUsage(Double.NaN, Double.NaN, Double.NaN);
    }
    return new DiskUsage(
        allocatedBytes(List.of(root)),
        allocatedBytes(find(dataDirectories, ENGINE)),
        allocatedBytes(find(dataDirectories, LOG)));
  }

  /**
   * Counts the Raft log as part of the engine's files, for an engine that writes only periodic
   * checkpoints. In steady state, such an engine keeps two checkpoints and the log between them,
   * each as large as the data, so the result is at least 3 × {@code dataBytes}.
   */
  DiskUsage withLogAsStore(long dataBytes) {
    double storeBytes = Math.max(engineBytes + logBytes, 3.0 * dataBytes);
    return Double.isNaN(logBytes) ? this : new DiskUsage(totalBytes, storeBytes, 0);
  }

  /**
   * Returns the total bytes written to the device that holds a directory, by all processes; NaN if
   * unknown. The per-process count in {@code /proc/PID/io} is far too high: when the page cache
   * holds a file in large chunks, syncing a 300-byte log record counts as a megabyte.
   */
  public static double writtenBytes(Path directory) {
    if (!ProcFs.AVAILABLE) {
      return Double.NaN;
    }
    try {
      long device = FileOps.device(directory).orElse(0);
      long major = device >>> 8 & 0xFFF;
      long minor = device & 0xFF | device >>> 12 & 0xFFF00;
      Path statistics = Path.of("/sys/dev/block/" + major + ":" + minor + "/stat");
      String[] fields =
          Files.readString(statistics, StandardCharsets.US_ASCII).strip().split(" +", -1);
      return Long.parseLong(fields[WRITTEN_SECTORS_FIELD]) * SECTOR_BYTES;
    } catch (IOException e) {
      return Double.NaN;
    }
  }

  private static List<Path> find(List<Path> dataDirectories, String name) throws IOException {
    List<Path> found = new ArrayList<>();
    for (Path directory : dataDirectories) {
      FileOps.list(directory.resolve("member")).stream()
          .filter(it -> String.valueOf(it.getFileName()).matches(name))
          .forEach(found::add);
    }
    return found;
  }

  /** Uses {@code du}, because Java cannot report the space that a sparse file really occupies. */
  private static long allocatedBytes(List<Path> directories) throws IOException {
    long bytes = 0;
    for (Path directory : directories) {
      Process du =
          new ProcessBuilder("du", "-sk", directory.toString())
              .redirectError(ProcessBuilder.Redirect.DISCARD) // files may be deleted while du runs
              .start();
      String line = new String(du.getInputStream().readAllBytes(), StandardCharsets.US_ASCII);
      int tab = line.indexOf('\t');
      if (tab < 0) {
        throw new IOException("du failed to measure " + directory);
      }
      bytes += Long.parseLong(line.substring(0, tab)) * 1_024;
    }
    return bytes;
  }
}
