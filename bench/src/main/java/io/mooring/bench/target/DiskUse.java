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
 * What the members of a target take on the disk, all together. NaN where the size of a mapped file
 * says nothing of its content.
 *
 * @param totalBytes all files
 * @param engineBytes the files of the storage engine, which grow with the store
 * @param logBytes the Raft log, which is the same for all engines and is cut from time to time
 */
public record DiskUse(double totalBytes, double engineBytes, double logBytes) {

  private static final int SECTOR_BYTES = 512;
  private static final int WRITTEN_SECTORS = 6;

  // The names in the folder of a member: Mooring's, and etcd's.
  private static final String ENGINE = "engine-[0-9]+|snap";
  private static final String LOG = "log|wal";

  /**
   * Measures the files.
   *
   * @param all the directory that has all files of the target
   * @param dataDirectories those of its members
   */
  static DiskUse of(Path all, List<Path> dataDirectories) throws IOException {
    if (OperatingSystem.EXTENDS_MAPPED_FILES) {
      return new DiskUse(Double.NaN, Double.NaN, Double.NaN);
    }
    return new DiskUse(
        allocatedBytes(List.of(all)),
        allocatedBytes(find(dataDirectories, ENGINE)),
        allocatedBytes(find(dataDirectories, LOG)));
  }

  /**
   * Counts the log among the engine's files, for an engine that writes its store only now and then.
   * Such an engine soon has two checkpoints and the log between them, each as large as the data.
   */
  DiskUse withLogAsStore(long dataBytes) {
    double storeBytes = Math.max(engineBytes + logBytes, 3.0 * dataBytes);
    return Double.isNaN(logBytes) ? this : new DiskUse(totalBytes, storeBytes, 0);
  }

  /**
   * Returns all bytes that the disk under a directory has written, also for other programs; NaN if
   * it is unknown. The count of a process in {@code /proc/PID/io} is far too high: when a file is
   * cached in large pieces, a log record of 300 bytes that is synced counts as a megabyte.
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
      return Long.parseLong(fields[WRITTEN_SECTORS]) * SECTOR_BYTES;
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

  /** Files with holes take less than their size, which Java cannot tell, but {@code du} can. */
  private static long allocatedBytes(List<Path> directories) throws IOException {
    long bytes = 0;
    for (Path directory : directories) {
      Process du =
          new ProcessBuilder("du", "-sk", directory.toString())
              .redirectError(ProcessBuilder.Redirect.DISCARD) // files vanish while it runs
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
