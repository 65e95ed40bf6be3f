package io.mooring.snapshot;

import io.mooring.base.Histogram;
import java.util.concurrent.TimeUnit;

/** Timings of received Raft snapshots, for metrics. Any thread may read it. */
public final class InstallMeter {

  private static final long FIRST_SYNC_BOUND_NS = TimeUnit.MILLISECONDS.toNanos(1);
  private static final int SYNC_BOUNDS = 14;
  private static final long FIRST_SAVE_BOUND_NS = TimeUnit.MILLISECONDS.toNanos(100);
  private static final int SAVE_BOUNDS = 10;

  /** Durations of the fsync after a snapshot's last chunk. */
  public final Histogram syncsNs = Histogram.doubling(FIRST_SYNC_BOUND_NS, SYNC_BOUNDS);

  /** Durations from the first chunk of a snapshot until it was durable. */
  public final Histogram savesNs = Histogram.doubling(FIRST_SAVE_BOUND_NS, SAVE_BOUNDS);

  /** Written on the transfer loop. */
  private volatile boolean installing;

  InstallMeter() {}

  void installing(boolean value) {
    installing = value;
  }

  /** Returns whether a complete snapshot is being installed. */
  public boolean isInstalling() {
    return installing;
  }
}
