package io.mooring.storage.lmdb;

import static java.lang.foreign.ValueLayout.ADDRESS;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import com.sun.management.OperatingSystemMXBean;
import io.mooring.api.os.FileOps;
import io.mooring.api.os.ProcFs;
import java.io.IOException;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemorySegment;
import java.lang.invoke.MethodHandle;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.util.List;
import java.util.function.LongSupplier;
import org.slf4j.LoggerFactory;

/**
 * Disables OS read-ahead once a store has outgrown the available memory. While the store fits,
 * read-ahead fills the page cache quickly. After that, each page fault would read up to several
 * megabytes and evict pages that are still needed.
 *
 * <p>LMDB's {@code MDB_NORDAHEAD} flag cannot be changed while the store is open, so this class
 * calls {@code madvise} on the map itself. Writer thread only.
 */
final class ReadAheadLimit {

  /**
   * Smaller stores fit in memory alongside any member. The RAM size is not queried for them,
   * because the query slows down startup.
   */
  private static final long SMALL_STORE_BYTES = 128L << 20;

  private static final int MADV_RANDOM = 1;

  private final Path directory;
  private final long smallStoreBytes;
  private final LongSupplier memoryBytes;
  private long limitBytes = -1;

  /**
   * @param smallStoreBytes a store of up to this size keeps read-ahead regardless of the memory
   *     size
   */
  ReadAheadLimit(Path directory, long smallStoreBytes, LongSupplier memoryBytes) {
    this.directory = directory;
    this.smallStoreBytes = smallStoreBytes;
    this.memoryBytes = memoryBytes;
  }

  /**
   * Returns a limit based on the machine's RAM, or on the container's memory limit if that is
   * lower.
   */
  static ReadAheadLimit forMemory(Path directory) {
    return new ReadAheadLimit(
        directory,
        SMALL_STORE_BYTES,
        () ->
            ManagementFactory.getOperatingSystemMXBean() instanceof OperatingSystemMXBean system
                ? system.getTotalMemorySize()
                : Long.MAX_VALUE);
  }

  /** Called with the store's size after each commit. */
  void onCommit(long usedBytes) {
    if (usedBytes <= smallStoreBytes) {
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
    for (String line : maps) {
      // start-end permissions offset device inode path
      String[] fields = line.split(" +", 6);
      if (fields.length == 6 && fields[4].equals(inode) && fields[5].endsWith("/data.mdb")) {
        int dash = fields[0].indexOf('-');
        long start = Long.parseUnsignedLong(fields[0], 0, dash, 16);
        long end = Long.parseUnsignedLong(fields[0], dash + 1, fields[0].length(), 16);
        if (madvise(start, end - start, MADV_RANDOM) != 0) {
          throw new IOException("madvise failed");
        }
      }
    }
  }

  /** See madvise(2). */
  @SuppressWarnings("restricted") // LMDB's binding already needs native access
  private static int madvise(long address, long bytes, int advice) throws IOException {
    Linker linker = Linker.nativeLinker();
    MethodHandle function =
        linker.downcallHandle(
            linker.defaultLookup().findOrThrow("madvise"),
            FunctionDescriptor.of(JAVA_INT, ADDRESS, JAVA_LONG, JAVA_INT));
    try {
      return (int) function.invokeExact(MemorySegment.ofAddress(address), bytes, advice);
    } catch (Throwable e) {
      throw new IOException("cannot call madvise", e);
    }
  }
}
