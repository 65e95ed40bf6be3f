package io.mooring.storage.memory;

import io.mooring.api.storage.EngineState;
import io.mooring.api.storage.PinRegistry;
import io.mooring.api.storage.heap.ChangeWindow;
import io.mooring.api.storage.heap.ReaderEpoch;
import io.mooring.api.storage.tree.TreeEditor;
import java.util.ArrayDeque;
import org.jspecify.annotations.Nullable;

/**
 * Removes compacted versions from the heap. It works in slices on the apply thread.
 *
 * <p>A pass visits the changes in the history up to a floor revision F. Each of them makes its
 * key's previous change unreadable at F and above, so the link to that previous change is cleared.
 * A tombstone below F is removed entirely, but a tombstone at F is kept, because watchers can still
 * read F. The visited change itself stays reachable from the tree as long as it is its key's newest
 * change at F. The cost therefore depends on the number of compacted changes, not on the number of
 * keys.
 *
 * <p>F never exceeds a pin or the compact revision of an open snapshot.
 */
final class Reclaimer {

  /** A slice takes a few milliseconds even if every row is a cache miss. */
  private static final int ROWS_PER_SLICE = 8_192;

  private static final long NO_PASS = -1;

  private final PinRegistry pins;

  /** Earlier epochs that may still have readers, oldest first. */
  private final ArrayDeque<ReaderEpoch> oldEpochs = new ArrayDeque<>();

  private volatile long reclaimedRevision = -1;

  /** Written by the apply thread only. */
  private volatile long removedVersions;

  /** The revision at which the current pass ends, or {@link #NO_PASS}. */
  private long passRevision = NO_PASS;

  private int position;

  Reclaimer(PinRegistry pins) {
    this.pins = pins;
  }

  /**
   * Called after the store was loaded from a file, which contains nothing below its compact
   * revision.
   */
  void markReclaimedBelow(long compactRevision) {
    oldEpochs.clear();
    reclaimedRevision = compactRevision;
  }

  long reclaimedRevision() {
    return reclaimedRevision;
  }

  /** Returns the number of versions removed since startup, including tombstones. */
  long removedVersions() {
    return removedVersions;
  }

  /** Called after a root with a newer epoch has been published. */
  void onEpochEnded(ReaderEpoch epoch) {
    oldEpochs.add(epoch);
  }

  /**
   * Reclaims one slice.
   *
   * @return the root to publish next, or null when there was nothing to do
   */
  @SuppressWarnings("NonAtomicVolatileUpdate") // only one thread writes
  @Nullable Root runSlice(Root root) {
    if (passRevision == NO_PASS) {
      long floor = lowestNeededRevision(root);
      if (floor <= reclaimedRevision) {
        return null;
      }
      passRevision = floor;
      position = 0;
    }
    ChangeWindow<LinkedRow> window = root.history();
    TreeEditor<LinkedRow> dead = root.dead().edit();
    long freedBytes = 0;
    long freedRows = 0;
    long freedTombstones = 0;
    long freedTombstoneKeyBytes = 0;
    int sliceEnd = Math.min(window.size(), position + ROWS_PER_SLICE);
    boolean done = sliceEnd == window.size();
    while (position < sliceEnd) {
      LinkedRow row = window.at(position);
      if (row.main > passRevision) {
        done = true;
        break;
      }
      LinkedRow before = row.unlink();
      // A tombstone is counted when the pass reaches the tombstone itself.
      if (before != null && !before.tombstone()) {
        freedBytes += before.logicalBytes();
        freedRows++;
      }
      if (row.tombstone() && row.main < passRevision) {
        freedBytes += row.logicalBytes();
        freedTombstones++;
        freedTombstoneKeyBytes += row.key.length;
        freedRows++;
        if (dead.get(row.key) == row) {
          dead.remove(row.key);
        }
      }
      position++;
    }
    removedVersions += freedRows;
    ChangeWindow<LinkedRow> kept = window;
    if (done) {
      kept = window.copyFrom(window.lowerBound(passRevision, 0));
      reclaimedRevision = passRevision;
      passRevision = NO_PASS;
    }
    return new Root(
        minusLogicalBytes(root.state(), freedBytes),
        root.live(),
        dead.freeze(),
        kept,
        root.heap().withoutRows(freedRows, freedTombstones, freedTombstoneKeyBytes),
        root.committedBytes(),
        root.tables(),
        root.epoch());
  }

  /** Whether there is anything left to reclaim. */
  boolean hasWork(Root root) {
    return passRevision != NO_PASS || lowestNeededRevision(root) > reclaimedRevision;
  }

  /** Returns the lowest revision that any reader, snapshot or pin may still need. */
  private long lowestNeededRevision(Root root) {
    while (!oldEpochs.isEmpty() && !oldEpochs.peek().hasReaders()) {
      oldEpochs.remove();
    }
    ReaderEpoch oldest = oldEpochs.peek();
    long readable = oldest == null ? root.state().compactRevision() : oldest.number;
    return Math.min(readable, pins.lowest());
  }

  private static EngineState minusLogicalBytes(EngineState state, long freedBytes) {
    return new EngineState(
        state.appliedIndex(),
        state.appliedTerm(),
        state.revision(),
        state.compactRevision(),
        state.keyCount(),
        state.logicalBytes() - freedBytes);
  }
}
