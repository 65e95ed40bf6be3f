package io.mooring.api.storage.transfer;

import io.mooring.api.storage.EngineException;

/**
 * Computes the size limits of a heap-resident store from the JVM's heap size. A store is full at
 * {@link #fullBytes}, which is less than half of {@link #maxBytes}. It can grow beyond that through
 * deletes, or if it was written with a larger heap or by other members.
 *
 * @param heapBytes the JVM's heap size
 */
public record HeapLimit(long heapBytes) {

  /**
   * The limits for this JVM. An embedded member's heap budget determines only the size at which its
   * store is full.
   */
  public static final HeapLimit PROCESS = new HeapLimit(Runtime.getRuntime().maxMemory());

  /** The heap usage of a server with an empty store, plus some headroom. */
  private static final long SERVER_BYTES = 32L << 20;

  private static final long XMX_GRANULARITY_BYTES = 64L << 20;

  private static final long VERSION_OVERHEAD_BYTES = 144;

  /**
   * The heap overhead of a table row, such as a lease. It allows for the second copy that the state
   * machine and the lessor keep.
   */
  private static final long TABLE_ROW_OVERHEAD_BYTES = 256;

  /**
   * Estimates a store's heap usage from the total size and the number of its versions and table
   * rows.
   */
  public static long storeBytes(long dataBytes, long versions, long tableRows) {
    return dataBytes + versions * VERSION_OVERHEAD_BYTES + tableRows * TABLE_ROW_OVERHEAD_BYTES;
  }

  /** Returns the {@code -Xmx} value, in MiB, at which a store of this size is not full. */
  public static long neededMib(long storeBytes) {
    // The parallel collector reserves up to a ninth of -Xmx.
    long bytes = (storeBytes / 2 * 5 + SERVER_BYTES) / 8 * 9;
    return ((bytes / XMX_GRANULARITY_BYTES + 1) * XMX_GRANULARITY_BYTES) >> 20;
  }

  /**
   * Returns the size at which a store is full: two fifths of the heap that remains after the
   * server's own needs. The rest is for clients and for deletes, each of which adds a row until the
   * next compaction.
   */
  public long fullBytes() {
    return Math.max(heapBytes / 8, (heapBytes - SERVER_BYTES) / 5 * 2);
  }

  /** Returns the maximum size of a store, excluding tombstones. */
  public long maxBytes() {
    return fullBytes() / 16 * 35;
  }

  /** Returns the size up to which deletes are admitted. Compaction frees their tombstones. */
  public long maxBytesWithTombstones() {
    return fullBytes() / 2 * 5;
  }

  /**
   * Returns the maximum size that can be loaded, which allows for deletes that were admitted
   * concurrently.
   */
  public long maxLoadedBytes() {
    return maxBytesWithTombstones() + Math.min(SERVER_BYTES / 4, heapBytes / 16);
  }

  /**
   * Returns the error for a store that needs at least {@code storeBytes}. The message suggests a
   * heap size at which the store would not be full.
   */
  public EngineException exceededError(long storeBytes) {
    long storeMib = (storeBytes >> 20) + 1; // rounded up, so that it differs from the limit
    return new EngineException(
        EngineException.Kind.FULL,
        ("the store needs at least %s MiB of heap, but a %s MiB heap has room for only %s MiB;"
                + " increase the heap to %s MiB (-Xmx), or use a disk-based engine (storage-engine"
                + " lmdb or rocksdb)")
            .formatted(storeMib, heapBytes >> 20, maxBytes() >> 20, neededMib(storeBytes)),
        null);
  }
}
