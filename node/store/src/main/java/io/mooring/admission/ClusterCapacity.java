package io.mooring.admission;

import io.mooring.admission.StoreLimit.Kind;
import io.mooring.api.etcdserverpb.AlarmMember;
import io.mooring.api.etcdserverpb.AlarmType;
import io.mooring.api.etcdserverpb.Member;
import io.mooring.api.internalpb.MemberCapacity;
import io.mooring.api.storage.MvccEngine;
import io.mooring.api.storage.transfer.HeapLimit;
import io.mooring.machine.View;
import io.mooring.raft.Consensus;
import io.mooring.read.StoreFigures;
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
 * How large a command every member can apply. Each member reports its own capacity to the others
 * with its pings, and the smallest heap and the fullest disk set the limits. A member that is away
 * still counts with the size of its heap and its quota, since it will apply the log. What it has
 * reported of its disk and its clients ends.
 *
 * <p>A disk shows a command only when the engine has committed it. Until then the command holds a
 * reservation, so that several commands cannot count on the same space.
 *
 * <p>The reports also say how large a store each member can hold, which bounds the history.
 *
 * <p>One for each member. Any thread; never blocks.
 */
public final class ClusterCapacity {

  /** The size of what has no limit; sums of it do not overflow. */
  public static final long UNLIMITED = Long.MAX_VALUE / 8;

  /** Measurements of this member after which a silent one counts as away. */
  static final long REPORT_LIFETIME = TimeUnit.SECONDS.toNanos(10) / DiskSpace.CHECK_INTERVAL_NS;

  /**
   * Stands for a member that has raised the alarm and reports nothing, as those of 0.1.0 do. Its
   * space is a quarter of what a disk has left when the alarm comes.
   */
  private static final MemberCapacity UNREPORTED =
      MemberCapacity.newBuilder()
          .setDiskBytes(32L << 20)
          .setDiskIndex(Long.MAX_VALUE)
          .setCopiesBelow(Long.MAX_VALUE)
          .build();

  /** A revision of this size fits whatever clients hold. */
  private static final long SMALL_REVISION_BYTES = 1 << 20;

  private final long memberId;
  private final long revisionBytes;
  private final LongSupplier unlentBytes;
  private final SpaceQuota quota;
  private final Supplier<View> view;

  private final Map<Long, Report> reports = new ConcurrentHashMap<>();
  private final Queue<Reservation> reservations = new ConcurrentLinkedQueue<>();
  private final AtomicLong reservedBytes = new AtomicLong();
  private final AtomicLong measurements = new AtomicLong();
  private final AtomicReference<Smallest> smallest;

  /** By id of a member that reports no limit: what its last alarm has shown. */
  private final Map<Long, FullAt> fullAt = new ConcurrentHashMap<>();

  private volatile long diskLimitBytes = UNLIMITED;

  private record Report(MemberCapacity capacity, long atMeasurement) {}

  /** The size of the store when an alarm was raised, and whether it still is. */
  private record FullAt(long bytes, boolean raised) {}

  /**
   * The limits of all members together; {@link MemberCapacity} explains the figures.
   *
   * @param revisionBytes the limit of a revision while all of its memory is free
   * @param heapMemberId the member with the smallest heap
   * @param diskEngineRevisionBytes like {@code revisionBytes}, among the members whose store is on
   *     disk; {@link #UNLIMITED} if there is none
   * @param diskEngineMemberId the member that sets it
   * @param deleteBytes what a revision may take now
   * @param deleteMemberId the member that has the least left for a revision
   * @param diskMemberId the member with the fullest disk
   * @param diskIndex the last entry that both that disk and this member's show
   */
  record Smallest(
      long revisionBytes,
      boolean limitsDeletes,
      long heapMemberId,
      long diskEngineRevisionBytes,
      long diskEngineMemberId,
      long deleteBytes,
      long deleteMemberId,
      long diskBytes,
      boolean diskFull,
      long copiesBelow,
      long diskMemberId,
      long diskIndex) {

    /** Whether clients, tables or a store on the heap use memory that a revision could have. */
    boolean heapShort() {
      return deleteBytes < revisionBytes;
    }

    /** Whether even the deletes of single keys count. */
    boolean countsEachDelete() {
      return diskFull || (heapShort() && deleteBytes < SMALL_REVISION_BYTES);
    }
  }

