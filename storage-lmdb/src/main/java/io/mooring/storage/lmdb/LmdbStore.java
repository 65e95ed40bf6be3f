package io.mooring.storage.lmdb;

import io.mooring.api.os.OperatingSystem;
import io.mooring.api.storage.FileCheck;
import io.mooring.api.storage.ordered.OrderedStore;
import io.mooring.api.storage.ordered.StoreTxn;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;
import org.lmdbjava.BufferProxy;
import org.lmdbjava.CopyFlags;
import org.lmdbjava.Env;
import org.lmdbjava.EnvFlags;
import org.lmdbjava.LmdbException;
import org.lmdbjava.Txn;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * An ordered store backed by an LMDB environment. Commits are durable when they return, because
 * LMDB syncs each one (NOSYNC, NOMETASYNC, MAPASYNC, WRITEMAP and NOLOCK are not set).
 *
 * <p>Read transactions are pooled, reset between uses, and not bound to threads. The environment is
 * reference counted: {@link #close} closes the environment if no users remain; otherwise, the last
 * user closes it.
 */
final class LmdbStore implements OrderedStore {

  private static final Logger LOG = LoggerFactory.getLogger(LmdbStore.class);

  private static final int PRIVATE_FILE_MODE = 0600;

  static final long MIN_MAP_BYTES = 1L << 30;

  /**
   * The address space to reserve. The request is halved until the OS grants it. On Windows, the map
   * also takes up disk space.
   */
  static final long DEFAULT_MAP_BYTES =
      OperatingSystem.EXTENDS_MAPPED_FILES ? MIN_MAP_BYTES : 1L << 40;

  /** A member has one reader thread per CPU, or up to this many if it is embedded. */
  private static final int MAX_EMBEDDED_READER_THREADS = 1024;

  /**
   * A generous allowance for the views of all other threads. Their number does not depend on the
   * CPU count.
   */
  private static final int OTHER_VIEWS = 256;

  /**
   * Read transactions that an idle store keeps pooled. A busy store keeps as many as are in use.
   */
  private static final int IDLE_POOL_SIZE = 64;

  private static final long CLOSE_WAIT_NS = TimeUnit.SECONDS.toNanos(2);

  /** Number of commits between checks for stale readers left by dead processes. */
  private static final int COMMITS_PER_READER_CHECK = 1024;

  private final Path directory;
  private final Env<ByteBuffer> env;
  private final LmdbDatabases databases;
  private final FileSpace fileSpace;

  private final ReentrantLock lock = new ReentrantLock();
  private final Condition released = lock.newCondition();
  private final ArrayDeque<NativeTxn> pool = new ArrayDeque<>();
  private int users;
  private boolean closing;
  private boolean envClosed;

  private @Nullable Listener listener;
  private @Nullable ReadAheadLimit readAheadLimit;
  private int commits;

  private LmdbStore(Path directory, Env<ByteBuffer> env, long limitBytes, long mapBytes) {
    this.directory = directory;
    this.env = env;
    databases = new LmdbDatabases(env);
    fileSpace = new FileSpace(directory, env.stat().pageSize, limitBytes, mapBytes);
    env.readerCheck();
    try (Txn<ByteBuffer> readTxn = env.txnRead()) {
      fileSpace.onCommit(databases.usage(readTxn), 0, 0);
    }
  }

  /** Opens or creates the environment in an existing directory. */
  static LmdbStore open(Path directory) {
    return open(directory, DEFAULT_MAP_BYTES, true, PortableProxy.best());
  }

  static LmdbStore open(
      Path directory, long requestedMapBytes, boolean readAhead, BufferProxy<ByteBuffer> proxy) {
    EnvFlags[] flags =
        readAhead
            ? new EnvFlags[] {EnvFlags.MDB_NOTLS}
            : new EnvFlags[] {EnvFlags.MDB_NOTLS, EnvFlags.MDB_NORDAHEAD};
    return open(directory, requestedMapBytes, proxy, flags);
  }

  /**
   * Opens the environment without modifying any file. It bypasses LMDB's reader table, so no
   * process may write concurrently. A store that has never committed rows may be missing its file
   * or some of its databases, in which case an empty store is returned.
   */
  static OrderedStore openReadOnly(Path directory) {
    if (LmdbDatabases.areIncomplete(LmdbDataFile.pathIn(directory))) {
      return OrderedStore.empty();
    }
    return open(
        directory,
        MIN_MAP_BYTES, // a larger file is still mapped in full
        PortableProxy.best(),
        EnvFlags.MDB_NOTLS,
        EnvFlags.MDB_RDONLY_ENV,
        EnvFlags.MDB_NOLOCK);
  }

  private static LmdbStore open(
      Path directory, long requestedMapBytes, BufferProxy<ByteBuffer> proxy, EnvFlags... flags) {
    FreeList.checkNotTruncated(LmdbDataFile.pathIn(directory));
    long limitBytes = requestedMapBytes;
    while (true) {
      long mapBytes = FileSpace.mapBytes(directory, limitBytes);
      try {
        Env<ByteBuffer> env =
            Env.builder(proxy)
                .mapSize(mapBytes)
                .maxDbs(LmdbDatabases.COUNT)
                .maxReaders(readerSlots(Runtime.getRuntime().availableProcessors()))
                .filePermissions(PRIVATE_FILE_MODE)
                .flags(flags)
                .open(directory);
        try {
          if (!env.isReadOnly()) {
            warnIfMapLimited(requestedMapBytes, limitBytes, mapBytes);
          }
          return new LmdbStore(directory, env, limitBytes, mapBytes);
        } catch (RuntimeException e) {
          env.close();
          throw e;
        }
      } catch (IllegalArgumentException unknownToBinding) {
        // The binding recognizes only Unix error numbers.
        throw LmdbErrors.of(directory, unknownToBinding);
      } catch (LmdbException e) {
        if (!LmdbErrors.isOutOfAddressSpace(e) || limitBytes <= MIN_MAP_BYTES) {
          throw LmdbErrors.of(directory, e);
        }
        limitBytes /= 2;
      }
    }
  }

  private static void warnIfMapLimited(long requestedBytes, long limitBytes, long mapBytes) {
    if (limitBytes < requestedBytes) {
      LOG.warn(
          "cannot reserve {} MiB of address space (engine option map-bytes), so the store is"
              + " limited to {} MiB; to allow more, increase the virtual memory limit (ulimit -v)",
          requestedBytes >> 20,
          limitBytes >> 20);
    }
    if (mapBytes > limitBytes) {
      LOG.warn(
          "the store has filled its {} MiB memory map, so new data must fit in its free pages;"
              + " delete keys and compact, or increase the map-bytes engine option",
          limitBytes >> 20);
    }
  }

  /**
   * Returns the maximum number of open views, allowing two per reader thread. Each slot takes 64
   * bytes.
   */
  static int readerSlots(int processors) {
    return 2 * Math.max(processors, MAX_EMBEDDED_READER_THREADS) + OTHER_VIEWS;
  }

  Path directory() {
    return directory;
  }

  /**
   * Sets the read-ahead limit, which is notified of every commit. Must be called before the first
   * transaction.
   */
  void limitReadAhead(ReadAheadLimit limit) {
    readAheadLimit = limit;
  }

  @Override
  public void listen(Listener newListener) {
    listener = newListener;
  }

  @Override
  public StoreTxn begin() {
    addUser(false);
    try {
      return new LmdbTxn(this, new NativeTxn(env.txnWrite(), databases));
    } catch (RuntimeException e) {
      removeUser();
      throw LmdbErrors.of(directory, e);
    }
  }

  /** Called after a commit. See {@link FileSpace#onCommit} for the size parameters. */
  void onCommit(long sequence, LmdbDatabases.Usage usage, long writtenBytes, long largestBytes) {
    fileSpace.onCommit(usage, writtenBytes, largestBytes);
    if (readAheadLimit != null) {
      readAheadLimit.onCommit(usage.bytes());
    }
    if (++commits % COMMITS_PER_READER_CHECK == 0) {
      env.readerCheck();
    }
    Listener current = listener;
    if (current != null) {
      current.durable(sequence);
    }
  }

  @Override
  public LmdbView view() {
    NativeTxn pooled = addUser(true);
    try {
      if (pooled != null) {
        pooled.txn.renew();
        return new LmdbView(this, pooled);
      }
      return new LmdbView(this, new NativeTxn(env.txnRead(), databases));
    } catch (RuntimeException e) {
      removeUser();
      throw LmdbErrors.of(directory, e);
    }
  }

  /**
   * Adds a user of the environment.
   *
   * @param needsReadTxn whether the caller needs a read transaction
   * @return a pooled read transaction if one is needed and available
   */
  private @Nullable NativeTxn addUser(boolean needsReadTxn) {
    lock.lock();
    try {
      if (closing) {
        throw LmdbErrors.closed(directory);
      }
      users++;
      return needsReadTxn ? pool.pollLast() : null;
    } finally {
      lock.unlock();
    }
  }

  /** Returns a closed view's read transaction to the pool, and trims the pool. */
  void returnToPool(NativeTxn transaction) {
    try {
      transaction.txn.reset();
      lock.lock();
      try {
        pool.addLast(transaction);
        while (pool.size() > Math.max(IDLE_POOL_SIZE, users)) {
          discard(pool.removeFirst());
        }
      } finally {
        lock.unlock();
      }
    } finally {
      removeUser();
    }
  }

  /**
   * Frees a reset transaction and its reader slot. It must be renewed first, because lmdbjava
   * aborts only transactions in the ready state. Closing a reset transaction would leak its slot.
   */
  private static void discard(NativeTxn pooled) {
    pooled.txn.renew();
    pooled.txn.close();
  }

  /** Removes a user. The last user of a closing store closes the environment. */
  void removeUser() {
    lock.lock();
    try {
      users--;
      if (users == 0 && closing) {
        closeEnv();
        released.signalAll();
      }
    } finally {
      lock.unlock();
    }
  }

  private void closeEnv() {
    if (!envClosed) {
      envClosed = true;
      try {
        pool.forEach(LmdbStore::discard);
      } finally {
        pool.clear();
        env.close();
      }
    }
  }

  /** Writes a compacted copy of the newest commit, without free pages, to an empty directory. */
  void copyTo(Path target) {
    addUser(false);
    try {
      env.copy(target, CopyFlags.MDB_CP_COMPACT);
    } catch (RuntimeException e) {
      throw LmdbErrors.of(directory, e);
    } finally {
      removeUser();
    }
  }

  @Override
  public void startFlush() {
    // Commits are durable when they return.
  }

  @Override
  public void sync() {
    // Commits are durable when they return.
  }

  @Override
  public void compact() {
    // Later commits reuse the pages of deleted rows.
  }

  @Override
  public FileCheck checkFiles() {
    return new PageCheck(directory, this);
  }

  @Override
  public Sizes sizes() {
    return fileSpace.sizes();
  }

  @Override
  public void close() {
    lock.lock();
    try {
      closing = true;
      long remainingNs = CLOSE_WAIT_NS;
      while (users > 0 && remainingNs > 0) {
        try {
          remainingNs = released.awaitNanos(remainingNs);
        } catch (InterruptedException e) {
          Thread.currentThread().interrupt();
          return;
        }
      }
      if (users == 0) {
        closeEnv();
      }
    } finally {
      lock.unlock();
    }
  }
}
