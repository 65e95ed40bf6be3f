package io.mooring.raft;

/**
 * Lets a follower keep accepting writes for a while after its apply backlog exceeds the limit.
 * After a pause, such as a full garbage collection, a follower receives everything that the others
 * committed in the meantime. That is not overload, and a short wait serves its clients better than
 * an error. A leader gets no grace period, because nothing is committed while it is paused.
 */
final class BacklogGrace {

  private final long maxApplyGap;
  private final long graceNs;

  /** Whether the backlog has exceeded the limit, and has not since fallen to half of it. */
  private boolean backlogged;

  private long backloggedSinceNs;
  private volatile boolean active;

  BacklogGrace(DriverConfig config) {
    maxApplyGap = config.maxApplyGap();
    // If the backlog lasted any longer, the accepted writes would time out.
    graceNs = config.requestTimeoutNs() / 2;
  }

  /**
   * Records the current apply gap. Called on the Raft event loop before the gap becomes visible to
   * clients.
   */
  void update(long applyGap, boolean follower, long nowNs) {
    if (!backlogged) {
      backloggedSinceNs = nowNs;
    }
    // A member that stays near the limit is overloaded, and gets no second grace period.
    backlogged = applyGap > (backlogged ? maxApplyGap / 2 : maxApplyGap);
    active = follower && (!backlogged || nowNs - backloggedSinceNs < graceNs);
  }

  /** Whether writes are accepted regardless of the apply gap. Any thread. */
  boolean isActive() {
    return active;
  }
}
