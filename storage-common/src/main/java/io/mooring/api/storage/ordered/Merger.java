package io.mooring.api.storage.ordered;

import io.mooring.api.storage.tree.PersistentTree;
import io.mooring.api.storage.tree.TreeCursor;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Moves the newest change of each key from the overlay into {@code latest}, or into {@code dead}
 * for tombstones. It makes repeated passes over the keys in order, so that a transaction touches
 * adjacent pages and a hot key is written only once per pass. Writer thread only.
 *
 * <p>Besides the rows to merge, the overlay contains rows that are already merged but that the
 * apply thread has not removed yet (marked {@code settled}), and changes that are newer than the
 * stored history (which link to the changes they replaced).
 *
 * <p>Invariant: every change up to {@code mergedThrough} is merged, or a later change of its key
 * is. {@link UnmergedTracker} computes this revision. When a pass starts, every change up to {@code
 * passFrom} is either merged or waiting to be merged. As it advances, the pass records checkpoints,
 * each consisting of its position and the newest revision in the history at that moment. Keys above
 * that position are merged later, so their merged rows reflect every change up to that revision.
 * Startup replays the history from {@code mergedThrough} and uses the checkpoints to skip merged
 * changes; see {@link StoreRecovery}.
 *
 * <p>If keys are written in ascending order, a pass could chase them forever, and new changes to
 * the keys behind it would never be merged. A pass that takes too long while old changes are
 * waiting is therefore restarted.
 *
 * <p>In RocksDB, merging in key order also makes each flushed file cover a narrow key range, which
 * keeps compactions small.
 */
final class Merger {

  /**
   * Number of checkpoints recorded while the history grows by the overlay's byte limit. With fewer
   * checkpoints, startup replays more changes that are already merged.
   */
  private static final int CHECKPOINTS_PER_OVERLAY = 64;

  /**
   * Limits the history that startup may have to replay to 3/2 of the overlay's byte limit. A pass
   * over an overlay full of random keys spans almost twice the limit. A smaller value keeps the
   * overlay emptier, so each change costs more page writes.
   */
  private static final int MAX_REPLAY_HALF_OVERLAYS = 3;

  /**
   * While older changes are waiting, a pass is restarted once the history has grown by 3 times the
   * overlay's byte limit.
   */
  private static final int MAX_PASS_OVERLAYS = 3;

  /**
   * The overlay's row limit is 1/4 of the store's key count, clamped by {@link #maxRows}. At this
   * ratio, a pass updates about every other key.
   */
  private static final int KEYS_PER_ROW = 4;

  private static final int PREFETCH_ROWS = 32;

  private final OrderedProfile profile;
  private final ValueLayout layout;
  private final StoreMeta meta;
  private final RecordCodec codec;
  private final Supplier<PersistentTree<Row>> overlay;

  /** The rows to merge in the next transactions. Used only with eager profiles. */
  private final List<Row> incoming = new ArrayList<>();

  private final List<Row> merged = new ArrayList<>();
  private final List<Row> superseded = new ArrayList<>();
  private final UnmergedTracker unmerged;

  /** Count and size of the rows that have not been merged yet. */
  private int unmergedRows;

  private long unmergedBytes;

  /** Never read. It keeps the JIT compiler from eliminating the prefetch. */
  @SuppressWarnings("unused")
  private int prefetched;

  /**
   * Creates a merger. At this point, the overlay must contain exactly the rows to merge. Later it
   * may also contain other rows.
   *
   * @param overlay supplies the newest change of every key that has not been merged yet
   */
  Merger(
      OrderedProfile profile,
      ValueLayout layout,
      StoreMeta meta,
      RecordCodec codec,
      Supplier<PersistentTree<Row>> overlay) {
    this.profile = profile;
    this.layout = layout;
    this.meta = meta;
    this.codec = codec;
    this.overlay = overlay;
    unmerged = new UnmergedTracker(meta, profile.overlayBytes() / CHECKPOINTS_PER_OVERLAY);
    for (TreeCursor<Row> all = overlay.get().cursor(); all.next(); ) {
      track(all.value());
      unmerged.addRecovered(all.value().main);
    }
  }

