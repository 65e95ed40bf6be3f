package io.mooring.admission;

import io.mooring.api.error.EtcdError;
import io.mooring.api.error.MooringError;
import io.mooring.api.error.WireError;
import io.mooring.api.storage.EngineProvider;
import io.mooring.base.Limits;
import io.mooring.base.MemoryUse;
import io.mooring.base.Resources;
import io.mooring.eventloop.ClientShares;
import io.mooring.machine.View;
import io.mooring.read.StoreStats;
import org.jspecify.annotations.Nullable;

/**
 * The space that this member's store may use.
 *
 * <p>A user-defined quota counts live bytes, meaning only keys and values, on every engine. A
 * heap-resident engine also has a heap limit, which includes overhead and which no setting can
 * raise. The store is full when it reaches either limit. Heap that clients have borrowed from the
 * store counts as used.
 *
 * @param maxLiveBytes the user-defined quota, or 0 for none
 * @param maxHeapBytes the heap limit, or 0 for none
 * @param clients the clients that may borrow from that heap, or null if none can
 */
public record SpaceQuota(long maxLiveBytes, long maxHeapBytes, @Nullable ClientShares clients) {

  /** No quota. */
  public static final SpaceQuota NONE = new SpaceQuota(0, 0);

  /**
   * Added to both terms of {@code store size / heap usage}, because that ratio is otherwise
   * meaningless for a nearly empty store.
   */
  static final double SMOOTHING_BYTES = 1 << 20;

  public SpaceQuota(long maxLiveBytes, long maxHeapBytes) {
    this(maxLiveBytes, maxHeapBytes, null);
  }

  /**
   * Returns the effective quota.
   *
   * @param configuredBytes the user's setting; 0 or negative for none
   */
  public static SpaceQuota of(long configuredBytes, EngineProvider engine, Resources resources) {
    return new SpaceQuota(
        Math.max(0, configuredBytes), engine.defaultQuotaBytes(resources.heapBytes()));
  }

  public SpaceQuota withBorrowers(ClientShares borrowers) {
    return new SpaceQuota(maxLiveBytes, maxHeapBytes, borrowers);
  }

  /** Returns this quota as it would be if clients had borrowed nothing. */
  SpaceQuota withoutLoans() {
    return new SpaceQuota(maxLiveBytes, maxHeapBytes);
  }

  /** Returns the lower of the two limits, or 0 if neither is set. */
  public long bytes() {
    return maxLiveBytes == 0 || maxHeapBytes == 0
        ? Math.max(maxLiveBytes, maxHeapBytes)
        : Math.min(maxLiveBytes, maxHeapBytes);
  }

  /**
   * Returns the size of keys, values and history at which the store is full, assuming that new
   * versions use as much heap as the existing ones. Any thread; never blocks.
   *
   * @return {@link ClusterCapacity#UNLIMITED} if there is no limit
   */
  long limitBytes(View view) {
    long limitBytes = maxLiveBytes == 0 ? ClusterCapacity.UNLIMITED : maxLiveBytes;
    if (maxHeapBytes == 0) {
      return limitBytes;
    }
    long storeBytes = StoreStats.logicalBytes(view);
    long usedHeapBytes = view.engine().stats().heapBytes();
    double bytesPerHeap = (storeBytes + SMOOTHING_BYTES) / (usedHeapBytes + SMOOTHING_BYTES);
    return Math.min(limitBytes, storeBytes + (long) (freeHeapBytes(view) * bytesPerHeap));
  }

  /**
   * Returns {@link #bytes} minus the space remaining under the nearer limit. Any thread; never
   * blocks.
   */
  public long usedBytes(View view) {
    if (maxHeapBytes == 0) {
      return StoreStats.logicalBytes(view);
    }
    long freeBytes = freeHeapBytes(view);
    if (maxLiveBytes > 0) {
      freeBytes = Math.min(freeBytes, maxLiveBytes - StoreStats.logicalBytes(view));
    }
    return bytes() - freeBytes;
  }

  private long freeHeapBytes(View view) {
    return maxHeapBytes - lentBytes() - view.engine().stats().heapBytes();
  }

  private long lentBytes() {
    return clients == null || maxHeapBytes == 0 ? 0 : clients.ledger().lentBytes(MemoryUse.STORE);
  }

  /**
   * Returns the error for a write that does not fit. If borrowed memory is the cause, the error
   * names the client that uses the most.
   */
  WireError noSpaceError(View view) {
    long lentBytes = lentBytes();
    if (clients == null || lentBytes == 0 || freeHeapBytes(view) > Limits.REQUEST_BYTES) {
      return EtcdError.NO_SPACE;
    }
    return MooringError.TOO_LITTLE_SPACE.error(
        "the heap for the memory engine: clients are using "
            + (lentBytes >> 20)
            + " MiB of it, and the largest consumer is "
            + clients.largestHolder(ClientShares.Resource.MEMORY));
  }
}
