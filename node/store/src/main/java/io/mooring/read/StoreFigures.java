package io.mooring.read;

import io.mooring.api.storage.EngineState;
import io.mooring.api.storage.EngineStats;
import io.mooring.machine.View;

/**
 * Sizes and counts of the store behind a view, for the Status request and metrics.
 *
 * @param allocatedBytes space on disk, or heap for an engine without a disk
 * @param inUseBytes the part of that which holds data; the rest is free for reuse
 * @param keyCount keys that are not deleted
 * @param openSnapshots engine snapshots that are not closed yet
 * @param backlogEntries commits that the engine has not written to disk yet
 * @param backlogBytes the size of those commits
 * @param heapBytes approximate heap that the engine uses
 */
public record StoreFigures(
    long allocatedBytes,
    long inUseBytes,
    long keyCount,
    int openSnapshots,
    long backlogEntries,
    long backlogBytes,
    long heapBytes) {

  /** Reported for an empty store, because clients divide by the size. */
  private static final long MIN_ALLOCATED_BYTES = 4096;

  /** An engine's own records and working pages, which hold no keys and are never free. */
  private static final long OVERHEAD_BYTES = 64 << 10;

  /** Reads the current figures. Any thread, never blocks. */
  public static StoreFigures of(View view) {
    EngineState state = view.engine().state();
    EngineStats stats = view.engine().stats();
    boolean onHeap = view.engine().base().heapResident();
    // The files may lag behind the commits, or be compressed.
    long dataBytes =
        onHeap ? stats.heapBytes() : Math.max(stats.diskBytesInUse(), state.logicalBytes());
    long allocatedBytes = onHeap ? dataBytes : Math.max(stats.diskBytes(), dataBytes);
    allocatedBytes = Math.max(MIN_ALLOCATED_BYTES, allocatedBytes);
    return new StoreFigures(
        allocatedBytes,
        Math.min(allocatedBytes, dataBytes + OVERHEAD_BYTES),
        state.keyCount(),
        stats.openSnapshots(),
        stats.backlogEntries(),
        stats.backlogBytes(),
        stats.heapBytes());
  }

  /**
   * Returns the keys and values of all versions that are not compacted. Cheap enough for every
   * write.
   */
  public static long liveBytes(View view) {
    return view.engine().state().logicalBytes();
  }
}
