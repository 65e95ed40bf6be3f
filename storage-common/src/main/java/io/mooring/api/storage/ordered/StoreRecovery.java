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
 * The state that a start finds in a store: its meta record, and the changes that are missing in
 * {@code latest}. The cost of a start depends on the overlay limit, not on the size of the store.
 *
 * @param heap the first heap state; its overlay contains exactly the rows to merge
 * @param slabs the memory of these rows
 */
record StoreRecovery(StoreMeta meta, HeapState heap, SlabAllocator slabs) {

  /**
   * Reads a store.
   *
   * @param where name of the store for messages about damage
   * @param slabBytes size of the slabs for the rows
   * @param partKeys see {@link OrderedProfile#partKeys}
   */
  static StoreRecovery of(OrderedStore store, String where, int slabBytes, int partKeys) {
    try (StoreView view = store.view()) {
      StoreMeta meta = StoreMeta.read(view, where);
      SlabAllocator slabs = new SlabAllocator(slabBytes);
      List<Row> rows = replay(view, meta, new RecordCodec(where), slabs);
      HeapState heap =
          new HeapState(
              meta.state(),
              newest(rows, slabs),
              ChangeWindow.empty(),
              PersistentTree.empty(),
              KeyCounts.none(partKeys),
              CountCheckpoints.NONE,
              slabs.epoch());
      return new StoreRecovery(meta, heap, slabs);
    }
  }

  /**
   * Reads the history above {@code mergedThrough} and skips the changes that are certainly merged.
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
        if (!merged.has(slot.key, slot.main)) {
          byte[] key = Buffers.toArray(slot.key);
          if (slot.payloadCrc != VersionSlot.UNCHECKED) {
            slot.payload(codec); // verifies its own checksum; readers of the slab do not
          }
          // It is unknown whether the store contains a tombstone of the key, so the merger will
          // delete one.
          Row row = slabs.add(slot.description(key, true), record);
          rows.add(row.hasPayload() ? row : slot.toRow(key, true, true, codec));
        }
        hasRow = history.next();
      }
    }
    return rows;
  }

  /**
   * The newest change of each key. Sorting all changes and building the tree once is faster than
   * inserting them one by one.
   */
  private static PersistentTree<Row> newest(List<Row> rows, SlabAllocator slabs) {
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
   * Tells which changes of the history are certainly merged into {@code latest}, from the position
   * of the current pass and the checkpoints of this pass and the previous one; see {@link Merger}.
   * It may miss some, which is harmless: a row may be in {@code latest} and in the overlay.
   *
   * <pre>
   *   keys            |........................|
   *   last pass        m1    m2    m3    m4        beyond m4: merged up to what history had at m4
   *   running pass     r1   r2  ▲ position         between r2 and the position: up to r2's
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
     * Whether this change, or a later one of its key, is certainly merged.
     *
     * @param main not below that of the call before
     */
    boolean has(ByteBuffer key, long main) {
      if (Space.compareKeys(key, passPosition) > 0) {
        return last.hasMerged(key, main);
      }
      return main <= passFrom || running.hasMerged(key, main);
    }
  }

  /** The checkpoints of one pass, for changes that are asked about in revision order. */
  private static final class Pass {
    private final Iterator<MergeCheckpoints.Checkpoint> later;

    /** The first checkpoint that has the current change in its history, or else the last one. */
    private ByteBuffer position = ByteBuffer.wrap(Row.NO_BYTES);

    private long historyThrough;

    Pass(MergeCheckpoints checkpoints) {
      later = checkpoints.iterator();
    }

    /** Whether the pass was still below the key when the history had the change. */
    boolean hasMerged(ByteBuffer key, long main) {
      while (historyThrough < main && later.hasNext()) {
        MergeCheckpoints.Checkpoint next = later.next();
        position = ByteBuffer.wrap(next.position());
        historyThrough = next.historyThrough();
      }
      return main <= historyThrough && Space.compareKeys(position, key) < 0;
    }
  }
}
