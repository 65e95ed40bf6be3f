package io.mooring.storage.rocksdb;

import io.mooring.api.storage.EngineException;
import io.mooring.api.storage.FileCheck;
import io.mooring.api.storage.ordered.OrderedStore;
import io.mooring.api.storage.ordered.Space;
import io.mooring.api.storage.ordered.StoreTxn;
import io.mooring.api.storage.ordered.StoreView;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.DBOptions;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;
import org.rocksdb.WriteBatch;

/**
 * An ordered store backed by RocksDB, with one column family per {@link Space}.
 *
 * <p>RocksDB's write-ahead log is disabled, so a commit counts as durable only after a flush that
 * this store requested. {@link Flusher} notes the newest commit, flushes all column families
 * atomically, and then reports that commit. RocksDB may also flush automatically. Those flushes are
 * atomic too, so a crash may preserve more commits than were reported.
 *
 * <p>Reads cost more than in LMDB. A get that misses the caches verifies and decompresses a whole 4
 * KiB block, and a range scan calls native code for every row.
 */
final class RocksStore implements OrderedStore {

  private static final long CLOSE_WAIT_MS = 2_000;

  private final RocksErrors errors;
  private final RocksSettings settings;
  private final RocksDB db;
  private final List<ColumnFamilyHandle> handles;
  private final ColumnFamilyHandle[] families = new ColumnFamilyHandle[Space.values().length];
  private final ReadOptions latestReadOptions = new ReadOptions().setVerifyChecksums(true);
  private final ScratchPool scratchPool = new ScratchPool();
  private final NativePath path;
  private final Flusher flusher;
  private final FileCompactor compactor;
  private final StoreThread compactorThread;
  private final Level0Trigger level0 = new Level0Trigger(this);
  private final Preloader preloader;
  private final long closeWaitMs;

  private final CountDownLatch released = new CountDownLatch(1);
  private final RefCount users = new RefCount(this::freeNativeResources);
  private final AtomicReference<@Nullable SharedSnapshot> sharedSnapshot = new AtomicReference<>();
  private final AtomicBoolean closed = new AtomicBoolean();

  /** Number of commits. Written only by the writer thread, after a batch has become visible. */
  private volatile long commits;

  private volatile FileCompactor.@Nullable Usage usage;

  private RocksStore(
      Path directory,
      NativePath path,
      RocksSettings settings,
      RocksDB db,
      List<ColumnFamilyHandle> handles,
      Preloader preloader,
      long flushThresholdBytes,
      long closeWaitMs,
      boolean readOnly) {
    this.path = path;
    this.errors = new RocksErrors(directory);
    this.settings = settings;
    this.db = db;
    this.handles = handles;
    this.preloader = preloader;
    for (Space space : Space.values()) {
      families[space.ordinal()] = handles.get(1 + space.ordinal());
    }
    ManifestMark mark = readOnly ? null : new ManifestMark(directory);
    flusher = new Flusher(db, handles, settings, errors, mark, users, flushThresholdBytes);
    compactor = new FileCompactor(this);
    compactorThread = new StoreThread("rocksdb-compact", users, errors);
    this.closeWaitMs = closeWaitMs;
  }

  /**
   * Opens or creates the database in a directory.
   *
   * @param flushThresholdBytes the number of written bytes that triggers a flush
   */
  static RocksStore open(Path directory, RocksTuning tuning, long flushThresholdBytes) {
    return open(directory, tuning, flushThresholdBytes, CLOSE_WAIT_MS);
  }

  /**
   * Like {@link #open(Path, RocksTuning, long)}, but also sets how long {@link #close()} waits for
   * open views.
   */
  static RocksStore open(
      Path directory, RocksTuning tuning, long flushThresholdBytes, long closeWaitMs) {
    RocksNativeLibrary.load(directory);
    return open(directory, tuning, flushThresholdBytes, closeWaitMs, false);
  }

