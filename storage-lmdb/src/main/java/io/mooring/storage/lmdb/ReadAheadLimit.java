package io.mooring.storage.lmdb;

import com.sun.management.OperatingSystemMXBean;
import io.mooring.api.os.FileOps;
import io.mooring.api.os.ProcFs;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.util.List;
import java.util.function.LongSupplier;
import jnr.ffi.LibraryLoader;
import org.slf4j.LoggerFactory;

/**
 * Turns off the system's read-ahead for a store that has outgrown the memory. While the store fits,
 * reading ahead fills the page cache fast. Afterwards a missing page would bring up to megabytes
 * with it, which evict pages that are needed.
 *
 * <p>LMDB's own flag {@code MDB_NORDAHEAD} cannot change while the store is open, so this class
 * gives the same advice for its map. Writer thread.
 */
final class ReadAheadLimit {

  /** Smaller stores fit beside any member. Asking for the size of the memory slows a start. */
  private static final long SMALL_STORE_BYTES = 128L << 20;

  private static final int MADV_RANDOM = 1;

  /** The C library; its binding must be able to see this interface. */
  public interface Libc {
    /** See madvise(2). */
    int madvise(long address, long length, int advice);
  }

  private final Path directory;
  private final long smallBytes;
  private final LongSupplier memoryBytes;
  private long limitBytes = -1;

  /**
   * @param smallBytes a store of up to this size keeps its read-ahead with any memory
   */
  ReadAheadLimit(Path directory, long smallBytes, LongSupplier memoryBytes) {
    this.directory = directory;
    this.smallBytes = smallBytes;
    this.memoryBytes = memoryBytes;
  }

  /** A limit by the memory of the machine, or of the container if that has less. */
  static ReadAheadLimit forMemory(Path directory) {
    return new ReadAheadLimit(
        directory,
        SMALL_STORE_BYTES,
        () ->
            ManagementFactory.getOperatingSystemMXBean() instanceof OperatingSystemMXBean system
                ? system.getTotalMemorySize()
                : Long.MAX_VALUE);
  }

  /** Takes the size of the store after a commit. */
  void committed(long usedBytes) {
    if (usedBytes <= smallBytes) {
      return;
    }
    if (limitBytes < 0) {
      limitBytes = memoryBytes.getAsLong() / 2;
    }
    if (usedBytes > limitBytes) {
      limitBytes = Long.MAX_VALUE;
      try {
        adviseRandom();
      } catch (IOException | RuntimeException | LinkageError e) {
        LoggerFactory.getLogger(ReadAheadLimit.class)
            .warn(
                "cannot disable read-ahead; set the engine option read-ahead=false: {}",
                e.toString());
      }
    }
  }

  private void adviseRandom() throws IOException {
    List<String> maps = ProcFs.read("self/maps").lines().toList();
    String inode = Long.toString(FileOps.inode(directory.resolve("data.mdb")).orElseThrow());
    Libc libc = LibraryLoader.create(Libc.class).load("c");
    for (String line : maps) {
      // start-end permissions offset device inode path
      String[] fields = line.split(" +", 6);
      if (fields.length == 6 && fields[4].equals(inode) && fields[5].endsWith("/data.mdb")) {
        int dash = fields[0].indexOf('-');
        long start = Long.parseUnsignedLong(fields[0], 0, dash, 16);
        long end = Long.parseUnsignedLong(fields[0], dash + 1, fields[0].length(), 16);
        if (libc.madvise(start, end - start, MADV_RANDOM) != 0) {
          throw new IOException("madvise failed");
        }
      }
    }
  }
}
