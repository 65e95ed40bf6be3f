package io.mooring.storage.rocksdb;

import com.sun.management.OperatingSystemMXBean;
import io.mooring.api.util.Threads;
import java.io.File;
import java.io.FileInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Reads the table files into the page cache when gets wait for the disk although the store would
 * fit into memory, as after a reboot. RocksDB turns off the system's read-ahead, so gets alone
 * bring in one page at a time, and that setting cannot follow a store that grows.
 */
final class Preloader {

  /** Bounds the waste where other programs take the memory: a tenth of the time at most. */
  private static final int REST_FACTOR = 9;

  static final long MIN_REST_NS = 5_000_000_000L;

  private static final int BUFFER_BYTES = 64 << 10;

  private final Path directory;
  private final LongSupplier limitBytes;
  private final LongSupplier clock;
  private volatile boolean closed;

  // Guarded by this.
  private long restUntilNs;
  private long loadedBytes;
  private @Nullable Thread loading;

  /**
   * @param limitBytes files that are larger together are not read
   */
  Preloader(Path directory, LongSupplier limitBytes, LongSupplier clock) {
    this.directory = directory;
    this.limitBytes = limitBytes;
    this.clock = clock;
    restUntilNs = clock.getAsLong();
  }

  /** Half of the machine's memory, or of the container's if that has less. */
  static long halfOfMemory() {
    return ManagementFactory.getOperatingSystemMXBean() instanceof OperatingSystemMXBean system
        ? system.getTotalMemorySize() / 2
        : 0;
  }

  /** Starts a pass, unless one is under way or the rest after the last is not over. Any thread. */
  synchronized void start() {
    if (!closed && loading == null && clock.getAsLong() - restUntilNs >= 0) {
      loading = Threads.daemon("rocksdb-preload", this::loadAll);
      loading.start();
    }
  }

  private void loadAll() {
    long startNs = clock.getAsLong();
    long bytes = 0;
    File[] tables = directory.toFile().listFiles((parent, name) -> name.endsWith(".sst"));
    if (tables != null
        && Arrays.stream(tables).mapToLong(File::length).sum() <= limitBytes.getAsLong()) {
      bytes = Arrays.stream(tables).mapToLong(this::load).sum();
    }
    long endNs = clock.getAsLong();
    synchronized (this) {
      loadedBytes += bytes;
      restUntilNs = endNs + Math.max(MIN_REST_NS, REST_FACTOR * (endNs - startNs));
      loading = null;
    }
  }

  private long load(File table) {
    byte[] buffer = new byte[BUFFER_BYTES];
    long bytes = 0;
    try (InputStream in = new FileInputStream(table)) {
      for (int read = 0; read >= 0 && !closed; read = in.read(buffer)) {
        bytes += read;
      }
    } catch (IOException e) {
      // A compaction has deleted the file, or RocksDB meets the same fault and reports it.
    }
    return bytes;
  }

  /** Waits for a pass that is under way, and returns the bytes that all passes have read. */
  long awaitIdle() throws InterruptedException {
    Thread thread;
    synchronized (this) {
      thread = loading;
    }
    if (thread != null) {
      thread.join();
    }
    synchronized (this) {
      return loadedBytes;
    }
  }

  /** Ends a pass at its next read, and starts no further one. */
  void close() {
    closed = true;
  }
}
