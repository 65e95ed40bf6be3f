package io.mooring.log;

import io.mooring.base.FileStore;
import io.mooring.raft.core.Entry;
import io.mooring.raft.core.EntryId;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Creates or opens a log. Opening verifies every segment header, verifies every record from the
 * anchor's segment onward, and repairs a torn tail. The anchor is the last entry that the engine
 * has applied.
 *
 * <p>The repair changes only bytes that no completed fsync covered, and is safe to rerun after a
 * crash at any point.
 */
final class LogOpener {

  private static final Logger LOG = LoggerFactory.getLogger(LogOpener.class);

  private static final List<String> OTHER_FILES =
      List.of(CleanShutdownMarker.NAME, SegmentLog.LOCK_FILE, SegmentLog.OWNER_FILE);

  private final FileStore store;
  private final LogConfig config;
  private final long anchorIndex;
  private @Nullable EntryId anchor;
  private LogReader.@Nullable Position anchorPosition;
  private final TruncatedSuffixes truncatedSuffixes = new TruncatedSuffixes();

  /**
   * The result of opening a log.
   *
   * @param segments oldest first; the last one is the active segment
   * @param file the active segment's file
   * @param anchor the entry at the anchor index, or null if the log does not contain it
   * @param anchorPosition the position just before the anchor's group
   * @param truncatedSuffixes the entries that were replaced in the anchor's segment or later
   * @param closedCleanly whether the clean-shutdown marker exists
   */
  record Opened(
      List<Segment> segments,
      FileStore.File file,
      LogTail tail,
      @Nullable EntryId anchor,
      LogReader.@Nullable Position anchorPosition,
      TruncatedSuffixes truncatedSuffixes,
      boolean closedCleanly) {}

  LogOpener(FileStore store, LogConfig config, long anchorIndex) {
    this.store = store;
    this.config = config;
    this.anchorIndex = anchorIndex;
  }

  static Opened create(FileStore store, LogConfig config) {
    try {
      for (String name : store.list()) {
        removeTemporary(store, name);
      }
      Segment first = Segment.first(config);
      FileStore.File file = store.create("first.tmp");
      FileStore.writeFully(file, ByteBuffer.allocate((int) config.firstSegmentBytes()), 0);
      install(store, file, "first.tmp", first, false);
      return new Opened(
          List.of(first),
          file,
          LogTail.startOf(first),
          EntryId.ZERO,
          null,
          new TruncatedSuffixes(),
          false);
    } catch (IOException e) {
      throw LogException.io(store.toString(), "creating", e);
    }
  }

  /**
   * Turns a zero-filled temporary file into a segment: writes the header, syncs the file, renames
   * it, and syncs the directory (S7).
   *
   * @param replaceExisting whether an existing file with the segment's name may be replaced
   */
  static void install(
      FileStore store,
      FileStore.File file,
      String temporary,
      Segment segment,
      boolean replaceExisting)
      throws IOException {
    FileStore.writeFully(file, segment.encode(), 0);
    file.sync();
    if (replaceExisting) {
      store.replace(temporary, segment.name());
    } else {
      store.rename(temporary, segment.name());
    }
    store.syncDirectory();
  }

  Opened open() {
    try {
      List<String> names = new ArrayList<>(store.list());
      names.sort(null);
      List<Segment> segments = readSegments(names);
      CleanShutdownMarker marker = CleanShutdownMarker.read(store, names);
      LogTail tail = scan(segments, marker);
      FileStore.File file = store.open(segments.getLast().name());
      return new Opened(
          segments, file, tail, anchor, anchorPosition, truncatedSuffixes, marker != null);
    } catch (IOException e) {
      throw LogException.io(store.toString(), "opening", e);
    }
  }

  // Segment files and headers.

  private List<Segment> readSegments(List<String> names) throws IOException {
    List<String> segmentNames = new ArrayList<>();
    for (String name : names) {
      if (Segment.isName(name)) {
        segmentNames.add(name);
      } else if (!OTHER_FILES.contains(name) && !removeTemporary(store, name)) {
        LOG.warn("Raft log {}: ignoring unknown file {}", store, name);
      }
    }
    deleteEmptyLastSegment(segmentNames);
    if (segmentNames.isEmpty()) {
      throw LogException.dataLoss("Raft log lost: no segment with content in " + store);
    }
    List<Segment> segments = new ArrayList<>();
    for (String name : segmentNames) {
      segments.add(readHeader(name));
    }
    segments.sort(Comparator.comparingLong(Segment::sequence));
    deleteSegmentsBeforeReset(segments);
    for (int i = 1; i < segments.size(); i++) {
      checkFollows(segments.get(i - 1), segments.get(i));
    }
    return segments;
  }

