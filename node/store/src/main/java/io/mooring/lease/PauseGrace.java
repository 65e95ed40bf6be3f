package io.mooring.lease;

import java.util.concurrent.TimeUnit;

/**
 * The time that leases get after the leader's process has stood still, because renewals that came
 * in time may still be in its sockets. A lease gets back what the pause took from it, but only as
 * far as a renewal needs to arrive: a deadline that is further away stays.
 *
 * @param pauseNs length of the last pause; 0 if there was none
 * @param earlierNs length of the pause before, if that one's grace was interrupted. Older pauses do
 *     not count, so leases end even if the process stands still again and again.
 * @param resumedNs when the last pause ended
 * @param maxNs no deadline moves further than this after {@code resumedNs}
 */
record PauseGrace(long pauseNs, long earlierNs, long resumedNs, long maxNs) {

  static final PauseGrace NONE = new PauseGrace(0, 0, 0, 0);

  /** Returns the grace after another pause, which has ended now. */
  PauseGrace after(long nextPauseNs, long nowNs, long nextMaxNs) {
    boolean interrupted = nowNs - nextPauseNs - resumedNs < maxNs;
    return new PauseGrace(nextPauseNs, interrupted ? pauseNs : 0, nowNs, nextMaxNs);
  }

  /** Returns a deadline with the grace. A deadline that was set after the pause stays. */
  long extend(long deadlineNs, long ttlSeconds) {
    if (pauseNs == 0) {
      return deadlineNs;
    }
    long latestNs = resumedNs + Math.min(maxNs, TimeUnit.SECONDS.toNanos(ttlSeconds));
    return deadlineNs + Math.max(0, Math.min(earlierNs + pauseNs, latestNs - deadlineNs));
  }
}
