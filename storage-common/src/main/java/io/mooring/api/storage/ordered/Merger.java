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
 * Moves the newest change of each key from the overlay into {@code latest} (or {@code dead} for
 * tombstones). It goes through the keys in order, in repeated passes, so that one transaction
 * touches neighbouring pages, and a key that changes often is written once per pass. Writer thread.
 *
 * <p>The overlay contains more than the rows to merge: rows that are merged but not yet removed by
 * the apply thread (they are {@code settled}), and changes that are newer than the stored history
 * (they lead to the changes that they replaced).
 *
 * <p>Invariant: each change up to {@code mergedThrough} is merged, or a later change of its key is;
 * {@link UnmergedTracker} computes this revision. A pass starts with every change up to {@code
 * passFrom} either merged or waiting here. On its way it records checkpoints: its position, and the
 * newest revision of the history at that moment. Keys above that position are merged later, and so
 * with every change up to that revision. A start reads the history beginning at {@code
 * mergedThrough}, and uses the checkpoints to skip what is merged; see {@link StoreRecovery}.
 *
 * <p>If keys are written in ascending order, a pass could follow them for ever, while new changes
 * of the keys that it has passed would never be merged. So a pass that lasts too long is replaced
 * by a new one when old changes are waiting.
 */
final class Merger {

  /**
   * Number of checkpoints for an overlay's worth of history. Fewer checkpoints make a start replay
   * more changes that are already merged.
   */
  private static final int CHECKPOINTS = 64;

  /**
   * Amount of history that a start may have to read, in halves of the overlay limit. A pass over an
   * overlay full of random keys produces almost four. A smaller value keeps the overlay emptier, so
   * each change costs more pages.
   */
  private static final int REPLAY_HALVES = 3;

  /**
   * Longest duration of a pass while older changes wait, in history bytes as a multiple of the
   * overlay limit.
   */
  private static final int LONGEST_PASS = 3;

  /** With an overlay of this part of the keys, a pass changes about every other key. */
  private static final int KEYS_PER_ROW = 4;

  private static final int PREFETCH_ROWS = 32;

  private final OrderedProfile profile;
  private final ValueLayout layout;
  private final StoreMeta meta;
  private final RecordCodec codec;
  private final Supplier<PersistentTree<Row>> overlay;

  /** For eager profiles: the rows to merge in the next transactions. */
  private final List<Row> incoming = new ArrayList<>();

  private final List<Row> merged = new ArrayList<>();
  private final List<Row> superseded = new ArrayList<>();
  private final UnmergedTracker unmerged;

  /** Number and size of the rows that are not merged yet. */
  private int unmergedRows;

  private long unmergedBytes;

  /** Only written, so that the compiler does not remove the prefetch. */
  @SuppressWarnings("unused")
  private int prefetched;

  /**
   * The overlay must contain exactly the rows to merge when the merger is created; later it may
   * contain more.
   *
   * @param overlay returns the newest change of every key that is not merged yet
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
    unmerged = new UnmergedTracker(meta, profile.overlayBytes() / CHECKPOINTS);
    for (TreeCursor<Row> all = overlay.get().cursor(); all.next(); ) {
      track(all.value());
      unmerged.addRecovered(all.value().main);
    }
  }

  private void track(Row row) {
    unmergedRows++;
    unmergedBytes += row.heapBytes();
    if (eager()) {
      incoming.add(row);
    }
  }

  private boolean eager() {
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

  /** Whether any change is not merged yet. */
  boolean hasUnmerged() {
    return unmergedRows > 0;
  }

  /** The main revision below which everything is merged. Compaction must not go beyond it. */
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

  private boolean lastsTooLong() {
    long since = Math.max(meta.passWeight, meta.mergedWeight);
    return meta.historyWeight - since > LONGEST_PASS * profile.overlayBytes();
  }

  /** Records the position of the pass if the history has grown enough since the last checkpoint. */
  private void addCheckpoint() {
    long span = profile.overlayBytes() / CHECKPOINTS;
    if (meta.historyWeight - meta.checkpoints.lastWeight(meta.passWeight) > span) {
      meta.checkpoints.add(meta.passPosition, meta.historyThrough, meta.historyWeight);
    }
  }

