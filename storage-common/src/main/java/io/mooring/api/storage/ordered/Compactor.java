package io.mooring.api.storage.ordered;

import io.mooring.api.util.Buffers;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Removes history that compaction has made unreadable. It works in small slices inside the writer's
 * transactions and persists its progress in {@link StoreMeta}, so at most one slice is redone after
 * a crash.
 *
 * <p>Truncating the history to a target revision C takes three phases:
 *
 * <ol>
 *   <li>{@code COPY} scans the history above C. A version that one of those changes replaced may
 *       still be read at C. If that version is below C, it is copied to {@code base}, or restamped
 *       if it is already there. Once the scan reaches the end of the history, every version below C
 *       that is still needed is in {@code base} or {@code latest}. From the next append on, a
 *       change that replaces a version below C copies that version from {@code latest}.
 *   <li>{@code TRUNCATE} deletes the history below C, oldest first. Deleting a tombstone also
 *       deletes its row in {@code dead}. Revision C itself is kept, because it can be read and
 *       watched.
 *   <li>{@code SWEEP} deletes the rows in {@code base} that were last stamped for an earlier
 *       target.
 * </ol>
 *
 * <p>Truncation scans all retained history, and in a store with many keys most changes also need
 * lookups and a random write. A large store therefore {@linkplain ValueLayout keeps} all live
 * versions in the history and uses a single phase instead. {@code PRUNE} scans the history from the
 * previous target through C, and deletes the version that each change replaced, as well as the
 * tombstones below C. Its persisted progress records only which changes have been accounted for.
 * After a crash, the scan starts over on the remaining rows.
 *
 * <p>The target is the compact revision, capped by the lowest pin and by the revision that has been
 * merged into {@code latest}, because startup replays the history above that revision.
 *
 * <p>Slices grow with the number of puts in the transaction, so an engine that frees space too
 * slowly builds a backlog, which throttles writes.
 */
final class Compactor {

  /** The phase numbers are part of the stored format and must never change. */
  enum Phase {
    IDLE(0),
    COPY(1),
    TRUNCATE(2),
    SWEEP(3),
    PRUNE(4);

    private final int number;

    Phase(int number) {
      this.number = number;
    }

    private static Phase of(long number) {
      for (Phase phase : values()) {
        if (phase.number == number) {
          return phase;
        }
      }
      throw new IllegalStateException("unknown compaction phase " + number);
    }
  }

  private static final int MIN_SLICE_RECORDS = 64;
  private static final int MAX_SLICE_RECORDS = 20_000;
  private static final long TARGET_SLICE_NS = 10_000_000;

  /**
   * Number of records that a pruning slice scans per new put. Each put must eventually be both
   * scanned and deleted, and a slice does only one of the two: for each new put, it either scans 4
   * records or deletes from 1.5 pages. Since 1/4 + 2/3 is less than 1, pruning outpaces the puts.
   */
  private static final int PRUNE_RECORDS_PER_PUT = 4;

  /**
   * Number of records that a slice processes per new put once truncation is late. This is twice the
   * rate needed to drop an eighth of a history that contains one delete per put.
   */
  private static final int LATE_RECORDS_PER_PUT = 32;

  /**
   * Pages that a slice may prune even without new puts. LMDB copies each page and can reuse it only
   * two transactions later, so the copies must fit in the space left on a full disk.
   */
  private static final int MIN_PRUNE_PAGES = 384;

  /**
   * Larger slices need fewer syncs, so a slice may prune one page per MiB of free space, up to this
   * limit.
   */
  private static final int MAX_PRUNE_PAGES = 4_096;

  private final OrderedStore store;
  private final StoreMeta meta;
  private final RecordCodec codec;
  private final VersionSlot slot = new VersionSlot();
  private final LongSupplier clock;
  private final LongSupplier freeBytes;
  private final PruneQueue pruneQueue = new PruneQueue();

  /**
   * The revision key at which the {@code PRUNE} scan resumes, or null to start from the beginning.
   */
  private byte @Nullable [] pruneFrom;

  /**
   * Truncation counts as late once the history grows past this revision, which is the history's
   * last revision when compaction began, plus half the number of revisions being dropped.
   */
  private long lateAfterMain;

  private int sliceRecords = 1000;
  private long removedVersions;

