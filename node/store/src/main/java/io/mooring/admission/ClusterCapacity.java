package io.mooring.admission;

import io.mooring.admission.StoreLimit.Kind;
import io.mooring.api.etcdserverpb.AlarmMember;
import io.mooring.api.etcdserverpb.AlarmType;
import io.mooring.api.etcdserverpb.Member;
import io.mooring.api.internalpb.MemberCapacity;
import io.mooring.api.storage.MvccEngine;
import io.mooring.api.storage.transfer.HeapLimit;
import io.mooring.api.util.ReplicaIds;
import io.mooring.machine.View;
import io.mooring.raft.Consensus;
import io.mooring.read.StoreStats;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the largest command that every member can apply. Members report their capacity to each
 * other in their pings, and the smallest heap and the fullest disk set the limits. An unreachable
 * member's heap size and quota still count, because it will apply the log when it returns. Its
 * reported disk space and client memory usage expire.
 *
 * <p>A command shows up in disk usage only after the engine has committed it. Until then the
 * command holds a reservation, so that several commands cannot count on the same space.
 *
 * <p>The reports also state the largest store that each member can hold, which limits the history.
 *
 * <p>Read replicas set no limit for others, so their reports are ignored (R39).
 *
 * <p>One instance per member. Any thread; never blocks.
 */
public final class ClusterCapacity {

  /** Represents no limit. It is small enough that sums do not overflow. */
  public static final long UNLIMITED = Long.MAX_VALUE / 8;

  /** Number of local disk measurements after which an unresponsive member's report expires. */
  static final long REPORT_LIFETIME_MEASUREMENTS =
      TimeUnit.SECONDS.toNanos(10) / DiskSpaceMonitor.CHECK_INTERVAL_NS;

  /**
   * The capacity assumed for a member that has raised the NOSPACE alarm but has not reported since
   * this member started. The disk space is a quarter of what a disk has left when the alarm is
   * raised.
   */
  private static final MemberCapacity UNREPORTED_CAPACITY =
      MemberCapacity.newBuilder()
          .setDiskBytes(32L << 20)
          .setDiskIndex(Long.MAX_VALUE)
          .setCopiesBelow(Long.MAX_VALUE)
          .build();

  /** A revision of this size always fits, however much memory clients are using. */
  private static final long SMALL_REVISION_BYTES = 1 << 20;

  private final long memberId;
  private final long maxRevisionHeapBytes;
  private final LongSupplier unlentBytes;
  private final SpaceQuota quota;
  private final Supplier<View> view;

  private final Map<Long, Report> reports = new ConcurrentHashMap<>();
  private final Queue<Reservation> reservations = new ConcurrentLinkedQueue<>();
  private final AtomicLong reservedBytes = new AtomicLong();
  private final AtomicLong measurements = new AtomicLong();
  private final AtomicReference<ClusterLimits> limits;

  private volatile long diskLimitBytes = UNLIMITED;
  private volatile long diskFullAtBytes = UNLIMITED;
  private volatile int replicaCount;
  private volatile boolean blockedWrite;

  private record Report(MemberCapacity capacity, long atMeasurement) {}

