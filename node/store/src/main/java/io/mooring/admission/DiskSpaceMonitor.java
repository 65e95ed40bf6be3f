package io.mooring.admission;

import io.mooring.api.storage.EngineException;
import io.mooring.api.storage.EngineStats;
import io.mooring.base.Limits;
import io.mooring.eventloop.Loop;
import io.mooring.eventloop.Periodic;
import java.io.File;
import java.nio.file.Path;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Monitors the free space on this member's disks. A write that finds the disk full stops the
 * member, so puts must be rejected earlier, while there is still space to delete, compact and elect
 * a leader. {@link SpaceAlarms} raises the NOSPACE alarm while {@link #isFull} is true.
 *
 * <p>Each disk has a <em>floor</em>, the minimum space to keep free. The engine's disk is full if
 * less than {@link #ENGINE_FLOOR_BYTES} would remain after the engine has written everything
 * committed so far. The log starts a new segment every few megabytes, so its disk always needs
 * {@link #LOG_FLOOR_BYTES}. On a small disk, a floor is 1/8 of the disk. If the log and the engine
 * share a disk, the log's floor is a quarter of the engine's, because the LMDB file grows until it
 * reaches the engine's floor and never shrinks, and must leave the log's floor free.
 *
 * <p>Free pages inside the engine's files count as free space, with two restrictions. Pages that
 * are too scattered for large values count for at most half of the space, so that the other half
 * can take any write. And a quarter of the floor must be free outside the files. A maximum file
 * size, such as LMDB's map size, is treated as an additional disk with the same rules.
 *
 * <pre>
 *   1 GiB disk, 200 MiB free, 20 MiB to be written     180 MiB left, floor 128: not full
 *   the same with 100 MiB free                          80 MiB left, floor 128: full
 *   the same after keys were deleted in LMDB,           100 + 300 - 20 left: not full,
 *     whose file now has 300 MiB of free pages           because the engine reuses them first
 *   60 MiB free, and those pages are scattered          40 + 40 left: full
 * </pre>
 *
 * <p>A member that needs a Raft snapshot receives no entries, so rejecting writes would not help
 * it, and it could not see its alarm in order to clear it. Its disk therefore raises no alarm until
 * the snapshot has replaced its state. The temporary copy that defragmentation writes raises no
 * alarm either. Nor does a learner's disk, because the cluster doesn't depend on a learner.
 *
 * <p>A full disk recovers as soon as its free space is 25% above the floor, or once it has stayed
 * above the floor for {@link #RECOVERY_CHECKS} checks. Without the second rule, a temporary file
 * could leave the alarm raised on a disk that accepted writes before.
 *
 * <p>Runs on a thread that may block, because a system call can hang on a network disk.
 */
public final class DiskSpaceMonitor extends Periodic {

  private static final Logger LOG = LoggerFactory.getLogger(DiskSpaceMonitor.class);

  /** Interval between checks. A fast disk can write about 100 MB in this time. */
  static final long CHECK_INTERVAL_NS = 100_000_000;

  private static final long MEBIBYTE = 1L << 20;

  /** Space for the writes that arrive until the alarm is raised, and for cleaning up afterward. */
  static final long ENGINE_FLOOR_BYTES = 128 * MEBIBYTE;

  /** Two log segments. */
  static final long LOG_FLOOR_BYTES = 32 * MEBIBYTE;

  /** While a disk is nearly full, the engine is asked to release space every five seconds. */
  static final int CHECKS_PER_RELEASE = 50;

  /** The alarm clears after ten seconds above the floor, even without a margin. */
  static final int RECOVERY_CHECKS = 100;

  /** On a small disk, the floor is 1/8 of the disk size. */
  static final int FLOOR_DIVISOR = 8;

  /** At least 1/4 of the floor must be free outside the engine's files. */
  private static final int OUTSIDE_FILES_DIVISOR = 4;

  /** Number of maximum-size requests that the log may have to accept before the alarm is raised. */
  private static final int RESERVED_LARGE_REQUESTS = 2;

  /** Placeholder statistics for an engine that is being closed or replaced. */
  private static final EngineStats NO_ENGINE = new EngineStats(0, 0, 0, 0, 0, 0, 0, 0);

  /** Deletes always leave 1/8 of the floor free for the compaction that follows them. */
  private static final int COMPACTION_RESERVE_DIVISOR = 8;

  /** Deletes may always use 1/8 of the free space, even if the engine expects to need it. */
  private static final int MIN_DELETE_DIVISOR = 8;

  /**
   * Expected disk usage per byte of keys and values. It is a constant, because if it were measured,
   * an engine that deletes its files late would appear to need more after every compaction.
   */
  private static final int DISK_BYTES_PER_BYTE = 3;

  private final Storage storage;
  private final ClusterCapacity capacity;
  private final long maxRequestBytes;

  /** Checks remaining until the engine is next asked to release space. */
  private int checksUntilRelease = CHECKS_PER_RELEASE;

  /** Consecutive checks that found the disks above their floors, up to {@link #RECOVERY_CHECKS}. */
  private int checksAboveFloor;

  private volatile boolean low;
  private volatile boolean nearlyFull;
  private volatile boolean full;
  private volatile long freeBytes = Long.MAX_VALUE;
  private volatile long totalBytes;
  private volatile long spareBytes;

  /**
   * Access to a member's disks, engine and log. The engine methods throw while the engine is being
   * closed.
   */
  public interface Storage {

    /** The disk that holds the engine. Blocks. */
    Disk engineDisk();

    /** The disk that holds the log. Blocks. */
    Disk logDisk();

    /** The size and expected growth of the engine's files. */
    EngineStats engineStats();

    /** The last log index that {@link #engineStats} includes. */
    long engineIndex();

    /** Whether the log ran out of space when it preallocated its next segment. */
    boolean isLogOutOfSpace();

    /**
     * Whether the member is waiting for a Raft snapshot, or has a second engine for a snapshot or
     * defragmentation.
     */
    boolean isReplacingState();

    /** Whether the member is a learner. */
    boolean isLearner();

    /** Asks the engine to release space, given how much is currently free. Blocks. */
    void releaseSpace(long freeBytes);
  }

  /**
   * A disk's free and total space.
   *
   * @param freeBytes the space still available to this process
   * @param totalBytes 0 if the OS does not report this disk's size
   */
  public record Disk(long freeBytes, long totalBytes) {

    /** Measures the disk that contains a directory. */
    public static Disk of(Path directory) {
      File file = directory.toFile();
      return new Disk(file.getUsableSpace(), file.getTotalSpace());
    }

    /** The free space that this disk needs in order to hold an engine without counting as full. */
    public long marginBytes() {
      return withHysteresis(floorBytes(this, ENGINE_FLOOR_BYTES));
    }

    /** Returns {@link #freeBytes}, or {@link Long#MAX_VALUE} if the sizes are unknown. */
    public long knownFreeBytes() {
      return totalBytes == 0 ? Long.MAX_VALUE : freeBytes;
    }
  }

  /**
   * Creates the monitor. Nothing runs until {@link #start}.
   *
   * @param loop a loop whose tasks may block
   * @param capacity is told how much space deletes may use
   * @param maxRequestBytes the maximum size of a client request
   */
  public DiskSpaceMonitor(
      Loop loop, Storage storage, ClusterCapacity capacity, long maxRequestBytes) {
    super(loop, CHECK_INTERVAL_NS);
    this.maxRequestBytes = maxRequestBytes;
    this.capacity = capacity;
    this.storage = storage;
    this.spareBytes = spareBytes(storage.engineDisk(), 0);
  }

  /**
   * Whether less than twice the floor is free. The log then stops retaining entries for other
   * members, so that a member that is down cannot trigger the alarm. Any thread; never blocks.
   */
  public boolean isLow() {
    return low;
  }

  /** Whether there is too little free space for more data. Any thread; never blocks. */
  public boolean isNearlyFull() {
    return nearlyFull;
  }

  /**
   * Whether all members must reject writes because this member's disk is {@linkplain #isNearlyFull
   * nearly full}. False for a learner, and while the store is being replaced. Any thread; never
   * blocks.
   */
  public boolean isFull() {
    return full;
  }

  /** The free space that the engine's disk needs in order not to count as full. Blocks. */
  public long marginBytes() {
    return storage.engineDisk().marginBytes();
  }

  /** Free space on the fuller disk, or {@link Long#MAX_VALUE} if unknown. Any thread. */
  public long freeBytes() {
    return freeBytes;
  }

  /** Size of the disk that {@link #freeBytes} refers to, or 0 if unknown. Any thread. */
  public long totalBytes() {
    return totalBytes;
  }

  /**
   * How much the engine's files can grow before its disk counts as full, or {@link Long#MAX_VALUE}
   * if unknown. Any thread.
   */
  public long spareBytes() {
    return spareBytes;
  }

  private static long spareBytes(Disk engine, long growthBytes) {
    long reservedBytes = floorBytes(engine, ENGINE_FLOOR_BYTES) + Math.max(0, growthBytes);
    return engine.totalBytes == 0 ? Long.MAX_VALUE : Math.max(0, engine.freeBytes - reservedBytes);
  }

  /** Measures the disks now. Must be called on the monitor's loop. */
  @Override
  public void tick() {
    // Read both before measuring the disk. Otherwise the measurement could include a second engine
    // that has since been deleted, or miss an entry that the index includes.
    boolean replacing = storage.isReplacingState();
    long index = queryEngine(storage::engineIndex, 0L);
    EngineStats stats = queryEngine(storage::engineStats, NO_ENGINE);
    Disk engine = storage.engineDisk();
    Disk log = storage.logDisk();
    Disk limit = sizeLimit(stats);
    long growthBytes = growthBytes(engine, stats);
    long limitGrowthBytes = growthBytes(limit, stats);
    spareBytes = Math.min(spareBytes(engine, growthBytes), spareBytes(limit, limitGrowthBytes));
    boolean exempt = replacing || storage.isReplacingState() || storage.isLearner();
    boolean wasNearlyFull = nearlyFull;
    boolean belowFloor = isShortOfSpace(engine, log, stats, /* withMargin= */ false);
    checksAboveFloor = belowFloor ? 0 : Math.min(RECOVERY_CHECKS, checksAboveFloor + 1);
    // A shortage that never raised the alarm needs no hysteresis once the second store is gone.
    boolean withMargin = (full || (nearlyFull && exempt)) && checksAboveFloor < RECOVERY_CHECKS;
    boolean atLimit = isShortForEngine(limit, stats, withMargin);
    nearlyFull = belowFloor || isShortOfSpace(engine, log, stats, withMargin);
    low = nearlyFull || isLow(engine, growthBytes) || isLow(log, 0);
    Disk fuller = engine.knownFreeBytes() <= log.knownFreeBytes() ? engine : log;
    totalBytes = fuller.totalBytes;
    freeBytes = fuller.knownFreeBytes();
    boolean needsAlarm = nearlyFull && !exempt;
    long maxDeleteBytes =
        Math.min(maxDeleteBytes(engine, growthBytes), maxDeleteBytes(limit, limitGrowthBytes));
    long headroomBytes = Math.min(headroomBytes(engine, stats), headroomBytes(limit, stats));
    capacity.recordDiskHeadroom(exempt ? ClusterCapacity.UNLIMITED : headroomBytes);
    capacity.recordDiskRoom(
        (exempt ? ClusterCapacity.UNLIMITED : headroomBytes) * DISK_BYTES_PER_BYTE,
        stats.diskBytesInUse() + Math.max(0, stats.diskGrowthBytes()));
    capacity.recordDiskMeasurement(
        nearlyFull && !needsAlarm ? ClusterCapacity.UNLIMITED : maxDeleteBytes, needsAlarm, index);
    if (needsAlarm && !full) {
      LOG.warn(
          "{}; {}. Delete keys and compact, or add capacity",
          describeShortage(atLimit, limit),
          capacity.isReadReplica()
              ? "this read replica raises no alarm, and stops if it runs out of space"
              : "raising the NOSPACE alarm, so all members reject writes that need space");
    } else if (nearlyFull && !wasNearlyFull) {
      LOG.warn(
          "{}; not raising an alarm while this member {}",
          describeShortage(atLimit, limit),
          storage.isLearner()
              ? "is a learner"
              : "replaces its store with a defragmented copy or a Raft snapshot");
    } else if (!nearlyFull && wasNearlyFull) {
      LOG.info("the store has space again: {} MiB free on disk", freeBytes / MEBIBYTE);
    }
    full = needsAlarm;
    if (!nearlyFull) {
      checksUntilRelease = CHECKS_PER_RELEASE;
    } else if (--checksUntilRelease == 0) {
      checksUntilRelease = CHECKS_PER_RELEASE;
      release(engine.knownFreeBytes());
    }
  }

  /**
   * Returns how many more bytes of keys and values fit on a disk, which is negative if the disk
   * counts as full. A disk whose shortfall exceeds the size of the whole store sets no limit,
   * because discarding history could not help it.
   */
  private long headroomBytes(Disk disk, EngineStats stats) {
    long growthBytes = growthBytes(disk, stats);
    long floorBytes = floorBytes(disk, ENGINE_FLOOR_BYTES);
    long bytes = disk.freeBytes - growthBytes - thresholdBytes(floorBytes, nearlyFull);
    boolean shortfallExceedsStore = bytes + stats.diskBytesInUse() + Math.max(0, growthBytes) < 0;
    return disk.totalBytes == 0 || shortfallExceedsStore
        ? ClusterCapacity.UNLIMITED
        : bytes / DISK_BYTES_PER_BYTE;
  }

  /** Describes what is nearly full, for the server log. */
  private String describeShortage(boolean atLimit, Disk limit) {
    return atLimit
        ? ("the store is near its engine's maximum size of %s MiB (for lmdb, the map-bytes engine"
                + " option)")
            .formatted(limit.totalBytes / MEBIBYTE)
        : "the disk is nearly full: %s MiB are free".formatted(freeBytes / MEBIBYTE);
  }

  private void release(long engineFreeBytes) {
    try {
      storage.releaseSpace(engineFreeBytes);
    } catch (EngineException e) {
      // The engine reports its own faults. It may also just have been closed or replaced.
      LOG.debug("the storage engine failed to release space: {}", e.getMessage());
    }
  }

  /**
   * Returns the space that deletes may use. They must leave the log's floor free, because the LMDB
   * file never shrinks and the alarm would then be permanent. That floor, or the engine's
   * worst-case growth estimate, may exceed the free space. Small deletes are still allowed in that
   * case, because they are the only way to recover.
   */
  private static long maxDeleteBytes(Disk engine, long growthBytes) {
    if (engine.totalBytes == 0) {
      return ClusterCapacity.UNLIMITED;
    }
    long bytes =
        engine.freeBytes - floorBytes(engine, ENGINE_FLOOR_BYTES) / COMPACTION_RESERVE_DIVISOR;
    bytes = Math.min(bytes, ClusterCapacity.UNLIMITED);
    long logBytes = withHysteresis(logFloorBytes(engine, engine));
    return Math.max(0, Math.max(bytes - growthBytes - logBytes, bytes / MIN_DELETE_DIVISOR));
  }

  private static <T> T queryEngine(Supplier<T> query, T fallback) {
    try {
      return query.get();
    } catch (EngineException e) {
      return fallback; // the engine is being closed or replaced
    }
  }

  /**
   * Models the engine's maximum file size as a disk, whose size is unknown if there is no maximum.
   */
  private static Disk sizeLimit(EngineStats stats) {
    long maxBytes = stats.maxDiskBytes();
    return maxBytes == Long.MAX_VALUE
        ? new Disk(0, 0)
        : new Disk(Math.max(0, maxBytes - stats.diskBytes()), maxBytes);
  }

  /**
   * Returns the engine's expected growth on a disk, crediting only as many scattered free pages as
   * may count there.
   */
  private static long growthBytes(Disk disk, EngineStats stats) {
    long scatteredBytes = stats.diskBytesScattered();
    long largeGrowthBytes = stats.diskGrowthBytes() + scatteredBytes;
    long forAnyWriteBytes = Math.max(0, disk.freeBytes - largeGrowthBytes);
    return largeGrowthBytes - Math.min(scatteredBytes, forAnyWriteBytes);
  }

  /**
   * Returns the space that a dedicated log disk needs above its floor if the request size limit
   * exceeds the default. On the engine's disk, {@link Admission} reserves space for each such
   * request instead.
   */
  private long largeEntryBytes(Disk engine, Disk log) {
    long bytes = RESERVED_LARGE_REQUESTS * Math.max(0, maxRequestBytes - Limits.REQUEST_BYTES);
    return engine.totalBytes == log.totalBytes ? 0 : Math.min(bytes, log.totalBytes / 2);
  }

  private boolean isShortOfSpace(Disk engine, Disk log, EngineStats stats, boolean withMargin) {
    long logBytes = thresholdBytes(logFloorBytes(engine, log), withMargin);
    return isShortForEngine(sizeLimit(stats), stats, withMargin)
        || isShortForEngine(engine, stats, withMargin)
        || isBelow(log, largeEntryBytes(engine, log), logBytes)
        || storage.isLogOutOfSpace();
  }

  private static boolean isShortForEngine(Disk disk, EngineStats stats, boolean withMargin) {
    long floorBytes = floorBytes(disk, ENGINE_FLOOR_BYTES);
    return isBelow(disk, growthBytes(disk, stats), thresholdBytes(floorBytes, withMargin))
        || isBelow(disk, 0, thresholdBytes(floorBytes / OUTSIDE_FILES_DIVISOR, withMargin));
  }

  private static boolean isBelow(Disk disk, long growthBytes, long thresholdBytes) {
    return disk.totalBytes != 0 && disk.freeBytes - growthBytes < thresholdBytes;
  }

  /**
   * Returns the free space below which the alarm is raised or, with the margin, above which it
   * clears.
   */
  private static long thresholdBytes(long floorBytes, boolean withMargin) {
    return withMargin ? withHysteresis(floorBytes) : floorBytes;
  }

  private static boolean isLow(Disk disk, long growthBytes) {
    return disk.totalBytes != 0
        && disk.freeBytes - growthBytes < 2 * floorBytes(disk, ENGINE_FLOOR_BYTES);
  }

  private static long floorBytes(Disk disk, long maxFloorBytes) {
    return Math.min(maxFloorBytes, disk.totalBytes / FLOOR_DIVISOR);
  }

  /** Returns the log's floor. Two disks of the same size are assumed to be the same disk. */
  private static long logFloorBytes(Disk engine, Disk log) {
    return engine.totalBytes == log.totalBytes
        ? floorBytes(log, ENGINE_FLOOR_BYTES) / (ENGINE_FLOOR_BYTES / LOG_FLOOR_BYTES)
        : floorBytes(log, LOG_FLOOR_BYTES);
  }

  /** Adds a 25% margin, which keeps the alarm from flapping. */
  private static long withHysteresis(long floorBytes) {
    return floorBytes / 4 * 5;
  }
}
