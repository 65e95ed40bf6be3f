package io.mooring.snapshot;

import io.mooring.api.storage.MvccEngine;
import io.mooring.eventloop.Loop;
import java.io.IOException;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether the disk can hold a received snapshot beside the live engine. A member that lacks
 * the space stays behind and lets the others go on. It must neither fill its disk, nor install a
 * state with which it would raise the alarm NOSPACE. So a load leaves
 *
 * <ul>
 *   <li>a part of the margin free at all times, for the log;
 *   <li>the whole margin free once the live engine is deleted.
 * </ul>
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

  /** This part of the margin stays free during a load. */
  private static final int RESERVE_PART = 5;

  private static final long MEBIBYTE = 1L << 20;

  private final Loop work;
  private final EngineDirectories directories;
  private final LongSupplier liveBytes;
  private final LongSupplier marginBytes;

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
   */
  SnapshotSpace(
      Loop work, EngineDirectories directories, LongSupplier liveBytes, LongSupplier marginBytes) {
    this.work = work;
    this.directories = directories;
    this.liveBytes = liveBytes;
    this.marginBytes = marginBytes;
  }

  /**
   * Admits a load.
   *
   * @param leastBytes size of its keys and values
   * @throws IOException when it cannot fit
   */
  void admit(long leastBytes) throws IOException {
    long usableBytes = usableBytes();
    boolean failedLately = work.nowNs() - failedNs < RETRY_NS;
    double ratio = Math.max(1, failedLately ? failedRatio * RETRY_FACTOR : 0);
    long neededBytes = (long) (ratio * Math.max(1, leastBytes));
    if (usableBytes < neededBytes) {
      throw tooFull("at least " + mebibytes(neededBytes - usableBytes) + " MiB more must be free");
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
    long leftBytes = durable ? aboveMarginBytes(directories.freeBytes()) : usableBytes();
    if (leftBytes < loading.stats().diskGrowthBytes()) {
      throw exhausted("it does not fit beside this member's own state");
    }
  }

  /** Records that the current load has run out of space, and returns the reason to give it up. */
  IOException exhausted(@Nullable String detail) {
    failedRatio = admittedRatio;
    failedNs = work.nowNs();
    return tooFull(detail);
  }

  /** Whether the disk counts as full for as long as it holds a replaced engine. */
  boolean isShort(MvccEngine live) throws IOException {
    return directories.freeBytes() - live.stats().diskGrowthBytes() < marginBytes.getAsLong();
  }

  private long usableBytes() throws IOException {
    long freeBytes = directories.freeBytes();
    long reserveBytes = marginBytes.getAsLong() / RESERVE_PART;
    return Math.min(freeBytes - reserveBytes, aboveMarginBytes(freeBytes));
  }

  /** What is free above the margin once the live engine is deleted. */
  private long aboveMarginBytes(long freeBytes) {
    long bytes = freeBytes - marginBytes.getAsLong();
    return bytes + Math.min(liveBytes.getAsLong(), Long.MAX_VALUE - Math.max(0, bytes));
  }

  private static long mebibytes(long bytes) {
    return (bytes + MEBIBYTE - 1) / MEBIBYTE;
  }

  private static IOException tooFull(@Nullable String detail) {
    return new IOException(
        "the disk is too full for the snapshot: "
            + detail
            + "; the member stays behind until there is more space");
  }
}