  /**
   * How many rows the current transaction should merge: none while the overlay is filling, then as
   * many as the transaction adds, and up to twice as many while a limit is exceeded.
   *
   * @param newChanges number of changes that the transaction appends to the history
   */
  int quota(int newChanges) {
    int size = unmergedRows;
    if (eager()) {
      return size;
    }
    boolean full = size > maxRows() || unmergedBytes > profile.overlayBytes();
    if (full) {
      int excess = Math.max(0, size - maxRows());
      boolean heavy = unmergedBytes > profile.overlayBytes();
      return newChanges + Math.min(newChanges, heavy ? newChanges : excess);
    }
    long replay = meta.historyWeight - meta.mergedWeight;
    return replay > profile.overlayBytes() / 2 * REPLAY_HALVES ? newChanges : 0;
  }

  /** A smaller store has fewer pages, so a smaller overlay brings as many changes to each. */
  private int maxRows() {
    long rows = Math.max(meta.keyCount, profile.overlayRows()) / KEYS_PER_ROW;
    return (int) Math.min(profile.overlayRows(), rows);
  }

  /**
   * Merges the next rows in key order. It stops at the end of the pass or when the transaction is
   * full.
   */
  void merge(StoreTxn txn, int rows) {
    if (eager()) {
      mergeIncoming(txn);
      return;
    }
    if (lastsTooLong()) {
      beginPass();
    }
    addCheckpoint();
    byte[] onwardFrom = Arrays.copyOf(meta.passPosition, meta.passPosition.length + 1);
    TreeCursor<Row> onward = overlay.get().cursor(onwardFrom, null);
    List<Row> due = new ArrayList<>();
    long bytes = 0;
    boolean hasRow = onward.next();
    while (hasRow && due.size() < rows && bytes < profile.transactionBytes()) {
      Row row = inHistory(onward.value());
      if (row != null && !row.settled) {
        due.add(row);
        bytes += row.heapBytes();
        meta.passPosition = row.key;
      }
      hasRow = onward.next();
    }
    merge(txn, due);
    unmerged.updateMergedThrough(meta);
    if (!hasRow || unmergedRows == 0) {
      endPass();
    }
    meta.lastPassCheckpoints.dropThrough(meta.mergedThrough);
    meta.checkpoints.dropThrough(meta.mergedThrough);
  }

  /**
   * The newest change of a key that the stored history contains. The overlay may be newer than the
   * history.
   */
  private @Nullable Row inHistory(Row newest) {
    Row row = newest;
    while (row != null && row.main > meta.historyThrough) {
      row = row.replaced;
    }
    return row;
  }

  /**
   * Merges all waiting rows in key order, for eager profiles. Rows that were replaced meanwhile are
   * skipped.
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
   * Neighbours in key order are scattered in memory. These loads do not depend on each other, so
   * the processor waits for all of them at once.
   */
  private void prefetch(List<Row> rows, int from, int to) {
    int sum = 0;
    for (int i = from; i < to; i++) {
      Row row = rows.get(i);
      sum += row.key[0] + (row.slab == null ? 0 : row.slab.view.get(row.recordOffset));
    }
    prefetched = sum;
  }

  /** Writes a version without history, which comes from a transfer in key order. */
  void seed(StoreTxn txn, Row row) {
    txn.put(Space.LATEST, row.key, codec.encode(row, false, 0));
    row.settled = true;
    merged.add(row);
  }

  private void write(StoreTxn txn, Row row) {
    boolean separate = !row.tombstone() && layout.separates(meta, row);
    ByteBuffer record = separate ? codec.encodeReference(row) : codec.encode(row, false, 0);
    if (row.tombstone()) {
      txn.delete(Space.LATEST, row.key);
      txn.put(Space.DEAD, row.key, record);
      meta.highestDead = Math.max(meta.highestDead, row.main);
    } else {
      txn.put(Space.LATEST, row.key, record);
      if (row.deadBefore) {
        txn.delete(Space.DEAD, row.key);
      }
    }
  }

  /** The rows merged since the last call. */
  Row[] takeMerged() {
    Row[] taken = merged.toArray(new Row[0]);
    merged.clear();
    return taken;
  }

  /**
   * The rows that later changes have replaced since the last call, so that they are never merged.
   */
  Row[] takeSuperseded() {
    Row[] taken = superseded.toArray(new Row[0]);
    superseded.clear();
    return taken;
  }

  /** Heap size of the rows that are not merged yet. */
  long unmergedBytes() {
    return unmergedBytes;
  }
}
