package io.mooring.snapshot;

import io.mooring.api.storage.MvccEngine;
import io.mooring.api.storage.transfer.HeapLimit;
import io.mooring.eventloop.Loop;
import java.io.IOException;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether disk and heap can hold a received snapshot beside the live engine. A member that
 * lacks the space, as {@link StandbySpace} counts it, stays behind and lets the others go on.
 *
 * <p>The sender knows only the size of keys and values, and an engine may need several times that.
 * A load that runs out of space shows how much is too little. Further snapshots are refused at
 * their first chunk until there is clearly more, so that the leader does not send its state in
 * vain.
 *
 * <p>Confined to the transfer loop; blocks.
 */
final class SnapshotSpace {

  /** After this time a load is tried again anyway: another program may have taken the space. */
  static final long RETRY_NS = TimeUnit.MINUTES.toNanos(10);

  /** By this factor the space must have grown, or the state shrunk, for an earlier attempt. */
  private static final double RETRY_FACTOR = 1.125;

  private static final long MEBIBYTE = 1L << 20;

  /** The heap that one batch of a load takes, with the smallest keys. */
  private static final long BATCH_HEAP_BYTES = 10 * MEBIBYTE;

  private final Loop work;
  private final StandbySpace space;
  private final LongSupplier liveHeapBytes;

  /** What the current load has on the heap. Read by any thread. */
  private volatile long loadedHeapBytes;

  /** Keys and values of the current load. */
  private long admittedBytes;

  /** Heap for each byte of them in the last load that did not fit it; 0 for none. */
  private double failedHeapRatio;

  /** Space for each byte of keys and values when the current load began. */
  private double admittedRatio;

  /** That ratio of the last load that ran out of space; 0 for none. */
  private double failedRatio;

  private long failedNs;

  /**
   * Creates the accounts of a member.
   *
   * @param liveBytes size of the live engine's files
   * @param marginBytes free space with which the disk does not count as full
   * @param liveHeapBytes size of the live store, if that is on the heap
   */
  SnapshotSpace(
      Loop work,
      StandbySpace.Disk disk,
      LongSupplier liveBytes,
      LongSupplier marginBytes,
      LongSupplier liveHeapBytes) {
    this.liveHeapBytes = liveHeapBytes;
    this.work = work;
    this.space = new StandbySpace(disk, liveBytes, marginBytes);
  }

  /**
   * Admits a load.
   *
   * @param leastBytes size of its keys and values
   * @throws IOException when it cannot fit
   */
  void admit(long leastBytes) throws IOException {
    long usableBytes = space.usableBytes();
    boolean failedLately = work.nowNs() - failedNs < RETRY_NS;
    loadedHeapBytes = 0;
    admittedBytes = Math.max(1, leastBytes);
    long heapBytes = failedLately ? (long) (failedHeapRatio * admittedBytes) : 0;
    if (heapBytes > 0 && !heapHolds(heapBytes)) {
      throw heapTooSmall(heapBytes);
    }
    double ratio = Math.max(1, failedLately ? failedRatio * RETRY_FACTOR : 0);
    long neededBytes = (long) (ratio * Math.max(1, leastBytes));
    if (usableBytes < neededBytes) {
      throw tooFull("free at least " + mebibytes(neededBytes - usableBytes) + " MiB more");
    }
    admittedRatio = (double) usableBytes / Math.max(1, leastBytes);
  }

  /**
   * Checks the space after a chunk.
   *
   * @param durable whether the engine has written all of the snapshot
   * @throws IOException when the load must be given up
   */
  void check(MvccEngine loading, boolean durable) throws IOException {
    if (loading.heapResident()) {
      loadedHeapBytes = loading.stats().heapBytes();
      if (!heapHolds(Math.max(loadedHeapBytes, admittedBytes))) {
        throw heapExhausted(loading);
      }
    }
    if (!space.holds(loading, durable)) {
      throw exhausted("it does not fit alongside this member's current state");
    }
  }

  /** The engine counts a batch only at its commit, so one more must fit. */
  private boolean heapHolds(long loadBytes) {
    long maxBytes = HeapLimit.PROCESS.maxBytes();
    return loadBytes + Math.max(liveHeapBytes.getAsLong(), Math.min(BATCH_HEAP_BYTES, maxBytes / 4))
        <= maxBytes;
  }

  private IOException heapExhausted(MvccEngine loading) {
    long loadedBytes = Math.min(admittedBytes, loading.state().logicalBytes());
    failedHeapRatio =
        loadedBytes == 0
            ? Math.max(1, (double) loadedHeapBytes / admittedBytes)
            : (double) loadedHeapBytes / loadedBytes;
    failedNs = work.nowNs();
    return heapTooSmall((long) (failedHeapRatio * admittedBytes));
  }

  private IOException heapTooSmall(long loadBytes) {
    return new IOException(
        "the Raft snapshot does not fit in the heap alongside this member's current state: "
            + HeapLimit.PROCESS.exceededBy(loadBytes + liveHeapBytes.getAsLong()).getMessage());
  }

  /** Returns the heap of the current load, if its engine keeps the store there. Any thread. */
  long loadedHeapBytes() {
    return loadedHeapBytes;
  }

  /** Records that the current load has run out of space, and returns the reason to give it up. */
  IOException exhausted(@Nullable String detail) {
    failedRatio = admittedRatio;
    failedNs = work.nowNs();
    return tooFull(detail);
  }

  StandbySpace disk() {
    return space;
  }

  /** Whether the disk counts as full for as long as it holds a replaced engine. */
  boolean isShort(MvccEngine live) throws IOException {
    return space.isShort(live);
  }

  private static long mebibytes(long bytes) {
    return (bytes + MEBIBYTE - 1) / MEBIBYTE;
  }

  private static IOException tooFull(@Nullable String detail) {
    return new IOException(
        "not enough disk space for the Raft snapshot: "
            + detail
            + "; this member cannot catch up until more space is available");
  }
}