  /**
   * The lowest limits across all members. {@link MemberCapacity} explains the values.
   *
   * @param maxRevisionHeapBytes the heap limit for one revision when none of that memory is
   *     borrowed
   * @param heapMemberId the member with the smallest heap
   * @param diskEngineMaxRevisionBytes like {@code maxRevisionHeapBytes}, but only among members
   *     whose store is on disk; {@link #UNLIMITED} if there are none
   * @param diskEngineMemberId the member that sets {@code diskEngineMaxRevisionBytes}
   * @param maxDeleteHeapBytes the heap that one revision may use now
   * @param deleteMemberId the member with the least heap left for a revision
   * @param diskMemberId the member with the fullest disk
   * @param diskIndex the last log index included in the measurements of both the fullest disk and
   *     this member's disk
   */
  record ClusterLimits(
      long maxRevisionHeapBytes,
      boolean limitsDeletes,
      long heapMemberId,
      long diskEngineMaxRevisionBytes,
      long diskEngineMemberId,
      long maxDeleteHeapBytes,
      long deleteMemberId,
      long maxDiskBytes,
      boolean diskFull,
      long copiesBelow,
      long diskMemberId,
      long diskIndex) {

    /**
     * Whether clients, tables or a heap-resident store are using some of the memory for a revision.
     */
    boolean isHeapLow() {
      return maxDeleteHeapBytes < maxRevisionHeapBytes;
    }

    /** Whether space is so short that even single-key deletes must be checked. */
    boolean checksEveryDelete() {
      return diskFull || (isHeapLow() && maxDeleteHeapBytes < SMALL_REVISION_BYTES);
    }
  }

  /** Disk space reserved for one command. */
  static final class Reservation {
    private final long bytes;
    private volatile long index = Long.MAX_VALUE;

    private Reservation(long bytes) {
      this.bytes = bytes;
    }

    /** Releases the reservation at the first measurement that includes {@code appliedIndex}. */
    void releaseAt(long appliedIndex) {
      index = appliedIndex;
    }

    /**
     * Schedules the release after the command's proposal has completed. The release waits for the
     * higher of the commit index and the view's applied index, because a proposal that timed out
     * may be committed, and the view may be ahead of the status.
     */
    void releaseAfterProposal(Consensus consensus) {
      releaseAt(Math.max(consensus.status().commitIndex(), consensus.view().appliedIndex()));
    }
  }

  /**
   * Creates an instance that initially knows only this member, and assumes an unlimited disk.
   *
   * @param maxRevisionHeapBytes the heap that one revision's changes may use on this member
   * @param unlentBytes how much of that heap clients have not borrowed, or {@link #UNLIMITED} if
   *     they have borrowed nothing
   * @param view supplies this member's latest view
   */
  public ClusterCapacity(
      long memberId,
      long maxRevisionHeapBytes,
      LongSupplier unlentBytes,
      SpaceQuota quota,
      Supplier<View> view) {
    this.memberId = memberId;
    this.quota = quota;
    this.maxRevisionHeapBytes = maxRevisionHeapBytes;
    this.unlentBytes = unlentBytes;
    this.view = view;
    reports.put(memberId, ownReport(UNLIMITED, false, 0));
    limits = new AtomicReference<>(combine());
  }

  /**
   * Records a measurement of this member's disk.
   *
   * @param diskBytes the space that deletes may use; never negative
   * @param full whether even single-key deletes must be checked
   * @param appliedIndex an index that the engine had committed before the disk was measured
   */
  public void recordDiskMeasurement(long diskBytes, boolean full, long appliedIndex) {
    measurements.incrementAndGet();
    reports.put(memberId, ownReport(diskBytes, full, appliedIndex));
    update();
  }

  /** Remeasures this member's heap, because deletes can arrive faster than the periodic reports. */
  void measureHeap() {
    reports.computeIfPresent(
        memberId,
        (id, old) ->
            ownReport(
                old.capacity.getDiskBytes(),
                old.capacity.getDiskFull(),
                old.capacity.getDiskIndex()));
    update();
  }

  /**
   * Records how many more bytes of keys and values fit before this member's disk is full. The value
   * is negative if the store must shrink. The next {@link #recordDiskMeasurement} call includes it
   * in the report.
   */
  void recordDiskHeadroom(long bytes) {
    diskLimitBytes = Math.min(UNLIMITED, StoreStats.logicalBytes(view.get()) + bytes);
  }

