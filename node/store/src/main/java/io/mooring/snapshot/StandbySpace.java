package io.mooring.snapshot;

import io.mooring.api.storage.MvccEngine;
import java.io.IOException;
import java.util.function.LongSupplier;

/**
 * The disk space for a store that is loaded beside the live one, and then replaces it. The member
 * must neither fill its disk, nor switch to a store with which it would raise the alarm NOSPACE. So
 * a load leaves
 *
 * <ul>
 *   <li>a part of the margin free at all times, for the log;
 *   <li>the whole margin free once the live engine is deleted.
 * </ul>
 *
 * <p>All methods block.
 *
 * @param liveBytes size of the live engine's files
 * @param marginBytes free space with which the disk does not count as full
 */
public record StandbySpace(Disk disk, LongSupplier liveBytes, LongSupplier marginBytes) {

  /** The margin divided by this stays free during a load. */
  private static final int RESERVE_PART = 5;

  /** The disk that holds both stores. */
  public interface Disk {
    long freeBytes() throws IOException;
  }

  /** Returns what a load may still write. */
  public long usableBytes() throws IOException {
    long freeBytes = disk.freeBytes();
    long reserveBytes = marginBytes.getAsLong() / RESERVE_PART;
    return Math.min(freeBytes - reserveBytes, aboveMarginBytes(freeBytes));
  }

  /**
   * Returns whether the disk holds what an engine has loaded so far.
   *
   * @param durable whether the engine has written all of its store
   */
  public boolean holds(MvccEngine loading, boolean durable) throws IOException {
    if (covers(loading, durable)) {
      return true;
    }
    // An engine counts what it has not written yet at several times its raw size.
    loading.sync();
    return covers(loading, durable);
  }

  private boolean covers(MvccEngine loading, boolean durable) throws IOException {
    long leftBytes = durable ? aboveMarginBytes(disk.freeBytes()) : usableBytes();
    return leftBytes >= loading.stats().diskGrowthBytes();
  }

  /** Whether the disk counts as full for as long as it holds a replaced engine. */
  boolean isShort(MvccEngine live) throws IOException {
    return disk.freeBytes() - live.stats().diskGrowthBytes() < marginBytes.getAsLong();
  }

  /** What is free above the margin once the live engine is deleted. */
  private long aboveMarginBytes(long freeBytes) {
    long bytes = freeBytes - marginBytes.getAsLong();
    return bytes + Math.min(liveBytes.getAsLong(), Long.MAX_VALUE - Math.max(0, bytes));
  }
}