  /**
   * Opens the database without modifying any file. Returns an empty store if the directory contains
   * no data.
   */
  static OrderedStore openReadOnly(Path directory, RocksTuning tuning) {
    try {
      if (!hasData(directory)) {
        return OrderedStore.empty();
      }
    } catch (IOException e) {
      throw new RocksErrors(directory).unexpected(e);
    }
    RocksNativeLibrary.loadOutsideStore();
    return open(directory, tuning, Long.MAX_VALUE, CLOSE_WAIT_MS, true);
  }

  private static RocksStore open(
      Path directory,
      RocksTuning tuning,
      long flushThresholdBytes,
      long closeWaitMs,
      boolean readOnly) {
    RocksErrors errors = new RocksErrors(directory);
    boolean create;
    NativePath path;
    try {
      create = !hasData(directory);
      if (!create) {
        checkCurrentFile(directory, errors);
      }
      new ManifestMark(directory).check(errors);
      if (!readOnly) {
        LegacyWalFiles.delete(directory);
      }
      path = NativePath.of(directory);
    } catch (IOException e) {
      throw errors.unexpected(e);
    }
    RocksSettings settings = new RocksSettings(tuning, create);
    List<ColumnFamilyHandle> handles = new ArrayList<>();
    try {
      DBOptions options = settings.dbOptions();
      if (readOnly) {
        LegacyWalFiles.hide(options, path);
      }
      RocksDB db =
          readOnly
              ? RocksDB.openReadOnly(options, path.name(), settings.families(), handles)
              : RocksDB.open(options, path.name(), settings.families(), handles);
      Preloader preloader =
          new Preloader(
              directory, tuning.mmapReads() ? Preloader::halfOfMemory : () -> 0, System::nanoTime);
      RocksStore store =
          new RocksStore(
              directory,
              path,
              settings,
              db,
              handles,
              preloader,
              flushThresholdBytes,
              closeWaitMs,
              readOnly);
      store.checkTableFiles(directory);
      return store;
    } catch (RocksDBException e) {
      settings.close();
      path.close();
      throw errors.of("cannot open", e);
    }
  }

  private void checkTableFiles(Path directory) {
    try {
      new TableFileCheck(db, errors).checkSizes(directory);
    } catch (EngineException e) {
      close(false);
      throw e;
    }
  }

  /**
   * Checks that {@code CURRENT} names an existing manifest. RocksDB would report a missing manifest
   * as an I/O error rather than as corruption.
   */
  private static void checkCurrentFile(Path directory, RocksErrors errors) throws IOException {
    Path current = directory.resolve("CURRENT");
    if (Files.notExists(current)) {
      throw errors.incomplete("CURRENT is missing");
    }
    String manifest = Files.readString(current, StandardCharsets.ISO_8859_1).strip();
    if (!manifest.matches("MANIFEST-[0-9]+")) {
      throw errors.incomplete("CURRENT does not name a manifest");
    }
    if (Files.notExists(directory.resolve(manifest))) {
      throw errors.incomplete(manifest + " is missing");
    }
  }

  /**
   * Whether the directory contains a nonempty table file. An interrupted creation leaves only other
   * kinds of files.
   */
  private static boolean hasData(Path directory) throws IOException {
    try (DirectoryStream<Path> files = Files.newDirectoryStream(directory, "*.sst")) {
      for (Path file : files) {
        if (Files.size(file) > 0) {
          return true;
        }
      }
      return false;
    }
  }

  @Override
  public void listen(Listener listener) {
    flusher.start(listener);
  }

  /**
   * Starts purging deleted rows from the files in the background. Called once, after {@link
   * #listen}.
   */
  void compactWhenQuiet(FileCompactor.Usage usage) {
    this.usage = usage;
    compactorThread.scheduleEverySecond(() -> {
      try {
        level0.poll();
        compactor.poll(usage, System::nanoTime);
      } catch (RocksDBException e) {
        reportCompactionFailure(errors.ofWrite("cannot compact", e));
      } catch (RuntimeException | Error e) {
        reportCompactionFailure(errors.unexpected(e));
      }
    });
  }

