package io.mooring.read;

import io.mooring.api.storage.EngineState;
import io.mooring.api.storage.EngineStats;
import io.mooring.machine.View;

/**
 * Size and count statistics for a view's store, used by the Status request and metrics.
 *
 * @param allocatedBytes the disk space used, or the heap used for an in-memory engine
 * @param inUseBytes the part of {@code allocatedBytes} that holds data. The rest is free for reuse
 * @param keyCount the number of live keys
 * @param openSnapshots the number of open engine snapshots
 * @param backlogEntries the number of commits that the engine has not written to disk yet
 * @param backlogBytes the size of those commits
 * @param heapBytes the engine's approximate heap usage
 */
public record StoreStats(
    long allocatedBytes,
    long inUseBytes,
    long keyCount,
    int openSnapshots,
    long backlogEntries,
    long backlogBytes,
    long heapBytes) {

  /** Reported for an empty store, because clients divide by the size. */
  private static final long MIN_ALLOCATED_BYTES = 4096;

  /**
   * An allowance for an engine's internal records and working pages, which hold no keys but are
   * never free.
   */
  private static final long OVERHEAD_BYTES = 64 << 10;

  /** Reads the current statistics. May be called on any thread, and never blocks. */
  public static StoreStats of(View view) {
    EngineState state = view.engine().state();
    EngineStats stats = view.engine().stats();
    boolean onHeap = view.engine().base().heapResident();
    // The files may lag behind the commits, or be compressed.
    long dataBytes =
        onHeap ? stats.heapBytes() : Math.max(stats.diskBytesInUse(), state.logicalBytes());
    long allocatedBytes = onHeap ? dataBytes : Math.max(stats.diskBytes(), dataBytes);
    allocatedBytes = Math.max(MIN_ALLOCATED_BYTES, allocatedBytes);
    return new StoreStats(
        allocatedBytes,
        Math.min(allocatedBytes, dataBytes + OVERHEAD_BYTES),
        state.keyCount(),
        stats.openSnapshots(),
        stats.backlogEntries(),
        stats.backlogBytes(),
        stats.heapBytes());
  }

  /**
   * Returns the total size of the keys and values in all uncompacted versions. Cheap enough to call
   * on every write.
   */
  public static long logicalBytes(View view) {
    return view.engine().state().logicalBytes();
  }
}