  private void track(Row row) {
    unmergedRows++;
    unmergedBytes += row.heapBytes();
    if (isEager()) {
      incoming.add(row);
    }
  }

  private boolean isEager() {
    return profile.overlayRows() == 0;
  }

  private void settle(Row row) {
    row.settled = true;
    unmerged.remove(row.main);
    unmergedRows--;
    unmergedBytes -= row.heapBytes();
  }

  /** Adds a change that the current transaction appends to the history. */
  void add(Row row) {
    track(row);
    unmerged.add(row.main, meta.historyWeight - StoreMeta.weightOf(row.logicalBytes()));
    Row replaced = row.replaced;
    row.replaced = null;
    if (replaced != null && !replaced.settled) {
      settle(replaced);
      superseded.add(replaced);
    }
  }

  boolean hasUnmerged() {
    return unmergedRows > 0;
  }

  /** Returns the main revision below which everything is merged. Compaction must not go past it. */
  long mergedBelow() {
    return unmergedRows == 0 ? Long.MAX_VALUE : meta.mergedThrough + 1;
  }

  /** Starts a new pass unless the current one already covers all changes below a revision. */
  void restartPassFor(long main) {
    if (meta.passFrom < main - 1) {
      beginPass();
    }
  }

  private void beginPass() {
    meta.passFrom = meta.historyThrough;
    meta.passWeight = meta.historyWeight;
    meta.passPosition = Row.NO_BYTES;
    meta.checkpoints.clear();
  }

  /** Called when the current pass has covered all keys. */
  private void endPass() {
    meta.lastPassCheckpoints.replaceWith(meta.checkpoints);
    beginPass();
  }

  private boolean isPassOverdue() {
    long since = Math.max(meta.passWeight, meta.mergedWeight);
    return meta.historyWeight - since > MAX_PASS_OVERLAYS * profile.overlayBytes();
  }

  /** Records the position of the pass if the history has grown enough since the last checkpoint. */
  private void addCheckpoint() {
    long span = profile.overlayBytes() / CHECKPOINTS_PER_OVERLAY;
    if (meta.historyWeight - meta.checkpoints.lastWeight(meta.passWeight) > span) {
      meta.checkpoints.add(meta.passPosition, meta.historyThrough, meta.historyWeight);
    }
  }

  /**
   * Returns how many rows the current transaction should merge: none while the overlay is filling
   * up, then as many as the transaction adds, and up to twice as many while a limit is exceeded.
   *
   * @param newChanges the number of changes that the transaction appends to the history
   */
  int rowsToMerge(int newChanges) {
    int size = unmergedRows;
    if (isEager()) {
      return size;
    }
    boolean full = size > maxRows() || unmergedBytes > profile.overlayBytes();
    if (full) {
      int excess = Math.max(0, size - maxRows());
      boolean overByteLimit = unmergedBytes > profile.overlayBytes();
      return newChanges + Math.min(newChanges, overByteLimit ? newChanges : excess);
    }
    long replayBytes = meta.historyWeight - meta.mergedWeight;
    return replayBytes > profile.overlayBytes() / 2 * MAX_REPLAY_HALF_OVERLAYS ? newChanges : 0;
  }

  /**
   * Returns the overlay's row limit. A smaller store has fewer pages, so a smaller overlay yields
   * just as many changes per page.
   */
  private int maxRows() {
    long rows = Math.max(meta.keyCount, profile.overlayRows()) / KEYS_PER_ROW;
    return (int) Math.min(profile.overlayRows(), rows);
  }

