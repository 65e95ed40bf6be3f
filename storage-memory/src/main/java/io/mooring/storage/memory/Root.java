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
 * The whole store as of one commit. It is immutable except for the links between rows. Only the
 * {@link Reclaimer} clears links, and only those that no reader in the root's {@link ReaderEpoch}
 * can follow.
 *
 * @param live the newest row of each existing key
 * @param dead the tombstone of each deleted key, for as long as the history needs it. This is a
 *     separate tree so that listing existing keys never has to skip deleted ones
 * @param history all changes since the reclaimed revision
 * @param heap the heap usage of the whole store
 * @param committedBytes the bytes that commits have added since the engine was opened
 * @param tables the small tables, indexed by {@link Table#id()}
 * @param epoch counts the readers of older versions. All roots with the same compact revision share
 *     one epoch, whose number is that revision. While an epoch has readers, the reclaimer removes
 *     nothing at or above its revision
 */
record Root(
    EngineState state,
    PersistentTree<LinkedRow> live,
    PersistentTree<LinkedRow> dead,
    ChangeWindow<LinkedRow> history,
    HeapUse heap,
    long committedBytes,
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
   * A store's heap usage, updated with every change. A row takes about 140 bytes in addition to its
   * key and value: 72 for the row itself, 32 for the two array headers, and the rest for the tree
   * and history. Later versions of the same key take less, because they share the key.
   *
   * @param rows the number of retained changes
   * @param tableRows the number of rows in the small tables
   * @param tableBytes the total size of those rows' keys and values
   * @param tombstones how many of {@code rows} are tombstones
   * @param tombstoneKeyBytes the total size of the tombstones' keys
   */
  record HeapUse(
      long rows, long tableRows, long tableBytes, long tombstones, long tombstoneKeyBytes) {

    static final HeapUse NONE = new HeapUse(0, 0, 0, 0, 0);

    /**
     * A tombstone is smaller than other rows: it has no value, and it takes over its key's place in
     * the trees.
     */
    private static final long TOMBSTONE_BYTES = 112;

    /**
     * Returns the heap usage of the whole store.
     *
     * @param logicalBytes the total size of all keys and values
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