  /**
   * Reports a compaction failure, unless the compaction was canceled because the store is closing.
   */
  private EngineException reportCompactionFailure(EngineException fault) {
    if (isClosed()) {
      return errors.closed();
    }
    flusher.fail(fault);
    return fault;
  }

  @Override
  public StoreTxn begin() {
    retain();
    @Nullable EngineException failure = flusher.failure();
    if (failure != null) {
      users.releaseReference();
      throw failure;
    }
    return new RocksTxn(this);
  }

  /** Writes a batch and makes it visible. Writer thread only. */
  @SuppressWarnings("NonAtomicVolatileUpdate") // only one thread writes
  void commit(WriteBatch batch, Map<Space, FileCompactor.Tombstones> deleted, long sequence) {
    @Nullable EngineException failure = flusher.failure();
    if (failure != null) {
      throw failure;
    }
    try {
      db.write(settings.writeOptions(), batch);
    } catch (RocksDBException e) {
      throw errors.ofWrite("cannot write", e);
    }
    // Count the commit only after the write. A snapshot taken in between is then newer than its
    // count suggests, which is harmless.
    commits++;
    releaseSharedSnapshot();
    flusher.onCommit(sequence, batch.getDataSize());
    level0.recordWrite(batch.getDataSize());
    compactor.onCommit(batch.getDataSize(), deleted);
  }

  /**
   * Durably writes a row to the default column family. May be called on any of the store's threads.
   */
  void putDefault(byte[] key, byte[] value) throws RocksDBException {
    db.put(settings.writeOptions(), key, value);
    releaseSharedSnapshot();
    Flusher.flushFully(db, settings.flushOptions(), handles);
  }

  /**
   * Releases the shared snapshot, which would otherwise keep compactions from dropping deleted
   * rows.
   */
  private void releaseSharedSnapshot() {
    releaseSnapshot(sharedSnapshot.getAndSet(null));
  }

  void onTxnClosed() {
    users.releaseReference();
  }

  /**
   * Opens a view of everything committed before this call. Between two commits, all threads share
   * one RocksDB snapshot. A slow thread may publish a snapshot that a commit has already made
   * stale, and its readers would miss rows that have been trimmed from the heap. Each snapshot
   * therefore records how many commits it contains, and stale ones are replaced.
   */
  @Override
  public StoreView view() {
    while (true) {
      SharedSnapshot snapshot = sharedSnapshot.get();
      if (snapshot == null || snapshot.commits() != commits) {
        replaceSharedSnapshot(snapshot);
      } else if (snapshot.tryRetain()) {
        if (isClosed()) {
          snapshot.releaseReference();
          throw errors.closed();
        }
        return new RocksView(this, snapshot);
      }
    }
  }

  /** Takes a new snapshot and shares it with this and subsequent views. */
  private void replaceSharedSnapshot(@Nullable SharedSnapshot old) {
    retain();
    SharedSnapshot created = new SharedSnapshot(db, users, commits);
    if (!sharedSnapshot.compareAndSet(old, created)) {
      created.releaseReference(); // another thread won the race
      return;
    }
    releaseSnapshot(old);
    if (isClosed()) {
      releaseSnapshot(sharedSnapshot.getAndSet(null));
    }
  }

  private static void releaseSnapshot(@Nullable SharedSnapshot snapshot) {
    if (snapshot != null) {
      snapshot.releaseReference();
    }
  }

  boolean isClosed() {
    return closed.get();
  }

  private void retain() {
    if (isClosed() || !users.tryRetain()) {
      throw errors.closed();
    }
  }

