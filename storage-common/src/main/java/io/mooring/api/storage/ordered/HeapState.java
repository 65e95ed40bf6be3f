package io.mooring.api.storage.ordered;

import io.mooring.api.storage.EngineState;
import io.mooring.api.storage.heap.ChangeWindow;
import io.mooring.api.storage.heap.ReaderEpoch;
import io.mooring.api.storage.tree.PersistentTree;

/**
 * The heap part of the engine's state. A reader first takes this state and then opens a view of the
 * store; together they are one consistent state.
 *
 * <p>This order is safe because the apply thread removes from the heap only what a committed store
 * transaction already contains. Rows that are present in both places are equal.
 *
 * @param state position of the newest commit
 * @param overlay newest change of every key whose change may be missing in {@code latest}
 * @param tail end of the history: the changes that the store does not have yet
 * @param tables rows of small tables that the store does not have yet
 * @param counts numbers of keys by part of the key space
 * @param checkpoints the same numbers at earlier revisions
 * @param epoch counts the readers of this state
 */
record HeapState(
    EngineState state,
    PersistentTree<Row> overlay,
    ChangeWindow<Row> tail,
    PersistentTree<TableRow> tables,
    KeyCounts counts,
    CountCheckpoints checkpoints,
    ReaderEpoch epoch) {

  HeapState with(KeyCounts newCounts) {
    return new HeapState(state, overlay, tail, tables, newCounts, checkpoints, epoch);
  }

  HeapState with(CountCheckpoints newCheckpoints) {
    return new HeapState(state, overlay, tail, tables, counts, newCheckpoints, epoch);
  }
}
