package io.mooring.background;

import io.mooring.api.storage.PinRegistry;
import io.mooring.eventloop.Loop;
import io.mooring.eventloop.Periodic;

/**
 * Breaks pins that have expired, so that a slow or lost reader holds back the removal of old
 * revisions only for a limited time. Runs on the background loop of every member.
 */
public final class PinExpiry {

  /** Interval between checks, and so the longest time for which an expired pin survives. */
  static final long CHECK_INTERVAL_NS = 1_000_000_000;

  private final Periodic timer;

  /** Prepares the check; nothing runs before {@link #start}. */
  public PinExpiry(Loop loop, PinRegistry pins) {
    this.timer = new Periodic(loop, CHECK_INTERVAL_NS, () -> pins.expire(loop.nowNs()));
  }

  /** Starts the check. Any thread. */
  public void start() {
    timer.start();
  }

  /** Stops the check. Any thread. */
  public void stop() {
    timer.stop();
  }
}
