package io.mooring.registry.dns;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;

/**
 * Writes responses into a reusable buffer. Call {@link #begin}, add the records in section order,
 * and then call {@link #end}. Names are compressed wherever the RFCs allow, which Netty's encoder
 * cannot do, so 1,232 bytes hold about 73 addresses instead of 30.
 */
final class ResponseWriter {

  /** The record sections, each with the header offset of its record count. */
  enum Section {
    ANSWER(6),
    AUTHORITY(8),
    ADDITIONAL(10);

    private final int countOffset;

    Section(int countOffset) {
      this.countOffset = countOffset;
    }
  }

  /** The size of a record without its data: name pointer, type, class, TTL and data length. */
  private static final int RECORD_HEADER_BYTES = 12;

  private static final int OPT_BYTES = 11;
  private static final int FLAGS_OFFSET = 2;

  private static final VarHandle LONG =
      MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.BIG_ENDIAN);
  private static final VarHandle INT =
      MethodHandles.byteArrayViewVarHandle(int[].class, ByteOrder.BIG_ENDIAN);

  private final ByteBuffer out = ByteBuffer.allocate(Wire.MAX_TCP_BYTES);
  private final int ttlSeconds;
  private final int maxUdpBytes;
  private final int maxAnswers;
  private int capacity;
  private boolean overTcp;
  private boolean truncated;

  /**
   * Creates a writer.
   *
   * @param maxUdpBytes the UDP payload size that this server advertises in EDNS responses
   * @param maxAnswers the maximum number of records for one name in a response
   */
  ResponseWriter(int ttlSeconds, int maxUdpBytes, int maxAnswers) {
    this.maxAnswers = maxAnswers;
    this.ttlSeconds = ttlSeconds;
    this.maxUdpBytes = maxUdpBytes;
  }

  /** Writes the header and the question of a response of at most {@code maxBytes}. */
  void begin(Query query, int maxBytes) {
    capacity = maxBytes - (query.hasEdns() ? OPT_BYTES : 0);
    overTcp = maxBytes == Wire.MAX_TCP_BYTES;
    truncated = false;
    boolean hasQuestion = query.name.length > 0;
    out.clear().putShort((short) query.id).putShort((short) 0);
    out.putShort((short) (hasQuestion ? 1 : 0)).putShort((short) 0).putInt(0);
    if (hasQuestion) {
      out.put(query.name).putShort((short) query.type).putShort((short) query.recordClass);
    }
  }

  /**
   * Returns the number of answers to send for a name that has {@code records} records. A response
   * with fewer answers counts as truncated.
   */
  int completeAnswerCount(int records) {
    return Math.min(records, maxAnswers);
  }

  /** Returns the offset at which the next record's data will start. */
  int nextDataOffset() {
    return out.position() + RECORD_HEADER_BYTES;
  }

  /**
   * Adds a record if it fits. Otherwise marks the response as truncated, unless the record is in
   * the additional section (RFC 2181, section 9).
   *
   * @param nameOffset the offset at which the record's name already appears in the message
   * @return whether the record was added
   */
  boolean add(Section section, int nameOffset, int type, byte[] data, int from, int length) {
    if (nextDataOffset() + length > capacity) {
      truncated |= section != Section.ADDITIONAL;
      return false;
    }
    out.putInt((Wire.POINTER | nameOffset) << 16 | type).putShort((short) Wire.CLASS_IN);
    out.putInt(ttlSeconds).putShort((short) length).put(data, from, length);
    addToRecordCount(section, 1);
    return true;
  }

  /** Adds a record whose data is the entire array. */
  void add(Section section, int nameOffset, int type, byte[] data) {
    add(section, nameOffset, type, data, 0, data.length);
  }

  /** Returns how many more records with {@code length} bytes of data will fit. */
  int capacityFor(int length) {
    return (capacity - out.position()) / (RECORD_HEADER_BYTES + length);
  }

  /**
   * Writes address records to the answer section. The caller must ensure that they fit. This
   * produces most of a typical response, so each record is written as whole longs and ints, not
   * field by field.
   *
   * @param addresses concatenated addresses of {@code length} bytes each
   * @param order the indexes of the addresses to write; only the first {@code count} are used
   */
  void addAddresses(int type, byte[] addresses, int length, int[] order, int count) {
    long nameTypeClass =
        (long) (Wire.POINTER | Wire.HEADER_BYTES) << 48 | (long) type << 32 | Wire.CLASS_IN << 16;
    long head = nameTypeClass | ttlSeconds >>> 16;
    int tail = ttlSeconds << 16 | length;
    byte[] bytes = out.array();
    int at = out.position();
    for (int i = 0; i < count; i++, at += RECORD_HEADER_BYTES + length) {
      LONG.set(bytes, at, head);
      INT.set(bytes, at + Long.BYTES, tail);
      if (length == Integer.BYTES) {
        INT.set(bytes, at + RECORD_HEADER_BYTES, (int) INT.get(addresses, order[i] * length));
      } else {
        System.arraycopy(addresses, order[i] * length, bytes, at + RECORD_HEADER_BYTES, length);
      }
    }
    out.position(at);
    addToRecordCount(Section.ANSWER, count);
  }

  private void addToRecordCount(Section section, int records) {
    out.putShort(section.countOffset, (short) (out.getShort(section.countOffset) + records));
  }

  /** Marks the response as truncated. Over UDP, this makes the client retry over TCP. */
  void truncate() {
    truncated = true;
  }

  boolean isTruncated() {
    return truncated;
  }

  boolean hasAnswers() {
    return out.getShort(Section.ANSWER.countOffset) != 0;
  }

  /** Completes and returns the response, which is valid until the next {@link #begin}. */
  ByteBuffer end(Query query, Rcode rcode) {
    int flags =
        Wire.RESPONSE
            | (query.flags & (Wire.OPCODE | Wire.RECURSION_DESIRED | Wire.CHECKING_DISABLED))
            | (rcode == Rcode.NOERROR || rcode == Rcode.NXDOMAIN ? Wire.AUTHORITATIVE : 0)
            // Never set TC over TCP: there is no larger transport, so resolvers would discard the
            // response.
            | (truncated && !overTcp ? Wire.TRUNCATED : 0)
            | (rcode.number & 0xF);
    out.putShort(FLAGS_OFFSET, (short) flags);
    if (query.hasEdns()) {
      out.put((byte) 0).putShort((short) Wire.OPT).putShort((short) maxUdpBytes);
      out.putInt((rcode.number >> 4) << 24 | (query.ednsFlags & Wire.DNSSEC_OK));
      out.putShort((short) 0);
      addToRecordCount(Section.ADDITIONAL, 1);
    }
    return out.flip();
  }
}
