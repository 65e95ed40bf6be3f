package io.mooring.read;

import io.mooring.api.storage.EngineState;
import io.mooring.api.storage.EngineStats;
import io.mooring.machine.View;

/**
 * Sizes and counts of the store behind a view, for the Status request and metrics.
 *
 * @param allocatedBytes space on disk, or heap for an engine without a disk
 * @param liveBytes keys and values of all versions that are not compacted
 * @param keyCount keys that are not deleted
 * @param openSnapshots engine snapshots that are not closed yet
 * @param backlogEntries commits that the engine has not written to disk yet
 * @param backlogBytes the size of those commits
 * @param heapBytes approximate heap that the engine uses
 */
public record StoreFigures(
    long allocatedBytes,
    long liveBytes,
    long keyCount,
    int openSnapshots,
    long backlogEntries,
    long backlogBytes,
    long heapBytes) {

  /** Reported for an empty store, because clients divide by the size. */
  private static final long MIN_ALLOCATED_BYTES = 4096;

  /** Reads the current figures. Any thread, never blocks. */
  public static StoreFigures of(View view) {
    EngineState state = view.engine().state();
    EngineStats stats = view.engine().stats();
    return new StoreFigures(
        Math.max(
            MIN_ALLOCATED_BYTES,
            view.engine().base().heapResident()
                ? stats.heapBytes()
                : Math.max(stats.diskBytes(), state.logicalBytes())),
        state.logicalBytes(),
        state.keyCount(),
        stats.openSnapshots(),
        stats.backlogEntries(),
        stats.backlogBytes(),
        stats.heapBytes());
  }

  /** Returns live bytes alone, which is cheap enough for every write. */
  public static long liveBytes(View view) {
    return view.engine().state().logicalBytes();
  }
}
