package io.mooring.api.storage.ordered;

import io.mooring.api.storage.EngineState;
import io.mooring.api.storage.heap.ChangeWindow;
import io.mooring.api.storage.heap.ReaderEpoch;
import io.mooring.api.storage.tree.PersistentTree;

/**
 * The on-heap part of the engine's state. A reader fetches this state first and then opens a store
 * view. Together they form one consistent state.
 *
 * <p>This order is safe because the apply thread removes a row from the heap only after a store
 * transaction has committed it. A row that is present in both places is identical in both.
 *
 * <p>The overlay is limited to a quarter of the store's keys, clamped to between 25,000 and 100,000
 * rows. It also has a byte limit. At startup it is rebuilt from the history after the last merged
 * revision, so startup time depends on those limits and not on the size of the store. Seeds
 * (versions from below the compact revision, loaded from a Raft snapshot or backup) are not part of
 * the tail, and their values are always inline.
 *
 * <p>To find the version that a put replaces, the apply thread first checks the {@code
 * MetadataCache}. On a miss, or when it needs the old value, it checks the overlay, the {@code
 * KeyFilter} and finally the store. A get checks the overlay and the {@code RowCache}, and misses
 * go to the reader threads in batches.
 *
 * @param state the engine state as of the newest commit
 * @param overlay the newest change of every key for which {@code latest} may be out of date
 * @param tail the most recent history, which has not been written to the store yet
 * @param tables small-table rows that have not been written to the store yet
 * @param counts the number of keys in each part of the key space
 * @param checkpoints the same counts at earlier revisions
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
