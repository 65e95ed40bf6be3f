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
 * transactions and stores its progress in {@link StoreMeta}, so a crash repeats one slice at most.
 *
 * <p>The phases on the way to a target revision C:
 *
 * <ol>
 *   <li>{@code COPY}: walk history above C; what a change there replaced may still be read at C, so
 *       if it is below C it is copied to base, or, if it is there already, stamped anew. At the end
 *       of history everything that the past of C needs is in base or in latest. From the next
 *       append on, a change that replaces a version below C copies that version from latest.
 *   <li>{@code TRUNCATE}: remove history below C from the front; with a tombstone goes its row in
 *       dead. C itself stays: it can be read and watched.
 *   <li>{@code SWEEP}: remove rows of base that were last stamped for an earlier target.
 * </ol>
 *
 * <p>That walks all history that stays, and with many keys it takes lookups and a scattered write
 * for most changes. So a large store {@linkplain ValueLayout keeps} the history's rows of all live
 * versions, and has the one phase {@code PRUNE} instead: walk the history from the last target
 * through C, and delete what each change replaced, and the tombstones below C. Its stored progress
 * says only what is counted; after a crash the walk begins again, over the rows that are left.
 *
 * <p>The target is the compact revision, limited by the lowest pin and by what is merged into
 * {@code latest}, since a start replays the history above that.
 */
final class Compactor {

