package io.mooring.log;

import io.mooring.raft.core.Entry;
import java.nio.ByteBuffer;
import java.util.zip.CRC32C;

/**
 * The layout of records and groups. A segment consists of its header, groups, and zeros up to its
 * end. A group is written and synced at once: a group record, then the entries. Each record begins
 * at a multiple of 8. All numbers are big endian.
 *
 * <pre>
 *   record
 *     0  payload bytes                                          4
 *     4  type: 1 group, 2 empty, 3 command, 4 config            1
 *     5  Raft group: 0                                          3
 *     8  index of the entry; number of the group, from 1        8
 *    16  term of the entry; hard state's term for a group       8
 *    24  segment id                                             8
 *    32  CRC32C of the bytes before                             4
 *    36  chain: CRC32C of the whole record, padding too, with   4
 *        the previous record's chain standing here
 *    40  payload, then zeros to a multiple of 8
 *
 *   payload of a group
 *     0  bytes of the whole group                               8
 *     8  offset at which the previous group ended, synced       8
 *    16  hard state: vote                                       8
 *    24  commit index                                           8
 * </pre>
 *
 * <p>The header has its own checksum, so that the length is known to be correct before the payload
 * is read. The chain makes a record valid only behind exactly the records that were written before
 * it.
 *
 * <p>The number of the Raft group lets several keyspaces share one log later. This version has only
 * Raft group 0, and refuses a log with any other.
 */
final class Records {

  static final int HEADER_BYTES = 40;
  static final int GROUP_PAYLOAD_BYTES = 32;
  static final int GROUP_BYTES = HEADER_BYTES + GROUP_PAYLOAD_BYTES;

  /** Far above any request; bounds the allocation for a damaged length. */
  static final int MAX_PAYLOAD_BYTES = 128 << 20;

  static final byte TYPE_GROUP = 1;
  static final byte TYPE_FIRST_ENTRY = 2;

  private static final int CRC_OFFSET = 32;
  private static final int CHAIN_OFFSET = 36;
  private static final int ALIGNMENT = 8;
  private static final Entry.Kind[] KINDS = Entry.Kind.values();

  private final CRC32C crc = new CRC32C();

  static byte type(Entry.Kind kind) {
    return (byte) (TYPE_FIRST_ENTRY + kind.id());
  }

  static Entry.Kind kind(byte type) {
    return KINDS[type - TYPE_FIRST_ENTRY];
  }

  static boolean isType(byte type) {
    return type >= TYPE_GROUP && type < TYPE_FIRST_ENTRY + KINDS.length;
  }

  /** Size of a record with its padding. */
  static int recordBytes(int payloadBytes) {
    return (int) align(HEADER_BYTES + (long) payloadBytes);
  }

  static long align(long bytes) {
    return (bytes + ALIGNMENT - 1) & -ALIGNMENT;
  }

  /**
   * Begins to encode a group at the buffer's position.
   *
   * @param chain chain value of the last record before it
   */
  Encoder encoder(ByteBuffer out, long segmentId, int chain) {
    return new Encoder(out, segmentId, chain);
  }

  /** Encodes the records of one group, each chained to the one before. */
  final class Encoder {

    private final ByteBuffer out;
    private final long segmentId;
    private int chain;

    private Encoder(ByteBuffer out, long segmentId, int chain) {
      this.out = out;
      this.segmentId = segmentId;
      this.chain = chain;
    }

    /** Adds a record and its padding. */
    void add(byte type, long index, long term, byte[] payload) {
      int start = out.position();
      out.putInt(payload.length).put(type).put((byte) 0).putShort((short) 0);
      out.putLong(index).putLong(term).putLong(segmentId);
      out.putInt(crc(out, start, start + CRC_OFFSET));
      out.putInt(chain).put(payload);
      int end = start + recordBytes(payload.length);
      while (out.position() < end) {
        out.put((byte) 0);
      }
      chain = crc(out, start, end);
      out.putInt(start + CHAIN_OFFSET, chain);
    }

    /** Chain value of the last record. */
    int chain() {
      return chain;
    }
  }

  /** Whether the bytes at a position are a valid record header of a segment. */
  boolean isHeader(ByteBuffer in, int start, long segmentId) {
    return in.getLong(start + 24) == segmentId
        && isType(in.get(start + 4))
        && in.getInt(start) >= 0
        && in.getInt(start) <= MAX_PAYLOAD_BYTES
        && in.getInt(start + CRC_OFFSET) == crc(in, start, start + CRC_OFFSET);
  }

  /** Whether a record with a valid header is whole, and follows the one with the given chain. */
  boolean follows(ByteBuffer in, int start, int chain) {
    int stored = in.getInt(start + CHAIN_OFFSET);
    in.putInt(start + CHAIN_OFFSET, chain);
    int computed = crc(in, start, start + recordBytes(in.getInt(start)));
    in.putInt(start + CHAIN_OFFSET, stored);
    return computed == stored;
  }

  static int raftGroup(ByteBuffer in, int start) {
    return in.getInt(start + 4) & 0xff_ffff;
  }

  static int chain(ByteBuffer in, int start) {
    return in.getInt(start + CHAIN_OFFSET);
  }

  private int crc(ByteBuffer bytes, int from, int to) {
    int position = bytes.position();
    int limit = bytes.limit();
    crc.reset();
    crc.update(bytes.limit(to).position(from));
    bytes.limit(limit).position(position);
    return (int) crc.getValue();
  }
}
