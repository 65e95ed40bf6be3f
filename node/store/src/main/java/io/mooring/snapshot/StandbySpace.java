package io.mooring.snapshot;

import io.mooring.api.storage.MvccEngine;
import java.io.IOException;
import java.util.function.LongSupplier;

/**
 * Computes the disk space available for a store that is loaded alongside the live one and then
 * replaces it. The member must neither fill its disk, nor switch to a store that would raise a
 * NOSPACE alarm. A load must therefore leave free:
 *
 * <ul>
 *   <li>a fraction of the margin at all times, for the Raft log;
 *   <li>the whole margin once the live engine has been deleted.
 * </ul>
 *
 * <p>All methods block.
 *
 * @param liveBytes the size of the live engine's files
 * @param marginBytes the free space below which the disk counts as full
 */
public record StandbySpace(Disk disk, LongSupplier liveBytes, LongSupplier marginBytes) {

  /** A load always leaves 1/5 of the margin free. */
  private static final int RESERVE_DIVISOR = 5;

  /** The disk that holds both stores. */
  public interface Disk {
    long freeBytes() throws IOException;
  }

  /** Returns how many more bytes a load may write. */
  public long usableBytes() throws IOException {
    long freeBytes = disk.freeBytes();
    long reserveBytes = marginBytes.getAsLong() / RESERVE_DIVISOR;
    return Math.min(freeBytes - reserveBytes, aboveMarginBytes(freeBytes));
  }

  /**
   * Returns whether the disk has room for what an engine has loaded so far.
   *
   * @param durable whether the engine has written its whole store
   */
  public boolean hasRoomFor(MvccEngine loading, boolean durable) throws IOException {
    if (fitsEstimate(loading, durable)) {
      return true;
    }
    // An engine estimates unwritten data at several times its raw size, so sync and check again.
    loading.sync();
    return fitsEstimate(loading, durable);
  }

  private boolean fitsEstimate(MvccEngine loading, boolean durable) throws IOException {
    long leftBytes = durable ? aboveMarginBytes(disk.freeBytes()) : usableBytes();
    return leftBytes >= loading.stats().diskGrowthBytes();
  }

  /** Returns whether the disk counts as full until the replaced engine is deleted. */
  boolean isLowOnSpace(MvccEngine live) throws IOException {
    return disk.freeBytes() - live.stats().diskGrowthBytes() < marginBytes.getAsLong();
  }

  /**
   * Returns the free space that will remain above the margin once the live engine has been deleted.
   */
  private long aboveMarginBytes(long freeBytes) {
    long bytes = freeBytes - marginBytes.getAsLong();
    return bytes + Math.min(liveBytes.getAsLong(), Long.MAX_VALUE - Math.max(0, bytes));
  }
}
