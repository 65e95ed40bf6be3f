package io.mooring.snapshot;

import io.mooring.base.Histogram;
import java.util.concurrent.TimeUnit;

/** Timings of received Raft snapshots, for metrics. Any thread may read it. */
public final class InstallMeter {

  private static final long FIRST_FSYNC_BUCKET_NS = TimeUnit.MILLISECONDS.toNanos(1);
  private static final int FSYNC_BUCKET_COUNT = 14;
  private static final long FIRST_SAVE_BUCKET_NS = TimeUnit.MILLISECONDS.toNanos(100);
  private static final int SAVE_BUCKET_COUNT = 10;

  /** Durations of the fsync after a snapshot's last chunk. */
  public final Histogram syncsNs = Histogram.doubling(FIRST_FSYNC_BUCKET_NS, FSYNC_BUCKET_COUNT);

  /** Durations from the first chunk of a snapshot until it was durable. */
  public final Histogram savesNs = Histogram.doubling(FIRST_SAVE_BUCKET_NS, SAVE_BUCKET_COUNT);

  /** Written on the transfer loop. */
  private volatile boolean installing;

  InstallMeter() {}

  void setInstalling(boolean value) {
    installing = value;
  }

  /** Returns whether a complete snapshot is being installed. */
  public boolean isInstalling() {
    return installing;
  }
}
