package io.mooring.bench.target;

import io.mooring.api.os.FileOps;
import io.mooring.api.os.ProcFs;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * The disk under a directory.
 *
 * <p>Linux also counts the bytes that each process writes ({@code write_bytes} in {@code
 * /proc/PID/io}), but far too many: when a file is cached in large pieces, a log record of 300
 * bytes that is synced counts as a megabyte. So the disk itself is asked, which includes what other
 * programs write meanwhile.
 */
public final class Disk {

  private static final int SECTOR_BYTES = 512;
  private static final int WRITTEN_SECTORS = 6;

  private Disk() {}

  /**
   * Returns all bytes written since the machine started; NaN if the directory has no known disk.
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
}
