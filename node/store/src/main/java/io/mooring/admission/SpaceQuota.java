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
import io.mooring.read.StoreFigures;
import org.jspecify.annotations.Nullable;

/**
 * The space that this member's store may use.
 *
 * <p>A quota set by the user counts live bytes, which are keys and values alone, on every engine.
 * An engine that keeps its data on the heap also has a limit of heap, overhead included, which no
 * setting raises. The store is full when it reaches either. What clients have borrowed of that heap
 * counts as used.
 *
 * @param liveBytes the user's quota; 0 for none
 * @param heapBytes the limit of heap; 0 for none
 * @param clients may borrow of the heap; null if none do
 */
public record SpaceQuota(long liveBytes, long heapBytes, @Nullable ClientShares clients) {

  /** No quota. */
  public static final SpaceQuota NONE = new SpaceQuota(0, 0);

  /** Added to both sides of a ratio, since a store that is nearly empty says nothing about it. */
  private static final double PRIOR_BYTES = 1 << 20;

  public SpaceQuota(long liveBytes, long heapBytes) {
    this(liveBytes, heapBytes, null);
  }

  /**
   * Returns the quota in force.
   *
   * @param setBytes the user's setting: 0 or negative for none
   */
  public static SpaceQuota of(long setBytes, EngineProvider engine, Resources resources) {
    return new SpaceQuota(Math.max(0, setBytes), engine.defaultQuotaBytes(resources.heapBytes()));
  }

  public SpaceQuota lentTo(ClientShares borrowers) {
    return new SpaceQuota(liveBytes, heapBytes, borrowers);
  }

  /** Returns this quota as it is while clients have borrowed nothing. */
  SpaceQuota withoutLoans() {
    return new SpaceQuota(liveBytes, heapBytes);
  }

  /** Returns the lower of the limits; 0 if there is none. */
  public long bytes() {
    return liveBytes == 0 || heapBytes == 0
        ? Math.max(liveBytes, heapBytes)
        : Math.min(liveBytes, heapBytes);
  }

  /**
   * Returns the size of keys, values and history at which the store is full, if further versions
   * take as much heap as the present ones. Any thread, never blocks.
   *
   * @return {@link ClusterCapacity#UNLIMITED} without a limit
   */
  long limitBytes(View view) {
    long limitBytes = liveBytes == 0 ? ClusterCapacity.UNLIMITED : liveBytes;
    if (heapBytes == 0) {
      return limitBytes;
    }
    long storeBytes = StoreFigures.liveBytes(view);
    long usedHeapBytes = view.engine().stats().heapBytes();
    double bytesPerHeap = (storeBytes + PRIOR_BYTES) / (usedHeapBytes + PRIOR_BYTES);
    return Math.min(limitBytes, storeBytes + (long) (freeHeapBytes(view) * bytesPerHeap));
  }

  /** Returns {@link #bytes} less what is free below the nearer limit. Any thread, never blocks. */
  public long usedBytes(View view) {
    if (heapBytes == 0) {
      return StoreFigures.liveBytes(view);
    }
    long freeBytes = freeHeapBytes(view);
    if (liveBytes > 0) {
      freeBytes = Math.min(freeBytes, liveBytes - StoreFigures.liveBytes(view));
    }
    return bytes() - freeBytes;
  }

  private long freeHeapBytes(View view) {
    return heapBytes - lentBytes() - view.engine().stats().heapBytes();
  }

  private long lentBytes() {
    return clients == null || heapBytes == 0 ? 0 : clients.ledger().lentBytes(MemoryUse.STORE);
  }

  /** Returns the error for a write that finds no space. It names a client that is the cause. */
  WireError refusal(View view) {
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