  Compactor(
      OrderedStore store,
      StoreMeta meta,
      RecordCodec codec,
      LongSupplier clock,
      LongSupplier freeBytes) {
    this.freeBytes = freeBytes;
    this.clock = clock;
    this.store = store;
    this.meta = meta;
    this.codec = codec;
  }

  Phase phase() {
    return Phase.of(meta.compactPhase);
  }

  /**
   * Returns the main revision below which history has been or is being removed. When truncating,
   * {@code base} contains the rows that are still needed.
   */
  long removedBelow() {
    return switch (phase()) {
      case IDLE, COPY -> meta.historyFrom;
      case TRUNCATE, SWEEP, PRUNE -> meta.compactTarget;
    };
  }

  /** Returns the main revision below which the history contains nothing, not even live versions. */
  long truncatedBelow() {
    return meta.pruning ? meta.truncatedBelow : Math.max(removedBelow(), meta.historyFrom);
  }

  /** Returns the highest value that {@link #truncatedBelow} can ever reach. */
  long maxTruncatedBelow() {
    return meta.pruning ? meta.truncatedBelow : Long.MAX_VALUE;
  }

  /**
   * Switches from truncation to pruning, which allows {@code latest} to refer to the history. Has
   * no effect while a truncation is in progress.
   */
  void switchToPruning() {
    if (phase() == Phase.IDLE) {
      meta.truncatedBelow = meta.historyFrom;
      meta.pruning = true;
    }
  }

  /**
   * Returns the number of versions removed since startup, including tombstones. Some may be counted
   * again after a crash.
   */
  long removedVersions() {
    return removedVersions;
  }

  /** Returns the target revision with which new {@code base} rows must be stamped. */
  long stamp() {
    return Math.max(meta.compactTarget, meta.historyFrom);
  }

  /** Starts compacting toward a target revision. The compactor must be idle. */
  void begin(long target) {
    meta.compactTarget = target;
    lateAfterMain = meta.historyThrough + (target - meta.historyFrom) / 2;
    if (meta.pruning) {
      enterPhase(Phase.PRUNE, 0, 0);
    } else {
      enterPhase(Phase.COPY, target, Integer.MAX_VALUE);
    }
  }

  private void enterPhase(Phase phase, long main, long sub) {
    meta.compactPhase = phase.number;
    meta.compactMain = main;
    meta.compactSub = sub;
  }

  /**
   * Runs one bounded slice of work. Must be called before the transaction appends anything.
   *
   * @param newPuts the number of puts that the transaction will append
   */
  void runSlice(StoreTxn txn, int newPuts) {
    long startNs = clock.getAsLong();
    int limit = Math.max(sliceRecords, recordsPerPut() * newPuts);
    int processed;
    try (StoreView view = store.view()) {
      processed =
          switch (phase()) {
            case IDLE -> 0;
            case COPY -> copy(view, txn, limit);
            case TRUNCATE -> truncate(view, txn, limit);
            case SWEEP -> sweep(view, txn, limit);
            case PRUNE -> prune(view, txn, limit, newPuts);
          };
    }
    if (processed == sliceRecords) {
      long tookNs = Math.max(1, clock.getAsLong() - startNs);
      long recordsWithinTargetTime =
          Math.min(2L * sliceRecords, sliceRecords * TARGET_SLICE_NS / tookNs);
      sliceRecords = Math.clamp(recordsWithinTargetTime, MIN_SLICE_RECORDS, MAX_SLICE_RECORDS);
    }
  }

  /**
   * Returns how many records a slice must process per new put. If compaction is too slow, these
   * larger slices fill the backlog, which throttles writes before the disk fills up.
   */
  private int recordsPerPut() {
    if (meta.pruning) {
      return PRUNE_RECORDS_PER_PUT;
    }
    return meta.historyThrough > lateAfterMain ? LATE_RECORDS_PER_PUT : 0;
  }

  private boolean seekPastProgress(StoreCursor cursor) {
    boolean wrapped = meta.compactSub == Integer.MAX_VALUE;
    long main = wrapped ? meta.compactMain + 1 : meta.compactMain;
    return cursor.seek(RevisionKey.of(main, wrapped ? 0 : (int) meta.compactSub + 1));
  }

