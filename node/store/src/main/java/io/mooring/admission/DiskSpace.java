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
 * Watches the free space of this member's disks. A write that finds no room on disk ends the
 * member, so puts must stop earlier, while there is still room to delete, to compact and to elect.
 * {@link SpaceAlarms} raises the alarm NOSPACE while {@link #isFull} holds.
 *
 * <p>The disk of the engine counts as full when less than {@link #ENGINE_FLOOR_BYTES} would be left
 * once the engine has written all that was committed. The log continues in a new segment every few
 * megabytes, so its disk needs {@link #LOG_FLOOR_BYTES} in any case. On a small disk a floor is an
 * eighth of it. Where log and engine share one, the log's floor is a quarter of the engine's: the
 * file of LMDB grows up to the engine's floor and never shrinks, and must leave that of the log.
 *
 * <p>Free pages inside the engine's files count as space, within two bounds. Those that are too
 * scattered for large values count for at most half of the space, so that the other half takes any
 * write. And a quarter of the floor must be free outside the files. A largest size of the files,
 * such as LMDB's map, is a further disk under the same rule.
 *
 * <pre>
 *   1 GiB disk, 200 MiB free, 20 MiB to be written     180 MiB left of 128: not full
 *   the same with 100 MiB free                          80 MiB left of 128: full
 *   the same after keys were deleted in LMDB,           100 + 300 - 20 left: not full,
 *     whose file has 300 MiB of free pages now           since the engine writes there first
 *   60 MiB free, and those pages are scattered          40 + 40 left: full
 * </pre>
 *
 * <p>A member that needs a snapshot gets no entries, so refusing writes would not help it, and it
 * could not see its alarm to clear it. Its disk is no reason for the alarm until the snapshot has
 * replaced its state. Nor is the disk of a learner, which the cluster can do without, or the
 * temporary copy that a defragmentation writes.
 *
 * <p>A full disk recovers as soon as a quarter more than the floor is free, or once the floor
 * itself has been free for {@link #RECOVERY_CHECKS}. Without the second rule, a temporary file
 * would leave the alarm raised on a disk that accepted writes before.
 *
 * <p>Runs on a thread that may block, since a system call can wait for a network disk.
 */
public final class DiskSpace {

  private static final Logger LOG = LoggerFactory.getLogger(DiskSpace.class);

  /** Interval between checks; a fast disk can take some 100 MB in this time. */
  static final long CHECK_INTERVAL_NS = 100_000_000;

  private static final long MEBIBYTE = 1L << 20;

  /** Room for what arrives until the alarm is raised, and for the clean-up after it. */
  static final long ENGINE_FLOOR_BYTES = 128 * MEBIBYTE;

  /** Two segments of the log. */
  static final long LOG_FLOOR_BYTES = 32 * MEBIBYTE;

  /** While a disk is full, the engine is asked to release space after each five seconds. */
  static final int RELEASE_CHECKS = 50;

  /** The alarm clears after ten seconds above the floor, even without a margin. */
  static final int RECOVERY_CHECKS = 100;

  /** On a small disk, this part of it is the floor. */
  static final int DISK_PART = 8;

  /** This part of the floor must be free outside the engine's files. */
  private static final int OUTSIDE_PART = 4;

  /** The log may have to take so many of the largest requests until the alarm is raised. */
  private static final int LARGE_REQUESTS = 2;

  /** Stands for an engine that is being closed or replaced. */
  private static final EngineStats NO_ENGINE = new EngineStats(0, 0, 0, 0, 0, 0, 0, 0);

  /** Deletes leave this part of the floor in any case, for the compaction after them. */
  private static final int RESERVE_PART = 8;

  /** Deletes may use this part of the free space even if the engine has announced a need for it. */
  private static final int DELETE_PART = 8;

  /**
   * Disk space that a byte of keys and values is expected to take. It is not measured: an engine
   * that deletes its files late would seem to need more with each compaction.
   */
  private static final int DISK_BYTES_PER_BYTE = 3;

  private final Storage storage;
  private final ClusterCapacity capacity;
  private final long maxRequestBytes;
  private final Periodic timer;

  /** Checks until the engine is asked again to release space. */
  private int checksToRelease = RELEASE_CHECKS;

  /** Consecutive checks that have found the floors free, up to {@link #RECOVERY_CHECKS}. */
  private int checksAboveFloor;

  private volatile boolean low;
  private volatile boolean nearlyFull;
  private volatile boolean full;
  private volatile long freeBytes = Long.MAX_VALUE;
  private volatile long totalBytes;
  private volatile long spareBytes;

  /** What a member has on its disks. The methods about the engine fail while it is being closed. */
  public interface Storage {

    /** The disk that holds the engine. Blocks. */
    Disk engineDisk();

    /** The disk that holds the log. Blocks. */
    Disk logDisk();

    /** The size of the engine's files, and how they will grow. */
    EngineStats engineStats();

    /** The last log index that {@link #engineStats} includes. */
    long engineIndex();

    /** Whether the log has found no space for its next segment. */
    boolean logLacksSpace();

    /** Whether the member waits for a snapshot, or has two engines for one or to defragment. */
    boolean isReplacingState();

    /** Whether the member is a learner. */
    boolean isLearner();

    /** Asks the engine to release space, and tells it how much is free. Blocks. */
    void releaseSpace(long freeBytes);
  }

  /**
   * The size of a disk.
   *
   * @param freeBytes what this process may still write
   * @param totalBytes 0 when the system does not know the sizes of this disk
   */
  public record Disk(long freeBytes, long totalBytes) {

    /** Asks for the disk that holds a directory. */
    public static Disk of(Path directory) {
      File file = directory.toFile();
      return new Disk(file.getUsableSpace(), file.getTotalSpace());
    }

    /** The free space with which this disk, if it holds an engine, does not count as full. */
    public long marginBytes() {
      return withHysteresis(floorBytes(this, ENGINE_FLOOR_BYTES));
    }

    /** Returns {@link #freeBytes}, or {@link Long#MAX_VALUE} if the sizes are unknown. */
    public long knownFreeBytes() {
      return totalBytes == 0 ? Long.MAX_VALUE : freeBytes;
    }
  }

  /**
   * Prepares the checks; nothing runs before {@link #start}.
   *
   * @param loop its tasks may block
   * @param capacity gets the space that deletes may use
   * @param maxRequestBytes the largest request of a client
   */
  public DiskSpace(Loop loop, Storage storage, ClusterCapacity capacity, long maxRequestBytes) {
    this.maxRequestBytes = maxRequestBytes;
    this.capacity = capacity;
    this.storage = storage;
    this.spareBytes = spareBytes(storage.engineDisk(), 0);
    this.timer = new Periodic(loop, CHECK_INTERVAL_NS, this::check);
  }

  /** Starts the checks. Any thread. */
  public void start() {
    timer.start();
  }

  /** Stops the checks. Any thread. */
  public void stop() {
    timer.stop();
  }

  /**
   * Whether less than twice the floor is free. The log then gives up what it holds for other
   * members: one that is away must not bring about the alarm. Any thread, never blocks.
   */
  public boolean isLow() {
    return low;
  }

  /** Whether too little space is free for further data. Any thread, never blocks. */
  public boolean isNearlyFull() {
    return nearlyFull;
  }

  /** Whether that is a reason to refuse writes on all members. Any thread, never blocks. */
  public boolean isFull() {
    return full;
  }

  /** The free space with which the engine's disk does not count as full. Blocks. */
  public long marginBytes() {
    return storage.engineDisk().marginBytes();
  }

  /** Free bytes of the fuller disk; {@link Long#MAX_VALUE} when they are unknown. Any thread. */
  public long freeBytes() {
    return freeBytes;
  }

  /** The size of the disk of {@link #freeBytes}; 0 when it is unknown. Any thread. */
  public long totalBytes() {
    return totalBytes;
  }

  /**
   * By how much the engine's files may grow until its disk counts as full; {@link Long#MAX_VALUE}
   * when that is unknown. Any thread.
   */
  public long spareBytes() {
    return spareBytes;
  }

  private static long spareBytes(Disk engine, long growthBytes) {
    long reservedBytes = floorBytes(engine, ENGINE_FLOOR_BYTES) + Math.max(0, growthBytes);
    return engine.totalBytes == 0 ? Long.MAX_VALUE : Math.max(0, engine.freeBytes - reservedBytes);
  }

  /** Measures the disks now. On the loop. */
  public void check() {
    // Both before the disk, or it might be measured with an engine that is gone, or without an
    // entry.
    boolean replacing = storage.isReplacingState();
    long index = askEngine(storage::engineIndex, 0L);
    EngineStats stats = askEngine(storage::engineStats, NO_ENGINE);
    Disk engine = storage.engineDisk();
    Disk log = storage.logDisk();
    Disk limit = sizeLimit(stats);
    long growthBytes = growthBytes(engine, stats);
    long limitGrowthBytes = growthBytes(limit, stats);
    spareBytes = Math.min(spareBytes(engine, growthBytes), spareBytes(limit, limitGrowthBytes));
    boolean excused = replacing || storage.isReplacingState() || storage.isLearner();
    boolean wasNearlyFull = nearlyFull;
    boolean belowFloor = isShort(engine, log, stats, /* withMargin= */ false);
    checksAboveFloor = belowFloor ? 0 : Math.min(RECOVERY_CHECKS, checksAboveFloor + 1);
    // A shortage that never raised the alarm needs no margin once the second store is gone.
    boolean withMargin = (full || (nearlyFull && excused)) && checksAboveFloor < RECOVERY_CHECKS;
    boolean atLimit = isShortForEngine(limit, stats, withMargin);
    nearlyFull = belowFloor || isShort(engine, log, stats, withMargin);
    low = nearlyFull || isLow(engine, growthBytes) || isLow(log, 0);
    Disk fuller = engine.knownFreeBytes() <= log.knownFreeBytes() ? engine : log;
    totalBytes = fuller.totalBytes;
    freeBytes = fuller.knownFreeBytes();
    boolean lacksSpace = nearlyFull && !excused;
    long deleteBytes =
        Math.min(deleteBytes(engine, growthBytes), deleteBytes(limit, limitGrowthBytes));
    long roomBytes = Math.min(roomBytes(engine, stats), roomBytes(limit, stats));
    capacity.measuredRoom(excused ? ClusterCapacity.UNLIMITED : roomBytes);
    capacity.measured(
        nearlyFull && !lacksSpace ? ClusterCapacity.UNLIMITED : deleteBytes, lacksSpace, index);
    if (lacksSpace && !full) {
      LOG.warn(
          "{}; raising the NOSPACE alarm, so all members reject writes that need space. Delete keys"
              + " and compact, or add capacity",
          shortage(atLimit, limit));
    } else if (nearlyFull && !wasNearlyFull) {
      LOG.warn(
          "{}; not raising an alarm while this member {}",
          shortage(atLimit, limit),
          storage.isLearner()
              ? "is a learner"
              : "replaces its store with a defragmented copy or a Raft snapshot");
    } else if (!nearlyFull && wasNearlyFull) {
      LOG.info("the store has space again: {} MiB free on disk", freeBytes / MEBIBYTE);
    }
    full = lacksSpace;
    if (!nearlyFull) {
      checksToRelease = RELEASE_CHECKS;
    } else if (--checksToRelease == 0) {
      checksToRelease = RELEASE_CHECKS;
      release(engine.knownFreeBytes());
    }
  }

  /**
   * Returns the keys and values that a disk has room for; negative if it counts as full. A disk
   * that lacks more than the whole store takes sets no limit: no loss of history would help it.
   */
  private long roomBytes(Disk disk, EngineStats stats) {
    long growthBytes = growthBytes(disk, stats);
    long floorBytes = floorBytes(disk, ENGINE_FLOOR_BYTES);
    long bytes = disk.freeBytes - growthBytes - thresholdBytes(floorBytes, nearlyFull);
    boolean hopeless = bytes + stats.diskBytesInUse() + Math.max(0, growthBytes) < 0;
    return disk.totalBytes == 0 || hopeless
        ? ClusterCapacity.UNLIMITED
        : bytes / DISK_BYTES_PER_BYTE;
  }

  /** Says what is nearly full. */
  private String shortage(boolean atLimit, Disk limit) {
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
      // An engine reports its faults itself; this one may also have been closed or replaced.
      LOG.debug("the storage engine failed to release space: {}", e.getMessage());
    }
  }

  /**
   * Deletes leave the floor of the log: the file of LMDB never shrinks, so the alarm would stay for
   * good. That, or the worst case that an engine announces, may be more than is free. Small deletes
   * go on then, since they are the way out.
   */
  private static long deleteBytes(Disk engine, long growthBytes) {
    if (engine.totalBytes == 0) {
      return ClusterCapacity.UNLIMITED;
    }
    long bytes = engine.freeBytes - floorBytes(engine, ENGINE_FLOOR_BYTES) / RESERVE_PART;
    bytes = Math.min(bytes, ClusterCapacity.UNLIMITED);
    long logBytes = withHysteresis(logFloorBytes(engine, engine));
    return Math.max(0, Math.max(bytes - growthBytes - logBytes, bytes / DELETE_PART));
  }

  private static <T> T askEngine(Supplier<T> figure, T withoutEngine) {
    try {
      return figure.get();
    } catch (EngineException e) {
      return withoutEngine; // it is being closed or replaced
    }
  }

  /** The largest size of the engine's files as a disk, whose size is unknown if there is none. */
  private static Disk sizeLimit(EngineStats stats) {
    long maxBytes = stats.maxDiskBytes();
    return maxBytes == Long.MAX_VALUE
        ? new Disk(0, 0)
        : new Disk(Math.max(0, maxBytes - stats.diskBytes()), maxBytes);
  }

  /** The engine's growth on a disk, without the scattered pages that do not count there. */
  private static long growthBytes(Disk disk, EngineStats stats) {
    long scatteredBytes = stats.diskBytesScattered();
    long largeGrowthBytes = stats.diskGrowthBytes() + scatteredBytes;
    long forAnyWriteBytes = Math.max(0, disk.freeBytes - largeGrowthBytes);
    return largeGrowthBytes - Math.min(scatteredBytes, forAnyWriteBytes);
  }

  /**
   * What a disk of the log alone needs beyond its floor, if requests may be larger than by default.
   * On the engine's disk {@link Admission} reserves the space of each such request.
   */
  private long largeEntryBytes(Disk engine, Disk log) {
    long bytes = LARGE_REQUESTS * Math.max(0, maxRequestBytes - Limits.REQUEST_BYTES);
    return engine.totalBytes == log.totalBytes ? 0 : Math.min(bytes, log.totalBytes / 2);
  }

  private boolean isShort(Disk engine, Disk log, EngineStats stats, boolean withMargin) {
    long logBytes = thresholdBytes(logFloorBytes(engine, log), withMargin);
    return isShortForEngine(sizeLimit(stats), stats, withMargin)
        || isShortForEngine(engine, stats, withMargin)
        || isBelow(log, largeEntryBytes(engine, log), logBytes)
        || storage.logLacksSpace();
  }

  private static boolean isShortForEngine(Disk disk, EngineStats stats, boolean withMargin) {
    long floorBytes = floorBytes(disk, ENGINE_FLOOR_BYTES);
    return isBelow(disk, growthBytes(disk, stats), thresholdBytes(floorBytes, withMargin))
        || isBelow(disk, 0, thresholdBytes(floorBytes / OUTSIDE_PART, withMargin));
  }

  private static boolean isBelow(Disk disk, long growthBytes, long thresholdBytes) {
    return disk.totalBytes != 0 && disk.freeBytes - growthBytes < thresholdBytes;
  }

  /** The free space at which the alarm is raised, or with the margin, at which it clears. */
  private static long thresholdBytes(long floorBytes, boolean withMargin) {
    return withMargin ? withHysteresis(floorBytes) : floorBytes;
  }

  private static boolean isLow(Disk disk, long growthBytes) {
    return disk.totalBytes != 0
        && disk.freeBytes - growthBytes < 2 * floorBytes(disk, ENGINE_FLOOR_BYTES);
  }

  private static long floorBytes(Disk disk, long mostFloorBytes) {
    return Math.min(mostFloorBytes, disk.totalBytes / DISK_PART);
  }

  /** Disks of the same size are taken for one. */
  private static long logFloorBytes(Disk engine, Disk log) {
    return engine.totalBytes == log.totalBytes
        ? floorBytes(log, ENGINE_FLOOR_BYTES) / (ENGINE_FLOOR_BYTES / LOG_FLOOR_BYTES)
        : floorBytes(log, LOG_FLOOR_BYTES);
  }

  /** Adds the margin of a quarter, which keeps the alarm from flapping. */
  private static long withHysteresis(long floorBytes) {
    return floorBytes / 4 * 5;
  }
}
