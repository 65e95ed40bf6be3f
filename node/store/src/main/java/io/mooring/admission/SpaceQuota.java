package io.mooring.admission;

import io.mooring.api.storage.EngineProvider;
import io.mooring.base.Resources;
import io.mooring.machine.View;
import io.mooring.read.StoreFigures;

/**
 * The space that this member's store may use.
 *
 * <p>A quota set by the user counts live bytes, which are keys and values alone, on every engine.
 * By default an engine that keeps its data on the heap gets a quota of heap, overhead included, so
 * that it refuses writes long before the JVM runs out of memory.
 *
 * @param bytes 0 for no quota
 * @param ofHeap whether the quota counts heap instead of live bytes
 */
public record SpaceQuota(long bytes, boolean ofHeap) {

  /** No quota. */
  public static final SpaceQuota NONE = new SpaceQuota(0, false);

  /**
   * Returns the quota in force.
   *
   * @param setBytes the user's setting: 0 for the default, negative for no quota
   */
  public static SpaceQuota of(long setBytes, EngineProvider engine, Resources resources) {
    return setBytes == 0
        ? new SpaceQuota(engine.defaultQuotaBytes(resources.heapBytes()), true)
        : new SpaceQuota(Math.max(0, setBytes), false);
  }

  /** Returns the bytes that count towards the quota now. Any thread, never blocks. */
  public long usedBytes(View view) {
    return ofHeap ? view.engine().stats().heapBytes() : StoreFigures.liveBytes(view);
  }
}
