package io.mooring.net.gateway;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.Descriptors.EnumValueDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.WireFormat;
import io.mooring.base.WireBuffer;
import io.mooring.net.gateway.MessageType.Field;
import io.mooring.net.vertx.VertxAdapters;
import io.vertx.core.buffer.Buffer;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;

/**
 * Converts encoded protobuf messages to the JSON of etcd's gateway: field names as in the proto
 * file, 64-bit numbers as strings, bytes in Base64, and default values omitted.
 *
 * <p>Responses are already encoded, and this class reads their bytes without building message
 * objects. Converting a watch event costs a tenth as much as with protobuf's {@code JsonFormat}.
 * Encoding can also pause anywhere, so a response of any size is converted incrementally, as fast
 * as the client reads.
 *
 * <p>A message's fields must be encoded in field number order, which is true of all responses.
 */
final class JsonEncoder {

  private static final byte[] TRUE = ascii("true");
  private static final byte[] FALSE = ascii("false");
  private static final byte[] HEX = ascii("0123456789abcdef");
  private static final Base64.Encoder BASE64 = Base64.getEncoder();

  /**
   * How much of a bytes value is converted at a time. A multiple of 3, so only the last slice can
   * need padding.
   */
  private static final int SLICE_BYTES = 48 << 10;

  private static final int INITIAL_CAPACITY_BYTES = 256;
  private static final int MAX_DIGITS = 20;

  /** The value of {@link #bytesLeft} outside a bytes value. */
  private static final int NONE = -1;

  private static final byte[] NOTHING = {};

  private CodedInputStream in = CodedInputStream.newInstance(NOTHING);

  /** The stack of open messages, innermost first. */
  private final ArrayDeque<Level> levels = new ArrayDeque<>();

  /** Bytes remaining in the bytes value being converted. */
  private int bytesLeft = NONE;

  /** Whether bytes values are counted in {@link #measuredBytes} instead of being converted. */
  private boolean measuring;

  private long measuredBytes;

  private byte[] out = NOTHING;
  private int used;
  private final byte[] digits = new byte[MAX_DIGITS];

  /** A message that is still open. */
  private static final class Level {
    private final MessageType type;

    /** The input limit to restore at the end of this message. */
    private final int outerLimit;

    private boolean empty = true;

    /** The number of the repeated field whose JSON array is open, or 0. */
    private int openList;

    Level(MessageType type, int outerLimit) {
      this.type = type;
      this.outerLimit = outerLimit;
    }
  }

  private static byte[] ascii(String text) {
    return text.getBytes(StandardCharsets.US_ASCII);
  }

  /** Returns the length of a message's JSON text without keeping that text in memory. */
  static long measure(MessageType type, WireBuffer message) {
    JsonEncoder encoder = new JsonEncoder();
    encoder.measuring = true;
    encoder.begin(type, message, NOTHING);
    while (!encoder.encode(SLICE_BYTES)) {
      encoder.measuredBytes += encoder.used;
      encoder.used = 0;
    }
    return encoder.measuredBytes + encoder.used;
  }

  /**
   * Starts a message. The previous one must be complete.
   *
   * @param prefix the text to write before the message
   */
  void begin(MessageType type, WireBuffer message, byte[] prefix) {
    List<ByteBuffer> parts = message.chunks();
    in =
        parts.size() == 1
            ? CodedInputStream.newInstance(parts.get(0))
            : CodedInputStream.newInstance(parts);
    ensureCapacity(INITIAL_CAPACITY_BYTES + Math.min(3 * message.size(), SLICE_BYTES));
    put(prefix);
    open(type, 0);
  }

  /**
   * Converts all or part of the message.
   *
   * @param pieceBytes the output size at which to pause so that {@link #take} can remove it; may be
   *     slightly exceeded
   * @return whether the message is complete
   */
  boolean encode(int pieceBytes) {
    try {
      while (used < pieceBytes) {
        if (bytesLeft != NONE) {
          encodeBytes();
        } else if (!encodeField()) {
          return true;
        }
      }
      return false;
    } catch (IOException e) {
      throw new UncheckedIOException("the response is not a valid protobuf message", e);
    }
  }

  /** Returns the text written since the last call. */
  Buffer take() {
    Buffer text = VertxAdapters.wrap(out, used);
    out = NOTHING;
    used = 0;
    return text;
  }

  /** Appends text verbatim. */
  void put(byte[] text) {
    put(text, 0, text.length);
  }