  private int copy(StoreView view, StoreTxn txn, int limit) {
    List<byte[]> needed = new ArrayList<>();
    int processed = 0;
    try (StoreCursor history = view.cursor(Space.HISTORY)) {
      boolean hasRow = seekPastProgress(history);
      while (hasRow && processed < limit) {
        codec.decode(history.value(), slot);
        RecordCodec.decodeLinks(slot);
        if (replacesBelowTarget()) {
          needed.add(RevisionKey.of(slot.previousMain, slot.previousSub));
        }
        meta.compactMain = slot.main;
        meta.compactSub = slot.sub;
        processed++;
        hasRow = history.next();
      }
      if (!hasRow) {
        enterPhase(Phase.TRUNCATE, 0, 0);
      }
    }
    needed.sort(Arrays::compareUnsigned);
    for (byte[] revision : needed) {
      copyToBase(view, txn, revision);
    }
    return processed;
  }

  private void copyToBase(StoreView view, StoreTxn txn, byte[] revision) {
    ByteBuffer kept = view.get(Space.BASE, revision);
    ByteBuffer row;
    if (kept != null) {
      row = codec.buffer(kept.remaining()).put(kept).flip();
    } else {
      ByteBuffer record = view.get(Space.HISTORY, revision);
      if (record == null) {
        throw codec.corrupt(
            "that is needed at the compact revision is missing in history and base", null);
      }
      row = codec.buffer(BaseRow.PREFIX_BYTES + record.remaining());
      row.position(BaseRow.PREFIX_BYTES).put(record).flip();
    }
    txn.put(Space.BASE, revision, BaseRow.stamp(row, meta.compactTarget));
  }

  private int truncate(StoreView view, StoreTxn txn, int limit) {
    long target = meta.compactTarget;
    int processed = 0;
    boolean hasRow;
    byte[] from = RevisionKey.of(meta.compactMain, (int) meta.compactSub);
    try (StoreCursor history = view.cursor(Space.HISTORY);
        DeadLookup tombstones = new DeadLookup(view)) {
      hasRow = seekPastProgress(history);
      while (hasRow && processed < limit) {
        codec.decode(history.value(), slot);
        if (slot.main > target) {
          hasRow = false;
          break;
        }
        accountForChange(tombstones, txn);
        meta.compactMain = slot.main;
        meta.compactSub = slot.sub;
        processed++;
        hasRow = history.next();
      }
    }
    byte[] end = RevisionKey.of(meta.compactMain, (int) meta.compactSub + 1);
    byte[] kept = RevisionKey.floor(target);
    byte[] to = Arrays.compareUnsigned(end, kept) < 0 ? end : kept;
    if (processed > 0 && Arrays.compareUnsigned(from, to) < 0) {
      txn.deleteRange(Space.HISTORY, from, to);
    }
    if (!hasRow) {
      meta.historyFrom = target;
      meta.countedThrough = target;
      enterPhase(Phase.SWEEP, 0, 0);
    }
    return processed;
  }

  /**
   * Accounts for the bytes that the change in the slot frees. If the change is a tombstone below
   * the target, also deletes its row in {@code dead}.
   */
  private void accountForChange(DeadLookup tombstones, StoreTxn txn) {
    if (slot.main > meta.countedThrough) {
      RecordCodec.decodeLinks(slot);
      meta.reclaimedBytes += slot.previousBytes;
      removedVersions += slot.previousBytes > 0 ? 1 : 0;
    }
    if (!slot.tombstone() || slot.main == meta.compactTarget) {
      return;
    }
    removedVersions++;
    byte[] key = Buffers.toArray(slot.key);
    long main = slot.main;
    int sub = slot.sub;
    meta.reclaimedBytes += key.length;
    ByteBuffer dead = tombstones.get(key);
    if (dead != null) {
      codec.decode(ByteBuffer.wrap(key), dead, slot);
      if (slot.main == main && slot.sub == sub) {
        txn.delete(Space.DEAD, key);
      }
      slot.main = main;
      slot.sub = sub;
    }
  }

