package io.mooring.registry.dns;

import io.netty.buffer.ByteBuf;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A strictly parsed DNS query.
 *
 * <p>Netty's decoder is unsuitable because it joins a name into one string, in which a dot inside a
 * label is indistinguishable from a separator, and a response must echo the name byte for byte.
 */
final class Query {

  private static final int NO_EDNS = -1;

  int id;
  int flags;

  /**
   * Whether the query has exactly one question, and either no OPT record or one valid OPT record.
   */
  boolean wellFormed;

  /** The first question's name in wire format, exactly as sent. Empty if there is no question. */
  byte[] name = new byte[0];

  /** The labels of {@link #name} from left to right, with ASCII letters in lowercase. */
  final List<String> labels = new ArrayList<>();

  int type;
  int recordClass;
  int ednsVersion = NO_EDNS;
  int ednsFlags;

  /** The largest datagram that the client accepts. */
  int maxUdpBytes = Wire.MIN_UDP_BYTES;

  private Query() {}

  /** Parses a query. Returns null if the message is malformed or is a response. */
  static @Nullable Query parse(ByteBuf message) {
    Query query = new Query();
    return query.read(message) ? query : null;
  }

  boolean hasEdns() {
    return ednsVersion != NO_EDNS;
  }

  /**
   * Returns the offset, within a response, of the label at {@code index} in the question's name.
   */
  int offsetOfLabel(int index) {
    int offset = Wire.HEADER_BYTES;
    for (int i = 0; i < index; i++) {
      offset += 1 + labels.get(i).length();
    }
    return offset;
  }

  private boolean read(ByteBuf in) {
    if (in.readableBytes() < Wire.HEADER_BYTES) {
      return false;
    }
    id = in.readUnsignedShort();
    flags = in.readUnsignedShort();
    int questions = in.readUnsignedShort();
    int records = in.readUnsignedShort() + in.readUnsignedShort();
    int additional = in.readUnsignedShort();
    if ((flags & Wire.RESPONSE) != 0 || (questions > 0 && !readQuestion(in))) {
      return false;
    }
    wellFormed = questions == 1;
    for (int i = 1; i < questions; i++) {
      if (!skipName(in) || !skip(in, 4)) {
        return false;
      }
    }
    for (int i = 0; i < records + additional; i++) {
      if (!readRecord(in, i >= records)) {
        return false;
      }
    }
    return !in.isReadable();
  }

  /**
   * Reads the first question. Its name cannot contain a compression pointer, because there is no
   * earlier name to point to.
   */
  private boolean readQuestion(ByteBuf in) {
    byte[] bytes = new byte[Math.min(in.readableBytes(), Wire.MAX_NAME_BYTES)];
    in.getBytes(in.readerIndex(), bytes);
    int at = 0;
    while (at < bytes.length && bytes[at] != 0) {
      int length = bytes[at++] & 0xFF;
      if (length > Wire.MAX_LABEL_BYTES || at + length > bytes.length) {
        return false;
      }
      labels.add(lowerCase(bytes, at, length));
      at += length;
    }
    if (at == bytes.length || in.readableBytes() < at + 1 + 4) {
      return false;
    }
    name = Arrays.copyOf(bytes, at + 1);
    in.skipBytes(name.length);
    type = in.readUnsignedShort();
    recordClass = in.readUnsignedShort();
    return true;
  }

  private static String lowerCase(byte[] bytes, int from, int length) {
    byte[] label = Arrays.copyOfRange(bytes, from, from + length);
    for (int i = 0; i < length; i++) {
      if (label[i] >= 'A' && label[i] <= 'Z') {
        label[i] |= 0x20;
      }
    }
    return new String(label, StandardCharsets.ISO_8859_1);
  }

  private boolean readRecord(ByteBuf in, boolean additional) {
    int start = in.readerIndex();
    if (!skipName(in) || in.readableBytes() < 10) {
      return false;
    }
    boolean root = in.readerIndex() == start + 1;
    int recordType = in.readUnsignedShort();
    int size = in.readUnsignedShort();
    int ttl = in.readInt();
    int length = in.readUnsignedShort();
    if (in.readableBytes() < length) {
      return false;
    }
    ByteBuf data = in.readSlice(length);
    if (recordType == Wire.OPT) {
      wellFormed &= additional && root && !hasEdns() && skipOptions(data);
      maxUdpBytes = Math.max(Wire.MIN_UDP_BYTES, size);
      ednsVersion = (ttl >>> 16) & 0xFF;
      ednsFlags = ttl & 0xFFFF;
    }
    return true;
  }

  /**
   * Skips the EDNS options. This server supports none, and RFC 6891 requires ignoring unknown ones.
   */
  private static boolean skipOptions(ByteBuf data) {
    while (data.readableBytes() >= 4) {
      if (!skip(data, data.skipBytes(2).readUnsignedShort())) {
        return false;
      }
    }
    return !data.isReadable();
  }

  /**
   * Skips a name without following compression pointers, so no message can cause an infinite loop.
   */
  private static boolean skipName(ByteBuf in) {
    while (in.isReadable()) {
      int length = in.readUnsignedByte();
      if (length == 0) {
        return true;
      }
      if (length >= Wire.POINTER >> 8) {
        return skip(in, 1);
      }
      if (length > Wire.MAX_LABEL_BYTES || !skip(in, length)) {
        return false;
      }
    }
    return false;
  }

  private static boolean skip(ByteBuf in, int bytes) {
    if (in.readableBytes() < bytes) {
      return false;
    }
    in.skipBytes(bytes);
    return true;
  }
}
