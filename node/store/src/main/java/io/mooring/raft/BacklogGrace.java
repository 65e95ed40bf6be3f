package io.mooring.raft;

/**
 * Lets a follower accept writes for a while although its apply backlog exceeds the limit. After a
 * pause, such as a full collection, it receives everything that the others have committed in the
 * meantime. That is not overload, and a short wait serves its clients better than an error. A
 * leader gets no grace period, because nothing is committed while it pauses.
 */
final class BacklogGrace {

  private final long maxApplyGap;
  private final long graceNs;

  /** Whether the backlog has exceeded the limit, and has not halved since. */
  private boolean backlogged;

  private long backloggedSinceNs;
  private volatile boolean active;

  BacklogGrace(DriverConfig config) {
    maxApplyGap = config.maxApplyGap();
    // A backlog that lasts longer would let the accepted writes time out.
    graceNs = config.requestTimeoutNs() / 2;
  }

  /** Takes the present gap, before clients can see it. Raft loop. */
  void update(long applyGap, boolean follower, long nowNs) {
    if (!backlogged) {
      backloggedSinceNs = nowNs;
    }
    // A member that stays near the limit is overloaded, and gets no second grace.
    backlogged = applyGap > (backlogged ? maxApplyGap / 2 : maxApplyGap);
    active = follower && (!backlogged || nowNs - backloggedSinceNs < graceNs);
  }

  /** Whether writes are accepted whatever the gap is. Any thread. */
  boolean isActive() {
    return active;
  }
}
