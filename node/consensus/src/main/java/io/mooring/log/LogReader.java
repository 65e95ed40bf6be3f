package io.mooring.log;

import io.mooring.base.Check;
import io.mooring.base.FileStore;
import io.mooring.raft.core.Entry;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Reads entries forward, a bounded number of bytes at a time, and checks them again. Recovery uses
 * it before the log is written to.
 */
public final class LogReader implements AutoCloseable {

  private final FileStore store;
  private final List<Segment> segments;
  private final long fromIndex;

  /** Null until the first read has scanned the log for them. */
  private @Nullable ReplacedTails replacedTails;

  private int segmentNumber;

  /** Where to begin in the first segment; null for its beginning. */
  private @Nullable Position position;

  private FileStore.@Nullable File file;
  private @Nullable SegmentScanner scanner;

  /**
   * A position between two groups.
   *
   * @param before state of the log after the groups before it
   */
  record Position(Segment segment, LogTail before) {}

  /** Reads from the given index onward. Opens no file, so an event loop may call it. */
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
   * Reads onward from an index whose position is already known.
   *
   * @param position at or before the group of that index
   * @param replacedTails of the groups after it
   */
  LogReader(
      FileStore store,
      List<Segment> segments,
      long fromIndex,
      Position position,
      ReplacedTails replacedTails) {
    this.store = store;
    this.segments = List.copyOf(segments);
    this.fromIndex = fromIndex;
    this.position = position;
    this.replacedTails = replacedTails;
    segmentNumber = this.segments.indexOf(position.segment());
    Check.that(segmentNumber >= 0, "the position is in no segment");
  }

  private ReplacedTails findReplacedTails(List<Segment> from) {
    ReplacedTails found = new ReplacedTails();
    for (Segment segment : from) {
      try (FileStore.File each = store.open(segment.name())) {
        SegmentScanner scan = new SegmentScanner(segment, each, found);
        while (scan.nextGroup(Long.MAX_VALUE) != null) {
          // The scanner notes the replaced tails.
        }
      } catch (IOException e) {
        throw LogException.io(segment.name(), "reading", e);
      }
    }
    return found;
  }

  /**
   * Reads the next entries.
   *
   * @param maxBytes the size at which to stop; groups are returned whole, so it may be exceeded
   * @return empty at the end of the log
   */
  public List<Entry> next(long maxBytes) {
    if (replacedTails == null) {
      replacedTails = findReplacedTails(segments.subList(segmentNumber, segments.size()));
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
        if (replacedTails.isLive(number, entry.index())) {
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
      scanner = new SegmentScanner(segment, file, from, new ReplacedTails());
    }
    return scanner;
  }

  private void nextSegment() {
    SegmentScanner.Damage damage = scanner().damage();
    if (damage != null) {
      throw LogException.corrupt(
          segments.get(segmentNumber).name(),
          damage.offset(),
          scanner().tail().last().index() + 1,
          damage.what());
    }
    close();
    segmentNumber++;
  }
}