  /**
   * Records the disk space that the store may still use, and how much it uses. New data is assumed
   * to need as much disk per byte as the existing data.
   */
  void recordDiskRoom(long roomBytes, long usedBytes) {
    long storeBytes = StoreStats.logicalBytes(view.get());
    double bytesPerDisk =
        (storeBytes + SpaceQuota.SMOOTHING_BYTES) / (usedBytes + SpaceQuota.SMOOTHING_BYTES);
    diskFullAtBytes = (long) Math.min((double) UNLIMITED, storeBytes + roomBytes * bytesPerDisk);
  }

  /**
   * Returns the store size at which NOSPACE would be raised now. Unlike {@link #storeLimit}, this
   * is a best guess, and ignores unresponsive members, because they raise no alarm.
   */
  public long fullAtBytes() {
    long bytes = UNLIMITED;
    for (Report report : reports.values()) {
      if (isRecent(report)) {
        bytes = Math.min(bytes, report.capacity.getQuotaLimitBytes());
        bytes = Math.min(bytes, report.capacity.getDiskFullAtBytes());
      }
    }
    return bytes;
  }

  /**
   * Returns the quota limit to report. While this member's alarm is raised, that is the size to
   * which the store must shrink to clear it.
   */
  private long quotaLimitBytes() {
    View currentView = view.get();
    long bytes = quota.limitBytes(currentView);
    boolean alarmRaised = currentView.alarms().contains(SpaceAlarms.alarmOf(memberId));
    return alarmRaised && bytes < UNLIMITED ? bytes - SpaceAlarms.freeBytesToClear(bytes) : bytes;
  }

  private Report ownReport(long diskBytes, boolean full, long appliedIndex) {
    MvccEngine engine = view.get().engine().base();
    // Deleting all keys can double the size of a heap-resident store. If the heap has no room for
    // that, deletes are limited to the remaining heap, as they are for an on-disk store.
    long storeBytes = engine.heapResident() ? engine.stats().heapBytes() : 0;
    long remainingHeapBytes = HeapLimit.PROCESS.maxBytesWithTombstones() - storeBytes;
    long unlent = Math.max(SMALL_REVISION_BYTES, unborrowedBytes());
    long freeBytes =
        storeBytes > remainingHeapBytes
            ? Math.min(unlent, Math.max(1, remainingHeapBytes))
            : unlent;
    MemberCapacity.Builder own =
        MemberCapacity.newBuilder()
            .setRevisionLimitBytes(maxRevisionHeapBytes)
            .setRevisionBytes(Math.min(maxRevisionHeapBytes, freeBytes))
            .setHeapResident(engine.heapResident() && freeBytes == UNLIMITED)
            .setDiskBytes(diskBytes)
            .setDiskFull(full)
            .setDiskIndex(appliedIndex)
            .setQuotaLimitBytes(Math.max(1, quotaLimitBytes()))
            .setIdleQuotaLimitBytes(Math.max(1, quota.withoutLoans().limitBytes(view.get())))
            .setIdleHeapResident(engine.heapResident())
            .setDiskLimitBytes(Math.max(1, diskLimitBytes))
            .setDiskFullAtBytes(Math.max(1, diskFullAtBytes))
            .setCopiesBelow(engine.copiesVersionsBelow())
            .setBlockedWrite(blockedWrite);
    return new Report(own.build(), measurements.get());
  }

  /**
   * Returns the heap that clients and tables leave for a revision, or {@link #UNLIMITED} if they
   * have borrowed nothing.
   */
  private long unborrowedBytes() {
    long bytes = unlentBytes.getAsLong();
    long tableBytes = TableLimits.borrowedBytes(view.get(), maxRevisionHeapBytes);
    return tableBytes == 0 ? bytes : Math.min(bytes, maxRevisionHeapBytes) - tableBytes;
  }

  /** Returns how many more bytes of keys and values fit in this member's own store. */
  public long ownHeadroomBytes() {
    View currentView = view.get();
    return Math.min(quota.limitBytes(currentView), diskLimitBytes)
        - StoreStats.logicalBytes(currentView);
  }

