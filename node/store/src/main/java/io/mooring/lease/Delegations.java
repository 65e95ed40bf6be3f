package io.mooring.lease;

import io.mooring.api.internalpb.DelegateReport;
import io.mooring.eventloop.Clock;
import it.unimi.dsi.fastutil.ints.IntArrayList;
import it.unimi.dsi.fastutil.longs.LongOpenHashSet;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * The leader's record of the leases that each {@link LeaseDelegate} may renew. Such a lease does
 * not expire until the delegate releases it, or has been unresponsive for one window and one TTL. A
 * lease can have several delegates, because clients move between members.
 *
 * <p>Owned by {@link Lessor}, and confined to its event loop.
 */
final class Delegations {

  /** The reports of one delegate. A delegate that restarts opens a new session. */
  private static final class Session {
    final long id;
    final LongOpenHashSet leaseIds = new LongOpenHashSet();
    long sequence;
    long lastReportNs;

    Session(long id) {
      this.id = id;
    }
  }

  private final Clock clock;
  private final DeadlineQueue queue;
  private final ExpiryGuard guard;
  private final LeaseMeter meter;

  /** After this time without a report, a session delays no lease, whatever its TTL. */
  private final long sessionTimeoutNs;

  private final List<Session> sessions = new ArrayList<>();
  private long lastSessionId;

  Delegations(
      Clock clock, LeaseTiming timing, DeadlineQueue queue, ExpiryGuard guard, LeaseMeter meter) {
    this.clock = clock;
    this.queue = queue;
    this.guard = guard;
    this.meter = meter;
    this.sessionTimeoutNs =
        LeaseTiming.MAX_DELEGATION_WINDOW_NS
            + TimeUnit.SECONDS.toNanos(timing.minCheckpointTtlSeconds());
  }

  /** Forgets all sessions, because the term has ended. */
  void clear() {
    sessions.clear();
  }

  /** Forgets the sessions that can no longer delay any lease. */
  void removeTimedOut(long nowNs) {
    sessions.removeIf(session -> nowNs - session.lastReportNs > sessionTimeoutNs);
  }

  /** Processes a report of this term, and returns its session's ID, or 0 if that has timed out. */
  long onReport(long processId, DelegateReport report) {
    long nowNs = clock.nowNs();
    long id = report.getSession();
    if (id == 0) {
      id = ++lastSessionId;
      sessions.add(new Session(id));
    }
    for (Session session : sessions) {
      if (session.id == id) {
        // A delayed copy of an earlier report could release a lease that was claimed again since.
        // Nor is a repetition a sign of life: a delegate that receives no acknowledgments repeats
        // one report forever, and never sends its releases.
        if (report.getSequence() > session.sequence) {
          session.sequence = report.getSequence();
          session.lastReportNs = nowNs;
          extendRenewed(processId, report, nowNs);
          updateClaims(session, report);
        }
        return id;
      }
    }
    return 0;
  }

  private void extendRenewed(long processId, DelegateReport report, long nowNs) {
    IntArrayList extended = new IntArrayList(report.getRenewedCount());
    for (int i = 0; i < Math.min(report.getRenewedCount(), report.getAgeMsCount()); i++) {
      int slot = queue.find(report.getRenewed(i));
      if (slot == DeadlineQueue.NOT_FOUND || queue.hasFlag(slot, Lessor.REVOKING)) {
        continue;
      }
      // The time in transit is unknown, so it counts in the lease's favor.
      long renewedNs = nowNs - TimeUnit.MILLISECONDS.toNanos(report.getAgeMs(i));
      long deadlineNs = renewedNs + Lessor.secondsToNanos(queue.ttlSeconds(slot));
      if (deadlineNs - queue.deadlineNs(slot) > 0) {
        guard.onReportedRenewal(slot, renewedNs, nowNs);
        queue.setFlag(slot, Lessor.RENEWED, true);
        queue.setFlag(slot, Lessor.INHERITED, false);
        queue.extend(slot, deadlineNs);
        queue.ensureDueBy(slot, guard.nextCheckNs(slot));
        extended.add(slot);
      } else {
        // The later deadline may be compensation for a pause, which further pauses can shorten.
        queue.extend(slot, queue.deadlineNs(slot));
      }
    }
    guard.onRenewedThrough(processId, extended.toIntArray());
    meter.renewed.add(report.getRenewals());
  }

  private void updateClaims(Session session, DelegateReport report) {
    for (int i = 0; i < report.getReleasedCount(); i++) {
      session.leaseIds.remove(report.getReleased(i));
      int slot = queue.find(report.getReleased(i));
      if (slot != DeadlineQueue.NOT_FOUND && !queue.hasFlag(slot, Lessor.REVOKING)) {
        queue.ensureDueBy(slot, queue.deadlineNs(slot));
      }
    }
    for (int i = 0; i < report.getClaimedCount(); i++) {
      session.leaseIds.add(report.getClaimed(i));
    }
  }

  /**
   * Returns a lease's deadline, or the later one that it would have if a delegate renewed it at the
   * last moment of its window.
   */
  long latestDeadlineNs(int slot) {
    long latestNs = queue.deadlineNs(slot);
    for (Session session : sessions) {
      if (session.leaseIds.contains(queue.id(slot))) {
        long windowEndNs = session.lastReportNs + LeaseTiming.MAX_DELEGATION_WINDOW_NS;
        long deadlineNs = windowEndNs + Lessor.secondsToNanos(queue.ttlSeconds(slot));
        latestNs = deadlineNs - latestNs > 0 ? deadlineNs : latestNs;
      }
    }
    return latestNs;
  }
}
