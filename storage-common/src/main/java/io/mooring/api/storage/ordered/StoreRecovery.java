package io.mooring.api.storage.ordered;

import io.mooring.api.storage.heap.ChangeWindow;
import io.mooring.api.storage.heap.RowSort;
import io.mooring.api.storage.tree.PersistentTree;
import io.mooring.api.storage.tree.TreeBuilder;
import io.mooring.api.util.Buffers;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;

/**
 * The state recovered from a store at startup: its state record, and the changes that have not been
 * merged into {@code latest}. Recovery time depends on the overlay limit, not on the size of the
 * store.
 *
 * @param heap the initial heap state, whose overlay contains exactly the rows to merge
 * @param slabs the memory that holds those rows
 */
record StoreRecovery(StoreMeta meta, HeapState heap, SlabAllocator slabs) {

  /**
   * Recovers the state of a store.
   *
   * @param storeName the store's name, for corruption messages
   * @param slabBytes the size of each slab
   * @param partKeys see {@link OrderedProfile#partKeys}
   */
  static StoreRecovery recover(OrderedStore store, String storeName, int slabBytes, int partKeys) {
    try (StoreView view = store.view()) {
      StoreMeta meta = StoreMeta.read(view, storeName);
      SlabAllocator slabs = new SlabAllocator(slabBytes);
      List<Row> rows = replay(view, meta, new RecordCodec(storeName), slabs);
      HeapState heap =
          new HeapState(
              meta.state(),
              newestByKey(rows, slabs),
              ChangeWindow.empty(),
              PersistentTree.empty(),
              KeyCounts.none(partKeys),
              CountCheckpoints.NONE,
              slabs.epoch());
      return new StoreRecovery(meta, heap, slabs);
    }
  }

  /**
   * Reads the history above {@code mergedThrough}, skipping the changes that are known to be
   * merged.
   *
   * @return the changes to merge, in revision order
   */
  private static List<Row> replay(
      StoreView view, StoreMeta meta, RecordCodec codec, SlabAllocator slabs) {
    List<Row> rows = new ArrayList<>();
    VersionSlot slot = new VersionSlot();
    MergedRows merged = new MergedRows(meta);
    try (StoreCursor history = view.cursor(Space.HISTORY)) {
      boolean hasRow = history.seek(RevisionKey.floor(meta.mergedThrough + 1));
      while (hasRow) {
        ByteBuffer record = history.value();
        codec.decode(record, slot);
        if (!merged.isMerged(slot.key, slot.main)) {
          byte[] key = Buffers.toArray(slot.key);
          if (slot.payloadCrc != VersionSlot.NO_PAYLOAD_CRC) {
            slot.payload(codec); // verifies the payload's checksum, which slab readers don't
          }
          // The store may contain a tombstone for this key, so have the merger delete it just in
          // case.
          Row row = slabs.add(slot.toMetadataRow(key, true), record);
          rows.add(row.hasPayload() ? row : slot.toRow(key, true, true, codec));
        }
        hasRow = history.next();
      }
    }
    return rows;
  }

  /**
   * Builds a tree of each key's newest change. Sorting all changes and bulk-loading the tree is
   * faster than inserting them one by one.
   */
  private static PersistentTree<Row> newestByKey(List<Row> rows, SlabAllocator slabs) {
    Row[] sorted = rows.toArray(new Row[0]);
    RowSort.byKey(sorted);
    TreeBuilder<Row> overlay = new TreeBuilder<>();
    for (int i = 0; i < sorted.length; i++) {
      // The sort is stable, so the newest change of a key comes last.
      if (i + 1 < sorted.length && Arrays.equals(sorted[i].key, sorted[i + 1].key)) {
        slabs.release(sorted[i]);
      } else {
        overlay.add(sorted[i].key, sorted[i]);
      }
    }
    return overlay.build();
  }

  /**
   * Determines which changes in the history are known to be merged into {@code latest}, using the
   * current pass's position and the checkpoints of the current and previous passes; see {@link
   * Merger}. False negatives are harmless, because a row may be in both {@code latest} and the
   * overlay.
   *
   * <pre>
   *   keys            |........................|
   *   last pass        m1    m2    m3    m4        beyond m4: merged up to m4's revision
   *   running pass     r1   r2  ▲ position         between r2 and the position: up to r2's revision
   * </pre>
   */
  private static final class MergedRows {
    private final ByteBuffer passPosition;
    private final long passFrom;
    private final Pass running;
    private final Pass last;

    MergedRows(StoreMeta meta) {
      passPosition = ByteBuffer.wrap(meta.passPosition);
      passFrom = meta.passFrom;
      running = new Pass(meta.checkpoints);
      last = new Pass(meta.lastPassCheckpoints);
    }

    /**
     * Returns whether this change, or a later change of its key, is known to be merged.
     *
     * @param main must not be lower than in the previous call
     */
    boolean isMerged(ByteBuffer key, long main) {
      if (Space.compareKeys(key, passPosition) > 0) {
        return last.hasMerged(key, main);
      }
      return main <= passFrom || running.hasMerged(key, main);
    }
  }

  /** The checkpoints of one pass. Changes must be queried in revision order. */
  private static final class Pass {
    private final Iterator<MergeCheckpoints.Checkpoint> remainingCheckpoints;

    /**
     * The position of the first checkpoint whose history includes the current change, or of the
     * last checkpoint if none does.
     */
    private ByteBuffer position = ByteBuffer.wrap(Row.NO_BYTES);

    private long historyThrough;

    Pass(MergeCheckpoints checkpoints) {
      remainingCheckpoints = checkpoints.iterator();
    }

    /** Returns whether the change was already in the history before the pass reached its key. */
    boolean hasMerged(ByteBuffer key, long main) {
      while (historyThrough < main && remainingCheckpoints.hasNext()) {
        MergeCheckpoints.Checkpoint next = remainingCheckpoints.next();
        position = ByteBuffer.wrap(next.position());
        historyThrough = next.historyThrough();
      }
      return main <= historyThrough && Space.compareKeys(position, key) < 0;
    }
  }
}
