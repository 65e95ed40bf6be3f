package io.mooring.peer;

/**
 * Detects that a peer has become unresponsive. The timer counts ticks of this member's event loop
 * instead of reading a clock. After a long process pause, the peers' responses are still waiting in
 * the sockets, and a clock-based timeout would expire before the event loop reads them. Confined to
 * one event loop.
 */
final class LivenessTimer {

  private final long maxIntervals;
  private long missedIntervals;

  /**
   * Starts the timer.
   *
   * @param timeoutNs how long the timer runs without a reset before it expires
   * @param intervalNs the interval between calls to {@link #tick}
   */
  LivenessTimer(long timeoutNs, long intervalNs) {
    this.maxIntervals = Math.max(1, timeoutNs / intervalNs);
  }

  /** Restarts the timer. Called when something arrives from the peer. */
  void reset() {
    missedIntervals = 0;
  }

  /** Intervals since the last {@link #reset}. */
  long missedIntervals() {
    return missedIntervals;
  }

  /**
   * Counts one interval. Must be called once per interval.
   *
   * @return whether the timer has expired
   */
  boolean tick() {
    missedIntervals++;
    return missedIntervals > maxIntervals;
  }
}
