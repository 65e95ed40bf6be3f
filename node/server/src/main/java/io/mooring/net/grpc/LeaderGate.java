package io.mooring.net.grpc;

import io.mooring.eventloop.CoalescingTask;
import io.mooring.eventloop.Loop;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Delays new calls that require a leader while an election is in progress.
 *
 * <p>A follower considers the leader lost as soon as the connection to it breaks. At the same
 * moment, the dead leader's clients reconnect to the followers. Those clients treat "no leader" as
 * fatal and close their watches. An etcd follower takes an election timeout to notice the loss, so
 * this gate rejects calls only once there has been no leader for that long.
 *
 * <p>Each client event loop has its own instance, confined to that loop.
 */
public final class LeaderGate {

  static final long CHECK_INTERVAL_NS = TimeUnit.MILLISECONDS.toNanos(10);

  private final CoalescingTask nextCheck;
  private final LongSupplier leaderlessNs;
  private final long electionTimeoutNs;

  /** In arrival order. Bounded by the connection and stream limits. */
  private final Set<Waiter> waiters = new LinkedHashSet<>();

  /** A call that is waiting for a leader. */
  interface Waiter {
    /** Called once, when a leader is known or there has been none for an election timeout. */
    void onReleased(boolean hasLeader);
  }

  /**
   * Creates the gate for one event loop.
   *
   * @param leaderlessNs how long this member has been without a leader, or 0 if it has one; must
   *     not block
   */
  public LeaderGate(Loop loop, LongSupplier leaderlessNs, long electionTimeoutNs) {
    this.nextCheck = CoalescingTask.after(loop, CHECK_INTERVAL_NS, this::check);
    this.leaderlessNs = leaderlessNs;
    this.electionTimeoutNs = electionTimeoutNs;
  }

  boolean hasLeader() {
    return leaderlessNs.getAsLong() == 0;
  }

  /**
   * Delays a call. If there has already been no leader for an election timeout, releases the call
   * before returning.
   */
  void awaitLeader(Waiter waiter) {
    waiters.add(waiter);
    check();
  }

  /** Removes a call that closed while it was waiting. */
  void cancel(Waiter waiter) {
    waiters.remove(waiter);
  }

  private void check() {
    long withoutLeaderNs = leaderlessNs.getAsLong();
    if (withoutLeaderNs == 0 || withoutLeaderNs >= electionTimeoutNs) {
      for (Waiter waiter : List.copyOf(waiters)) {
        if (waiters.remove(waiter)) {
          waiter.onReleased(withoutLeaderNs == 0);
        }
      }
    } else if (!waiters.isEmpty()) {
      nextCheck.schedule();
    }
  }
}
