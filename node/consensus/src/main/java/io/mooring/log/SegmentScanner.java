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

  private final Records records = new Records();
  private final FileWindow window;
  private final Segment segment;
  private LogTail tail;
  private @Nullable Damage damage;
  private final ReplacedTails replacedTails;

  /** Returned by {@link #findLaterGroup} if there is no later group. */
  static final long NOT_FOUND = -1;

  /** Returned by {@link #record} for a corrupt record. */
  private static final int DAMAGED = -1;

  /** The offset and description of the corruption that stopped a scan. */
  record Damage(long offset, String what) {}

  /**
   * Creates a scanner at the start of a segment.
   *
   * @param replacedTails collects the groups that replace earlier entries
   */
  SegmentScanner(Segment segment, FileStore.File file, ReplacedTails replacedTails) {
    this(segment, file, LogTail.startOf(segment), replacedTails);
  }

  /** Creates a scanner at a position between two groups. */
  SegmentScanner(Segment segment, FileStore.File file, LogTail from, ReplacedTails replacedTails) {
    this.segment = segment;
    this.window = new FileWindow(segment.name(), file);
    this.tail = from;
    this.replacedTails = replacedTails;
  }

  /** The state of the log after the last valid group. */
  LogTail tail() {
    return tail;
  }

  /**
   * The corruption that stopped the scan, or null if it stopped at zeros or at the end of the file.
   */
  @Nullable Damage damage() {
    return damage;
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
    int at = record(start, tail.chain());
    if (at == DAMAGED) {
      return null;
    }
    ByteBuffer in = window.buffer();
    if (in.get(at + 4) != Records.TYPE_GROUP || in.getInt(at) != Records.GROUP_PAYLOAD_BYTES) {
      return damaged(start, "a record outside a group");
    }
    int payload = at + Records.HEADER_BYTES;
    long end = start + in.getLong(payload);
    long previousEnd = in.getLong(payload + 8);
    HardState hardState = new HardState(in.getLong(at + 16), in.getLong(payload + 16));
    long commitIndex = in.getLong(payload + 24);
    long number = in.getLong(at + 8);
    if (number != tail.groupNumber() + 1
        || previousEnd != start
        || hardState.term() < tail.hardState().term()) {
      return damaged(start, "the group does not follow the one before");
    }
    if (end < start + Records.GROUP_BYTES || end > window.size()) {
      return damaged(start, "the group is truncated");
    }
    List<Entry> entries = new ArrayList<>();
    EntryId last = tail.last();
    long replacesFrom = 0;
    int chain = Records.chain(in, at);
    for (long offset = start + Records.GROUP_BYTES; offset < end; ) {
      at = record(offset, chain);
      if (at == DAMAGED) {
        return null;
      }
      in = window.buffer();
      boolean isFirst = offset == start + Records.GROUP_BYTES;
      boolean replaces = isFirst && isReplacement(in, at, last, hardState.term());
      if (!replaces && !isEntryAfter(in, at, last, hardState.term())) {
        return damaged(offset, "the entry does not follow index " + last.index());
      }
      last = new EntryId(in.getLong(at + 8), in.getLong(at + 16));
      replacesFrom = replaces ? last.index() : replacesFrom;
      if (last.index() >= fromIndex) {
        entries.add(entry(in, at, last));
      }
      chain = Records.chain(in, at);
      offset += Records.recordBytes(in.getInt(at));
      if (offset > end) {
        return damaged(start, "the group ends inside a record");
      }
    }
    if (replacesFrom > 0) {
      replacedTails.note(number, replacesFrom);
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
    long first = Records.align(tail.position() + 1);
    for (long offset = first; offset + Records.GROUP_BYTES <= window.size(); offset += step) {
      int at = window.at(offset, Records.GROUP_BYTES);
      ByteBuffer in = window.buffer();
      if (in.get(at + 4) == Records.TYPE_GROUP
          && in.getLong(at + 24) == segment.id()
          && records.isHeader(in, at, segment.id())) {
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
    int bytes = (int) Math.min(Records.HEADER_BYTES, Math.max(0, window.size() - offset));
    int at = window.at(offset, bytes);
    for (int i = 0; i < bytes; i++) {
      if (window.buffer().get(at + i) != 0) {
        return false;
      }
    }
    return true;
  }

  /**
   * Loads and verifies a record. Returns its position in the buffer, or {@link #DAMAGED} if it is
   * invalid.
   */
  private int record(long offset, int chain) {
    int at = window.at(offset, Records.HEADER_BYTES);
    if (at == FileWindow.BEYOND_END) {
      damaged(offset, "the file ends inside a record");
      return DAMAGED;
    }
    if (!records.isHeader(window.buffer(), at, segment.id())) {
      damaged(offset, "checksum mismatch in a record header");
      return DAMAGED;
    }
    int raftGroup = Records.raftGroup(window.buffer(), at);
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
    int bytes = Records.recordBytes(window.buffer().getInt(at));
    at = window.at(offset, bytes);
    if (at == FileWindow.BEYOND_END) {
      damaged(offset, "the file ends inside a record");
      return DAMAGED;
    }
    if (!records.follows(window.buffer(), at, chain)) {
      damaged(offset, "checksum mismatch in a record");
      return DAMAGED;
    }
    return at;
  }

  private static boolean isEntryAfter(ByteBuffer in, int at, EntryId last, long maxTerm) {
    long term = in.getLong(at + 16);
    return in.get(at + 4) >= Records.TYPE_FIRST_ENTRY
        && in.getLong(at + 8) == last.index() + 1
        && term >= last.term()
        && term <= maxTerm;
  }

  /**
   * Whether the record is a new leader's entry that replaces uncommitted entries. Committed entries
   * are never replaced (R9).
   */
  private boolean isReplacement(ByteBuffer in, int at, EntryId last, long maxTerm) {
    return in.get(at + 4) >= Records.TYPE_FIRST_ENTRY
        && in.getLong(at + 8) <= last.index()
        && in.getLong(at + 8) > tail.commitIndex()
        && in.getLong(at + 16) <= maxTerm;
  }

  private static Entry entry(ByteBuffer in, int at, EntryId id) {
    byte[] data = new byte[in.getInt(at)];
    in.get(at + Records.HEADER_BYTES, data);
    return new Entry(id.index(), id.term(), Records.kind(in.get(at + 4)), data);
  }

  private @Nullable List<Entry> damaged(long offset, String what) {
    damage = new Damage(offset, what);
    return null;
  }
}
