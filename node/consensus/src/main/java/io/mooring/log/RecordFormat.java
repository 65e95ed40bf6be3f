package io.mooring.log;

import io.mooring.raft.core.Entry;
import java.nio.ByteBuffer;
import java.util.zip.CRC32C;

/**
 * The on-disk layout of records and groups. A segment consists of a header, a sequence of groups,
 * and zeros up to the end of the file. A group is the unit of writing and syncing: a group record
 * followed by one record per entry. Records are aligned to 8 bytes, and all numbers are big-endian.
 *
 * <pre>
 *   record
 *     0  payload length                                         4
 *     4  type: 1 group, 2 empty, 3 command, 4 config            1
 *     5  Raft group: 0                                          3
 *     8  entry index, or group number (from 1)                  8
 *    16  entry term, or the hard state's term for a group       8
 *    24  segment ID                                             8
 *    32  CRC32C of the preceding bytes                          4
 *    36  chain: CRC32C of the whole record including padding,   4
 *        computed with the previous record's chain in this field
 *    40  payload, zero-padded to a multiple of 8
 *
 *   group payload
 *     0  length of the whole group                              8
 *     8  end offset of the previous group, which was synced     8
 *    16  hard state: vote                                       8
 *    24  commit index                                           8
 * </pre>
 *
 * <p>The header has its own checksum, so the length is verified before the payload is read. The
 * chained checksum makes a record valid only if it follows exactly the records that were written
 * before it.
 *
 * <p>The Raft group field would let several keyspaces share one log. This version uses only Raft
 * group 0, and rejects a log that contains any other.
 */
final class RecordFormat {

  static final int HEADER_BYTES = 40;
  static final int GROUP_PAYLOAD_BYTES = 32;
  static final int GROUP_BYTES = HEADER_BYTES + GROUP_PAYLOAD_BYTES;

  /** Far larger than any request. Bounds the allocation if a length field is corrupt. */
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

  static boolean isValidType(byte type) {
    return type >= TYPE_GROUP && type < TYPE_FIRST_ENTRY + KINDS.length;
  }

  /** Returns the size of a record, including its header and padding. */
  static int recordBytes(int payloadBytes) {
    return (int) align(HEADER_BYTES + (long) payloadBytes);
  }

  static long align(long bytes) {
    return (bytes + ALIGNMENT - 1) & -ALIGNMENT;
  }

  /**
   * Returns an encoder that writes a group at the buffer's position.
   *
   * @param chain the chained checksum of the preceding record
   */
  Encoder encoder(ByteBuffer out, long segmentId, int chain) {
    return new Encoder(out, segmentId, chain);
  }

  /** Encodes the records of one group, chaining each checksum to the previous one. */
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

    /** Returns the chained checksum of the last record. */
    int chain() {
      return chain;
    }
  }

  /** Whether the bytes at {@code start} are a valid record header for the given segment. */
  boolean isValidHeader(ByteBuffer in, int start, long segmentId) {
    return in.getLong(start + 24) == segmentId
        && isValidType(in.get(start + 4))
        && in.getInt(start) >= 0
        && in.getInt(start) <= MAX_PAYLOAD_BYTES
        && in.getInt(start + CRC_OFFSET) == crc(in, start, start + CRC_OFFSET);
  }

  /**
   * Whether a record with a valid header is intact, and follows the record whose chained checksum
   * is {@code chain}.
   */
  boolean matchesChain(ByteBuffer in, int start, int chain) {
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
