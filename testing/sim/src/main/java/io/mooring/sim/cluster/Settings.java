package io.mooring.sim.cluster;

import io.mooring.simulated.ConfigBuilder;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/**
 * The settings of one run: its small limits and the kinds of faults that it injects. Each seed
 * enables only some kinds, because one can mask another.
 *
 * @param voters the initial number of members
 * @param replicas the number of read replicas
 * @param segmentBytes the size of a Raft log segment
 * @param retainedBytes the total size of the applied entries that a leader keeps for lagging
 *     members
 * @param retainedEntries the number of entries that stay in the Raft log after the engine has made
 *     them durable
 * @param syncNs the approximate interval between engine syncs
 * @param diskNs the maximum duration of a task on the log thread
 * @param loadingNs the maximum time to load a received Raft snapshot; up to 25 election timeouts
 * @param delayNs the maximum message delay
 * @param lossPercent the percentage of messages that are lost
 * @param doublePercent the percentage of messages that are delivered twice
 * @param reorders whether messages on one link may be reordered
 * @param driftPpm the maximum clock drift of a member, in parts per million
 * @param linksKnow whether members notice when a link, or the process at its other end, is down
 * @param crashes whether members crash, sometimes all at the same time
 * @param fileCrashes whether members also crash during disk operations, and Raft log syncs and
 *     engine writes fail
 * @param partitions whether links between members are cut, or drop all messages of one kind
 * @param pauses whether members or their individual event loops pause
 * @param hangs whether the Raft log's disk or the engine's disk sometimes hangs for a while
 * @param slowDisks whether the Raft log's disk is sometimes slow
 * @param fullDisks whether the Raft log's disk sometimes fills up for a while
 * @param engine the storage engine of all members; null if each picks one at random
 * @param encodes whether messages between members are encoded and decoded
 * @param membership whether members are added, promoted and removed
 * @param compactions whether clients compact the store
 * @param guard which leases the expiry guard counts on all members
 * @param switches the other optional features
 */
record Settings(
    int voters,
    int replicas,
    long segmentBytes,
    long retainedBytes,
    long retainedEntries,
    long syncNs,
    long diskNs,
    long loadingNs,
    long delayNs,
    int lossPercent,
    int doublePercent,
    boolean reorders,
    long driftPpm,
    boolean linksKnow,
    boolean crashes,
    boolean fileCrashes,
    boolean partitions,
    boolean pauses,
    boolean hangs,
    boolean slowDisks,
    boolean fullDisks,
    @Nullable EngineKind engine,
    boolean encodes,
    boolean membership,
    boolean compactions,
    Guard guard,
    Switches switches) {

  /** The expiry guard's modes. */
  enum Guard {
    OFF,
    ALL_LEASES,
    PREFIXES
  }

  static final long MS = 1_000_000;
  static final long SECOND = 1_000 * MS;

  /** The possible values of {@link #engine}. */
  private static final List<@Nullable EngineKind> ENGINES =
      Arrays.asList(
          EngineKind.MEMORY, EngineKind.MEMORY, EngineKind.LMDB, EngineKind.ROCKSDB, null);

  /**
   * Returns how much of the Raft log a leader retains for other members; 0 if they always need a
   * Raft snapshot.
   */
  long maxRetainedLogBytes() {
    return retainedBytes < 5_000 ? 0 : 30 * retainedBytes;
  }

  Settings withReplicas(int count) {
    return ConfigBuilder.from(this).with(Settings::replicas, count).build();
  }

  /** Returns settings without faults. */
  static Settings withoutFaults() {
    return withoutFaults(Guard.OFF);
  }

  /** Returns settings without faults, with the given expiry guard. */
  static Settings withoutFaults(Guard guard) {
    return withoutFaults(1 << 20, guard, Switches.OFF);
  }

  /** Returns settings without faults, with the given {@code retainedBytes}. */
  static Settings withoutFaults(long retainedBytes) {
    return withoutFaults(retainedBytes, Guard.OFF, Switches.OFF);
  }

  /** Returns settings without faults, with the given switches. */
  static Settings withoutFaults(Switches switches) {
    return withoutFaults(1 << 20, Guard.OFF, switches);
  }

  private static Settings withoutFaults(long retainedBytes, Guard guard, Switches switches) {
    return new Settings(
        3,
        0,
        1 << 20,
        retainedBytes,
        5_000,
        60 * SECOND,
        0,
        0,
        MS,
        0,
        0,
        false,
        0,
        true,
        false,
        false,
        false,
        false,
        false,
        false,
        false,
        EngineKind.MEMORY,
        true,
        false,
        false,
        guard,
        switches);
  }

  /**
   * Returns random settings with some kinds of faults.
   *
   * @param engine the storage engine of all members, or null for a random choice
   */
  static Settings random(SplittableRandom random, @Nullable EngineKind engine) {
    EngineKind chosen = ENGINES.get(random.nextInt(ENGINES.size()));
    boolean noisy = random.nextInt(3) > 0;
    long[] drifts = {0, 1_000, 50_000};
    Guard[] guards = {Guard.OFF, Guard.OFF, Guard.OFF, Guard.ALL_LEASES, Guard.PREFIXES};
    return new Settings(
        random.nextInt(4) == 0 ? 5 : 3,
        0,
        4_096 << random.nextInt(6),
        200L << random.nextInt(8),
        random.nextInt(50),
        SECOND + random.nextLong(10 * SECOND),
        random.nextBoolean() ? 0 : MS << random.nextInt(8),
        new long[] {0, 0, 5 * SECOND, 25 * SECOND}[random.nextInt(4)],
        MS << random.nextInt(6),
        noisy ? random.nextInt(10) : 0,
        noisy ? random.nextInt(10) : 0,
        random.nextInt(3) == 0,
        drifts[random.nextInt(3)],
        random.nextBoolean(),
        random.nextInt(4) > 0,
        random.nextBoolean(),
        random.nextInt(4) > 0,
        random.nextInt(3) > 0,
        random.nextInt(3) > 0,
        random.nextInt(3) == 0,
        random.nextInt(3) == 0,
        engine == null ? chosen : engine,
        random.nextBoolean(),
        random.nextInt(3) == 0,
        random.nextInt(3) > 0,
        guards[random.nextInt(guards.length)],
        Switches.random(random));
  }

  /**
   * Returns whether the run injects any faults, not counting {@link #fileCrashes} and duplicated or
   * reordered messages.
   */
  boolean hasFaults() {
    return crashes || partitions || pauses || hangs || slowDisks || fullDisks || lossPercent > 0;
  }
}
