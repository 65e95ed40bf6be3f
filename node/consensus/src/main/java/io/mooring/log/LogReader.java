package io.mooring.log;

import io.mooring.base.Check;
import io.mooring.base.FileStore;
import io.mooring.raft.core.Entry;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Reads entries sequentially in batches of bounded size, verifying them again. Used during
 * recovery, before anything is appended to the log.
 */
public final class LogReader implements AutoCloseable {

  private final FileStore store;
  private final List<Segment> segments;
  private final long fromIndex;

  /** Null until the first read has scanned the log for replaced entries. */
  private @Nullable TruncatedSuffixes truncatedSuffixes;

  private int segmentNumber;

  /** The starting position in the first segment, or null to start at its beginning. */
  private @Nullable Position position;

  private FileStore.@Nullable File file;
  private @Nullable SegmentScanner scanner;

  /**
   * A position between two groups.
   *
   * @param before the state of the log after the preceding group
   */
  record Position(Segment segment, LogTail before) {}

  /**
   * Creates a reader that starts at {@code fromIndex}. Opens no file, so it is safe to call on an
   * event loop.
   */
  LogReader(FileStore store, List<Segment> segments, long fromIndex) {
    this.store = store;
    this.segments = List.copyOf(segments);
    this.fromIndex = fromIndex;
    while (segmentNumber + 1 < segments.size()
        && segments.get(segmentNumber + 1).firstIndex() <= fromIndex) {
      segmentNumber++;
    }
  }

  /**
   * Creates a reader for an index whose position is already known.
   *
   * @param position at or before the group that contains {@code fromIndex}
   * @param truncatedSuffixes the entries replaced by the groups after that position
   */
  LogReader(
      FileStore store,
      List<Segment> segments,
      long fromIndex,
      Position position,
      TruncatedSuffixes truncatedSuffixes) {
    this.store = store;
    this.segments = List.copyOf(segments);
    this.fromIndex = fromIndex;
    this.position = position;
    this.truncatedSuffixes = truncatedSuffixes;
    segmentNumber = this.segments.indexOf(position.segment());
    Check.that(segmentNumber >= 0, "the position's segment is not in the log");
  }

  private TruncatedSuffixes findTruncatedSuffixes(List<Segment> from) {
    TruncatedSuffixes found = new TruncatedSuffixes();
    for (Segment segment : from) {
      try (FileStore.File each = store.open(segment.name())) {
        SegmentScanner scan = new SegmentScanner(segment, each, found);
        while (scan.nextGroup(Long.MAX_VALUE) != null) {
          // The scanner records replaced entries as a side effect.
        }
      } catch (IOException e) {
        throw LogException.io(segment.name(), "reading", e);
      }
    }
    return found;
  }

  /**
   * Reads the next batch of entries.
   *
   * @param maxBytes the size at which to stop; it may be exceeded, because groups are not split
   * @return an empty list at the end of the log
   */
  public List<Entry> next(long maxBytes) {
    if (truncatedSuffixes == null) {
      truncatedSuffixes = findTruncatedSuffixes(segments.subList(segmentNumber, segments.size()));
    }
    List<Entry> entries = new ArrayList<>();
    long bytes = 0;
    while (bytes < maxBytes && segmentNumber < segments.size()) {
      List<Entry> group = scanner().nextGroup(fromIndex);
      if (group == null) {
        nextSegment();
        continue;
      }
      long number = scanner().tail().groupNumber();
      for (Entry entry : group) {
        if (truncatedSuffixes.isLive(number, entry.index())) {
          bytes += entry.sizeBytes();
          entries.add(entry);
        }
      }
    }
    return entries;
  }

  @Override
  public void close() {
    if (file != null) {
      try {
        file.close();
      } catch (IOException e) {
        throw LogException.io(segments.get(segmentNumber).name(), "closing", e);
      }
      file = null;
    }
    scanner = null;
  }

  private SegmentScanner scanner() {
    if (scanner == null) {
      Segment segment = segments.get(segmentNumber);
      try {
        file = store.open(segment.name());
      } catch (IOException e) {
        throw LogException.io(segment.name(), "opening", e);
      }
      LogTail from = position == null ? LogTail.startOf(segment) : position.before();
      position = null;
      scanner = new SegmentScanner(segment, file, from, new TruncatedSuffixes());
    }
    return scanner;
  }

  private void nextSegment() {
    SegmentScanner.Corruption corruption = scanner().corruption();
    if (corruption != null) {
      throw LogException.corrupt(
          segments.get(segmentNumber).name(),
          corruption.offset(),
          scanner().tail().last().index() + 1,
          corruption.description());
    }
    close();
    segmentNumber++;
  }
}
