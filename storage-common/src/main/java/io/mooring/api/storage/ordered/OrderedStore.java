package io.mooring.api.storage.ordered;

import io.mooring.api.storage.EngineException;
import io.mooring.api.storage.FileCheck;

/**
 * An ordered byte store with atomic transactions and consistent read views. This is all that {@code
 * OrderedEngine} needs from LMDB or RocksDB.
 *
 * <p>Keys are ordered as unsigned bytes, have at least 1 byte, and may be as long as {@link Space}
 * says. Values may be empty. The engine's values contain checksums, so a store needs none of its
 * own.
 *
 * <p>Threads: one writer thread calls {@link #begin}, the transaction and {@link #startFlush}. Any
 * thread may open a view; one thread at a time uses it. Faults are {@link EngineException}s: {@code
 * FULL} when the device is full or a limit of the store is reached, {@code IO}, {@code CORRUPT},
 * and {@code CLOSED} for every use after close, which must never reach native code.
 */
public interface OrderedStore extends AutoCloseable {

  /** Receives reports of a store, on any of its threads. */
  interface Listener {

    /**
     * A crash would keep all transactions that were committed with this sequence number or a lower
     * one. The value only rises.
     */
    void durable(long sequence);

    /** A background thread of the store met a fault that it cannot recover from. */
    void failed(EngineException cause);
  }

  /**
   * Returns a store without rows, which takes no transaction. In {@link
   * io.mooring.api.storage.EngineProvider#openReadOnly} it stands for one that is not created yet.
   */
  static OrderedStore empty() {
    return new EmptyStore();
  }

  /** Sets the listener. Called once, before the first transaction. */
  void listen(Listener listener);

  /** Opens the write transaction. There is only one at a time. */
  StoreTxn begin();

  /**
   * Opens a read view of all transactions committed so far, or reuses a pooled one. This must be
   * cheap: the engine opens a view for each read.
   */
  StoreView view();

  /**
   * Starts to make all committed transactions durable, without waiting. No effect in a store whose
   * commits are durable when they return.
   */
  void startFlush();

  /**
   * Blocks until everything committed before this call is durable and the listener has received the
   * report.
   */
  void sync();

  /**
   * Called again and again while reads wait for the disk. The store may fill its caches in the
   * background. Any thread; must not block.
   */
  default void preload() {}

  /** Space that the store uses. Cheap, never blocks. */
  Sizes sizes();

  /**
   * Removes deleted rows from the files of the store. Called when its live data is much smaller
   * than the free space. Any thread; blocks.
   */
  void compact();

  /**
   * Serves {@link io.mooring.api.storage.MvccEngine#defragment}, once the engine has deleted all
   * rows that it no longer needs. Unlike for {@link #compact}, the store itself must check that the
   * disk has the space. Any thread; blocks.
   */
  default void defragment() {}

  /** Serves {@link io.mooring.api.storage.MvccEngine#checkFiles}. Any thread; never blocks. */
  default FileCheck checkFiles() {
    return FileCheck.NONE;
  }

  /**
   * Closes the store. It waits a limited time for open views. A view that stays open longer keeps
   * its native resources until it is closed; only then are the remaining resources released.
   */
  @Override
  void close();

  /**
   * Space that a store uses.
   *
   * @param allocatedBytes size of its files
   * @param inUseBytes the part of them that holds live data
   * @param reserveBytes what its background work may need in addition for a while
   * @param cacheBytes native memory in caches of the store
   * @param scatteredBytes the part of the files that is free, but in pieces too small for a large
   *     value
   * @param maxBytes the size beyond which the files cannot grow; {@link Long#MAX_VALUE} for no
   *     limit
   */
  record Sizes(
      long allocatedBytes,
      long inUseBytes,
      long reserveBytes,
      long cacheBytes,
      long scatteredBytes,
      long maxBytes) {

    /** The sizes of a store that can use all its free space, and that only the disk limits. */
    public Sizes(long allocatedBytes, long inUseBytes, long reserveBytes, long cacheBytes) {
      this(allocatedBytes, inUseBytes, reserveBytes, cacheBytes, 0, Long.MAX_VALUE);
    }
  }
}