  /** Records that the cluster had no space for a write. The next report includes it. */
  void recordBlockedWrite() {
    blockedWrite = true;
  }

  /** Whether any member has had no space for a write since that member started. */
  public boolean hasBlockedWrite() {
    return reports.values().stream().anyMatch(report -> report.capacity.getBlockedWrite());
  }

  /** Returns what this member reports to the others. */
  public MemberCapacity ownCapacity() {
    return Objects.requireNonNull(reports.get(memberId)).capacity;
  }

  /** Records another member's report. */
  public void recordReport(long otherId, MemberCapacity capacity) {
    reports.put(otherId, new Report(capacity, measurements.get()));
    update();
  }

  /**
   * Recomputes the limits after a report, and releases the reservations that the fullest disk's
   * measurement now includes.
   */
  private void update() {
    limits.updateAndGet(old -> combine());
    long measuredIndex = limits().diskIndex;
    for (Reservation oldest = reservations.peek();
        oldest != null && oldest.index <= measuredIndex;
        oldest = reservations.peek()) {
      if (reservations.remove(oldest)) {
        reservedBytes.addAndGet(-oldest.bytes);
      }
    }
  }

  /** Computes the lowest limits from all reports. Ties go to this member. */
  private ClusterLimits combine() {
    View currentView = view.get();
    reports.keySet().removeIf(id -> id != memberId && currentView.members().get(id) == null);
    Map<Long, MemberCapacity> disks = new TreeMap<>();
    for (AlarmMember alarm : currentView.alarms().list(AlarmType.NOSPACE)) {
      long id = alarm.getMemberID();
      if (!reports.containsKey(id) && currentView.members().get(id) != null) {
        disks.put(id, UNREPORTED_CAPACITY);
      }
    }
    long heapBytes = maxRevisionHeapBytes;
    long heapId = memberId;
    long diskEngineBytes =
        currentView.engine().base().heapResident() ? UNLIMITED : maxRevisionHeapBytes;
    long diskEngineId = memberId;
    long deleteBytes = maxRevisionHeapBytes;
    long deleteId = memberId;
    boolean limitsDeletes = false;
    for (Map.Entry<Long, Report> each : reports.entrySet()) {
      MemberCapacity capacity = effectiveCapacity(each.getValue());
      limitsDeletes |= !capacity.getHeapResident();
      long limitBytes = capacity.getRevisionLimitBytes();
      if (limitBytes < heapBytes) {
        heapBytes = limitBytes;
        heapId = each.getKey();
      }
      if (!isOnHeap(capacity) && limitBytes < diskEngineBytes) {
        diskEngineBytes = limitBytes;
        diskEngineId = each.getKey();
      }
      if (capacity.getRevisionBytes() < deleteBytes) {
        deleteBytes = capacity.getRevisionBytes();
        deleteId = each.getKey();
      }
      if (isRecent(each.getValue())) {
        disks.put(each.getKey(), capacity);
      }
    }
    MemberCapacity fullest = ownCapacity();
    long diskId = memberId;
    boolean full = false;
    long copiesBelow = 0;
    for (Map.Entry<Long, MemberCapacity> each : disks.entrySet()) {
      MemberCapacity disk = each.getValue();
      full |= disk.getDiskFull();
      copiesBelow = Math.max(copiesBelow, disk.getCopiesBelow());
      if (disk.getDiskBytes() < fullest.getDiskBytes()) {
        fullest = disk;
        diskId = each.getKey();
      }
    }
    long measuredIndex = Math.min(fullest.getDiskIndex(), ownCapacity().getDiskIndex());
    return new ClusterLimits(
        heapBytes,
        limitsDeletes,
        heapId,
        diskEngineBytes,
        diskEngineId,
        deleteBytes,
        deleteId,
        fullest.getDiskBytes(),
        full,
        copiesBelow,
        diskId,
        measuredIndex);
  }