  /**
   * Converts the next field, the beginning of a long field, or the end of a message.
   *
   * @return false once the outermost message has ended
   */
  private boolean encodeField() throws IOException {
    Level level = levels.getFirst();
    int tag = in.readTag();
    if (tag == 0) {
      closeList(level);
      put('}');
      levels.removeFirst();
      if (levels.isEmpty()) {
        // An idle watch must not keep its last message in memory.
        in = CodedInputStream.newInstance(NOTHING);
        return false;
      }
      in.popLimit(level.outerLimit);
      return true;
    }
    int number = WireFormat.getTagFieldNumber(tag);
    Field field = level.type.field(number);
    if (field == null) {
      in.skipField(tag);
      return true;
    }
    putKey(level, field, number);
    boolean packed =
        field.repeated()
            && WireFormat.getTagWireType(tag) == WireFormat.WIRETYPE_LENGTH_DELIMITED
            && field.descriptor().isPackable();
    if (packed) {
      encodePacked(field);
    } else {
      encodeValue(field);
    }
    return true;
  }

  private void putKey(Level level, Field field, int number) {
    if (level.openList == number) {
      put(',');
      return;
    }
    closeList(level);
    if (!level.empty) {
      put(',');
    }
    level.empty = false;
    put(field.key());
    if (field.repeated()) {
      put('[');
      level.openList = number;
    }
  }

  private void closeList(Level level) {
    if (level.openList != 0) {
      put(']');
      level.openList = 0;
    }
  }

  private void encodePacked(Field field) throws IOException {
    int limit = in.pushLimit(in.readRawVarint32());
    encodeValue(field);
    while (in.getBytesUntilLimit() > 0) {
      put(',');
      encodeValue(field);
    }
    in.popLimit(limit);
  }

  private void encodeValue(Field field) throws IOException {
    switch (field.type()) {
      case INT64 -> {
        put('"');
        putSigned(in.readInt64());
        put('"');
      }
      case UINT64 -> {
        put('"');
        putUnsigned(in.readUInt64());
        put('"');
      }
      case INT32 -> putSigned(in.readInt32());
      case UINT32 -> putUnsigned(Integer.toUnsignedLong(in.readUInt32()));
      case BOOL -> put(in.readBool() ? TRUE : FALSE);
      case STRING -> putString(in.readByteArray());
      case ENUM -> putEnum(field.descriptor(), in.readEnum());
      case BYTES -> {
        put('"');
        bytesLeft = in.readRawVarint32();
      }
      case MESSAGE -> open(field.nested(), in.pushLimit(in.readRawVarint32()));
      default -> throw new IllegalStateException("no JSON form for " + field.descriptor());
    }
  }

  private void open(MessageType type, int outerLimit) {
    levels.addFirst(new Level(type, outerLimit));
    put('{');
  }

  private void encodeBytes() throws IOException {
    int count = Math.min(bytesLeft, SLICE_BYTES);
    if (measuring) {
      in.skipRawBytes(count);
      measuredBytes += (count + 2) / 3 * 4L;
    } else {
      put(BASE64.encode(in.readRawBytes(count)));
    }
    bytesLeft -= count;
    if (bytesLeft == 0) {
      put('"');
      bytesLeft = NONE;
    }
  }

  private void putEnum(FieldDescriptor field, int number) {
    EnumValueDescriptor value = field.getEnumType().findValueByNumber(number);
    if (value == null) {
      putSigned(number);
    } else {
      putString(ascii(value.getName()));
    }
  }

  private void putString(byte[] utf8) {
    ensureCapacity(utf8.length + 2);
    put('"');
    for (byte b : utf8) {
      if (b == '"' || b == '\\') {
        put('\\');
        put(b);
      } else if (b >= 0 && b < ' ') {
        put(ascii("\\u00"));
        put(HEX[b >> 4]);
        put(HEX[b & 0xf]);
      } else {
        put(b);
      }
    }
    put('"');
  }

  private void putSigned(long value) {
    if (value < 0) {
      put('-');
    }
    // Long.MIN_VALUE negates to itself, which is correct when read as unsigned.
    putUnsigned(value < 0 ? -value : value);
  }

  private void putUnsigned(long value) {
    int at = MAX_DIGITS;
    long rest = value;
    do {
      long tenth = rest < 0 ? Long.divideUnsigned(rest, 10) : rest / 10;
      digits[--at] = (byte) ('0' + (rest - 10 * tenth));
      rest = tenth;
    } while (rest != 0);
    put(digits, at, MAX_DIGITS - at);
  }

  private void put(char c) {
    put((byte) c);
  }

  private void put(byte b) {
    ensureCapacity(1);
    out[used++] = b;
  }

  private void put(byte[] text, int from, int length) {
    ensureCapacity(length);
    System.arraycopy(text, from, out, used, length);
    used += length;
  }

  private void ensureCapacity(int byteCount) {
    if (out.length - used < byteCount) {
      out = Arrays.copyOf(out, Math.max(used + byteCount, 2 * out.length));
    }
  }
}
