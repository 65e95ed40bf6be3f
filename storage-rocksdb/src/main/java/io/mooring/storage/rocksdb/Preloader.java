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
 * Reads the table files into the page cache when gets are waiting for the disk even though the
 * store would fit in memory, as happens after a reboot. The gets themselves load only one page at a
 * time, because RocksDB disables OS read-ahead. That setting cannot be adjusted as the store grows.
 */
final class Preloader {

  /**
   * The pause after a pass, as a multiple of its duration. If other processes are using the memory,
   * this limits the wasted work to 10% of the time.
   */
  private static final int PAUSE_FACTOR = 9;

  static final long MIN_PAUSE_NS = 5_000_000_000L;

  private static final int BUFFER_BYTES = 64 << 10;

  private final Path directory;
  private final LongSupplier limitBytes;
  private final LongSupplier clock;
  private volatile boolean closed;

  // Guarded by this.
  private long pausedUntilNs;
  private long loadedBytes;
  private @Nullable Thread loaderThread;

  /**
   * @param limitBytes nothing is read if the total size of the files exceeds this limit
   */
  Preloader(Path directory, LongSupplier limitBytes, LongSupplier clock) {
    this.directory = directory;
    this.limitBytes = limitBytes;
    this.clock = clock;
    pausedUntilNs = clock.getAsLong();
  }

  /**
   * Returns half of the machine's RAM, or half of the container's memory limit if that is lower.
   */
  static long halfOfMemory() {
    return ManagementFactory.getOperatingSystemMXBean() instanceof OperatingSystemMXBean system
        ? system.getTotalMemorySize() / 2
        : 0;
  }

  /**
   * Starts a pass, unless one is running or the pause after the previous one has not elapsed. May
   * be called on any thread.
   */
  synchronized void start() {
    if (!closed && loaderThread == null && clock.getAsLong() - pausedUntilNs >= 0) {
      loaderThread = Threads.daemon("rocksdb-preload", this::loadAll);
      loaderThread.start();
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
      pausedUntilNs = endNs + Math.max(MIN_PAUSE_NS, PAUSE_FACTOR * (endNs - startNs));
      loaderThread = null;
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
      // Either a compaction has deleted the file, or RocksDB will hit the same error and report it.
    }
    return bytes;
  }

  /** Waits for any running pass, and returns the total bytes read by all passes. */
  long awaitIdle() throws InterruptedException {
    Thread thread;
    synchronized (this) {
      thread = loaderThread;
    }
    if (thread != null) {
      thread.join();
    }
    synchronized (this) {
      return loadedBytes;
    }
  }

  /** Stops a running pass at its next read, and prevents new passes. */
  void close() {
    closed = true;
  }
}
