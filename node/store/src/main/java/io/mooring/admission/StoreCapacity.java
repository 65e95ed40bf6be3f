package io.mooring.admission;

import io.mooring.base.Resources;
import io.mooring.machine.View;
import io.mooring.read.StoreStats;
import java.util.function.LongSupplier;

/**
 * The store's maximum size, as reported by the Status request and metrics. Any thread; never
 * blocks.
 *
 * <p>Without a quota, this is what the disk allows. etcd's -1 for "no quota" is not usable: {@code
 * etcdctl} prints it as 18 EB, and etcd's growth alert fires for any size above it.
 *
 * @param spareDiskBytes how much the engine's files can grow before the disk counts as full, or
 *     {@link Long#MAX_VALUE} if the file system does not report it
 * @param resources provides the heap size, which limits a heap-resident store
 */
public record StoreCapacity(SpaceQuota quota, LongSupplier spareDiskBytes, Resources resources) {

  /** Returned by {@link #limitBytes} if there is no quota and the disk's size is unknown. */
  public static final long UNKNOWN = 0;

  /** Returns the size at which writes are rejected, or {@link #UNKNOWN}. */
  public long limitBytes(View view) {
    if (quota.bytes() > 0) {
      return quota.bytes();
    }
    long spareBytes = spareDiskBytes.getAsLong();
    long diskBytes =
        spareBytes == Long.MAX_VALUE
            ? Long.MAX_VALUE
            : StoreStats.of(view).allocatedBytes() + spareBytes;
    if (view.engine().base().heapResident()) {
      return Math.min(diskBytes, resources.heapBytes());
    }
    return diskBytes == Long.MAX_VALUE ? UNKNOWN : diskBytes;
  }

  /** Returns the usage that counts toward {@link #limitBytes}. */
  public long usedBytes(View view) {
    return quota.bytes() > 0 ? quota.usedBytes(view) : StoreStats.of(view).inUseBytes();
  }
}
