package io.mooring.storage.memory;

import io.mooring.api.storage.heap.ChangeWindow;
import io.mooring.api.storage.heap.RowSort;
import io.mooring.api.storage.tree.TreeEditor;
import java.util.Arrays;

/**
 * Links the changes of a loaded checkpoint and inserts them into the trees in key order. If they
 * were inserted in the file's revision order, every search of a large tree would miss the CPU
 * cache.
 */
final class HistoryIndexer {

  private HistoryIndexer() {}

  /**
   * Indexes all changes.
   *
   * @param history the rows, not yet linked
   * @param live initially contains the versions that precede the history
   * @param dead initially empty
   */
  static void index(
      ChangeWindow<LinkedRow> history, TreeEditor<LinkedRow> live, TreeEditor<LinkedRow> dead) {
    LinkedRow[] rows = new LinkedRow[history.size()];
    Arrays.setAll(rows, history::at);
    RowSort.byKey(rows);
    for (int next = 0; next < rows.length; ) {
      LinkedRow oldest = rows[next++];
      LinkedRow seed = live.get(oldest.key);
      if (seed != null) {
        oldest.link(seed);
      }
      LinkedRow newest = oldest;
      for (; next < rows.length && Arrays.equals(rows[next].key, oldest.key); next++) {
        if (newest.tombstone() && rows[next].tombstone()) {
          throw new IllegalStateException("delete of a key that does not exist");
        }
        rows[next].link(newest);
        newest = rows[next];
      }
      if (newest.tombstone()) {
        live.remove(newest.key);
        dead.put(newest.key, newest);
      } else {
        live.put(newest.key, newest);
      }
    }
  }
}
