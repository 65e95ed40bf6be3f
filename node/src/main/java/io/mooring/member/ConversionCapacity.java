package io.mooring.member;

import io.mooring.admission.DiskSpaceMonitor;
import io.mooring.api.storage.EngineProvider;
import io.mooring.api.storage.MvccEngine;
import io.mooring.api.storage.transfer.TransferSource;
import io.mooring.snapshot.StandbySpace;
import java.io.IOException;
import java.util.function.Supplier;

/**
 * Checks that there is enough heap and disk space for an {@link EngineConversion}. It estimates the
 * heap usage before anything is written, and measures heap and disk usage during the load. The size
 * on disk cannot be predicted, because an engine may compress the store to a tenth of its size or
 * need twice as much.
 *
 * <p>All methods block. A failed check throws an {@link IOException} that includes the figures.
 */
final class ConversionCapacity {

  /** Transfer format overhead per version, in addition to the key and value. */
  private static final int VERSION_STREAM_BYTES = 45;

  /** Heap overhead per version, for objects and tree nodes. */
  private static final int VERSION_HEAP_BYTES = 144;

  private static final long MEBIBYTE = 1L << 20;

  /** The heap size recommended in an error is a multiple of this, up to {@link #MAX_HEAP_BYTES}. */
  private static final long HEAP_STEP_BYTES = 64 * MEBIBYTE;

  private static final long MAX_HEAP_BYTES = 1L << 40;

  private final EngineProvider target;
  private final long heapBytes;
  private final StandbySpace space;

  /**
   * Prepares the checks.
   *
   * @param heapBytes the heap available to the whole member
   * @param disk measures the disk that holds both stores
   * @param oldStoreBytes the size of the files that will be deleted after the conversion
   */
  ConversionCapacity(
      EngineProvider target,
      long heapBytes,
      Supplier<DiskSpaceMonitor.Disk> disk,
      long oldStoreBytes) {
    this.target = target;
    this.heapBytes = heapBytes;
    this.space =
        new StandbySpace(
            () -> disk.get().knownFreeBytes(), () -> oldStoreBytes, () -> disk.get().marginBytes());
  }

  /** Estimates the size of a store in the transfer format. */
  static long streamBytes(TransferSource store) {
    return store.state().logicalBytes() + store.minVersionCount() * VERSION_STREAM_BYTES;
  }

  /** Checks a store before anything is written. */
  void checkBeforeLoad(TransferSource store) throws IOException {
    long storeHeapBytes =
        store.state().logicalBytes() + store.minVersionCount() * VERSION_HEAP_BYTES;
    if (exceedsQuota(storeHeapBytes, heapBytes)) {
      throw heapTooSmall(storeHeapBytes);
    }
    if (space.usableBytes() <= 0) {
      throw new IOException(
          ("not enough disk space for a second store: %s MiB are free, and at least %s MiB more are"
                  + " required")
              .formatted(space.disk().freeBytes() / MEBIBYTE, mebibytes(1 - space.usableBytes())));
    }
  }

  /**
   * Checks a load in progress.
   *
   * @param loadedFraction the fraction of the store loaded so far, greater than 0 and at most 1
   * @param durable whether the engine has written the entire store
   */
  void checkDuringLoad(MvccEngine loading, double loadedFraction, boolean durable)
      throws IOException {
    long usedHeapBytes = loading.stats().heapBytes();
    if (exceedsQuota(usedHeapBytes, heapBytes)) {
      throw heapTooSmall((long) (usedHeapBytes / loadedFraction));
    }
    // The engine's forecast ignores compression, so until the load is complete only the actual free
    // space can fail it. Once the forecast no longer fits, each check syncs the engine, which keeps
    // the free space figure current.
    if (!space.hasRoomFor(loading, durable) && (durable || space.usableBytes() <= 0)) {
      long writtenBytes = loading.stats().diskBytes();
      long loadedBytes = writtenBytes + Math.max(0, loading.stats().diskGrowthBytes());
      throw diskTooFull((long) (loadedBytes / loadedFraction), writtenBytes);
    }
  }

  /** Only an engine that keeps its store on the heap has a default quota. */
  private boolean exceedsQuota(long storeHeapBytes, long memberHeapBytes) {
    long quotaBytes = target.defaultQuotaBytes(memberHeapBytes);
    return quotaBytes > 0 && storeHeapBytes > quotaBytes;
  }

  private IOException heapTooSmall(long storeHeapBytes) {
    long neededBytes = HEAP_STEP_BYTES;
    while (neededBytes < MAX_HEAP_BYTES && exceedsQuota(storeHeapBytes, neededBytes)) {
      neededBytes += HEAP_STEP_BYTES;
    }
    return new IOException(
        ("the store needs about %s MiB of heap, but %s can use only %s MiB of this member's %s MiB;"
                + " increase the heap to at least %s MiB (-Xmx), or compact the history first")
            .formatted(
                mebibytes(storeHeapBytes),
                target.name(),
                target.defaultQuotaBytes(heapBytes) / MEBIBYTE,
                heapBytes / MEBIBYTE,
                neededBytes / MEBIBYTE));
  }

  private IOException diskTooFull(long storeBytes, long writtenBytes) throws IOException {
    long freeBytes = space.disk().freeBytes() + writtenBytes;
    long usableBytes = space.usableBytes() + writtenBytes;
    return new IOException(
        ("the new store needs about %s MiB of disk space in addition to the old one, but only %s"
                + " MiB of the %s MiB free are usable; free %s MiB more, or compact the history"
                + " first")
            .formatted(
                mebibytes(storeBytes),
                Math.max(0, usableBytes) / MEBIBYTE,
                freeBytes / MEBIBYTE,
                mebibytes(storeBytes - usableBytes)));
  }

  private static long mebibytes(long bytes) {
    return (bytes + MEBIBYTE - 1) / MEBIBYTE;
  }
}
