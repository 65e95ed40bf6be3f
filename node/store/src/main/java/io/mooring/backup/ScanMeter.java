package io.mooring.backup;

import io.mooring.base.Histogram;
import java.util.concurrent.atomic.AtomicInteger;

/** Records the durations of completed full-store scans, in nanoseconds. Thread-safe. */
public final class ScanMeter {

  private static final long FIRST_BOUND_NS = 10_000_000;

  /** Durations of HashKV computations. */
  public final Histogram keyHashNs = Histogram.doubling(FIRST_BOUND_NS, 15);

  /** Durations of Hash computations. */
  public final Histogram databaseHashNs = Histogram.doubling(FIRST_BOUND_NS, 15);

  /** Durations of completed backups, from the call to the last message. */
  public final Histogram backupNs = Histogram.doubling(FIRST_BOUND_NS, 17);

  /** Durations of successful defragmentations. */
  public final Histogram defragmentationNs = Histogram.doubling(10 * FIRST_BOUND_NS, 13);

  private final AtomicInteger defragmentations = new AtomicInteger();

  private volatile long lastBackupUnixSeconds;

  void recordDefragmentationStart() {
    defragmentations.incrementAndGet();
  }

  void recordDefragmentationEnd(long tookNs, boolean succeeded) {
    defragmentations.decrementAndGet();
    if (succeeded) {
      defragmentationNs.record(tookNs);
    }
  }

  public boolean isDefragmenting() {
    return defragmentations.get() > 0;
  }

  /**
   * Records that a client has been sent a complete backup, which was up to date at the given time.
   */
  public void recordBackup(long unixSeconds) {
    lastBackupUnixSeconds = unixSeconds;
  }

  /** Returns the time of the last up-to-date backup, or 0 if there has been none since startup. */
  public long lastBackupUnixSeconds() {
    return lastBackupUnixSeconds;
  }
}
