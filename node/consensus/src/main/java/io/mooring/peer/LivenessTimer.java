package io.mooring.peer;

/**
 * Detects that another member has stopped responding. The timer counts intervals of this member's
 * loop and reads no clock: after a long pause of this process, the responses of the others still
 * wait in the sockets, and a clock would expire before the loop reads them. Confined to its loop.
 */
final class LivenessTimer {

  private final long maxIntervals;
  private long missedIntervals;

  /**
   * Starts the timer.
   *
   * @param timeoutNs silence after which it expires
   * @param intervalNs time between two calls of {@link #tick}
   */
  LivenessTimer(long timeoutNs, long intervalNs) {
    this.maxIntervals = Math.max(1, timeoutNs / intervalNs);
  }

  /** Starts again, because something has arrived from the other member. */
  void reset() {
    missedIntervals = 0;
  }

  /** Intervals since the last {@link #reset}. */
  long missedIntervals() {
    return missedIntervals;
  }

  /**
   * Counts one interval; to be called once in each.
   *
   * @return whether the timer has expired
   */
  boolean tick() {
    missedIntervals++;
    return missedIntervals > maxIntervals;
  }
}
