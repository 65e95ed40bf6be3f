package io.mooring.log;

import io.mooring.base.FileStore;
import io.mooring.raft.core.Entry;
import io.mooring.raft.core.EntryId;
import io.mooring.raft.core.HardState;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Reads the groups of one segment in order, verifying every record (S4, S16). */
final class SegmentScanner {

  private final RecordFormat records = new RecordFormat();
  private final FileWindow window;
  private final Segment segment;
  private LogTail tail;
  private @Nullable Corruption corruption;
  private final TruncatedSuffixes truncatedSuffixes;

  /** Returned by {@link #findLaterGroup} if there is no later group. */
  static final long NOT_FOUND = -1;

  /** Returned by {@link #loadRecord} for a corrupt record. */
  private static final int CORRUPT = -1;

  /** The offset and description of the corruption that stopped a scan. */
  record Corruption(long offset, String description) {}

  /**
   * Creates a scanner at the start of a segment.
   *
   * @param truncatedSuffixes collects the groups that replace earlier entries
   */
  SegmentScanner(Segment segment, FileStore.File file, TruncatedSuffixes truncatedSuffixes) {
    this(segment, file, LogTail.startOf(segment), truncatedSuffixes);
  }

  /** Creates a scanner at a position between two groups. */
  SegmentScanner(
      Segment segment, FileStore.File file, LogTail from, TruncatedSuffixes truncatedSuffixes) {
    this.segment = segment;
    this.window = new FileWindow(segment.name(), file);
    this.tail = from;
    this.truncatedSuffixes = truncatedSuffixes;
  }

  /** The state of the log after the last valid group. */
  LogTail tail() {
    return tail;
  }

  /**
   * The corruption that stopped the scan, or null if it stopped at zeros or at the end of the file.
   */
  @Nullable Corruption corruption() {
    return corruption;
  }

  /**
   * Verifies the entire next group, advances past it, and returns its entries.
   *
   * @param fromIndex entries below this index are verified but not returned
   * @return null at the end of the data or on corruption
   */
  @Nullable List<Entry> nextGroup(long fromIndex) {
    long start = tail.position();
    if (isZero(start)) {
      return null;
    }
    int at = loadRecord(start, tail.chain());
    if (at == CORRUPT) {
      return null;
    }
    ByteBuffer in = window.buffer();
    if (in.get(at + 4) != RecordFormat.TYPE_GROUP
        || in.getInt(at) != RecordFormat.GROUP_PAYLOAD_BYTES) {
      return recordCorruption(start, "expected a group record");
    }
    int payload = at + RecordFormat.HEADER_BYTES;
    long end = start + in.getLong(payload);
    long previousEnd = in.getLong(payload + 8);
    HardState hardState = new HardState(in.getLong(at + 16), in.getLong(payload + 16));
    long commitIndex = in.getLong(payload + 24);
    long number = in.getLong(at + 8);
    if (number != tail.groupNumber() + 1
        || previousEnd != start
        || hardState.term() < tail.hardState().term()) {
      return recordCorruption(start, "the group does not follow the previous group");
    }
    if (end < start + RecordFormat.GROUP_BYTES || end > window.size()) {
      return recordCorruption(start, "the group is truncated");
    }
    List<Entry> entries = new ArrayList<>();
    EntryId last = tail.last();
    long replacesFrom = 0;
    int chain = RecordFormat.chain(in, at);
    for (long offset = start + RecordFormat.GROUP_BYTES; offset < end; ) {
      at = loadRecord(offset, chain);
      if (at == CORRUPT) {
        return null;
      }
      in = window.buffer();
      boolean isFirst = offset == start + RecordFormat.GROUP_BYTES;
      boolean replaces = isFirst && isReplacement(in, at, last, hardState.term());
      if (!replaces && !isEntryAfter(in, at, last, hardState.term())) {
        return recordCorruption(offset, "the entry does not follow index " + last.index());
      }
      last = new EntryId(in.getLong(at + 8), in.getLong(at + 16));
      replacesFrom = replaces ? last.index() : replacesFrom;
      if (last.index() >= fromIndex) {
        entries.add(readEntry(in, at, last));
      }
      chain = RecordFormat.chain(in, at);
      offset += RecordFormat.recordBytes(in.getInt(at));
      if (offset > end) {
        return recordCorruption(start, "the group ends inside a record");
      }
    }
    if (replacesFrom > 0) {
      truncatedSuffixes.add(number, replacesFrom);
    }
    tail = new LogTail(end, chain, number, last, hardState, commitIndex);
    return entries;
  }

