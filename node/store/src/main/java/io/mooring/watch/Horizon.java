package io.mooring.watch;

import io.mooring.api.storage.MvccEngine;
import io.mooring.api.storage.PinRegistry;
import io.mooring.api.storage.Snapshot;
import org.jspecify.annotations.Nullable;

/**
 * How far back a read of history could see.
 *
 * @param compactRevision the store's compact revision, as clients know it
 * @param oldest the oldest revision that was readable; a pin keeps it below the compact revision
 */
record Horizon(long compactRevision, long oldest) {

  /** The horizon of events in memory, which are complete whatever was compacted. */
  static final Horizon UNLIMITED = new Horizon(-1, -1);

  /**
   * Returns the horizon of a snapshot at this moment. A pin may break during a read, so only the
   * horizon after the read tells what was complete.
   */
  static Horizon of(MvccEngine engine, Snapshot snapshot, PinRegistry.@Nullable Pin pin) {
    long compactRevision = snapshot.state().compactRevision();
    long pinned =
        pin == null || pin.broken() || !pin.isOf(engine) ? Long.MAX_VALUE : pin.revision();
    return new Horizon(compactRevision, Math.min(compactRevision, pinned));
  }

  /** Returns the revision that has the previous values of a revision's events. */
  static long stateBefore(long revision) {
    return Math.max(1, revision - 1);
  }

  /** Returns whether the previous values of a revision's events are readable. */
  boolean hasPreviousOf(long revision) {
    return stateBefore(revision) >= oldest;
  }

  /**
   * Returns whether a watcher can go on from a revision. As in etcd, it always can from the compact
   * revision, whose events may lack their previous values. An older event never lacks it (P15).
   */
  boolean serves(long revision, boolean prevKv) {
    return revision >= compactRevision || (prevKv ? hasPreviousOf(revision) : revision >= oldest);
  }
}
