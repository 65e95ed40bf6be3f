package io.mooring.sim.cluster;

import java.util.SplittableRandom;

/**
 * The safeguards and operations that only some runs enable, because each can mask other bugs. A
 * full store rejects the writes that would expose them, and a compaction cancels watchers.
 *
 * <p>Space alarms and disk checks always run. The other features are distributed over the seeds as
 * follows:
 *
 * <ul>
 *   <li>One in three seeds has a quota of 16 to 64 KiB, which the history soon fills. Three in four
 *       of those enable space-based compaction.
 *   <li>One in four seeds compacts history older than 1 to 5 s.
 *   <li>One in four seeds restarts members gracefully during the faults. A leader transfers
 *       leadership first.
 *   <li>In half of the seeds, a removed member exits, and is restarted until it is deleted.
 * </ul>
 *
 * @param quotaBytes each member's quota; 0 for none
 * @param retentionNs the age at which the leader compacts history; 0 for never
 * @param compactionBySpace whether the leader compacts history that does not fit
 * @param cleanRestarts whether the operator restarts members gracefully
 * @param exitOnRemoval whether a member exits when it detects its own removal
 * @param keepsLeader whether the operator skips its random leadership transfers; set only by tests
 */
record Switches(
    long quotaBytes,
    long retentionNs,
    boolean compactionBySpace,
    boolean cleanRestarts,
    boolean exitOnRemoval,
    boolean keepsLeader) {

  static final Switches OFF = new Switches(0, 0, false, false, false, false);

  /** Small enough for a run's history to fill it within seconds. */
  static final long MIN_QUOTA_BYTES = 16 << 10;

  static Switches random(SplittableRandom random) {
    boolean hasQuota = random.nextInt(3) == 0;
    return new Switches(
        hasQuota ? MIN_QUOTA_BYTES << random.nextInt(3) : 0,
        random.nextInt(4) == 0 ? (1 + random.nextInt(5)) * Settings.SECOND : 0,
        hasQuota && random.nextInt(4) > 0,
        random.nextInt(4) == 0,
        random.nextBoolean(),
        false);
  }
}
