package io.mooring.raft;

import io.mooring.base.Limits;
import java.util.concurrent.TimeUnit;

/**
 * Decides what a member rejects while it has no leader or lags behind it, for all APIs. {@link
 * LagDetector} defines lag. Any thread.
 *
 * <p>To readers, a lagging member has no leader, because it would tell them too late that they have
 * lost a lock. Writes and renewals are decided by the leader, so they continue while there is one.
 */
public final class Availability {

  /** Longer than an election, so a member that has no leader for this long is partitioned. */
  private static final long LEADERLESS_NS = TimeUnit.SECONDS.toNanos(Limits.LEADERLESS_SECONDS);

  private Availability() {}

  /** Returns the leader to report to readers: 0 while the member has none, or lags. */
  public static long leaderIdForReads(Consensus member) {
    return member.lagNs() > 0 ? 0 : member.status().leaderId();
  }

  /** Returns for how long the member has had no leader, or by how much it lags; otherwise 0. */
  public static long leaderlessForReadsNs(Consensus member) {
    return Math.max(member.leaderlessNs(), member.lagNs());
  }

  /** Returns whether to reject a new watch that requires a leader, although there may be one. */
  public static boolean rejectsWatches(Consensus member) {
    return member.lagNs() > 0;
  }

  /** Returns whether readers that rely on a current state must use another member. */
  public static boolean rejectsReads(Consensus member) {
    return leaderlessForReadsNs(member) >= LEADERLESS_NS;
  }

  /** Returns whether registrations and heartbeats must use another member. */
  public static boolean rejectsWrites(Consensus member) {
    return member.leaderlessNs() >= LEADERLESS_NS;
  }
}