  /** Disk space for one command. */
  static final class Reservation {
    private final long bytes;
    private volatile long index = Long.MAX_VALUE;

    private Reservation(long bytes) {
      this.bytes = bytes;
    }

    /** Ends the reservation with the first measurement that includes a log index. */
    void endAt(long appliedIndex) {
      index = appliedIndex;
    }

    /**
     * Ends the reservation of a command whose proposal has completed. One that has timed out may be
     * committed, and the view may be ahead of the status.
     */
    void endAfterProposal(Consensus consensus) {
      endAt(Math.max(consensus.status().commitIndex(), consensus.view().appliedIndex()));
    }
  }

  /** Begins with a member that has no quota, and lends nothing. */
  public ClusterCapacity(long memberId, long revisionBytes, Supplier<View> view) {
    this(memberId, revisionBytes, () -> UNLIMITED, SpaceQuota.NONE, view);
  }

  /**
   * Begins with this member alone, and an unlimited disk.
   *
   * @param revisionBytes heap that the changes of one revision may take on this member
   * @param unlentBytes what its clients have left of that; {@link #UNLIMITED} if they have borrowed
   *     nothing
   * @param view the newest view of this member
   */
  public ClusterCapacity(
      long memberId,
      long revisionBytes,
      LongSupplier unlentBytes,
      SpaceQuota quota,
      Supplier<View> view) {
    this.memberId = memberId;
    this.quota = quota;
    this.revisionBytes = revisionBytes;
    this.unlentBytes = unlentBytes;
    this.view = view;
    reports.put(memberId, ownReport(UNLIMITED, false, 0));
    smallest = new AtomicReference<>(combine());
  }

  /**
   * Records a measurement of this member's disk.
   *
   * @param diskBytes that deletes may use, 0 or more
   * @param full whether even the deletes of single keys count
   * @param appliedIndex the engine had committed this entry before the disk was measured
   */
  public void measured(long diskBytes, boolean full, long appliedIndex) {
    measurements.incrementAndGet();
    reports.put(memberId, ownReport(diskBytes, full, appliedIndex));
    update();
  }

