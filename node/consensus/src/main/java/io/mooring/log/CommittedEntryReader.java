package io.mooring.log;

import io.mooring.base.Check;
import io.mooring.base.FileStore;
import io.mooring.raft.core.Entry;
import io.mooring.raft.core.EntryId;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads committed entries for lagging members while the log is being written. Confined to the
 * background loop. Its tasks block, but each reads only a small amount.
 *
 * <p>Segments also contain entries that a new leader has since replaced. A committed entry is never
 * replaced, and each group records the commit index at the time it was written. An entry is
 * therefore final once the scan reaches a group whose commit index covers it. Until then the entry
 * stays buffered, because a later group may still replace it.
 */
final class CommittedEntryReader {

  private static final Logger LOG = LoggerFactory.getLogger(CommittedEntryReader.class);

  /** Number of members that can be served concurrently without seeking to their positions again. */
  private static final int MAX_CURSORS = 4;

  private final FileStore store;

  /** Least recently used first. */
  private final List<Cursor> cursors = new ArrayList<>();

  CommittedEntryReader(FileStore store) {
    this.store = store;
  }

  /**
   * Reads the entries that follow {@code previousIndex}.
   *
   * @param segments the log's segments, which contain every entry up to {@code committedIndex}
   * @param previousIndex the index of the entry before the first one to read
   * @param committedIndex the highest index known to be committed; no later entry is returned
   * @param lastGroup the number of the last group known to be durable
   * @param maxBytes the size at which to stop; the last entry may exceed it
   * @return null if the entries are no longer in the log or cannot be read
   */
  @Nullable CommittedEntries read(
      List<Segment> segments,
      long previousIndex,
      long committedIndex,
      long lastGroup,
      long maxBytes) {
    cursors.removeIf(each -> each.closeIfDeleted(segments));
    if (previousIndex < segments.get(0).previous().index() || previousIndex >= committedIndex) {
      return null;
    }
    Cursor cursor = null;
    for (Cursor each : cursors) {
      cursor = each.previous != null && each.previous.index() == previousIndex ? each : cursor;
    }
    cursors.remove(cursor);
    if (cursor == null) {
      cursor = new Cursor(segments, previousIndex);
    }
    try {
      CommittedEntries batch = cursor.next(segments, committedIndex, lastGroup, maxBytes);
      if (batch != null) {
        cursors.add(cursor);
        cursor = cursors.size() > MAX_CURSORS ? cursors.remove(0) : null;
      }
      return batch;
    } catch (IOException | LogException e) {
      // Not fatal: the entries are durable here or in a snapshot, and the lagging member is sent a
      // snapshot instead.
      LOG.warn("Raft log: cannot read entries after {}: {}", previousIndex, e.getMessage());
      return null;
    } finally {
      if (cursor != null) {
        cursor.close();
      }
    }
  }

  /** Closes all files. Later reads reopen them. */
  void close() {
    cursors.forEach(Cursor::close);
    cursors.clear();
  }

  /** The read position for one lagging member. */
  private final class Cursor {

    /** Index of the entry before the first one to return. */
    private final long startAfterIndex;

    /** The entry before the next one to return; null until it is known to be final. */
    private @Nullable EntryId previous;

    /**
     * The entry before the segment in which this cursor started. If it has since been replaced, the
     * scan will find its replacement.
     */
    private final EntryId beforeSegment;

    private Segment segment;
    private LogTail scanned;

    /** Consecutive entries that have been read but not yet returned. */
    private final ArrayDeque<Entry> buffered = new ArrayDeque<>();

    private FileStore.@Nullable File file;
    private @Nullable SegmentScanner scanner;

    /** Starts in the segment that contains the entry at {@code previousIndex}. */
    Cursor(List<Segment> segments, long previousIndex) {
      segment = segments.get(0);
      for (Segment each : segments) {
        segment = each.previous().index() < previousIndex ? each : segment;
      }
      startAfterIndex = previousIndex;
      scanned = LogTail.startOf(segment);
      beforeSegment = segment.previous();
    }

    @Nullable CommittedEntries next(
        List<Segment> segments, long committedIndex, long lastGroup, long maxBytes)
        throws IOException {
      List<Entry> entries = new ArrayList<>();
      long bytes = 0;
      EntryId before = previous;
      boolean atEnd = false;
      while (bytes < maxBytes) {
        long finalIndex = atEnd ? committedIndex : Math.min(committedIndex, scanned.commitIndex());
        Entry first = buffered.peek();
        if (first != null && first.index() <= finalIndex) {
          buffered.remove();
          if (first.index() == startAfterIndex) {
            before = EntryId.of(first);
          } else {
            before = before == null ? beforeSegment : before;
            entries.add(first);
            bytes += first.sizeBytes();
          }
          previous = EntryId.of(first);
        } else if (atEnd || previous != null && previous.index() >= committedIndex) {
          break;
        } else {
          atEnd = !readGroup(segments, lastGroup);
        }
      }
      return before == null || entries.isEmpty() ? null : new CommittedEntries(before, entries);
    }

    /** Reads the next group; returns false at the end of the log. */
    private boolean readGroup(List<Segment> segments, long lastGroup) throws IOException {
      boolean fresh = scanner == null;
      SegmentScanner scan = fresh ? open() : Check.present(scanner, "no scanner");
      List<Entry> group = scan.nextGroup(startAfterIndex);
      if (group != null) {
        scanned = scan.tail();
        for (Entry entry : group) {
          while (!buffered.isEmpty() && buffered.getLast().index() >= entry.index()) {
            buffered.removeLast(); // replaced by a new leader
          }
          buffered.add(entry);
        }
        return true;
      }
      close();
      if (!fresh) {
        return true; // the old scanner's buffer may predate the last group; retry with a new one
      }
      int nextSegmentIndex = segments.indexOf(segment) + 1;
      boolean isLast = nextSegmentIndex == segments.size();
      long expectedGroup =
          isLast ? lastGroup : segments.get(nextSegmentIndex).before().groupNumber();
      // The last segment may have grown since the read was requested.
      if (scanned.groupNumber() < expectedGroup
          || !isLast && scanned.groupNumber() > expectedGroup) {
        throw LogException.corrupt(
            segment.name(), scanned.position(), scanned.last().index() + 1, "groups are missing");
      }
      if (!isLast) {
        segment = segments.get(nextSegmentIndex);
        scanned = LogTail.startOf(segment);
      }
      return !isLast;
    }

    private SegmentScanner open() throws IOException {
      FileStore.File opened = store.open(segment.name());
      file = opened;
      SegmentScanner newScanner =
          new SegmentScanner(segment, opened, scanned, new TruncatedSuffixes());
      scanner = newScanner;
      return newScanner;
    }

    /**
     * If this cursor's segment has been removed from the log, closes the cursor and returns true.
     */
    boolean closeIfDeleted(List<Segment> segments) {
      boolean deleted = !segments.contains(segment);
      if (deleted) {
        close();
      }
      return deleted;
    }

    void close() {
      FileStore.File open = file;
      file = null;
      scanner = null;
      if (open != null) {
        try {
          open.close();
        } catch (IOException e) {
          LOG.warn("Raft log {}: cannot close the segment: {}", segment.name(), e.getMessage());
        }
      }
    }
  }
}