  /**
   * Deletes the segments from before the log was last reset to a snapshot, in case {@link
   * SegmentLog#resetToSnapshot} was interrupted before it could delete them.
   */
  private void deleteSegmentsBeforeReset(List<Segment> segments) throws IOException {
    int begin = segments.size() - 1;
    while (begin > 0 && !segments.get(begin).startsLog()) {
      begin--;
    }
    List<Segment> obsolete = segments.subList(0, begin);
    if (obsolete.isEmpty()) {
      return;
    }
    // Make the new log durable first: its segment may have been renamed without a directory sync.
    store.syncDirectory();
    for (Segment old : obsolete) {
      store.delete(old.name());
    }
    store.syncDirectory();
    obsolete.clear();
  }

  /**
   * Removes the last segment if it is all zeros. The header is written first, so such a segment was
   * never used.
   */
  private void deleteEmptyLastSegment(List<String> names) throws IOException {
    if (names.isEmpty()) {
      return;
    }
    String last = names.getLast();
    try (FileStore.File file = store.open(last)) {
      FileWindow window = new FileWindow(last, file);
      // The header is normally present. Read the rest of the file only if the header is all zeros.
      if (window.endOfData(0, Segment.HEADER_BYTES) > 0 || window.endOfData(0) > 0) {
        return;
      }
    }
    LOG.warn("Raft log {}: removing empty segment {}", store, last);
    names.remove(last);
    if (!names.isEmpty()) {
      store.delete(last);
      store.syncDirectory();
    }
  }

  /** See {@link SegmentLog#checkOwner}. */
  void checkOwner() throws IOException {
    List<String> names = store.list().stream().filter(Segment::isName).sorted().toList();
    if (!names.isEmpty()) {
      Segment segment;
      try {
        segment = decodeHeader(names.get(0));
      } catch (LogException corrupt) {
        return; // open() reports the corruption
      }
      checkOwner(names.get(0), segment);
    }
  }

  /** See {@link SegmentLog#lastResetPoint}. */
  EntryId lastResetPoint() throws IOException {
    Segment newest = null;
    for (String name : store.list()) {
      if (Segment.isName(name)) {
        Segment segment = readHeader(name);
        boolean newer = newest == null || segment.sequence() > newest.sequence();
        newest = segment.startsLog() && newer ? segment : newest;
      }
    }
    if (newest == null) {
      return EntryId.ZERO;
    }
    // If the process was killed, the segment's directory entry may exist only in the page cache.
    try {
      store.syncDirectory();
    } catch (IOException e) {
      throw LogException.io(store.toString(), "opening", e);
    }
    return newest.previous();
  }

  private Segment readHeader(String name) throws IOException {
    Segment segment = decodeHeader(name);
    checkOwner(name, segment);
    return segment;
  }

  private Segment decodeHeader(String name) throws IOException {
    ByteBuffer bytes = ByteBuffer.allocate(Segment.HEADER_BYTES);
    try (FileStore.File file = store.open(name)) {
      FileStore.readFully(file, bytes, 0);
    }
    return Segment.decode(name, bytes.flip());
  }

  private void checkOwner(String name, Segment segment) {
    if (!config.owns(segment)) {
      throw new LogException(
          String.format(
              Locale.ROOT,
              "Raft log %s belongs to member %x of cluster %x, not to member %x of cluster %x",
              name,
              segment.memberId(),
              segment.clusterId(),
              config.memberId(),
              config.clusterId()));
    }
    if (!segment.name().equals(name)) {
      throw LogException.corrupt(
          name, 0, segment.firstIndex(), "file name mismatch: the header says " + segment.name());
    }
  }

  private static void checkFollows(Segment before, Segment segment) {
    if (segment.sequence() != before.sequence() + 1) {
      throw LogException.dataLoss(
          String.format(
              "Raft log segment missing: %s is number %s, %s is number %s",
              before.name(), before.sequence(), segment.name(), segment.sequence()));
    }
    if (segment.previousId() != before.id()) {
      throw LogException.corrupt(
          segment.name(),
          0,
          segment.firstIndex(),
          "previous segment ID does not match " + before.name());
    }
  }

  // Records.

