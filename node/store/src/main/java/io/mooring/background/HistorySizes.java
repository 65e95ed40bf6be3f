package io.mooring.background;

import io.mooring.api.storage.ChangeCursor;
import io.mooring.api.storage.EngineState;
import io.mooring.api.storage.MvccEngine;
import io.mooring.api.storage.Revision;
import io.mooring.api.storage.Snapshot;
import io.mooring.api.storage.Version;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;

/**
 * How many bytes a compaction to a revision would free, in the unit of {@link
 * EngineState#logicalBytes}. A count of revisions does not tell: one may replace a megabyte, and
 * the next thousand may create keys, which frees nothing.
 *
 * <p>It reads each change once, the oldest first, and keeps running totals at about a thousand
 * revisions. All members have the same history, so the totals outlast a snapshot and a change of
 * leader. {@link #read} runs on a reader thread; the rest is confined to one loop.
 */
final class HistorySizes {

  /** A total is kept for each such part of the store. */
  private static final int PARTS = 1_024;

  private static final int SLICE_CHANGES = 4_096;
  private static final long SLICE_BYTES = 8 << 20;

  /** The bytes that the changes up to a revision have made into history. */
  record Total(long revision, long bytes) {}

  /** How far the changes are read, and their total. It may be in the midst of a revision. */
  record Position(Revision next, long bytes) {}

  /**
   * What one read has found.
   *
   * @param state of the store at that time
   * @param restarted whether it began anew, because a compaction had passed the position
   * @param complete whether it has reached the newest revision
   */
  record Slice(
      EngineState state, boolean restarted, List<Total> totals, Position end, boolean complete) {}

  /** The totals by revision; empty before the first slice. */
  private final NavigableMap<Long, Long> totals = new TreeMap<>();

  private Position position = new Position(new Revision(0, 0), 0);

  Position position() {
    return position;
  }

  /** Reads the next changes, for some milliseconds. Blocks. */
  static Slice read(MvccEngine engine, Position from) {
    try (Snapshot snapshot = engine.snapshot()) {
      EngineState state = snapshot.state();
      long oldest = Math.max(1, state.compactRevision());
      boolean restarted = from.next.main() <= oldest;
      Position start = restarted ? new Position(new Revision(oldest + 1, 0), 0) : from;
      List<Total> found = new ArrayList<>();
      if (restarted) {
        found.add(new Total(oldest, 0));
      }
      if (start.next.main() > state.revision()) {
        return new Slice(state, restarted, found, start, true);
      }
      long bytes = start.bytes;
      long revision = start.next.main();
      try (ChangeCursor changes = snapshot.changes(start.next, state.revision())) {
        for (int count = 0; changes.next(); count++) {
          if (changes.modRevision() > revision) {
            found.add(new Total(revision, bytes));
            revision = changes.modRevision();
          }
          if (count == SLICE_CHANGES || bytes - start.bytes >= SLICE_BYTES) {
            Position end = new Position(new Revision(revision, changes.modSub()), bytes);
            return new Slice(state, restarted, found, end, false);
          }
          bytes += replacedBytes(snapshot, changes);
        }
      }
      found.add(new Total(state.revision(), bytes));
      Position end = new Position(new Revision(state.revision() + 1, 0), bytes);
      return new Slice(state, restarted, found, end, true);
    }
  }

  /** Returns the size of the version that a change replaces, and that of a tombstone itself. */
  private static long replacedBytes(Snapshot snapshot, ChangeCursor change) {
    if (!change.tombstone() && change.version() == 1) {
      return 0;
    }
    long tombstoneBytes = change.tombstone() ? change.key().remaining() : 0;
    long knownBytes = change.replacedBytes();
    if (knownBytes >= 0) {
      return tombstoneBytes + knownBytes;
    }
    byte[] key = new byte[change.key().remaining()];
    change.key().duplicate().get(key);
    Version replaced = snapshot.get(key, change.modRevision() - 1, true);
    byte[] payload = replaced == null ? null : replaced.payload();
    return tombstoneBytes + (payload == null ? 0 : (long) key.length + payload.length);
  }

  /** Takes a slice that was read from {@link #position}. */
  void add(Slice slice) {
    if (slice.restarted) {
      totals.clear();
    }
    long partBytes = slice.state.logicalBytes() / PARTS;
    for (Total total : slice.totals) {
      // The newest total stays only if it is a whole part above the one before.
      Map.Entry<Long, Long> newest = totals.lastEntry();
      Map.Entry<Long, Long> before = newest == null ? null : totals.lowerEntry(newest.getKey());
      if (newest != null && before != null && newest.getValue() - before.getValue() <= partBytes) {
        totals.remove(newest.getKey());
      }
      totals.put(total.revision, total.bytes);
    }
    position = slice.end;
  }

  /** Forgets the totals that a revision and the later ones do not need. */
  void forgetBefore(long revision) {
    Long needed = totals.floorKey(revision);
    if (needed != null) {
      totals.headMap(needed).clear();
    }
  }

  /** Whether the changes after a revision were read from their beginning. */
  boolean reachesBackTo(long revision) {
    return totals.floorKey(Math.max(1, revision)) != null;
  }

  /** Returns the history that is known after a revision, to within one part. */
  long bytesAfter(long revision) {
    return totals.lastEntry().getValue() - totalAt(revision);
  }

  /**
   * Returns the oldest revision that frees so many bytes more than another one does. If none does,
   * that is the newest one known.
   */
  long revisionThatFrees(long bytes, long afterRevision) {
    long wanted = totalAt(afterRevision) + bytes;
    return totals.tailMap(afterRevision, false).entrySet().stream()
        .filter(total -> total.getValue() >= wanted)
        .map(Map.Entry::getKey)
        .findFirst()
        .orElse(totals.lastKey());
  }

  private long totalAt(long revision) {
    return Objects.requireNonNullElse(totals.floorEntry(revision), totals.firstEntry()).getValue();
  }
}