  /** Runs one {@code PRUNE} slice and returns the number of records scanned. */
  private int prune(StoreView view, StoreTxn txn, int limit, int newPuts) {
    int sparePages = (int) Math.min(MAX_PRUNE_PAGES, freeBytes.getAsLong() >> 20);
    int pages = Math.max(Math.max(MIN_PRUNE_PAGES, sparePages), newPuts * 3 / 2);
    if (pruneQueue.isDraining()) {
      pruneQueue.drain(txn, meta.truncatedBelow, pages);
      return 0;
    }
    int processed = 0;
    try (StoreCursor history = view.cursor(Space.HISTORY);
        DeadLookup tombstones = new DeadLookup(view)) {
      boolean hasRow =
          history.seek(pruneFrom == null ? RevisionKey.floor(meta.historyFrom) : pruneFrom);
      for (; hasRow; hasRow = history.next()) {
        codec.decode(history.value(), slot);
        if (slot.main > meta.compactTarget) {
          break;
        }
        pruneFrom = RevisionKey.of(slot.main, slot.sub + 1);
        queueUnreadable(tombstones, txn);
        if (++processed == limit || pruneQueue.isDraining()) {
          return processed;
        }
      }
    }
    pruneQueue.drain(txn, meta.truncatedBelow, pages);
    if (!pruneQueue.isDraining()) {
      pruneFrom = null;
      meta.historyFrom = meta.compactTarget;
      meta.countedThrough = meta.compactTarget;
      enterPhase(Phase.IDLE, 0, 0);
    }
    return processed;
  }

  /**
   * Queues the rows that the change in the slot makes unreadable at the target. Each change is
   * accounted for only once, even if the scan starts over.
   */
  private void queueUnreadable(DeadLookup tombstones, StoreTxn txn) {
    RecordCodec.decodeLinks(slot);
    if (replacesBelowTarget()) {
      pruneQueue.add(slot.previousMain, slot.previousSub);
    }
    if (slot.tombstone() && slot.main < meta.compactTarget) {
      pruneQueue.add(slot.main, slot.sub);
    }
    if (slot.main > meta.compactMain
        || (slot.main == meta.compactMain && slot.sub > meta.compactSub)) {
      meta.compactMain = slot.main;
      meta.compactSub = slot.sub;
      accountForChange(tombstones, txn);
    }
  }

  private boolean replacesBelowTarget() {
    return slot.version != 1 && slot.previousMain != 0 && slot.previousMain < meta.compactTarget;
  }

  private int sweep(StoreView view, StoreTxn txn, int limit) {
    int processed = 0;
    try (StoreCursor base = view.cursor(Space.BASE)) {
      boolean hasRow = seekPastProgress(base);
      while (hasRow && processed < limit) {
        ByteBuffer key = base.key();
        long neededBy = BaseRow.neededBy(base.value());
        if (neededBy == BaseRow.CORRUPT) {
          throw codec.corrupt("in base has a corrupted stamp", null);
        }
        meta.compactMain = RevisionKey.main(key);
        meta.compactSub = RevisionKey.sub(key);
        if (neededBy < meta.compactTarget) {
          txn.delete(Space.BASE, Buffers.toArray(key));
        }
        processed++;
        hasRow = base.next();
      }
      if (!hasRow) {
        enterPhase(Phase.IDLE, 0, 0);
      }
    }
    return processed;
  }

  /**
   * The layout of a row in {@link Space#BASE}: the target of the last compaction that needed the
   * row (its stamp), followed by a record from the truncated history. Widths are in bytes.
   *
   * <pre>
   *   | stamp (main revision) 8 | bitwise complement of the stamp 8 | record, including its key |
   * </pre>
   *
   * <p>The stamp is stored twice instead of being covered by a checksum, so that a later compaction
   * can update it without decoding the record.
   */
  static final class BaseRow {

    /** Bytes to reserve before the record. */
    static final int PREFIX_BYTES = 2 * Long.BYTES;

    /** Returned by {@link #neededBy} if the stamp is corrupt. */
    static final long CORRUPT = -1;

    private BaseRow() {}

    /**
     * Writes the stamp into the space reserved before a record.
     *
     * @return the complete row
     */
    static ByteBuffer stamp(ByteBuffer row, long neededBy) {
      return row.putLong(row.position(), neededBy).putLong(row.position() + Long.BYTES, ~neededBy);
    }

    /** Returns the last compaction target that needed this row, or {@link #CORRUPT}. */
    static long neededBy(ByteBuffer row) {
      long neededBy = row.getLong(row.position());
      boolean valid = neededBy >= 0 && row.getLong(row.position() + Long.BYTES) == ~neededBy;
      return valid ? neededBy : CORRUPT;
    }

    /** Returns the record inside a row. Advances the buffer's position. */
    static ByteBuffer record(ByteBuffer row) {
      return row.position(row.position() + PREFIX_BYTES).slice();
    }
  }
}