  /** Measures this member's heap again, since deletes may follow each other faster than reports. */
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
   * Records by how many bytes of keys and values the store may grow until this member's disk is
   * full; negative if it must shrink. The next {@link #measured} reports it.
   */
  void measuredRoom(long bytes) {
    diskLimitBytes = Math.min(UNLIMITED, StoreFigures.liveBytes(view.get()) + bytes);
  }

  /** A store that has raised the alarm must shrink until the alarm ends. */
  private long quotaLimitBytes() {
    View now = view.get();
    long bytes = quota.limitBytes(now);
    boolean raised = now.alarms().contains(SpaceAlarms.alarmOf(memberId));
    return raised && bytes < UNLIMITED ? bytes - SpaceAlarms.freeBytesToClear(bytes) : bytes;
  }

  private Report ownReport(long diskBytes, boolean full, long appliedIndex) {
    MvccEngine engine = view.get().engine().base();
    // Deleting all keys may double a store on the heap. One that is too large for that limits
    // deletes like a store on disk, to the heap that it has left.
    long storeBytes = engine.heapResident() ? engine.stats().heapBytes() : 0;
    long leftBytes = HeapLimit.PROCESS.maxBytesWithTombstones() - storeBytes;
    long unlent = Math.max(SMALL_REVISION_BYTES, unborrowedBytes());
    long freeBytes = storeBytes > leftBytes ? Math.min(unlent, Math.max(1, leftBytes)) : unlent;
    MemberCapacity.Builder own =
        MemberCapacity.newBuilder()
            .setRevisionLimitBytes(revisionBytes)
            .setRevisionBytes(Math.min(revisionBytes, freeBytes))
            .setHeapResident(engine.heapResident() && freeBytes == UNLIMITED)
            .setDiskBytes(diskBytes)
            .setDiskFull(full)
            .setDiskIndex(appliedIndex)
            .setQuotaLimitBytes(Math.max(1, quotaLimitBytes()))
            .setIdleQuotaLimitBytes(Math.max(1, quota.withoutLoans().limitBytes(view.get())))
            .setIdleHeapResident(engine.heapResident())
            .setDiskLimitBytes(Math.max(1, diskLimitBytes))
            .setCopiesBelow(engine.copiesVersionsBelow());
    return new Report(own.build(), measurements.get());
  }

  /** Returns what clients and tables leave for a revision; unlimited if they borrow nothing. */
  private long unborrowedBytes() {
    long bytes = unlentBytes.getAsLong();
    long tableBytes = TableLimits.borrowedBytes(view.get(), revisionBytes);
    return tableBytes == 0 ? bytes : Math.min(bytes, revisionBytes) - tableBytes;
  }

  /** Returns by how many bytes of keys and values this member's own store may grow. */
  public long ownRoomBytes() {
    View now = view.get();
    return Math.min(quota.limitBytes(now), diskLimitBytes) - StoreFigures.liveBytes(now);
  }

  /** Returns what this member reports to the others. */
  public MemberCapacity own() {
    return Objects.requireNonNull(reports.get(memberId)).capacity;
  }

  /** Records the report of another member. */
  public void reported(long otherId, MemberCapacity capacity) {
    reports.put(otherId, new Report(capacity, measurements.get()));
    update();
  }

  /** Follows a report, and ends the reservations that the fullest disk shows. */
  private void update() {
    smallest.updateAndGet(old -> combine());
    long shownIndex = smallest().diskIndex;
    for (Reservation oldest = reservations.peek();
        oldest != null && oldest.index <= shownIndex;
        oldest = reservations.peek()) {
      if (reservations.remove(oldest)) {
        reservedBytes.addAndGet(-oldest.bytes);
      }
    }
  }

  /** In a tie this member is the smallest. */
  private Smallest combine() {
    View now = view.get();
    reports.keySet().removeIf(id -> id != memberId && now.members().get(id) == null);
    Map<Long, MemberCapacity> disks = new TreeMap<>();
    for (AlarmMember alarm : now.alarms().list(AlarmType.NOSPACE)) {
      long id = alarm.getMemberID();
      if (!reports.containsKey(id) && now.members().get(id) != null) {
        disks.put(id, UNREPORTED);
      }
    }
    long heapBytes = revisionBytes;
    long heapId = memberId;
    long diskEngineBytes = now.engine().base().heapResident() ? UNLIMITED : revisionBytes;
    long diskEngineId = memberId;
    long deleteBytes = revisionBytes;
    long deleteId = memberId;
    boolean limitsDeletes = false;
    for (Map.Entry<Long, Report> each : reports.entrySet()) {
      MemberCapacity capacity = inForce(each.getValue());
      limitsDeletes |= !capacity.getHeapResident();
      long limitBytes = Math.max(capacity.getRevisionLimitBytes(), capacity.getRevisionBytes());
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
    MemberCapacity fullest = own();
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
    long shownIndex = Math.min(fullest.getDiskIndex(), own().getDiskIndex());
    return new Smallest(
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
        shownIndex);
  }

  /** Returns a recent report whole, and of an older one what outlasts its member's process. */
  private MemberCapacity inForce(Report report) {
    MemberCapacity last = report.capacity;
    if (isRecent(report)) {
      return last;
    }
    return MemberCapacity.newBuilder()
        .setRevisionBytes(Math.max(last.getRevisionLimitBytes(), last.getRevisionBytes()))
        .setHeapResident(isOnHeap(last))
        .setQuotaLimitBytes(Math.max(last.getIdleQuotaLimitBytes(), last.getQuotaLimitBytes()))
        .setDiskLimitBytes(UNLIMITED)
        .build();
  }

  private static boolean isOnHeap(MemberCapacity capacity) {
    return capacity.getHeapResident() || capacity.getIdleHeapResident();
  }

  private boolean isRecent(Report report) {
    return measurements.get() - report.atMeasurement < REPORT_LIFETIME;
  }

  /**
   * Returns the limit of the member that is full first. The limit of an older release is known only
   * from its alarm.
   *
   * @param liveBytes the size without history. A member that cannot hold even that counts only
   *     while its alarm stops the writes; until then no loss of history would help anybody
   */
  public StoreLimit storeLimit(long liveBytes) {
    View now = view.get();
    fullAt.keySet().removeIf(id -> now.members().get(id) == null);
    StoreLimit lowest = storeLimit(memberId, now, liveBytes);
    for (Member member : now.members().list()) {
      StoreLimit limit = storeLimit(member.getID(), now, liveBytes);
      lowest = limit.bytes() < lowest.bytes() ? limit : lowest;
    }
    return lowest;
  }

  private StoreLimit storeLimit(long id, View now, long liveBytes) {
    boolean raised = now.alarms().contains(SpaceAlarms.alarmOf(id));
    Report report = reports.get(id);
    if (report == null) {
      return StoreLimit.NONE;
    }
    StoreLimit limit;
    if (report.capacity.getQuotaLimitBytes() == 0) {
      limit = new StoreLimit(limitByAlarm(id, raised, now), id, Kind.ALARM);
    } else {
      fullAt.remove(id);
      limit = reportedLimit(id, inForce(report));
    }
    return raised || limit.bytes() > liveBytes ? limit : StoreLimit.NONE;
  }

  private static StoreLimit reportedLimit(long id, MemberCapacity capacity) {
    if (capacity.getDiskLimitBytes() < capacity.getQuotaLimitBytes()) {
      return new StoreLimit(capacity.getDiskLimitBytes(), id, Kind.DISK);
    }
    Kind kind = isOnHeap(capacity) ? Kind.HEAP : Kind.QUOTA;
    return new StoreLimit(capacity.getQuotaLimitBytes(), id, kind);
  }

  /** A member is taken to be full at the size that the store had when it last raised the alarm. */
  private long limitByAlarm(long id, boolean raised, View now) {
    FullAt known = fullAt.get(id);
    if (known == null && !raised) {
      return UNLIMITED;
    }
    long bytes =
        known == null || (raised && !known.raised) ? StoreFigures.liveBytes(now) : known.bytes;
    fullAt.put(id, new FullAt(bytes, raised));
    return bytes - SpaceAlarms.freeBytesToClear(bytes);
  }

  /** Returns the number of members that admit writes, as far as they have reported. */
  int memberCount() {
    return reports.size();
  }

  Smallest smallest() {
    return Objects.requireNonNull(smallest.get());
  }

  /** The disk space that a further command may use. */
  long availableDiskBytes() {
    long reserved = reservedBytes.get(); // first: an update ends reservations last
    return Math.max(0, smallest().diskBytes - reserved);
  }

  /** Reserves disk space; returns null if so much is not available. */
  @Nullable Reservation reserve(long bytes) {
    long reserved;
    do {
      reserved = reservedBytes.get();
      if (reserved + bytes > smallest().diskBytes) {
        return null;
      }
    } while (!reservedBytes.compareAndSet(reserved, reserved + bytes));
    Reservation reservation = new Reservation(bytes);
    reservations.add(reservation);
    return reservation;
  }
}