  private LogTail scan(List<Segment> segments, @Nullable CleanShutdownMarker marker)
      throws IOException {
    int first = segments.size() - 1;
    while (first > 0 && segments.get(first).previous().index() > anchorIndex) {
      first--;
    }
    Segment begin = segments.get(first);
    recordIfAnchor(begin.previous(), new LogReader.Position(begin, LogTail.startOf(begin)));
    for (int i = first; ; i++) {
      Segment segment = segments.get(i);
      try (FileStore.File file = store.open(segment.name())) {
        SegmentScanner scanner = scan(segment, file);
        if (i == segments.size() - 1) {
          repairTail(segment, file, scanner, marker);
          return scanner.tail();
        }
        checkEnd(segment, scanner, segments.get(i + 1));
      }
    }
  }

  private SegmentScanner scan(Segment segment, FileStore.File file) {
    SegmentScanner scanner = new SegmentScanner(segment, file, truncatedSuffixes);
    LogTail before = scanner.tail();
    for (List<Entry> group = scanner.nextGroup(anchorIndex);
        group != null;
        group = scanner.nextGroup(anchorIndex)) {
      if (!group.isEmpty()) {
        recordIfAnchor(EntryId.of(group.get(0)), new LogReader.Position(segment, before));
      }
      before = scanner.tail();
    }
    return scanner;
  }

  private void recordIfAnchor(EntryId id, LogReader.Position position) {
    if (id.index() == anchorIndex) {
      anchor = id;
      anchorPosition = position;
    }
  }

  /**
   * Verifies the end of a segment that has a successor, and must therefore have been fully synced.
   */
  private static void checkEnd(Segment segment, SegmentScanner scanner, Segment next) {
    LogTail tail = scanner.tail();
    SegmentScanner.Corruption corruption = scanner.corruption();
    if (corruption != null) {
      throw corrupt(segment, tail, corruption.offset(), corruption.description());
    }
    LogTail recorded = next.before();
    if (tail.position() != recorded.position()
        || tail.chain() != recorded.chain()
        || tail.groupNumber() != recorded.groupNumber()
        || !tail.last().equals(recorded.last())) {
      throw corrupt(
          segment,
          tail,
          tail.position(),
          "the segment's end does not match the header of the next segment, which starts after "
              + next.previous());
    }
  }

  /**
   * Verifies the end of the log, and truncates a group that was torn by a crash. Invalid bytes
   * count as a torn group only if no later group follows them, because a later group proves that
   * this one had been synced (S5).
   */
  private void repairTail(
      Segment segment,
      FileStore.File file,
      SegmentScanner scanner,
      @Nullable CleanShutdownMarker marker)
      throws IOException {
    LogTail tail = scanner.tail();
    SegmentScanner.Corruption corruption = scanner.corruption();
    String description =
        corruption == null ? "unexpected trailing bytes" : corruption.description();
    long offset = corruption == null ? tail.position() : corruption.offset();
    if (marker != null) {
      if (!marker.equals(CleanShutdownMarker.of(segment, tail))) {
        throw corrupt(
            segment,
            tail,
            offset,
            "the log was closed at index " + marker.lastIndex() + ", offset " + marker.position());
      }
      return;
    }
    long end = scanner.endOfData();
    if (end > tail.position()) {
      long later = scanner.findLaterGroup();
      if (later != SegmentScanner.NOT_FOUND) {
        throw corrupt(
            segment, tail, offset, description + "; a later record group starts at " + later);
      }
      LOG.warn(
          "Raft log {}: truncated {} unacknowledged bytes at offset {} after index {}: {}",
          segment.name(),
          end - tail.position(),
          tail.position(),
          tail.last().index(),
          description);
      // If a crash interrupts this, the partly zeroed tail is still torn at the same offset (S6).
      zero(file, tail.position(), end);
    }
    // If the process was killed, the last group may exist only in the page cache.
    file.sync();
    store.syncDirectory();
  }

  private static void zero(FileStore.File file, long from, long to) throws IOException {
    ByteBuffer zeros = ByteBuffer.allocate(1 << 16);
    for (long at = from; at < to; at += zeros.capacity()) {
      zeros.clear().limit((int) Math.min(zeros.capacity(), to - at));
      FileStore.writeFully(file, zeros, at);
    }
  }

  private static LogException corrupt(
      Segment segment, LogTail tail, long offset, String description) {
    return LogException.corrupt(segment.name(), offset, tail.last().index() + 1, description);
  }

  /** If the file is one of the log's temporary files, deletes it and returns true. */
  private static boolean removeTemporary(FileStore store, String name) throws IOException {
    if (!SegmentLog.isTemporary(name)) {
      return false;
    }
    store.delete(name);
    return true;
  }
}
