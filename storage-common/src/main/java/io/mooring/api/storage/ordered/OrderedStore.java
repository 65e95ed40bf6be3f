package io.mooring.api.storage.ordered;

import io.mooring.api.storage.EngineException;
import io.mooring.api.storage.FileCheck;

/**
 * An ordered byte store with atomic transactions and consistent read views. This is all that {@link
 * OrderedEngine} needs from LMDB or RocksDB.
 *
 * <p>Keys are sorted as unsigned bytes and are at least 1 byte long; {@link Space} gives their
 * maximum length. Values may be empty. The engine's values contain checksums, so the store does not
 * need its own.
 *
 * <p>A single writer thread calls {@link #begin}, the transaction's methods and {@link
 * #startFlush}. Any thread may open a view, but only one thread at a time uses it.
 *
 * <p>Errors are thrown as {@link EngineException}, of kind {@code FULL} if the device is full or
 * the store has reached one of its limits, {@code IO}, {@code CORRUPT}, or {@code CLOSED} for any
 * use after close. A call after close must never reach native code.
 */
public interface OrderedStore extends AutoCloseable {

  /** Receives a store's notifications, which may arrive on any of its threads. */
  interface Listener {

    /**
     * Reports that all transactions committed with this sequence number or a lower one would
     * survive a crash. The value never decreases.
     */
    void durable(long sequence);

    /** Reports an unrecoverable error on one of the store's background threads. */
    void failed(EngineException cause);
  }

  /**
   * Returns an empty, read-only store. {@link io.mooring.api.storage.EngineProvider#openReadOnly}
   * can use it in place of a store that has not been created yet.
   */
  static OrderedStore empty() {
    return new EmptyStore();
  }

  /** Sets the listener. Called once, before the first transaction. */
  void listen(Listener listener);

  /** Opens a write transaction. Only one is open at a time. */
  StoreTxn begin();

  /**
   * Opens a read view of all transactions committed so far. The view may come from a pool. This
   * must be cheap, because the engine opens a view for every read.
   */
  StoreView view();

  /**
   * Starts making all committed transactions durable, without waiting for the result. Has no effect
   * in a store whose commits are durable when they return.
   */
  void startFlush();

  /**
   * Blocks until everything committed before this call is durable and the listener has been
   * notified.
   */
  void sync();

  /**
   * Called repeatedly while reads are waiting for the disk, so that the store can warm its caches
   * in the background. May be called on any thread, and must not block.
   */
  default void preload() {}

  /** Returns the store's space usage. Must be cheap and must not block. */
  Sizes sizes();

  /**
   * Purges deleted rows from the store's files. Called when the live data is much smaller than the
   * free disk space. May be called on any thread. Blocks.
   */
  void compact();

  /**
   * Implements {@link io.mooring.api.storage.MvccEngine#defragment}. Called once the engine has
   * deleted all rows that it no longer needs. In contrast to {@link #compact}, the store itself
   * must check that there is enough disk space. May be called on any thread. Blocks.
   */
  default void defragment() {}

  /**
   * Implements {@link io.mooring.api.storage.MvccEngine#checkFiles}. May be called on any thread.
   * Never blocks.
   */
  default FileCheck checkFiles() {
    return FileCheck.NONE;
  }

  /**
   * Closes the store, waiting a limited time for open views. A view that stays open longer keeps
   * its native resources, and the store's remaining resources are released only once that view is
   * closed.
   */
  @Override
  void close();

  /**
   * A store's space usage.
   *
   * @param allocatedBytes the total size of its files
   * @param inUseBytes the space in those files that holds live data
   * @param reserveBytes the additional space that background work may need temporarily
   * @param cacheBytes the native memory used by the store's caches
   * @param scatteredBytes the space in the files that is free, but too fragmented for a large value
   * @param maxBytes the maximum size of the files, or {@link Long#MAX_VALUE} if there is no limit
   */
  record Sizes(
      long allocatedBytes,
      long inUseBytes,
      long reserveBytes,
      long cacheBytes,
      long scatteredBytes,
      long maxBytes) {

    /**
     * Creates the sizes for a store that can use all of its free space and is limited only by the
     * disk.
     */
    public Sizes(long allocatedBytes, long inUseBytes, long reserveBytes, long cacheBytes) {
      this(allocatedBytes, inUseBytes, reserveBytes, cacheBytes, 0, Long.MAX_VALUE);
    }
  }
}