  /** The numbers are stored: never change them. */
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
      throw new IllegalStateException("no phase of compaction has the number " + number);
    }
  }

  private static final int MIN_SLICE_RECORDS = 64;
  private static final int MAX_SLICE_RECORDS = 20_000;
  private static final long SLICE_NS = 10_000_000;

  /** Each put must be walked and pruned in its turn. As 1/4 + 2/3 < 1, pruning outruns the puts. */
  private static final int PRUNED_PER_PUT = 4;

  /** Twice what it takes to drop an eighth of a history that has a delete for each put. */
  private static final int LATE_RECORDS_PER_PUT = 32;

  /**
   * Pages that a slice prunes without new puts. LMDB copies each, and reuses it two transactions
   * later; that must fit into what a full disk has left.
   */
  private static final int MIN_PRUNE_PAGES = 384;

  /** Larger slices need fewer syncs, so a slice may take a page for each MiB of free space. */
  private static final int MAX_PRUNE_PAGES = 4_096;

  private final OrderedStore store;
  private final StoreMeta meta;
  private final RecordCodec codec;
  private final VersionSlot slot = new VersionSlot();
  private final LongSupplier clock;
  private final LongSupplier freeBytes;
  private final PruneQueue pruned = new PruneQueue();

  /** Where the walk of {@code PRUNE} continues; null at its beginning. */
  private byte @Nullable [] pruneFrom;

  /** A truncation is late once the history has grown by half of the revisions that it drops. */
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
   * The main revision below which history is being removed or is gone; {@code base} contains what
   * is still needed of it.
   */
  long removedBelow() {
    return switch (phase()) {
      case IDLE, COPY -> meta.historyFrom;
      case TRUNCATE, SWEEP, PRUNE -> meta.compactTarget;
    };
  }

  /** The main revision below which not even the live versions are in the history. */
  long truncatedBelow() {
    return meta.pruning ? meta.truncatedBelow : Math.max(removedBelow(), meta.historyFrom);
  }

  /** The highest value that {@link #truncatedBelow} will ever have. */
  long truncatesBelow() {
    return meta.pruning ? meta.truncatedBelow : Long.MAX_VALUE;
  }

  /** Lets {@code latest} refer to the history from now on, unless a truncation is under way. */
  void stopTruncating() {
    if (phase() == Phase.IDLE) {
      meta.truncatedBelow = meta.historyFrom;
      meta.pruning = true;
    }
  }

  /** Versions removed since the start, tombstones included; a crash may repeat some. */
  long removedVersions() {
    return removedVersions;
  }

  /** The target revision for which {@code base} rows written now are needed. */
  long stamp() {
    return Math.max(meta.compactTarget, meta.historyFrom);
  }

  /** Starts working towards a target. Only when idle. */
  void begin(long target) {
    meta.compactTarget = target;
    lateAfterMain = meta.historyThrough + (target - meta.historyFrom) / 2;
    if (meta.pruning) {
      enter(Phase.PRUNE, 0, 0);
    } else {
      enter(Phase.COPY, target, Integer.MAX_VALUE);
    }
  }

  private void enter(Phase phase, long main, long sub) {
    meta.compactPhase = phase.number;
    meta.compactMain = main;
    meta.compactSub = sub;
  }

  /**
   * Does one limited slice in a transaction, before the transaction appends anything.
   *
   * @param newPuts how many puts it will append
   */
  void slice(StoreTxn txn, int newPuts) {
    long startNs = clock.getAsLong();
    int limit = Math.max(sliceRecords, recordsPerPut() * newPuts);
    int done;
    try (StoreView view = store.view()) {
      done =
          switch (phase()) {
            case IDLE -> 0;
            case COPY -> copy(view, txn, limit);
            case TRUNCATE -> truncate(view, txn, limit);
            case SWEEP -> sweep(view, txn, limit);
            case PRUNE -> prune(view, txn, limit, newPuts);
          };
    }
    if (done == sliceRecords) {
      long tookNs = Math.max(1, clock.getAsLong() - startNs);
      long fitting = Math.min(2L * sliceRecords, sliceRecords * SLICE_NS / tookNs);
      sliceRecords = (int) Math.max(MIN_SLICE_RECORDS, Math.min(MAX_SLICE_RECORDS, fitting));
    }
  }

  /**
   * Slices that grow with the puts fill the backlog, which slows the puts before space runs out.
   */
  private int recordsPerPut() {
    if (meta.pruning) {
      return PRUNED_PER_PUT;
    }
    return meta.historyThrough > lateAfterMain ? LATE_RECORDS_PER_PUT : 0;
  }

  private boolean seekOnward(StoreCursor cursor) {
    boolean wrapped = meta.compactSub == Integer.MAX_VALUE;
    long main = wrapped ? meta.compactMain + 1 : meta.compactMain;
    return cursor.seek(RevisionKey.of(main, wrapped ? 0 : (int) meta.compactSub + 1));
  }

  private int copy(StoreView view, StoreTxn txn, int limit) {
    List<byte[]> needed = new ArrayList<>();
    int done = 0;
    try (StoreCursor history = view.cursor(Space.HISTORY)) {
      boolean hasRow = seekOnward(history);
      while (hasRow && done < limit) {
        codec.decode(history.value(), slot);
        RecordCodec.decodeLinks(slot);
        if (replacesBelowTarget()) {
          needed.add(RevisionKey.of(slot.previousMain, slot.previousSub));
        }
        meta.compactMain = slot.main;
        meta.compactSub = slot.sub;
        done++;
        hasRow = history.next();
      }
      if (!hasRow) {
        enter(Phase.TRUNCATE, 0, 0);
      }
    }
    needed.sort(Arrays::compareUnsigned);
    for (byte[] revision : needed) {
      keep(view, txn, revision);
    }
    return done;
  }

  private void keep(StoreView view, StoreTxn txn, byte[] revision) {
    ByteBuffer kept = view.get(Space.BASE, revision);
    ByteBuffer row;
    if (kept != null) {
      row = codec.buffer(kept.remaining()).put(kept).flip();
    } else {
      ByteBuffer record = view.get(Space.HISTORY, revision);
      if (record == null) {
        throw codec.damaged(
            "that is needed at the compact revision is missing in history and base", null);
      }
      row = codec.buffer(BaseRow.PREFIX_BYTES + record.remaining());
      row.position(BaseRow.PREFIX_BYTES).put(record).flip();
    }
    txn.put(Space.BASE, revision, BaseRow.stamp(row, meta.compactTarget));
  }

  private int truncate(StoreView view, StoreTxn txn, int limit) {
    long target = meta.compactTarget;
    int done = 0;
    boolean hasRow;
    byte[] from = RevisionKey.of(meta.compactMain, (int) meta.compactSub);
    try (StoreCursor history = view.cursor(Space.HISTORY);
        DeadLookup tombstones = new DeadLookup(view)) {
      hasRow = seekOnward(history);
      while (hasRow && done < limit) {
        codec.decode(history.value(), slot);
        if (slot.main > target) {
          hasRow = false;
          break;
        }
        count(tombstones, txn);
        meta.compactMain = slot.main;
        meta.compactSub = slot.sub;
        done++;
        hasRow = history.next();
      }
    }
    byte[] end = RevisionKey.of(meta.compactMain, (int) meta.compactSub + 1);
    byte[] kept = RevisionKey.floor(target);
    byte[] to = Arrays.compareUnsigned(end, kept) < 0 ? end : kept;
    if (done > 0 && Arrays.compareUnsigned(from, to) < 0) {
      txn.deleteRange(Space.HISTORY, from, to);
    }
    if (!hasRow) {
      meta.historyFrom = target;
      meta.countedThrough = target;
      enter(Phase.SWEEP, 0, 0);
    }
    return done;
  }

  /**
   * Counts the bytes that are removed with a change up to the target, and deletes its tombstone
   * row.
   */
  private void count(DeadLookup tombstones, StoreTxn txn) {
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

  /** Returns the number of records that it has walked. */
  private int prune(StoreView view, StoreTxn txn, int limit, int newPuts) {
    int sparePages = (int) Math.min(MAX_PRUNE_PAGES, freeBytes.getAsLong() >> 20);
    int pages = Math.max(Math.max(MIN_PRUNE_PAGES, sparePages), newPuts * 3 / 2);
    if (pruned.isDraining()) {
      pruned.drain(txn, meta.truncatedBelow, pages);
      return 0;
    }
    int done = 0;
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
        collect(tombstones, txn);
        if (++done == limit || pruned.isDraining()) {
          return done;
        }
      }
    }
    pruned.drain(txn, meta.truncatedBelow, pages);
    if (!pruned.isDraining()) {
      pruneFrom = null;
      meta.historyFrom = meta.compactTarget;
      meta.countedThrough = meta.compactTarget;
      enter(Phase.IDLE, 0, 0);
    }
    return done;
  }

  /** Queues what the change in the slot makes unreadable at the target, and counts it once. */
  private void collect(DeadLookup tombstones, StoreTxn txn) {
    RecordCodec.decodeLinks(slot);
    if (replacesBelowTarget()) {
      pruned.add(slot.previousMain, slot.previousSub);
    }
    if (slot.tombstone() && slot.main < meta.compactTarget) {
      pruned.add(slot.main, slot.sub);
    }
    if (slot.main > meta.compactMain
        || (slot.main == meta.compactMain && slot.sub > meta.compactSub)) {
      meta.compactMain = slot.main;
      meta.compactSub = slot.sub;
      count(tombstones, txn);
    }
  }

  private boolean replacesBelowTarget() {
    return slot.version != 1 && slot.previousMain != 0 && slot.previousMain < meta.compactTarget;
  }

  private int sweep(StoreView view, StoreTxn txn, int limit) {
    int done = 0;
    try (StoreCursor base = view.cursor(Space.BASE)) {
      boolean hasRow = seekOnward(base);
      while (hasRow && done < limit) {
        ByteBuffer key = base.key();
        long neededBy = BaseRow.neededBy(base.value());
        if (neededBy == BaseRow.DAMAGED) {
          throw codec.damaged("in base has a corrupted stamp", null);
        }
        meta.compactMain = RevisionKey.main(key);
        meta.compactSub = RevisionKey.sub(key);
        if (neededBy < meta.compactTarget) {
          txn.delete(Space.BASE, Buffers.toArray(key));
        }
        done++;
        hasRow = base.next();
      }
      if (!hasRow) {
        enter(Phase.IDLE, 0, 0);
      }
    }
    return done;
  }

  /**
   * Layout of a row in {@link Space#BASE}: a record from the removed history, and the last
   * compaction that needed it.
   *
   * <pre>
   *   | needed by, main revision 8 | the same, inverted 8 | record with its key inside |
   * </pre>
   *
   * <p>The number is stored twice instead of in a checksum, so that a later compaction can update
   * it without decoding the record.
   */
  static final class BaseRow {

    /** Bytes to reserve before the record. */
    static final int PREFIX_BYTES = 2 * Long.BYTES;

    /** The two copies of the number differ. */
    static final long DAMAGED = -1;

    private BaseRow() {}

    /**
     * Writes the stamp into the space that was reserved before a record.
     *
     * @return the complete row
     */
    static ByteBuffer stamp(ByteBuffer row, long neededBy) {
      return row.putLong(row.position(), neededBy).putLong(row.position() + Long.BYTES, ~neededBy);
    }

    /** The last compaction target that needed this row, or {@link #DAMAGED}. */
    static long neededBy(ByteBuffer row) {
      long neededBy = row.getLong(row.position());
      boolean valid = neededBy >= 0 && row.getLong(row.position() + Long.BYTES) == ~neededBy;
      return valid ? neededBy : DAMAGED;
    }

    /** The record inside the row. Moves the position of the buffer. */
    static ByteBuffer record(ByteBuffer row) {
      return row.position(row.position() + PREFIX_BYTES).slice();
    }
  }
}
