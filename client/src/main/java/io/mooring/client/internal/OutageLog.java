package io.mooring.client.internal;

import java.lang.System.Logger.Level;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Logs one warning when the whole cluster stops serving, and one line when it serves again. The
 * loss of a single member or an election is over within the grace period. On the event loop.
 */
final class OutageLog {

  private static final System.Logger LOG = System.getLogger(OutageLog.class.getName());

  private enum State {
    SERVED,
    FAILING,
    REPORTED
  }

  private final long graceNs;
  private State state = State.SERVED;
  private long firstFailureNs;

  OutageLog(long graceNs) {
    this.graceNs = graceNs;
  }

  /** Notes that a member cannot be reached, or does not serve. */
  void onFailure(long nowNs, Supplier<String> cause) {
    if (state == State.SERVED) {
      state = State.FAILING;
      firstFailureNs = nowNs;
    } else if (state == State.FAILING && nowNs - firstFailureNs >= graceNs) {
      state = State.REPORTED;
      LOG.log(Level.WARNING, "Mooring is unavailable; retrying: " + cause.get());
    }
  }

  /** Notes that a member has served a call that needs a leader. */
  void onServed(long nowNs, Endpoint member) {
    if (state == State.REPORTED) {
      long seconds = TimeUnit.NANOSECONDS.toSeconds(nowNs - firstFailureNs);
      LOG.log(Level.INFO, "Mooring is available again at " + member + ", after " + seconds + " s");
    }
    state = State.SERVED;
  }

  /** Whether the last line in the log is the warning. */
  boolean isReported() {
    return state == State.REPORTED;
  }
}
