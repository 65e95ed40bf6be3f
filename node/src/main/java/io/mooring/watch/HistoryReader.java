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
   * @param horizon tells for which watchers the events are complete
   * @param revisions the revisions with events, ascending
   */
  record Slice(long from, long to, Horizon horizon, List<RevisionEvents> revisions) {}

  /**
   * Prepares a read, on the hub's loop.
   *
   * @param pin stays open until the read has ended; null if there is none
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
      Horizon horizon = Horizon.of(engine, snapshot, pin);
      long first = Math.max(from, horizon.oldest());
      if (first > to) {
        return new Slice(from, to, horizon, List.of());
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
            add(snapshot, copy(key), changes, horizon);
          }
        }
      }
      endRevision();
      return new Slice(from, last, Horizon.of(engine, snapshot, pin), revisions);
    }
  }

  private void add(Snapshot snapshot, byte[] key, ChangeCursor changes, Horizon horizon) {
    byte[] previous = null;
    boolean creation = !changes.tombstone() && changes.createRevision() == currentRevision;
    if (prevKv && !creation && horizon.hasPreviousOf(currentRevision)) {
      Version version = snapshot.get(key, currentRevision - 1, true);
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
