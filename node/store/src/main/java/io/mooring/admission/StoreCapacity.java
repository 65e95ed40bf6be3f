package io.mooring.admission;

import io.mooring.base.Resources;
import io.mooring.machine.View;
import io.mooring.read.StoreFigures;
import java.util.function.LongSupplier;

/**
 * How large the store may grow, for the Status request and metrics. Any thread, never blocks.
 *
 * <p>Without a quota that is what the disk permits. etcd's -1 for "no quota" would not do: {@code
 * etcdctl} prints it as 18 EB, and etcd's alert on growth fires for any size above it.
 *
 * @param spareDiskBytes by how much the engine's files may grow until the disk counts as full;
 *     {@link Long#MAX_VALUE} if the file system does not say
 * @param resources their heap limits a store that lives on it
 */
public record StoreCapacity(SpaceQuota quota, LongSupplier spareDiskBytes, Resources resources) {

  /** The {@link #limitBytes} without a quota on a disk of unknown size. */
  public static final long UNKNOWN = 0;

  /** Returns the size at which writes are refused, or {@link #UNKNOWN}. */
  public long limitBytes(View view) {
    if (quota.bytes() > 0) {
      return quota.bytes();
    }
    long spareBytes = spareDiskBytes.getAsLong();
    long diskBytes =
        spareBytes == Long.MAX_VALUE
            ? Long.MAX_VALUE
            : StoreFigures.of(view).allocatedBytes() + spareBytes;
    if (view.engine().base().heapResident()) {
      return Math.min(diskBytes, resources.heapBytes());
    }
    return diskBytes == Long.MAX_VALUE ? UNKNOWN : diskBytes;
  }

  /** Returns what counts towards {@link #limitBytes}. */
  public long usedBytes(View view) {
    return quota.bytes() > 0 ? quota.usedBytes(view) : StoreFigures.of(view).inUseBytes();
  }
}
