package io.mooring.watch;

import io.mooring.api.storage.ChangeCursor;
import io.mooring.api.storage.MvccEngine;
import io.mooring.api.storage.PinRegistry;
import io.mooring.api.storage.Snapshot;
import io.mooring.api.storage.Version;
import io.mooring.apply.ChangeEvent;
import io.mooring.apply.RevisionEvents;
import io.mooring.base.Check;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Reads one slice of history from an engine, on a reader thread.
 *
 * <p>A pin keeps revisions readable that are already compacted. They count as complete only if the
 * pin is still intact after the read. Without a pin, the slice starts at the compact revision, and
 * watchers that needed earlier events are canceled.
 */
final class HistoryReader {

  private final MvccEngine engine;
  private final WatchLimits limits;
  private final PinRegistry.@Nullable Pin pin;
  private final long from;
  private final long to;
  private final RangeUnion interest;
  private final boolean prevKv;

  private final List<RevisionEvents> revisions = new ArrayList<>();
  private final List<ChangeEvent> current = new ArrayList<>();
  private long currentRevision;
  private long bytes;

  /**
   * A stretch of history: all events of interest in whole revisions. Immutable.
   *
   * @param from first revision covered
   * @param to last revision covered, at least {@code from}
   * @param compactRevision events below this revision may be missing
   * @param revisions the revisions with events, ascending
   */
  record Slice(long from, long to, long compactRevision, List<RevisionEvents> revisions) {

    /** Compact revision of a slice that is complete whatever was compacted. */
    static final long NOTHING_COMPACTED = -1;
  }

  /**
   * Prepares a read, on the hub's loop.
   *
   * @param pin pin at or below the group's position, or null
   * @param group watchers to read for
   * @param to last revision to read; the engine has it
   */
  HistoryReader(
      MvccEngine engine,
      WatchLimits limits,
      PinRegistry.@Nullable Pin pin,
      CatchUp.Group group,
      long to) {
    this.engine = engine;
    this.limits = limits;
    this.pin = pin;
    this.from = group.nextRevision();
    this.to = to;
    this.interest = group.interest();
    this.prevKv = group.wantsPrevKv();
  }

  /** Reads up to the last revision, or to the end of the revision in which a limit is reached. */
  Slice read() {
    try (Snapshot snapshot = engine.snapshot()) {
      long newest = snapshot.state().revision();
      Check.that(newest >= to, "the engine is behind the hub (W2)", newest, to);
      long compactRevision = snapshot.state().compactRevision();
      long firstReadable = firstReadable(compactRevision);
      long first = Math.max(from, firstReadable);
      if (first > to) {
        return new Slice(from, to, compactRevision, List.of());
      }
      long last = to;
      try (ChangeCursor changes = snapshot.changes(first, to)) {
        long rows = 0;
        currentRevision = first;
        while (changes.next()) {
          if (changes.modRevision() != currentRevision) {
            endRevision();
            if (rows >= limits.sliceRows()
                || bytes >= limits.sliceBytes()
                || revisions.size() >= limits.sliceRevisions()) {
              last = changes.modRevision() - 1;
              break;
            }
            currentRevision = changes.modRevision();
          }
          rows++;
          ByteBuffer key = changes.key();
          if (interest.contains(key)) {
            add(snapshot, copy(key), changes, firstReadable);
          }
        }
      }
      endRevision();
      return new Slice(from, last, firstReadable(compactRevision), revisions);
    }
  }

  /**
   * Returns the first revision from which no event is missing. A pin that is broken by now may not
   * have kept what was read.
   */
  private long firstReadable(long compactRevision) {
    return pin == null || pin.broken() || !pin.isOf(engine)
        ? compactRevision
        : Math.min(compactRevision, pin.revision());
  }

  private void add(Snapshot snapshot, byte[] key, ChangeCursor changes, long firstReadable) {
    byte[] previous = null;
    boolean creation = !changes.tombstone() && changes.createRevision() == currentRevision;
    long before = currentRevision - 1;
    if (prevKv && !creation && before >= Math.max(1, firstReadable)) {
      Version version = snapshot.get(key, before, true);
      previous = version == null ? null : version.payload();
    }
    ChangeEvent event =
        changes.tombstone()
            ? ChangeEvent.delete(key, previous, prevKv)
            : ChangeEvent.put(key, copy(changes.payload()), previous, prevKv);
    bytes += event.sizeBytes();
    current.add(event);
  }

  private void endRevision() {
    if (!current.isEmpty()) {
      revisions.add(new RevisionEvents(currentRevision, List.copyOf(current)));
      current.clear();
    }
  }

  private static byte[] copy(ByteBuffer from) {
    byte[] to = new byte[from.remaining()];
    from.get(from.position(), to);
    return to;
  }
}
