package io.mooring.raft;

import io.mooring.base.Limits;
import java.util.concurrent.TimeUnit;

/**
 * Decides, for all APIs, what a member rejects while it has no leader or lags behind it. {@link
 * LagDetector} defines lag. Any thread.
 *
 * <p>For readers, a lagging member counts as having no leader, because it would tell them too late
 * that they have lost a lock. Writes and renewals are decided by the leader, so they continue as
 * long as there is one.
 */
public final class Availability {

  /** Longer than an election, so a member that has no leader for this long is partitioned. */
  private static final long LEADERLESS_THRESHOLD_NS =
      TimeUnit.SECONDS.toNanos(Limits.LEADERLESS_SECONDS);

  private Availability() {}

  /**
   * Returns the leader ID to report to readers, which is 0 while the member has no leader or is
   * lagging.
   */
  public static long leaderIdForReads(Consensus member) {
    return member.lagNs() > 0 ? 0 : member.status().leaderId();
  }

  /** Returns how long the member has had no leader, or how far it lags, or 0 if neither applies. */
  public static long leaderlessForReadsNs(Consensus member) {
    return Math.max(member.leaderlessNs(), member.lagNs());
  }

  /**
   * Returns whether to reject a new watch that requires a leader, even though a leader may be
   * known.
   */
  public static boolean rejectsWatches(Consensus member) {
    return member.lagNs() > 0;
  }

  /** Returns whether readers that rely on a current state must use another member. */
  public static boolean rejectsReads(Consensus member) {
    return leaderlessForReadsNs(member) >= LEADERLESS_THRESHOLD_NS;
  }

  /** Returns whether registrations and heartbeats must use another member. */
  public static boolean rejectsWrites(Consensus member) {
    return member.leaderlessNs() >= LEADERLESS_THRESHOLD_NS;
  }
}