  /**
   * Reads a key's value into the scratch buffer.
   *
   * @return the value, or null if the key does not exist
   */
  @Nullable ByteBuffer get(Space space, ReadOptions options, byte[] key, ScratchPool.Pair scratch) {
    if (!scratch.key().fits(key.length)) {
      return getOnHeap(space, options, key);
    }
    ColumnFamilyHandle family = family(space);
    ScratchPool.Scratch value = scratch.value();
    try {
      // RocksJava signals a missing key with a C++ exception, which costs more than the lookup.
      if (space == Space.DEAD && !db.keyMayExist(family, options, scratch.key().fill(key))) {
        return null;
      }
      int bytes = db.get(family, options, scratch.key().fill(key), value.clear());
      if (!value.fits(bytes)) {
        db.get(family, options, key, value.heapArray(bytes));
      }
      return bytes == RocksDB.NOT_FOUND ? null : value.readOnly(bytes);
    } catch (RocksDBException e) {
      throw errors.of("cannot read", e);
    }
  }

  /** Like {@link #get}, but for a key or value that is too large for the scratch buffers. */
  @Nullable ByteBuffer getOnHeap(Space space, ReadOptions options, byte[] key) {
    try {
      byte[] found = db.get(family(space), options, key);
      return found == null ? null : ByteBuffer.wrap(found).asReadOnlyBuffer();
    } catch (RocksDBException e) {
      throw errors.of("cannot read", e);
    }
  }

  RocksIterator iterator(Space space, ReadOptions options) {
    if (space == Space.LATEST) {
      level0.recordScan();
    }
    return db.newIterator(family(space), options);
  }

  /**
   * Returns the database for use by the store's own threads, each of which holds a reference to it.
   */
  RocksDB db() {
    return db;
  }

  ColumnFamilyHandle family(Space space) {
    return families[space.ordinal()];
  }

  /** Returns the options for reading the newest commit without a snapshot. */
  ReadOptions latestReadOptions() {
    return latestReadOptions;
  }

  ScratchPool scratchPool() {
    return scratchPool;
  }

  RocksErrors errors() {
    return errors;
  }

  @Override
  public void startFlush() {
    flusher.startFlush();
  }

  @Override
  public void sync() {
    retain();
    try {
      flusher.sync();
    } finally {
      users.releaseReference();
    }
  }

  @Override
  public void compact() {
    // FileCompactor monitors the free space itself, without blocking the caller.
  }

  @Override
  public void defragment() {
    FileCompactor.Usage currentUsage =
        Objects.requireNonNull(usage, "compactWhenQuiet must be called first");
    compactorThread.runAndWait(() -> {
      try {
        compactor.compactNow(currentUsage);
      } catch (RocksDBException e) {
        throw reportCompactionFailure(errors.ofWrite("cannot compact", e));
      }
    });
    flusher.refreshSizes();
  }

  @Override
  public FileCheck checkFiles() {
    FileCheck tables = new TableFileCheck(db, errors);
    return () -> {
      retain();
      try {
        return tables.step();
      } finally {
        users.releaseReference();
      }
    };
  }

  /** For tests, which poll it directly. */
  FileCompactor compactor() {
    return compactor;
  }

  /** For tests, which poll it directly. */
  Level0Trigger level0() {
    return level0;
  }

  @Override
  public void preload() {
    preloader.start();
  }

  @Override
  public Sizes sizes() {
    return flusher.sizes();
  }

  @Override
  public void close() {
    close(true);
  }

  /** Closes the store without flushing, as if the process had been killed. For tests. */
  void abandon() {
    close(false);
  }

  private void close(boolean flush) {
    if (!closed.compareAndSet(false, true)) {
      return;
    }
    preloader.close();
    compactor.cancel();
    compactorThread.close();
    flusher.close(flush);
    releaseSnapshot(sharedSnapshot.getAndSet(null));
    users.releaseReference();
    try {
      released.await(closeWaitMs, TimeUnit.MILLISECONDS);
      preloader.awaitIdle();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /**
   * Called when the last user has left. Closes the handles before the database, and the database
   * before its options.
   */
  private void freeNativeResources() {
    latestReadOptions.close();
    handles.forEach(ColumnFamilyHandle::close);
    db.close();
    compactor.close();
    settings.close();
    path.close();
    released.countDown();
  }
}
