package io.mooring.snapshot;

import io.mooring.api.storage.MvccEngine;
import io.mooring.api.storage.transfer.HeapLimit;
import io.mooring.eventloop.Loop;
import java.io.IOException;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether the disk and heap can hold a received Raft snapshot alongside the live engine. A
 * member without enough space, as computed by {@link StandbySpace}, cannot catch up, but the other
 * members are unaffected.
 *
 * <p>The sender knows only the size of the keys and values, and an engine may need several times
 * that. A load that runs out of space therefore establishes a lower bound on the space needed.
 * Later snapshots are rejected at their first chunk until there is clearly more space, so that the
 * leader does not send its state in vain.
 *
 * <p>Confined to the transfer loop. Its methods block.
 */
final class SnapshotSpace {

  /**
   * After this long, a load is retried regardless, because another process may have been using the
   * space.
   */
  static final long RETRY_NS = TimeUnit.MINUTES.toNanos(10);

  /** To retry sooner, the free space must have grown, or the state shrunk, by this factor. */
  private static final double RETRY_FACTOR = 1.125;

  private static final long MEBIBYTE = 1L << 20;

  /** The heap used by one load batch in the worst case, which is with the smallest keys. */
  private static final long BATCH_HEAP_BYTES = 10 * MEBIBYTE;

  private final Loop transferLoop;
  private final StandbySpace space;
  private final LongSupplier liveHeapBytes;

  /** The current load's heap usage. May be read by any thread. */
  private volatile long loadedHeapBytes;

  /** The size of the current load's keys and values. */
  private long admittedBytes;

  /**
   * Heap bytes per byte of keys and values in the last load that ran out of heap, or 0 if none has.
   */
  private double failedHeapRatio;

  /** Usable disk bytes per byte of keys and values when the current load began. */
  private double admittedDiskRatio;

  /**
   * The {@link #admittedDiskRatio} of the last load that ran out of disk space, or 0 if none has.
   */
  private double failedDiskRatio;

  private long failedAtNs;

  /**
   * Creates the space check for a member.
   *
   * @param liveBytes the size of the live engine's files
   * @param marginBytes the free space below which the disk counts as full
   * @param liveHeapBytes the size of the live store, if it is on the heap
   */
  SnapshotSpace(
      Loop transferLoop,
      StandbySpace.Disk disk,
      LongSupplier liveBytes,
      LongSupplier marginBytes,
      LongSupplier liveHeapBytes) {
    this.liveHeapBytes = liveHeapBytes;
    this.transferLoop = transferLoop;
    this.space = new StandbySpace(disk, liveBytes, marginBytes);
  }

  /**
   * Admits a load.
   *
   * @param minBytes the size of its keys and values
   * @throws IOException if it cannot fit
   */
  void admit(long minBytes) throws IOException {
    long usableBytes = space.usableBytes();
    boolean failedRecently = transferLoop.nowNs() - failedAtNs < RETRY_NS;
    loadedHeapBytes = 0;
    admittedBytes = Math.max(1, minBytes);
    long heapBytes = failedRecently ? (long) (failedHeapRatio * admittedBytes) : 0;
    if (heapBytes > 0 && !fitsInHeap(heapBytes)) {
      throw heapTooSmall(heapBytes);
    }
    double ratio = Math.max(1, failedRecently ? failedDiskRatio * RETRY_FACTOR : 0);
    long neededBytes = (long) (ratio * Math.max(1, minBytes));
    if (usableBytes < neededBytes) {
      throw notEnoughDiskSpace(
          "free at least " + mebibytes(neededBytes - usableBytes) + " MiB more");
    }
    admittedDiskRatio = (double) usableBytes / Math.max(1, minBytes);
  }

  /**
   * Checks the available space after a chunk.
   *
   * @param durable whether the engine has written the whole snapshot
   * @throws IOException if the load must be aborted
   */
  void check(MvccEngine loading, boolean durable) throws IOException {
    if (loading.heapResident()) {
      loadedHeapBytes = loading.stats().heapBytes();
      if (!fitsInHeap(Math.max(loadedHeapBytes, admittedBytes))) {
        throw recordHeapExhausted(loading);
      }
    }
    if (!space.hasRoomFor(loading, durable)) {
      throw recordDiskExhausted("it does not fit alongside this member's current state");
    }
  }

  private boolean fitsInHeap(long loadBytes) {
    return neededHeapBytes(loadBytes) <= HeapLimit.PROCESS.maxBytes();
  }

  /**
   * Returns the heap that a load needs. This includes the live store, or at least one more batch,
   * because the engine does not count a batch until it is committed.
   */
  private long neededHeapBytes(long loadBytes) {
    long batchBytes = Math.min(BATCH_HEAP_BYTES, HeapLimit.PROCESS.maxBytes() / 4);
    return loadBytes + Math.max(liveHeapBytes.getAsLong(), batchBytes);
  }

  private IOException recordHeapExhausted(MvccEngine loading) {
    long loadedBytes = Math.min(admittedBytes, loading.state().logicalBytes());
    failedHeapRatio =
        loadedBytes == 0
            ? Math.max(1, (double) loadedHeapBytes / admittedBytes)
            : (double) loadedHeapBytes / loadedBytes;
    failedAtNs = transferLoop.nowNs();
    return heapTooSmall((long) (failedHeapRatio * admittedBytes));
  }

  private IOException heapTooSmall(long loadBytes) {
    return new IOException(
        "the Raft snapshot does not fit in the heap alongside this member's current state: "
            + HeapLimit.PROCESS.exceededError(neededHeapBytes(loadBytes)).getMessage());
  }

  /**
   * Returns the current load's heap usage, if its engine keeps the store on the heap. May be called
   * on any thread.
   */
  long loadedHeapBytes() {
    return loadedHeapBytes;
  }

  /**
   * Records that the current load has run out of disk space, and returns the exception that aborts
   * it.
   */
  IOException recordDiskExhausted(@Nullable String detail) {
    failedDiskRatio = admittedDiskRatio;
    failedAtNs = transferLoop.nowNs();
    return notEnoughDiskSpace(detail);
  }

  StandbySpace disk() {
    return space;
  }

  /** Returns whether the disk counts as full until the replaced engine is deleted. */
  boolean isLowOnSpace(MvccEngine live) throws IOException {
    return space.isLowOnSpace(live);
  }

  private static long mebibytes(long bytes) {
    return (bytes + MEBIBYTE - 1) / MEBIBYTE;
  }

  private static IOException notEnoughDiskSpace(@Nullable String detail) {
    return new IOException(
        "not enough disk space for the Raft snapshot: "
            + detail
            + "; this member cannot catch up until more space is available");
  }
}
