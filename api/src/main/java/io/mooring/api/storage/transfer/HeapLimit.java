package io.mooring.api.storage.transfer;

import io.mooring.api.storage.EngineException;

/**
 * What a JVM can hold of stores on its heap. A store is full at less than half of this. It gets
 * larger by deletes, or if it was written with a larger heap or by other members.
 *
 * @param heapBytes the heap of the JVM
 */
public record HeapLimit(long heapBytes) {

  /**
   * The limit of this JVM. The budget of an embedded member decides only when its store is full.
   */
  public static final HeapLimit PROCESS = new HeapLimit(Runtime.getRuntime().maxMemory());

  /** Heap use of a server with an empty store, with some reserve. */
  private static final long SERVER_BYTES = 32L << 20;

  private static final long STEP_BYTES = 64L << 20;

  private static final long ROW_BYTES = 144;

  /** Leases and the like, which the state machine and the lease clock hold a second time. */
  private static final long TABLE_ROW_BYTES = 256;

  /**
   * Returns what a store takes, from the bytes in its versions and table rows, and their numbers.
   */
  public static long storeBytes(long dataBytes, long versions, long tableRows) {
    return dataBytes + versions * ROW_BYTES + tableRows * TABLE_ROW_BYTES;
  }

  /** Returns the value of {@code -Xmx}, in MiB, with which a store of this size is not full. */
  public static long neededMib(long storeBytes) {
    // The parallel collector keeps up to a ninth of -Xmx for itself.
    long bytes = (storeBytes / 2 * 5 + SERVER_BYTES) / 8 * 9;
    return ((bytes / STEP_BYTES + 1) * STEP_BYTES) >> 20;
  }

  /**
   * Returns the size at which a store is full: two fifths of the heap that the server itself does
   * not need. The rest is for clients and for deletes, which add a row each until a compaction.
   */
  public long fullBytes() {
    return Math.max(heapBytes / 8, (heapBytes - SERVER_BYTES) / 5 * 2);
  }

  /** Returns the most that a store can hold beside its tombstones. */
  public long maxBytes() {
    return fullBytes() / 16 * 35;
  }

  /** Returns the size up to which deletes are admitted. A compaction frees their tombstones. */
  public long maxBytesWithTombstones() {
    return fullBytes() / 2 * 5;
  }

  /** Returns the most that can be loaded, which includes deletes that were admitted at once. */
  public long maxLoadedBytes() {
    return maxBytesWithTombstones() + Math.min(SERVER_BYTES / 4, heapBytes / 16);
  }

  /**
   * Returns the refusal of a store of at least this size, with the heap in which it is not full.
   */
  public EngineException exceededBy(long storeBytes) {
    return new EngineException(
        EngineException.Kind.FULL,
        ("the store needs at least %s MiB of heap, but a %s MiB heap has room for only %s MiB;"
                + " increase the heap to %s MiB (-Xmx), or use a disk-based engine (storage-engine"
                + " lmdb or rocksdb)")
            .formatted(storeBytes >> 20, heapBytes >> 20, maxBytes() >> 20, neededMib(storeBytes)),
        null);
  }
}
