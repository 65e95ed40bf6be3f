package io.mooring.api.storage;

import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;

/**
 * The settings with which an engine is opened.
 *
 * <p>Later releases may add components, but will keep every constructor. Create an instance with
 * {@link #of} and the {@code with} methods, and read it through its accessors rather than a record
 * pattern.
 *
 * @param directory an existing directory that only this engine writes to
 * @param listener notified of durable commits, reclaimed revisions and failures
 * @param pins the revisions that must stay readable
 * @param cacheBytes the limit on the total size of the engine's caches, on and off the heap
 * @param maxBacklogBytes the limit on committed bytes that are not yet durable; a commit that
 *     exceeds it waits
 * @param maxBacklogEntries the limit on applied log entries that are not yet durable; a commit that
 *     exceeds it waits
 * @param heapBytes the heap that the whole member may use: the JVM's heap, or an embedded member's
 *     budget. An engine sizes itself from this, not from {@link Runtime#maxMemory}
 * @param syncs false if the user has opted out of durability across power failures, in which case
 *     the engine may skip its sync calls
 * @param options the values of the engine-specific options, by name; read them with {@link #option}
 */
public record EngineConfig(
    Path directory,
    EngineListener listener,
    PinRegistry pins,
    long cacheBytes,
    long maxBacklogBytes,
    long maxBacklogEntries,
    long heapBytes,
    boolean syncs,
    Map<String, String> options) {

  /**
   * 64 MiB. Together with {@link #DEFAULT_MAX_BACKLOG_ENTRIES}, this limits how much of the Raft
   * log is replayed at startup.
   */
  public static final long DEFAULT_MAX_BACKLOG_BYTES = 64L << 20;

  /** 100,000 entries; see {@link #DEFAULT_MAX_BACKLOG_BYTES}. */
  public static final long DEFAULT_MAX_BACKLOG_ENTRIES = 100_000;

  /** The backlog is on the heap, and may use at most 1/8 of it. */
  private static final int BACKLOG_HEAP_DIVISOR = 8;

  /** The cache size for a store of up to 4 GiB, unless the heap is small. */
  private static final long DEFAULT_CACHE_BYTES = 256L << 20;

  /** RocksDB's write buffers count toward its cache, and cannot be much smaller than this. */
  private static final long MIN_CACHE_BYTES = 64L << 20;

  private static final int CACHE_STORE_DIVISOR = 16;
  private static final int CACHE_HEAP_DIVISOR = 4;

  /** Copies the options. */
  public EngineConfig {
    options = Map.copyOf(options);
  }

  /** Creates a configuration with this JVM's whole heap, syncs enabled and no options. */
  public EngineConfig(
      Path directory,
      EngineListener listener,
      PinRegistry pins,
      long cacheBytes,
      long maxBacklogBytes,
      long maxBacklogEntries) {
    this(
        directory,
        listener,
        pins,
        cacheBytes,
        maxBacklogBytes,
        maxBacklogEntries,
        Runtime.getRuntime().maxMemory(),
        true,
        Map.of());
  }

  /** Returns a configuration for a small store. */
  public static EngineConfig of(Path directory, EngineListener listener, PinRegistry pins) {
    return of(directory, listener, pins, 0);
  }

  /**
   * Returns a configuration whose limits are derived from the JVM's heap and the store size.
   *
   * @param storeBytes the approximate size of the data that the engine contains or is about to load
   */
  public static EngineConfig of(
      Path directory, EngineListener listener, PinRegistry pins, long storeBytes) {
    return of(directory, listener, pins, storeBytes, Runtime.getRuntime().maxMemory());
  }

  /**
   * Returns a configuration whose limits are derived from a heap budget and the store size.
   *
   * @param storeBytes the approximate size of the data that the engine contains or is about to load
   * @param heapBytes the heap that the whole member may use
   */
  public static EngineConfig of(
      Path directory, EngineListener listener, PinRegistry pins, long storeBytes, long heapBytes) {
    return new EngineConfig(
        directory,
        listener,
        pins,
        cacheBytesFor(storeBytes, heapBytes),
        Math.min(DEFAULT_MAX_BACKLOG_BYTES, heapBytes / BACKLOG_HEAP_DIVISOR),
        DEFAULT_MAX_BACKLOG_ENTRIES,
        heapBytes,
        true,
        Map.of());
  }

  /** Returns a copy with the given value for {@link #syncs}. */
  public EngineConfig withSyncs(boolean syncs) {
    return with(syncs, options);
  }

  /** Returns a copy with the given {@link #options}. */
  public EngineConfig withOptions(Map<String, String> options) {
    return with(syncs, options);
  }

  private EngineConfig with(boolean syncs, Map<String, String> options) {
    return new EngineConfig(
        directory,
        listener,
        pins,
        cacheBytes,
        maxBacklogBytes,
        maxBacklogEntries,
        heapBytes,
        syncs,
        options);
  }

  /**
   * Returns the value of an option, or empty if the user has not set it.
   *
   * @throws IllegalArgumentException if the value is invalid. A member validates all {@link
   *     EngineProvider#supportedOptions} beforehand, so this cannot happen for those
   */
  public <T> Optional<T> option(EngineOption<T> option) {
    return Optional.ofNullable(options.get(option.name())).map(option::parse);
  }

  /**
   * The heap size is a proxy for the member's available memory, because the JVM derives it from the
   * machine's RAM or the container limit. A small store does not get a larger cache on a large
   * machine, because caches eventually fill whatever they are given.
   */
  static long cacheBytesFor(long storeBytes, long heapBytes) {
    long desiredBytes = Math.max(DEFAULT_CACHE_BYTES, storeBytes / CACHE_STORE_DIVISOR);
    return Math.max(MIN_CACHE_BYTES, Math.min(desiredBytes, heapBytes / CACHE_HEAP_DIVISOR));
  }
}
