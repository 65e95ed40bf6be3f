package io.mooring.sim.cluster;

import java.util.SplittableRandom;

/**
 * The protections and operations that only some runs have. Each can hide a bug elsewhere: a full
 * store refuses the writes that would show it, and a compaction ends the watchers.
 *
 * @param quotaBytes of each member; 0 for none
 * @param retentionNs the age at which the leader compacts history; 0 for never
 * @param compactionBySpace whether the leader drops history that does not fit
 * @param cleanRestarts whether the operator stops members, and starts them again
 * @param exitOnRemoval whether a member stops when it finds itself removed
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

  /** The history of a run reaches such a quota within seconds. */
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
