package io.mooring.storage.memory;

import io.mooring.api.storage.EngineState;
import io.mooring.api.storage.Table;
import io.mooring.api.storage.heap.ChangeWindow;
import io.mooring.api.storage.heap.ReaderEpoch;
import io.mooring.api.storage.transfer.HeapLimit;
import io.mooring.api.storage.tree.PersistentTree;
import java.util.Collections;
import java.util.List;

/**
 * The whole store after one commit. It is immutable except for the links between rows. Only the
 * reclaimer cuts links, and only where no reader of the root's epoch can follow them.
 *
 * @param live newest row of each existing key
 * @param dead tombstone of each deleted key, as long as the history needs it. It is a separate
 *     tree, so a list of existing keys never meets a deleted one
 * @param history all changes since the reclaimed revision
 * @param heap heap use of all of this
 * @param loggedBytes bytes that commits have added since the engine was opened
 * @param tables the small tables, by {@link Table#id()}
 * @param epoch shared by all roots with the same compact revision, which is its number. A reader of
 *     older versions is counted here meanwhile, and the reclaimer removes nothing at or above the
 *     compact revision of an epoch with readers
 */
record Root(
    EngineState state,
    PersistentTree<LinkedRow> live,
    PersistentTree<LinkedRow> dead,
    ChangeWindow<LinkedRow> history,
    HeapUse heap,
    long loggedBytes,
    List<PersistentTree<byte[]>> tables,
    ReaderEpoch epoch) {

  /** Table ids start at 1; slot 0 is unused. */
  private static final int TABLE_SLOTS = Table.values().length + 1;

  static Root empty(EngineState state) {
    return new Root(
        state,
        PersistentTree.empty(),
        PersistentTree.empty(),
        ChangeWindow.empty(),
        HeapUse.NONE,
        0,
        Collections.nCopies(TABLE_SLOTS, PersistentTree.empty()),
        new ReaderEpoch(-1));
  }

  /**
   * The heap that a store uses, updated with each change. A row takes about 140 bytes in addition
   * to its key and value: 72 for the row itself, 32 for the headers of both arrays, the rest for
   * tree and history. A later version of the same key takes less, because it shares the key.
   *
   * @param rows number of changes that are kept
   * @param tableRows number of rows in the small tables
   * @param tableBytes keys and values of those rows
   * @param tombstones how many of the rows are tombstones
   * @param tombstoneKeyBytes their keys
   */
  record HeapUse(
      long rows, long tableRows, long tableBytes, long tombstones, long tombstoneKeyBytes) {

    static final HeapUse NONE = new HeapUse(0, 0, 0, 0, 0);

    /** A tombstone has no value, and takes the place of its key in the trees. */
    private static final long TOMBSTONE_BYTES = 112;

    /**
     * The heap use of the whole store.
     *
     * @param logicalBytes size of all keys and values
     */
    long bytes(long logicalBytes) {
      return bytesWithoutTombstones(logicalBytes)
          + tombstones * TOMBSTONE_BYTES
          + tombstoneKeyBytes;
    }

    long bytesWithoutTombstones(long logicalBytes) {
      long dataBytes = logicalBytes - tombstoneKeyBytes + tableBytes;
      return HeapLimit.storeBytes(dataBytes, rows - tombstones, tableRows);
    }

    HeapUse withoutRows(long freedRows, long freedTombstones, long freedTombstoneKeyBytes) {
      return new HeapUse(
          rows - freedRows,
          tableRows,
          tableBytes,
          tombstones - freedTombstones,
          tombstoneKeyBytes - freedTombstoneKeyBytes);
    }
  }
}
