package io.mooring.watch;

import io.mooring.api.storage.ChangeCursor;
import io.mooring.api.storage.MvccEngine;
import io.mooring.api.storage.PinRegistry;
import io.mooring.api.storage.Revision;
import io.mooring.api.storage.Snapshot;
import io.mooring.api.util.Buffers;
import io.mooring.apply.ChangeEvent;
import io.mooring.apply.RevisionEvents;
import io.mooring.base.Check;
import io.mooring.verify.GapCheckingCursor;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Reads one slice of history from an engine, on a reader thread.
 *
 * <p>A pin keeps compacted revisions readable. They are considered complete only if the pin is
 * still intact after the read. Without a pin, the slice starts no earlier than the compact
 * revision, and watchers that needed earlier events are canceled.
 */
final class HistoryReader {

  private final MvccEngine engine;
  private final WatchLimits limits;
  private final PinRegistry.@Nullable Pin pin;
  private final long from;
  private final long to;
  private final RangeUnion watchedKeys;
  private final boolean prevKv;

  private final List<RevisionEvents> revisions = new ArrayList<>();
  private final List<ChangeEvent> current = new ArrayList<>();
  private long currentRevision;
  private long currentBytes;
  private long bytes;

  /**
   * An immutable span of history, containing all events of interest in a range of whole revisions.
   *
   * @param from the first revision covered
   * @param to the last revision covered; at least {@code from} unless {@code nextRevisionIsLarge}
   *     is set
   * @param horizon determines for which watchers the events are complete
   * @param revisions the revisions that have events, in ascending order
   * @param nextRevisionIsLarge whether the revision after {@code to} is too large for a slice
   */
  record Slice(
      long from,
      long to,
      HistoryHorizon horizon,
      List<RevisionEvents> revisions,
      boolean nextRevisionIsLarge) {

    /**
     * Returns this slice truncated before {@code revisions.get(index)}, a revision that is too
     * large.
     */
    Slice endingBefore(int index) {
      long last = revisions.get(index).revision() - 1;
      return new Slice(from, last, horizon, revisions.subList(0, index), true);
    }
  }

  /**
   * Prepares a read. Called on the hub's event loop.
   *
   * @param pin must stay open until the read has finished; null if there is none
   * @param group the watchers to read for
   * @param to the last revision to read, which the engine must have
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
    this.watchedKeys = group.watchedKeys();
    this.prevKv = group.wantsPrevKv();
  }

  MvccEngine engine() {
    return engine;
  }

  /**
   * Reads the slice. It ends at the last requested revision, after the revision in which a limit is
   * reached, or before a revision that is too large.
   */
  Slice read() {
    try (Snapshot snapshot = engine.snapshot()) {
      long newest = snapshot.state().revision();
      Check.that(newest >= to, "the engine is behind the hub (W2)", newest, to);
      HistoryHorizon horizon = HistoryHorizon.of(engine, snapshot, pin);
      long first = Math.max(from, horizon.oldest());
      if (first > to) {
        return new Slice(from, to, horizon, List.of(), false);
      }
      long last = to;
      try (ChangeCursor changes =
          GapCheckingCursor.of(
              snapshot,
              new Revision(first, 0),
              to,
              () -> HistoryHorizon.of(engine, snapshot, pin).oldest())) {
        long rows = 0;
        currentRevision = first;
        while (changes.next()) {
          if (changes.modRevision() != currentRevision) {
            endRevision();
            if (rows >= limits.maxSliceRows()
                || bytes >= limits.maxSliceBytes()
                || revisions.size() >= limits.maxSliceRevisions()) {
              last = changes.modRevision() - 1;
              break;
            }
            currentRevision = changes.modRevision();
          }
          rows++;
          ByteBuffer key = changes.key();
          boolean withPrevious = prevKv && horizon.hasPreviousOf(currentRevision);
          if (watchedKeys.contains(key)
              && !add(toEvent(snapshot, changes, Buffers.toArray(key), withPrevious))) {
            HistoryHorizon after = HistoryHorizon.of(engine, snapshot, pin);
            return new Slice(from, currentRevision - 1, after, revisions, true);
          }
        }
      }
      endRevision();
      return new Slice(from, last, HistoryHorizon.of(engine, snapshot, pin), revisions, false);
    }
  }

  /**
   * Adds an event to the current revision.
   *
   * @return false if the revision has become too large
   */
  private boolean add(ChangeEvent event) {
    current.add(event);
    currentBytes += event.sizeBytes();
    return currentBytes <= limits.maxRevisionBytes() || current.size() == 1;
  }

  /**
   * Converts the cursor's current change to an event.
   *
   * @param prevKv whether to read the previous value, which must be readable
   */
  static ChangeEvent toEvent(Snapshot snapshot, ChangeCursor change, byte[] key, boolean prevKv) {
    boolean creation = !change.tombstone() && change.createRevision() == change.modRevision();
    byte[] previous = prevKv && !creation ? change.previousPayload(snapshot) : null;
    return change.tombstone()
        ? ChangeEvent.delete(key, previous, prevKv)
        : ChangeEvent.put(key, Buffers.toArray(change.payload()), previous, prevKv);
  }

  private void endRevision() {
    if (!current.isEmpty()) {
      revisions.add(new RevisionEvents(currentRevision, List.copyOf(current)));
      current.clear();
      bytes += currentBytes;
      currentBytes = 0;
    }
  }
}
