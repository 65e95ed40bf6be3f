package io.mooring.api.storage;

import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;

/**
 * The settings with which an engine is opened.
 *
 * <p>Later releases may add components, and keep every constructor. Create one with {@link #of} and
 * the {@code with} methods, and read it by its accessors, not by a record pattern.
 *
 * @param directory an existing directory that only this engine writes to
 * @param listener receives reports of durability, reclaimed revisions and faults
 * @param pins revisions that must stay readable
 * @param cacheBytes limit of all caches of the engine together, on and off the heap
 * @param maxBacklogBytes limit of committed bytes that are not durable yet; a commit beyond it
 *     waits
 * @param maxBacklogEntries limit of applied log entries that are not durable yet; a commit beyond
 *     it waits
 * @param heapBytes the heap that the whole member may use: that of the JVM, or the budget of an
 *     embedded member. An engine takes its shares from this, not from {@link Runtime#maxMemory}
 * @param syncs false if the user has given up durability at a power failure; the engine may then
 *     skip its sync calls
 * @param options the values of the engine's own settings by name; read them with {@link #option}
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

  /** Copies the options. */
  public EngineConfig {
    options = Map.copyOf(options);
  }

  /** A configuration with the whole heap of this JVM, with syncs and without options. */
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
    return of(directory, listener, pins, storeBytes, Runtime.getRuntime().maxMemory());
  }

  /**
   * A configuration whose limits follow a budget of heap and the size of the store.
   *
   * @param storeBytes approximate size of the data that the engine has, or is about to load
   * @param heapBytes the heap that the whole member may use
   */
  public static EngineConfig of(
      Path directory, EngineListener listener, PinRegistry pins, long storeBytes, long heapBytes) {
    return new EngineConfig(
        directory,
        listener,
        pins,
        cacheBytesFor(storeBytes, heapBytes),
        Math.min(DEFAULT_MAX_BACKLOG_BYTES, heapBytes / BACKLOG_HEAP_PART),
        DEFAULT_MAX_BACKLOG_ENTRIES,
        heapBytes,
        true,
        Map.of());
  }

  /** Returns this configuration with another value of {@link #syncs}. */
  public EngineConfig withSyncs(boolean syncs) {
    return with(syncs, options);
  }

  /** Returns this configuration with other {@link #options}. */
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
   * Returns the value of an option; empty if the user has not set it.
   *
   * @throws IllegalArgumentException if the value is not valid, which a member has ruled out for
   *     all {@link EngineProvider#supportedOptions}
   */
  public <T> Optional<T> option(EngineOption<T> option) {
    return Optional.ofNullable(options.get(option.name())).map(option::parse);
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
