package io.mooring.backup;

import io.mooring.base.Histogram;
import java.util.concurrent.atomic.AtomicInteger;

/** Measures how long finished scans of the whole store took, in nanoseconds. Any thread. */
public final class ScanMeter {

  private static final long FIRST_BOUND_NS = 10_000_000;

  /** Computations of HashKV. */
  public final Histogram keyHashNs = Histogram.doubling(FIRST_BOUND_NS, 15);

  /** Computations of Hash. */
  public final Histogram databaseHashNs = Histogram.doubling(FIRST_BOUND_NS, 15);

  /** Snapshots that clients took whole, from the call to the last message. */
  public final Histogram snapshotNs = Histogram.doubling(FIRST_BOUND_NS, 17);

  /** Defragmentations that have succeeded. */
  public final Histogram defragmentationNs = Histogram.doubling(10 * FIRST_BOUND_NS, 13);

  private final AtomicInteger defragmentations = new AtomicInteger();

  private volatile long lastBackupUnixSeconds;

  void defragmentationBegan() {
    defragmentations.incrementAndGet();
  }

  void defragmentationEnded(long tookNs, boolean succeeded) {
    defragmentations.decrementAndGet();
    if (succeeded) {
      defragmentationNs.record(tookNs);
    }
  }

  public boolean isDefragmenting() {
    return defragmentations.get() > 0;
  }

  /** Records that a client has been sent a whole snapshot, which was up to date at this time. */
  public void recordBackup(long unixSeconds) {
    lastBackupUnixSeconds = unixSeconds;
  }

  /** The time of the last backup that was up to date; 0 if there has been none since the start. */
  public long lastBackupUnixSeconds() {
    return lastBackupUnixSeconds;
  }
}
