package io.mooring.client.internal;

import java.lang.System.Logger.Level;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Logs one warning when the whole cluster becomes unavailable, and one line when it recovers. An
 * election or the loss of a single member is over within the grace period, so it is not logged.
 * Confined to the event loop.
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

  /** Records that a member is unreachable or is not serving requests. */
  void onFailure(long nowNs, Supplier<String> cause) {
    if (state == State.SERVED) {
      state = State.FAILING;
      firstFailureNs = nowNs;
    } else if (state == State.FAILING && nowNs - firstFailureNs >= graceNs) {
      state = State.REPORTED;
      LOG.log(Level.WARNING, "Mooring is unavailable; retrying: " + cause.get());
    }
  }

  /** Records that a member has served a call that needs a leader. */
  void onServed(long nowNs, Endpoint member) {
    if (state == State.REPORTED) {
      long seconds = TimeUnit.NANOSECONDS.toSeconds(nowNs - firstFailureNs);
      LOG.log(Level.INFO, "Mooring is available again at " + member + ", after " + seconds + " s");
    }
    state = State.SERVED;
  }

  /** Returns whether an outage has been logged and is still ongoing. */
  boolean isReported() {
    return state == State.REPORTED;
  }
}