  /**
   * Merges the next rows in key order, stopping at the end of the pass or when the transaction is
   * full.
   */
  void merge(StoreTxn txn, int rows) {
    if (isEager()) {
      mergeIncoming(txn);
      return;
    }
    if (isPassOverdue()) {
      beginPass();
    }
    addCheckpoint();
    byte[] resumeKey = Arrays.copyOf(meta.passPosition, meta.passPosition.length + 1);
    TreeCursor<Row> passCursor = overlay.get().cursor(resumeKey, null);
    List<Row> rowsToMerge = new ArrayList<>();
    long bytes = 0;
    boolean hasRow = passCursor.next();
    while (hasRow && rowsToMerge.size() < rows && bytes < profile.transactionBytes()) {
      Row row = newestInHistory(passCursor.value());
      if (row != null && !row.settled) {
        rowsToMerge.add(row);
        bytes += row.heapBytes();
        meta.passPosition = row.key;
      }
      hasRow = passCursor.next();
    }
    merge(txn, rowsToMerge);
    unmerged.updateMergedThrough(meta);
    if (!hasRow || unmergedRows == 0) {
      endPass();
    }
    meta.lastPassCheckpoints.dropThrough(meta.mergedThrough);
    meta.checkpoints.dropThrough(meta.mergedThrough);
  }

  /**
   * Returns the key's newest change that is in the stored history, or null if the overlay has no
   * such change. The overlay may be ahead of the history.
   */
  private @Nullable Row newestInHistory(Row newest) {
    Row row = newest;
    while (row != null && row.main > meta.historyThrough) {
      row = row.replaced;
    }
    return row;
  }

  /**
   * Merges the waiting rows in key order, skipping those that have been replaced in the meantime.
   * Used with eager profiles.
   */
  private void mergeIncoming(StoreTxn txn) {
    incoming.removeIf(row -> row.settled);
    incoming.sort((left, right) -> Arrays.compareUnsigned(left.key, right.key));
    int next = 0;
    for (long bytes = 0; next < incoming.size() && bytes < profile.transactionBytes(); next++) {
      bytes += incoming.get(next).heapBytes();
    }
    merge(txn, incoming.subList(0, next));
    incoming.subList(0, next).clear();
    unmerged.updateMergedThrough(meta);
    if (unmergedRows == 0) {
      beginPass();
    }
  }

  private void merge(StoreTxn txn, List<Row> rows) {
    for (int i = 0; i < rows.size(); i++) {
      if (i % PREFETCH_ROWS == 0) {
        prefetch(rows, i, Math.min(rows.size(), i + PREFETCH_ROWS));
      }
      Row row = rows.get(i);
      write(txn, row);
      settle(row);
      merged.add(row);
    }
  }

  /**
   * Loads rows into the CPU cache, because rows that are adjacent in key order are scattered in
   * memory. These loads are independent of each other, so the CPU overlaps their cache misses.
   */
  private void prefetch(List<Row> rows, int from, int to) {
    int sum = 0;
    for (int i = from; i < to; i++) {
      Row row = rows.get(i);
      sum += row.key[0] + (row.slab == null ? 0 : row.slab.view.get(row.recordOffset));
    }
    prefetched = sum;
  }

  /**
   * Writes a version that has no history. A Raft snapshot or backup supplies these in key order.
   */
  void seed(StoreTxn txn, Row row) {
    txn.put(Space.LATEST, row.key, codec.encode(row, false, 0));
    row.settled = true;
    merged.add(row);
  }

  private void write(StoreTxn txn, Row row) {
    boolean separate = !row.tombstone() && layout.shouldSeparate(meta, row);
    ByteBuffer record = separate ? codec.encodeReference(row) : codec.encode(row, false, 0);
    if (row.tombstone()) {
      txn.delete(Space.LATEST, row.key);
      txn.put(Space.DEAD, row.key, record);
      meta.highestTombstoneMain = Math.max(meta.highestTombstoneMain, row.main);
    } else {
      txn.put(Space.LATEST, row.key, record);
      if (row.mayHaveStoredTombstone) {
        txn.delete(Space.DEAD, row.key);
      }
    }
  }

  /** Returns the rows merged since the last call. */
  Row[] takeMerged() {
    Row[] taken = merged.toArray(new Row[0]);
    merged.clear();
    return taken;
  }

  /**
   * Returns the rows that later changes have superseded since the last call. They will never be
   * merged.
   */
  Row[] takeSuperseded() {
    Row[] taken = superseded.toArray(new Row[0]);
    superseded.clear();
    return taken;
  }

  /** Returns the heap size of the rows that have not been merged yet. */
  long unmergedBytes() {
    return unmergedBytes;
  }
}
