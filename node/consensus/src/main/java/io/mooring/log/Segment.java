package io.mooring.log;

import io.mooring.base.Check;
import io.mooring.raft.core.EntryId;
import io.mooring.raft.core.HardState;
import java.nio.ByteBuffer;
import java.util.HexFormat;
import java.util.regex.Pattern;
import java.util.zip.CRC32C;

/**
 * A segment file's header, which identifies the segment's owner and links it to the previous
 * segment. The header is written and synced before the file gets its final name, so it is never
 * torn. All numbers are big-endian.
 *
 * <pre>
 *     0  magic "MOORLOG\n"                    8
 *     8  format version                       4
 *    12  header length                        4
 *    16  segment ID, random                   8
 *    24  sequence number, consecutive from 1  8
 *    32  cluster ID                           8
 *    40  member ID                            8
 *    48  index of the entry before the first  8
 *    56  term of that entry                   8
 *    64  ID of the previous segment, or 0     8
 *        if the log begins here
 *    72  end offset of its last group         8
 *    80  hard state: term                     8
 *    88  hard state: vote                     8
 *    96  commit index                         8
 *   104  number of the last group             8
 *   112  chained checksum to continue from    4
 *   116  zero                                 8
 *   124  CRC32C of the preceding bytes        4
 * </pre>
 *
 * @param id stored in every record, so that bytes from another segment are never mistaken for this
 *     segment's
 * @param sequence used to detect a missing segment
 * @param previousId the ID of the previous segment, or 0 if the log begins here, in which case all
 *     segments with a lower sequence number are obsolete
 * @param before the state of the log at the end of the previous segment
 */
record Segment(
    long id, long sequence, long clusterId, long memberId, long previousId, LogTail before) {

  static final int HEADER_BYTES = 128;

  private static final int FORMAT_VERSION = 1;
  private static final long MAGIC = 0x4d4f4f524c4f470aL;
  private static final int CRC_OFFSET = 124;
  private static final Pattern NAME = Pattern.compile("[0-9a-f]{16}\\.seg");

  // File names.

  static boolean isName(String name) {
    return NAME.matcher(name).matches();
  }

  static String nameOf(long firstIndex) {
    return HexFormat.of().toHexDigits(firstIndex) + ".seg";
  }

  String name() {
    return nameOf(firstIndex());
  }

  /** The last entry before this segment. */
  EntryId previous() {
    return before.last();
  }

  /** Index of the first entry that the segment may contain. */
  long firstIndex() {
    return previous().index() + 1;
  }

  /**
   * Whether the log begins here, which makes all segments with a lower sequence number obsolete.
   */
  boolean startsLog() {
    return previousId == 0;
  }

  // The three ways to create a segment.

  /** Returns the first segment of a new log. */
  static Segment first(LogConfig config) {
    return new Segment(
        config.segmentIds().getAsLong(),
        1,
        config.clusterId(),
        config.memberId(),
        0,
        new LogTail(0, 0, 0, EntryId.ZERO, HardState.NONE, 0));
  }

  /** Returns the segment that follows this one, whose last group ends at {@code tail}. */
  Segment next(long nextId, LogTail tail) {
    return new Segment(nextId, sequence + 1, clusterId, memberId, id, tail);
  }

  /**
   * Returns the first segment of a log that starts after an installed snapshot. It supersedes the
   * whole existing log, including this segment.
   */
  Segment afterSnapshot(long nextId, LogTail tail, EntryId installed, HardState hardState) {
    LogTail snapshotTail =
        new LogTail(0, tail.chain(), tail.groupNumber(), installed, hardState, installed.index());
    return new Segment(nextId, sequence + 1, clusterId, memberId, 0, snapshotTail);
  }

  // Encoding.

  ByteBuffer encode() {
    ByteBuffer out = ByteBuffer.allocate(HEADER_BYTES);
    out.putLong(MAGIC).putInt(FORMAT_VERSION).putInt(HEADER_BYTES);
    out.putLong(id).putLong(sequence).putLong(clusterId).putLong(memberId);
    out.putLong(before.last().index()).putLong(before.last().term());
    out.putLong(previousId).putLong(before.position());
    out.putLong(before.hardState().term()).putLong(before.hardState().vote());
    out.putLong(before.commitIndex()).putLong(before.groupNumber());
    out.putInt(before.chain()).putLong(0);
    Check.that(out.position() == CRC_OFFSET, "unexpected segment header length", out.position());
    out.putInt(crc(out));
    return out.flip();
  }

  /**
   * Decodes a header.
   *
   * @throws LogException if the header is corrupt or has a newer format
   */
  static Segment decode(String file, ByteBuffer in) {
    if (in.remaining() < HEADER_BYTES || in.getLong(0) != MAGIC) {
      throw LogException.corrupt(file, 0, 0, "not a log segment");
    }
    // Verify the checksum first, or a flipped bit could be mistaken for a newer format.
    if (in.getInt(CRC_OFFSET) != crc(in) || in.getInt(12) != HEADER_BYTES) {
      throw LogException.corrupt(file, 0, 0, "checksum mismatch in the segment header");
    }
    int version = in.getInt(8);
    if (version > FORMAT_VERSION) {
      throw new LogException(
          "Raft log "
              + file
              + ": written in format "
              + version
              + ", but this release supports format "
              + FORMAT_VERSION);
    }

    LogTail before =
        new LogTail(
            in.getLong(72),
            in.getInt(112),
            in.getLong(104),
            new EntryId(in.getLong(48), in.getLong(56)),
            new HardState(in.getLong(80), in.getLong(88)),
            in.getLong(96));
    return new Segment(
        in.getLong(16), in.getLong(24), in.getLong(32), in.getLong(40), in.getLong(64), before);
  }

  private static int crc(ByteBuffer header) {
    CRC32C crc = new CRC32C();
    crc.update(header.duplicate().position(0).limit(CRC_OFFSET));
    return (int) crc.getValue();
  }
}
