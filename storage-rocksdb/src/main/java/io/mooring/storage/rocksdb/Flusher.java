package io.mooring.storage.rocksdb;

import io.mooring.api.storage.EngineException;
import io.mooring.api.storage.ordered.OrderedStore.Listener;
import io.mooring.api.storage.ordered.OrderedStore.Sizes;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.FlushOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.WriteBatch;

/**
 * Makes commits durable on a dedicated thread, and reports the newest durable commit. Once per
 * second it also checks for RocksDB background errors, measures the store, and updates the {@link
 * ManifestMark}.
 */
final class Flusher {

  private static final long FLUSH_RETRY_DELAY_NS = TimeUnit.MILLISECONDS.toNanos(10);

  private final RocksDB db;
  private final List<ColumnFamilyHandle> families;
  private final RocksSettings settings;
  private final RocksErrors errors;
  private final long flushThresholdBytes;

  /** Null for a read-only store. */
  private final @Nullable ManifestMark mark;

  private final StoreThread thread;

  private final AtomicReference<@Nullable EngineException> failure = new AtomicReference<>();
  private final AtomicBoolean flushRequested = new AtomicBoolean();
  private final AtomicLong unflushedBytes = new AtomicLong();
  private volatile Commit newest = new Commit(0, 0);
  private volatile Sizes sizes = new Sizes(0, 0, 0, 0);
  private @Nullable Listener listener;

  /** Confined to the flusher thread. */
  private Commit durable = newest;

  /**
   * A commit's number, which this store assigns by counting commits, and the sequence that the
   * engine gave it. Sequences may repeat, so only {@code number} identifies the commit.
   */
  private record Commit(long number, long sequence) {}

  Flusher(
      RocksDB db,
      List<ColumnFamilyHandle> families,
      RocksSettings settings,
      RocksErrors errors,
      @Nullable ManifestMark mark,
      RefCount users,
      long flushThresholdBytes) {
    this.db = db;
    this.families = families;
    this.settings = settings;
    this.errors = errors;
    this.flushThresholdBytes = flushThresholdBytes;
    this.mark = mark;
    thread = new StoreThread("rocksdb-flush", users, errors);
    measure();
  }

  void start(Listener listener) {
    this.listener = listener;
    thread.scheduleEverySecond(reportingFailures(this::poll));
  }

  /** Returns the failure that stopped all writes, or null. */
  @Nullable EngineException failure() {
    return failure.get();
  }

  /** Called by the writer thread after each write. */
  void onCommit(long sequence, long bytes) {
    newest = new Commit(newest.number + 1, sequence);
    if (unflushedBytes.addAndGet(bytes) >= flushThresholdBytes) {
      startFlush();
    }
  }

  /** Requests a flush, unless one is already queued and has not started. */
  void startFlush() {
    if (flushRequested.compareAndSet(false, true)) {
      thread.execute(reportingFailures(this::flush));
    }
  }

  /** Flushes and waits for the flush to complete. Throws the store's failure, if any. */
  void sync() {
    thread.runAndWait(reportingFailures(this::flush));
    @Nullable EngineException cause = failure.get();
    if (cause != null) {
      throw cause;
    }
  }

  /**
   * Wraps a task so that anything it throws is reported. Otherwise the executor would keep the
   * exception in a future that nothing reads, and would never run a periodic task again.
   */
  private Runnable reportingFailures(Runnable task) {
    return () -> {
      try {
        task.run();
      } catch (RuntimeException | Error e) {
        fail(errors.unexpected(e));
      }
    };
  }

  private void flush() {
    flushRequested.set(false);
    Commit target = newest;
    if (failure.get() != null || target.number == durable.number) {
      return;
    }
    unflushedBytes.set(0);
    try {
      flushFully(db, settings.flushOptions(), families);
      failOnBackgroundError();
    } catch (RocksDBException e) {
      fail(errors.ofWrite("cannot flush", e));
    }
    if (failure.get() == null) {
      measure(); // before the report lets the member truncate its Raft log
      durable = target;
      if (listener != null) {
        listener.durable(target.sequence);
      }
    }
  }

  /**
   * Blocks until all earlier writes are in table files. A single flush is not enough: if another
   * flush is running, RocksDB 11.8.1 may wait for the wrong memtables and return early. May be
   * called on any thread.
   */
  static void flushFully(RocksDB db, FlushOptions options, List<ColumnFamilyHandle> families)
      throws RocksDBException {
    long lastWrite = db.getLatestSequenceNumber();
    db.flush(options, families);
    while (!isFlushed(db, lastWrite)) {
      LockSupport.parkNanos(FLUSH_RETRY_DELAY_NS);
      db.flush(options, families); // unlike just waiting, this throws if the store has failed
    }
  }

  /**
   * Returns whether a write is in a table file, given that a flush has already made its memtable
   * immutable. A busy store may always have newer immutable memtables. However, flushes are atomic
   * and complete in order, so a file that contains this write or a later one is also sufficient
   * evidence.
   */
  private static boolean isFlushed(RocksDB db, long sequenceNumber) throws RocksDBException {
    return db.getAggregatedLongProperty("rocksdb.num-immutable-mem-table") == 0
        || db.getLiveFilesMetaData().stream()
            .anyMatch(file -> file.largestSeqno() >= sequenceNumber);
  }

  private void poll() {
    try {
      failOnBackgroundError();
    } catch (RocksDBException e) {
      fail(errors.of("cannot read the error count", e));
    }
    measure();
  }

  private void failOnBackgroundError() throws RocksDBException {
    if (db.getAggregatedLongProperty("rocksdb.background-errors") > 0) {
      fail(backgroundError());
    }
  }

  /**
   * Returns the cause of a background error, such as a corrupt block found by a compaction. RocksDB
   * reveals it only to the next write, so this method issues an empty write.
   */
  private EngineException backgroundError() {
    try (WriteBatch emptyBatch = new WriteBatch()) {
      db.write(settings.writeOptions(), emptyBatch);
      return errors.noSpaceInBackground();
    } catch (RocksDBException e) {
      return errors.ofWrite("a background job failed", e);
    }
  }

  /** Stops all writes and notifies the listener. May be called on any thread. */
  void fail(EngineException cause) {
    if (failure.compareAndSet(null, cause) && listener != null) {
      listener.failed(cause);
    }
  }

  private void measure() {
    try {
      long allocatedBytes = db.getAggregatedLongProperty("rocksdb.total-sst-files-size");
      long inUseBytes = db.getAggregatedLongProperty("rocksdb.live-sst-files-size");
      boolean filesChanged = inUseBytes != sizes.inUseBytes();
      sizes =
          new Sizes(
              allocatedBytes,
              inUseBytes,
              Math.min(allocatedBytes, RocksSettings.MAX_COMPACTION_BYTES),
              settings.cacheUsageBytes());
      if (filesChanged && mark != null) {
        mark.update(db);
      }
    } catch (RocksDBException e) {
      // The previous values are good enough.
    }
  }

  /** Measures the store immediately and waits for the result. */
  void refreshSizes() {
    thread.runAndWait(reportingFailures(this::measure));
  }

  Sizes sizes() {
    return sizes;
  }

  /** Stops the thread after an optional final flush. Waits a limited time. */
  void close(boolean flush) {
    if (flush) {
      startFlush();
    }
    thread.close();
  }
}
