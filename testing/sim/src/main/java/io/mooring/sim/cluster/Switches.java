package io.mooring.sim.cluster;

import java.util.SplittableRandom;

/**
 * The safeguards and operations that only some runs enable, because each can mask other bugs. A
 * full store rejects the writes that would expose them, and a compaction cancels watchers.
 *
 * @param quotaBytes each member's quota; 0 for none
 * @param retentionNs the age at which the leader compacts history; 0 for never
 * @param compactionBySpace whether the leader compacts history that does not fit
 * @param cleanRestarts whether the operator restarts members gracefully
 * @param exitOnRemoval whether a member exits when it detects its own removal
 * @param mixedReleases whether half of the processes behave like the {@link PreviousRelease}
 */
record Switches(
    long quotaBytes,
    long retentionNs,
    boolean compactionBySpace,
    boolean cleanRestarts,
    boolean exitOnRemoval,
    boolean mixedReleases) {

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
        random.nextInt(6) == 0);
  }
}
