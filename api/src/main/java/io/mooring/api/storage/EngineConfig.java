package io.mooring.api.storage;

import java.nio.file.Path;

/**
 * The settings with which an engine is opened.
 *
 * @param directory an existing directory that only this engine writes to
 * @param listener receives reports of durability, reclaimed revisions and faults
 * @param pins revisions that must stay readable
 * @param cacheBytes limit of all caches of the engine together, on and off the heap
 * @param maxBacklogBytes limit of committed bytes that are not durable yet; a commit beyond it
 *     waits
 * @param maxBacklogEntries limit of applied log entries that are not durable yet; a commit beyond
 *     it waits
 */
public record EngineConfig(
    Path directory,
    EngineListener listener,
    PinRegistry pins,
    long cacheBytes,
    long maxBacklogBytes,
    long maxBacklogEntries) {

  /**
   * 64 MiB. Together with {@link #DEFAULT_MAX_BACKLOG_ENTRIES} it limits how much log a start
   * replays.
   */
  public static final long DEFAULT_MAX_BACKLOG_BYTES = 64L << 20;

  /** 100,000 entries; see {@link #DEFAULT_MAX_BACKLOG_BYTES}. */
  public static final long DEFAULT_MAX_BACKLOG_ENTRIES = 100_000;

  /** The backlog is on the heap, and takes at most one part in so many. */
  private static final int BACKLOG_HEAP_PART = 8;

  /** The caches of a store of up to 4 GiB, unless the heap is small. */
  private static final long USUAL_CACHE_BYTES = 256L << 20;

  /** RocksDB's write buffers are a part of its cache, and cannot be much smaller. */
  private static final long MIN_CACHE_BYTES = 64L << 20;

  private static final int CACHE_STORE_PART = 16;
  private static final int CACHE_HEAP_PART = 4;

  /** A configuration for a small store. */
  public static EngineConfig of(Path directory, EngineListener listener, PinRegistry pins) {
    return of(directory, listener, pins, 0);
  }

  /**
   * A configuration whose limits follow the heap and the size of the store.
   *
   * @param storeBytes approximate size of the data that the engine has, or is about to load
   */
  public static EngineConfig of(
      Path directory, EngineListener listener, PinRegistry pins, long storeBytes) {
    long heapBytes = Runtime.getRuntime().maxMemory();
    return new EngineConfig(
        directory,
        listener,
        pins,
        cacheBytesFor(storeBytes, heapBytes),
        Math.min(DEFAULT_MAX_BACKLOG_BYTES, heapBytes / BACKLOG_HEAP_PART),
        DEFAULT_MAX_BACKLOG_ENTRIES);
  }

  /**
   * The heap stands for the memory that the member may use: the JVM derives it from the machine or
   * the container's limit. A small store gets no more on a large machine, since caches fill up.
   */
  static long cacheBytesFor(long storeBytes, long heapBytes) {
    long wanted = Math.max(USUAL_CACHE_BYTES, storeBytes / CACHE_STORE_PART);
    return Math.max(MIN_CACHE_BYTES, Math.min(wanted, heapBytes / CACHE_HEAP_PART));
  }
}
