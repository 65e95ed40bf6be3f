package io.mooring.raft;

/**
 * Lets a follower accept writes for a while although it lags. After a pause, such as a full
 * collection, it receives at once all that the others have committed meanwhile. That is no
 * overload, and its clients are better served by a short wait than by a refusal. A leader gets no
 * grace: nothing is committed while it pauses.
 */
final class LagGrace {

  private final long maxApplyGap;
  private final long graceNs;

  /** Whether a lag has begun, and the member has not caught up since. */
  private boolean lagging;

  private long laggingSinceNs;
  private volatile boolean active;

  LagGrace(DriverConfig config) {
    maxApplyGap = config.maxApplyGap();
    // A lag that lasts longer would let the accepted writes time out.
    graceNs = config.requestTimeoutNs() / 2;
  }

  /** Takes the present gap, before clients can see it. Raft loop. */
  void update(long applyGap, boolean follower, long nowNs) {
    if (!lagging) {
      laggingSinceNs = nowNs;
    }
    // A member that stays near the limit is overloaded, and gets no second grace.
    lagging = applyGap > (lagging ? maxApplyGap / 2 : maxApplyGap);
    active = follower && (!lagging || nowNs - laggingSinceNs < graceNs);
  }

  /** Whether writes are accepted whatever the gap is. Any thread. */
  boolean isActive() {
    return active;
  }
}