  /**
   * Searches for a group header after the tail. The log writes a group only after syncing the
   * previous one, so a later group proves that the tail is corrupt rather than torn.
   *
   * @return the group's offset, or {@link #NOT_FOUND}
   */
  long findLaterGroup() {
    int step = 8;
    long first = RecordFormat.align(tail.position() + 1);
    for (long offset = first; offset + RecordFormat.GROUP_BYTES <= window.size(); offset += step) {
      int at = window.load(offset, RecordFormat.GROUP_BYTES);
      ByteBuffer in = window.buffer();
      if (in.get(at + 4) == RecordFormat.TYPE_GROUP
          && in.getLong(at + 24) == segment.id()
          && records.isValidHeader(in, at, segment.id())) {
        return offset;
      }
    }
    return NOT_FOUND;
  }

  /** Returns the offset just past the last nonzero byte after the tail. */
  long endOfData() {
    return window.endOfData(tail.position());
  }

  private boolean isZero(long offset) {
    int bytes = Math.clamp(window.size() - offset, 0, RecordFormat.HEADER_BYTES);
    int at = window.load(offset, bytes);
    for (int i = 0; i < bytes; i++) {
      if (window.buffer().get(at + i) != 0) {
        return false;
      }
    }
    return true;
  }

  /**
   * Loads and verifies a record. Returns its position in the buffer, or {@link #CORRUPT} if it is
   * invalid.
   */
  private int loadRecord(long offset, int chain) {
    int at = window.load(offset, RecordFormat.HEADER_BYTES);
    if (at == FileWindow.BEYOND_END) {
      recordCorruption(offset, "the file ends inside a record");
      return CORRUPT;
    }
    if (!records.isValidHeader(window.buffer(), at, segment.id())) {
      recordCorruption(offset, "checksum mismatch in a record header");
      return CORRUPT;
    }
    int raftGroup = RecordFormat.raftGroup(window.buffer(), at);
    if (raftGroup != 0) {
      // The header is intact, so this must not be treated as a torn tail, which startup would
      // truncate.
      throw new LogException(
          "Raft log "
              + segment.name()
              + " contains Raft group "
              + raftGroup
              + ": it was written by a newer release");
    }
    // The header checksum covers the length, which is also checked against the file size before any
    // allocation.
    int bytes = RecordFormat.recordBytes(window.buffer().getInt(at));
    at = window.load(offset, bytes);
    if (at == FileWindow.BEYOND_END) {
      recordCorruption(offset, "the file ends inside a record");
      return CORRUPT;
    }
    if (!records.matchesChain(window.buffer(), at, chain)) {
      recordCorruption(offset, "checksum mismatch in a record");
      return CORRUPT;
    }
    return at;
  }

  private static boolean isEntryAfter(ByteBuffer in, int at, EntryId last, long maxTerm) {
    long term = in.getLong(at + 16);
    return in.get(at + 4) >= RecordFormat.TYPE_FIRST_ENTRY
        && in.getLong(at + 8) == last.index() + 1
        && term >= last.term()
        && term <= maxTerm;
  }

  /**
   * Whether the record is a new leader's entry that replaces uncommitted entries. Committed entries
   * are never replaced (R9).
   */
  private boolean isReplacement(ByteBuffer in, int at, EntryId last, long maxTerm) {
    return in.get(at + 4) >= RecordFormat.TYPE_FIRST_ENTRY
        && in.getLong(at + 8) <= last.index()
        && in.getLong(at + 8) > tail.commitIndex()
        && in.getLong(at + 16) <= maxTerm;
  }

  private static Entry readEntry(ByteBuffer in, int at, EntryId id) {
    byte[] data = new byte[in.getInt(at)];
    in.get(at + RecordFormat.HEADER_BYTES, data);
    return new Entry(id.index(), id.term(), RecordFormat.kind(in.get(at + 4)), data);
  }

  private @Nullable List<Entry> recordCorruption(long offset, String description) {
    corruption = new Corruption(offset, description);
    return null;
  }
}