  /**
   * Returns a recent report unchanged. For an expired one, returns only the limits that would
   * survive a restart of its member.
   */
  private MemberCapacity effectiveCapacity(Report report) {
    MemberCapacity last = report.capacity;
    if (isRecent(report)) {
      return last;
    }
    return MemberCapacity.newBuilder()
        .setRevisionLimitBytes(last.getRevisionLimitBytes())
        .setRevisionBytes(last.getRevisionLimitBytes())
        .setHeapResident(isOnHeap(last))
        .setQuotaLimitBytes(last.getIdleQuotaLimitBytes())
        .setDiskLimitBytes(UNLIMITED)
        .build();
  }

  private static boolean isOnHeap(MemberCapacity capacity) {
    return capacity.getHeapResident() || capacity.getIdleHeapResident();
  }

  private boolean isRecent(Report report) {
    return measurements.get() - report.atMeasurement < REPORT_LIFETIME_MEASUREMENTS;
  }

  /**
   * Returns the store size limit of the member that will fill up first.
   *
   * @param liveBytes the store's size without history. A member that cannot hold even that counts
   *     only while its alarm is blocking writes, because until then discarding history would not
   *     help
   */
  public StoreLimit storeLimit(long liveBytes) {
    View currentView = view.get();
    StoreLimit lowest = storeLimit(memberId, currentView, liveBytes);
    for (Member member : currentView.members().list()) {
      StoreLimit limit = storeLimit(member.getID(), currentView, liveBytes);
      lowest = limit.bytes() < lowest.bytes() ? limit : lowest;
    }
    return lowest;
  }

  private StoreLimit storeLimit(long id, View currentView, long liveBytes) {
    boolean alarmRaised = currentView.alarms().contains(SpaceAlarms.alarmOf(id));
    Report report = reports.get(id);
    if (report == null) {
      return StoreLimit.NONE;
    }
    StoreLimit limit = reportedLimit(id, effectiveCapacity(report));
    return alarmRaised || limit.bytes() > liveBytes ? limit : StoreLimit.NONE;
  }

  private static StoreLimit reportedLimit(long id, MemberCapacity capacity) {
    if (capacity.getDiskLimitBytes() < capacity.getQuotaLimitBytes()) {
      return new StoreLimit(capacity.getDiskLimitBytes(), id, Kind.DISK);
    }
    Kind kind = isOnHeap(capacity) ? Kind.HEAP : Kind.QUOTA;
    return new StoreLimit(capacity.getQuotaLimitBytes(), id, kind);
  }

  boolean isReadReplica() {
    return ReplicaIds.isReplica(memberId);
  }

  /** Records how many read replicas admit writes, not counting this process. */
  public void recordReplicaCount(int count) {
    replicaCount = count;
  }

  /** Returns the number of members and read replicas that admit writes, as far as is known. */
  int memberCount() {
    return reports.size() + replicaCount;
  }

  /** Returns the heap that one revision may use on the smallest member. */
  public long maxRevisionHeapBytes() {
    return limits().maxRevisionHeapBytes();
  }

  ClusterLimits limits() {
    return Objects.requireNonNull(limits.get());
  }

  /** Returns the disk space available to a new command. */
  long availableDiskBytes() {
    // Read this before the limits, because update() releases reservations last.
    long reserved = reservedBytes.get();
    return Math.max(0, limits().maxDiskBytes - reserved);
  }

  /** Reserves disk space, or returns null if not enough is available. */
  @Nullable Reservation reserve(long bytes) {
    long reserved;
    do {
      reserved = reservedBytes.get();
      if (reserved + bytes > limits().maxDiskBytes) {
        return null;
      }
    } while (!reservedBytes.compareAndSet(reserved, reserved + bytes));
    Reservation reservation = new Reservation(bytes);
    reservations.add(reservation);
    return reservation;
  }
}
