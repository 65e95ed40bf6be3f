package io.mooring.watch;

import io.mooring.api.storage.MvccEngine;
import io.mooring.api.storage.PinRegistry;
import io.mooring.api.storage.Snapshot;
import org.jspecify.annotations.Nullable;

/**
 * How far back a history read could see.
 *
 * @param compactRevision the store's compact revision, as reported to clients
 * @param oldest the oldest revision that was readable, which a pin can keep below the compact
 *     revision
 */
record HistoryHorizon(long compactRevision, long oldest) {

  /** The horizon for in-memory events, which are complete regardless of compaction. */
  static final HistoryHorizon UNLIMITED = new HistoryHorizon(-1, -1);

  /**
   * Returns a snapshot's current horizon. A pin may break during a read, so only the horizon taken
   * after the read shows what was complete.
   */
  static HistoryHorizon of(MvccEngine engine, Snapshot snapshot, PinRegistry.@Nullable Pin pin) {
    long compactRevision = snapshot.state().compactRevision();
    long pinned =
        pin == null || pin.broken() || !pin.isOf(engine) ? Long.MAX_VALUE : pin.revision();
    return new HistoryHorizon(compactRevision, Math.min(compactRevision, pinned));
  }

  /** Returns the revision that has the previous values for a revision's events. */
  static long stateBefore(long revision) {
    return Math.max(1, revision - 1);
  }

  /** Returns whether the previous values for a revision's events are readable. */
  boolean hasPreviousOf(long revision) {
    return stateBefore(revision) >= oldest;
  }

  /**
   * Returns whether a watcher can continue from a revision. As in etcd, it can always continue from
   * the compact revision, although those events may lack their previous values. Older events are
   * never delivered without the previous values that the watcher requested (P15).
   */
  boolean canResumeFrom(long revision, boolean prevKv) {
    return revision >= compactRevision || (prevKv ? hasPreviousOf(revision) : revision >= oldest);
  }
}
