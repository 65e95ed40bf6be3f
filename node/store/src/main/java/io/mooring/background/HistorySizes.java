package io.mooring.background;

import io.mooring.api.storage.ChangeCursor;
import io.mooring.api.storage.EngineState;
import io.mooring.api.storage.MvccEngine;
import io.mooring.api.storage.Revision;
import io.mooring.api.storage.Snapshot;
import io.mooring.read.ChangeSizes;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;

/**
 * Measures how many bytes a compaction to a given revision would free, in the unit of {@link
 * EngineState#logicalBytes}. Counting revisions is not enough: one revision may overwrite a
 * megabyte, while the next thousand only create keys and free nothing.
 *
 * <p>It reads each change once, oldest first, and keeps running totals at about a thousand
 * revisions. All members have the same history, so the totals remain valid after a Raft snapshot or
 * a leader change. {@link #read} runs on a reader thread; everything else is confined to one event
 * loop.
 */
final class HistorySizes {

  /** Running totals are spaced 1/1024 of the store size apart. */
  private static final int SPACING_DIVISOR = 1_024;

  private static final int MAX_SLICE_CHANGES = 4_096;
  private static final long MAX_SLICE_BYTES = 8 << 20;

  /** The cumulative bytes that the changes up to a revision have turned into history. */
  record Total(long revision, long bytes) {}

  /**
   * The next change to read, which may be in the middle of a revision, and the running total so
   * far.
   */
  record Position(Revision next, long bytes) {}

  /**
   * The result of one {@link #read}.
   *
   * @param state the store's state at the time of the read
   * @param restarted whether the read started over because a compaction had passed its position
   * @param complete whether the read reached the current revision
   */
  record Slice(
      EngineState state, boolean restarted, List<Total> totals, Position end, boolean complete) {}

  /** Running totals by revision; empty until the first slice is added. */
  private final NavigableMap<Long, Long> totals = new TreeMap<>();

  private Position position = new Position(new Revision(0, 0), 0);

  Position position() {
    return position;
  }

  /** Reads the next few milliseconds' worth of changes. Blocks. */
  static Slice read(MvccEngine engine, Position from) {
    try (Snapshot snapshot = engine.snapshot()) {
      EngineState state = snapshot.state();
      long oldest = Math.max(1, state.compactRevision());
      boolean restarted = from.next.main() <= oldest;
      Position start = restarted ? new Position(new Revision(oldest + 1, 0), 0) : from;
      List<Total> newTotals = new ArrayList<>();
      if (restarted) {
        newTotals.add(new Total(oldest, 0));
      }
      if (start.next.main() > state.revision()) {
        return new Slice(state, restarted, newTotals, start, true);
      }
      long bytes = start.bytes;
      long revision = start.next.main();
      try (ChangeCursor changes = snapshot.changes(start.next, state.revision())) {
        for (int count = 0; changes.next(); count++) {
          if (changes.modRevision() > revision) {
            newTotals.add(new Total(revision, bytes));
            revision = changes.modRevision();
          }
          if (count == MAX_SLICE_CHANGES || bytes - start.bytes >= MAX_SLICE_BYTES) {
            Position end = new Position(new Revision(revision, changes.modSub()), bytes);
            return new Slice(state, restarted, newTotals, end, false);
          }
          bytes += ChangeSizes.historyBytes(snapshot, changes);
        }
      }
      newTotals.add(new Total(state.revision(), bytes));
      Position end = new Position(new Revision(state.revision() + 1, 0), bytes);
      return new Slice(state, restarted, newTotals, end, true);
    }
  }

  /** Adds a slice that was read from {@link #position}. */
  void add(Slice slice) {
    if (slice.restarted) {
      totals.clear();
    }
    long spacingBytes = slice.state.logicalBytes() / SPACING_DIVISOR;
    for (Total total : slice.totals) {
      // Keep the latest total only if it exceeds the previous one by more than the spacing.
      Map.Entry<Long, Long> newest = totals.lastEntry();
      Map.Entry<Long, Long> before = newest == null ? null : totals.lowerEntry(newest.getKey());
      if (newest != null
          && before != null
          && newest.getValue() - before.getValue() <= spacingBytes) {
        totals.remove(newest.getKey());
      }
      totals.put(total.revision, total.bytes);
    }
    position = slice.end;
  }

  /** Discards the totals that are needed only for revisions before {@code revision}. */
  void discardBefore(long revision) {
    Long needed = totals.floorKey(revision);
    if (needed != null) {
      totals.headMap(needed).clear();
    }
  }

  /** Whether reading started early enough to cover the first change after {@code revision}. */
  boolean reachesBackTo(long revision) {
    return totals.floorKey(Math.max(1, revision)) != null;
  }

  /**
   * Returns the size of the measured history after {@code revision}, accurate to the spacing
   * between totals.
   */
  long bytesAfter(long revision) {
    return totals.lastEntry().getValue() - totalAt(revision);
  }

  /**
   * Returns the oldest revision at which a compaction frees at least {@code bytes} more than one at
   * {@code afterRevision}. If there is none, returns the newest measured revision.
   */
  long revisionThatFrees(long bytes, long afterRevision) {
    long targetTotal = totalAt(afterRevision) + bytes;
    return totals.tailMap(afterRevision, false).entrySet().stream()
        .filter(total -> total.getValue() >= targetTotal)
        .map(Map.Entry::getKey)
        .findFirst()
        .orElse(totals.lastKey());
  }

  private long totalAt(long revision) {
    return Objects.requireNonNullElse(totals.floorEntry(revision), totals.firstEntry()).getValue();
  }
}
