package io.mooring.net.grpc;

import io.mooring.eventloop.CoalescingTask;
import io.mooring.eventloop.Loop;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Holds new calls that require a leader while an election is under way.
 *
 * <p>Followers drop a dead leader as soon as its connections break, which is also when its clients
 * reconnect to them. Those clients treat "no leader" as final and end their watches. A follower of
 * etcd needs an election timeout to notice the loss, so no call is refused earlier than that here.
 *
 * <p>One for each client loop, and confined to it.
 */
public final class LeaderGate {

  static final long CHECK_NS = TimeUnit.MILLISECONDS.toNanos(10);

  private final CoalescingTask nextCheck;
  private final LongSupplier leaderlessNs;
  private final long electionTimeoutNs;

  /** In the order of arrival. Bounded by the limits on connections and streams. */
  private final Set<Waiter> waiters = new LinkedHashSet<>();

  /** A call that is held. */
  interface Waiter {
    /** Called once, when there is a leader or there has been none for an election timeout. */
    void released(boolean hasLeader);
  }

  /**
   * Creates the gate of a loop.
   *
   * @param leaderlessNs for how long this member has known no leader, 0 while it knows one; must
   *     not block
   */
  public LeaderGate(Loop loop, LongSupplier leaderlessNs, long electionTimeoutNs) {
    this.nextCheck = CoalescingTask.after(loop, CHECK_NS, this::check);
    this.leaderlessNs = leaderlessNs;
    this.electionTimeoutNs = electionTimeoutNs;
  }

  boolean hasLeader() {
    return leaderlessNs.getAsLong() == 0;
  }

  /** Holds a call. Releases it before this returns if the leader has been missing for long. */
  void hold(Waiter waiter) {
    waiters.add(waiter);
    check();
  }

  /** Forgets a call that has closed while it was held. */
  void cancel(Waiter waiter) {
    waiters.remove(waiter);
  }

  private void check() {
    long missingNs = leaderlessNs.getAsLong();
    if (missingNs == 0 || missingNs >= electionTimeoutNs) {
      for (Waiter waiter : List.copyOf(waiters)) {
        if (waiters.remove(waiter)) {
          waiter.released(missingNs == 0);
        }
      }
    } else if (!waiters.isEmpty()) {
      nextCheck.schedule();
    }
  }
}
