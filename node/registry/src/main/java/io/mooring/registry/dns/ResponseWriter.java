package io.mooring.registry.dns;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;

/**
 * Writes one response after another into the same buffer: {@link #begin}, the records in the order
 * of their sections, {@link #end}. Names are pointers wherever the RFCs allow it, which Netty's
 * encoder cannot do; so 1,232 bytes hold 73 addresses instead of 30.
 */
final class ResponseWriter {

  /** The sections, with the offsets of their counts in the header. */
  enum Section {
    ANSWER(6),
    AUTHORITY(8),
    ADDITIONAL(10);

    private final int countOffset;

    Section(int countOffset) {
      this.countOffset = countOffset;
    }
  }

  /** A record without its data: a pointer as its name, type, class, TTL and length. */
  private static final int RECORD_BYTES = 12;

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
   * @param maxUdpBytes the size that responses with EDNS state as this server's
   * @param maxAnswers records of a name in one response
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
    boolean question = query.name.length > 0;
    out.clear().putShort((short) query.id).putShort((short) 0);
    out.putShort((short) (question ? 1 : 0)).putShort((short) 0).putInt(0);
    if (question) {
      out.put(query.name).putShort((short) query.type).putShort((short) query.recordClass);
    }
  }

  /** Returns how many of a name's records make a whole answer. */
  int wholeAnswer(int records) {
    return Math.min(records, maxAnswers);
  }

  /** The offset of the next record's data. */
  int nextDataOffset() {
    return out.position() + RECORD_BYTES;
  }

  /**
   * Adds a record if it fits. Otherwise the response is truncated, unless the record is only
   * additional (RFC 2181, section 9).
   *
   * @param nameOffset where the message already has the record's name
   * @return whether it fits
   */
  boolean add(Section section, int nameOffset, int type, byte[] data, int from, int length) {
    if (nextDataOffset() + length > capacity) {
      truncated |= section != Section.ADDITIONAL;
      return false;
    }
    out.putInt((Wire.POINTER | nameOffset) << 16 | type).putShort((short) Wire.CLASS_IN);
    out.putInt(ttlSeconds).putShort((short) length).put(data, from, length);
    count(section, 1);
    return true;
  }

  /** Adds a record whose data is a whole array. */
  void add(Section section, int nameOffset, int type, byte[] data) {
    add(section, nameOffset, type, data, 0, data.length);
  }

  /** Returns how many more records fit, if each has so many bytes of data. */
  int capacityFor(int length) {
    return (capacity - out.position()) / (RECORD_BYTES + length);
  }

  /**
   * Answers the question with addresses, which must fit. Most of a typical response is written
   * here, so it takes a few wide stores for each record.
   *
   * @param addresses one after another, each of {@code length} bytes
   * @param order begins with the numbers of those to write
   */
  void answer(int type, byte[] addresses, int length, int[] order, int count) {
    long nameTypeClass =
        (long) (Wire.POINTER | Wire.HEADER_BYTES) << 48 | (long) type << 32 | Wire.CLASS_IN << 16;
    long head = nameTypeClass | ttlSeconds >>> 16;
    int tail = ttlSeconds << 16 | length;
    byte[] bytes = out.array();
    int at = out.position();
    for (int i = 0; i < count; i++, at += RECORD_BYTES + length) {
      LONG.set(bytes, at, head);
      INT.set(bytes, at + Long.BYTES, tail);
      if (length == Integer.BYTES) {
        INT.set(bytes, at + RECORD_BYTES, (int) INT.get(addresses, order[i] * length));
      } else {
        System.arraycopy(addresses, order[i] * length, bytes, at + RECORD_BYTES, length);
      }
    }
    out.position(at);
    count(Section.ANSWER, count);
  }

  private void count(Section section, int records) {
    out.putShort(section.countOffset, (short) (out.getShort(section.countOffset) + records));
  }

  /** Records that the answer lacks records. Over UDP that sends the client to TCP. */
  void truncate() {
    truncated = true;
  }

  boolean isTruncated() {
    return truncated;
  }

  boolean hasAnswers() {
    return out.getShort(Section.ANSWER.countOffset) != 0;
  }

  /** Returns the whole response, which is valid until the next {@link #begin}. */
  ByteBuffer end(Query query, Rcode rcode) {
    int flags =
        Wire.RESPONSE
            | (query.flags & (Wire.OPCODE | Wire.RECURSION_DESIRED | Wire.CHECKING_DISABLED))
            | (rcode == Rcode.NOERROR || rcode == Rcode.NXDOMAIN ? Wire.AUTHORITATIVE : 0)
            // Resolvers discard an answer over TCP that has this flag, since none is larger.
            | (truncated && !overTcp ? Wire.TRUNCATED : 0)
            | (rcode.number & 0xF);
    out.putShort(FLAGS_OFFSET, (short) flags);
    if (query.hasEdns()) {
      out.put((byte) 0).putShort((short) Wire.OPT).putShort((short) maxUdpBytes);
      out.putInt((rcode.number >> 4) << 24 | (query.ednsFlags & Wire.DNSSEC_OK));
      out.putShort((short) 0);
      count(Section.ADDITIONAL, 1);
    }
    return out.flip();
  }
}
