package io.mooring.net.gateway;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.google.protobuf.Descriptors.EnumValueDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.OneofDescriptor;
import com.google.protobuf.WireFormat;
import io.mooring.api.error.Code;
import io.mooring.api.error.EtcdException;
import io.mooring.api.error.TransportError;
import io.mooring.base.ParseFailure;
import io.mooring.base.WireBuffer;
import io.mooring.net.gateway.MessageType.Field;
import java.io.IOException;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.OptionalInt;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Converts a JSON object to a protobuf message by the rules of etcd's gateway: field names are as
 * in the proto file or in lower camel case, numbers may be strings, bytes may use any Base64
 * variant, enums are names or numbers, and unknown fields and enum names are ignored. Any other
 * mismatch is an error. An error names the field but never its value, which may be a password.
 *
 * <p>The decoder writes the wire format while it reads the text, and builds no message objects. The
 * result is parsed later, subject to the same memory check as a gRPC request.
 */
final class JsonDecoder {

  private static final JsonFactory FACTORY =
      JsonFactory.builder()
          // Otherwise the factory retains thousands of names forever, including long and unknown
          // ones.
          .disable(JsonFactory.Feature.CANONICALIZE_FIELD_NAMES)
          .streamReadConstraints(
              StreamReadConstraints.builder()
                  .maxNestingDepth(JsonSplitter.MAX_DEPTH)
                  // JsonSplitter limits the total length.
                  .maxStringLength(Integer.MAX_VALUE)
                  .build())
          .build();

  /** Matches a JSON number, which may also appear inside a string. */
  private static final Pattern NUMBER =
      Pattern.compile("-?(0|[1-9][0-9]*)(\\.[0-9]+)?([eE][+-]?[0-9]{1,9})?");

  /** Long enough for any 64-bit number, and short enough to parse cheaply. */
  private static final int MAX_NUMBER_CHARS = 64;

  private static final int MAX_DIGITS = 20;

  private static final int MAX_VARINT_BYTES = 10;

  private final JsonParser parser;
  private byte[] out;
  private int used;

  private JsonDecoder(JsonParser parser, int textBytes) {
    this.parser = parser;
    this.out = new byte[textBytes];
  }

  /**
   * Converts a JSON object.
   *
   * @param json text that begins with an opening brace
   * @return the encoded message
   * @throws EtcdException INVALID_ARGUMENT if the text is not valid JSON or does not match the type
   */
  static byte[] decode(MessageType type, ByteBuffer json) {
    int textBytes = json.remaining();
    try (JsonParser parser = open(json)) {
      parser.nextToken();
      JsonDecoder decoder = new JsonDecoder(parser, textBytes);
      decoder.readMessage(type);
      return Arrays.copyOf(decoder.out, decoder.used);
    } catch (JsonProcessingException e) {
      throw invalid("malformed JSON: " + ParseFailure.describe(e));
    } catch (IOException e) {
      throw invalid("must be UTF-8");
    }
  }

  private static JsonParser open(ByteBuffer json) throws IOException {
    CharBuffer text = StandardCharsets.UTF_8.newDecoder().decode(json);
    return FACTORY.createParser(text.array(), 0, text.limit());
  }

  /** Returns the error for an invalid request. The text follows "invalid request:". */
  static EtcdException invalid(String text) {
    return new TransportError(Code.INVALID_ARGUMENT, "invalid request: " + text).exception();
  }

  /** Returns the error for an invalid value in the current field. */
  private EtcdException invalidField(String rule) {
    return invalid(parser.getParsingContext().pathAsPointer() + " " + rule);
  }

  private void readMessage(MessageType type) throws IOException {
    if (parser.currentToken() != JsonToken.START_OBJECT) {
      throw invalidField("must be an object");
    }
    long seen = 0;
    long seenOneofs = 0;
    while (parser.nextToken() != JsonToken.END_OBJECT) {
      Field field = type.field(parser.currentName());
      JsonToken value = parser.nextToken();
      if (field == null) {
        parser.skipChildren();
        continue;
      }
      FieldDescriptor descriptor = field.descriptor();
      long bit = 1L << descriptor.getIndex();
      if ((seen & bit) != 0) {
        throw invalidField("is specified more than once");
      }
      seen |= bit;
      if (value == JsonToken.VALUE_NULL) {
        continue;
      }
      OneofDescriptor oneof = descriptor.getContainingOneof();
      long oneofBit = oneof == null ? 0 : 1L << oneof.getIndex();
      if ((seenOneofs & oneofBit) != 0) {
        throw invalidField("cannot be combined with another field of " + oneof.getName());
      }
      seenOneofs |= oneofBit;
      if (field.repeated()) {
        readList(field);
      } else {
        readValue(field);
      }
    }
  }

  private void readList(Field field) throws IOException {
    if (parser.currentToken() != JsonToken.START_ARRAY) {
      throw invalidField("must be a list");
    }
    while (parser.nextToken() != JsonToken.END_ARRAY) {
      readValue(field);
    }
  }

  /** Encodes the current value. */
  private void readValue(Field field) throws IOException {
    FieldDescriptor descriptor = field.descriptor();
    int number = descriptor.getNumber();
    switch (field.type()) {
      case BOOL -> writeNumber(number, readBool() ? 1 : 0);
      case INT32 ->
          writeNumber(
              number, readInteger(Integer.MIN_VALUE, BigInteger.valueOf(Integer.MAX_VALUE)));
      case UINT32 -> writeNumber(number, readInteger(0, BigInteger.valueOf(0xffff_ffffL)));
      case INT64 ->
          writeNumber(number, readInteger(Long.MIN_VALUE, BigInteger.valueOf(Long.MAX_VALUE)));
      case UINT64 ->
          writeNumber(
              number, readInteger(0, BigInteger.ONE.shiftLeft(Long.SIZE).subtract(BigInteger.ONE)));
      case STRING -> writeBytes(number, readString().getBytes(StandardCharsets.UTF_8));
      case BYTES -> writeBytes(number, readBytes());
      case ENUM -> readEnum(descriptor).ifPresent(known -> writeNumber(number, known));
      case MESSAGE -> writeMessage(number, field.nested());
      default -> throw new IllegalStateException("no JSON form for " + descriptor);
    }
  }

  private boolean readBool() {
    return switch (parser.currentToken()) {
      case VALUE_TRUE -> true;
      case VALUE_FALSE -> false;
      default -> throw invalidField("must be true or false");
    };
  }

  private long readInteger(long min, BigInteger max) throws IOException {
    JsonToken token = parser.currentToken();
    if (token.isNumeric() || token == JsonToken.VALUE_STRING) {
      BigInteger number = parseInteger(parser.getText());
      if (number != null
          && number.compareTo(BigInteger.valueOf(min)) >= 0
          && number.compareTo(max) <= 0) {
        return number.longValue();
      }
    }
    throw invalidField("must be a whole number from " + min + " to " + max);
  }

  /** Parses an integer, which may be written like {@code 1.5e1}. Returns null if it is not one. */
  private static @Nullable BigInteger parseInteger(String text) {
    if (text.length() > MAX_NUMBER_CHARS || !NUMBER.matcher(text).matches()) {
      return null;
    }
    BigDecimal number = new BigDecimal(text);
    long wholeDigits = (long) number.precision() - number.scale();
    if (number.signum() == 0) {
      return BigInteger.ZERO;
    }
    // This also stops large exponents from producing huge numbers.
    if (wholeDigits < 1 || wholeDigits > MAX_DIGITS) {
      return null;
    }
    BigDecimal plain = number.stripTrailingZeros();
    return plain.scale() > 0 ? null : plain.toBigIntegerExact();
  }

  private String readString() throws IOException {
    String text = parser.currentToken() == JsonToken.VALUE_STRING ? parser.getText() : null;
    if (text == null || !StandardCharsets.UTF_8.newEncoder().canEncode(text)) {
      throw invalidField("must be a string of valid Unicode");
    }
    return text;
  }

  private byte[] readBytes() throws IOException {
    if (parser.currentToken() == JsonToken.VALUE_STRING) {
      String text = parser.getText();
      if (text.indexOf('\n') >= 0) {
        // Many encoders wrap lines, and Go's decoder ignores the line breaks.
        text = text.replaceAll("[\r\n]", "");
      }
      boolean url = text.indexOf('-') >= 0 || text.indexOf('_') >= 0;
      try {
        return (url ? Base64.getUrlDecoder() : Base64.getDecoder()).decode(text);
      } catch (IllegalArgumentException notBase64) {
        // Rejected below.
      }
    }
    throw invalidField("must be a base64 string");
  }

  /** Returns an empty result for an enum name that this version does not know. */
  private OptionalInt readEnum(FieldDescriptor field) throws IOException {
    JsonToken token = parser.currentToken();
    if (token == JsonToken.VALUE_STRING) {
      EnumValueDescriptor known = field.getEnumType().findValueByName(parser.getText());
      return known == null ? OptionalInt.empty() : OptionalInt.of(known.getNumber());
    }
    if (token == JsonToken.VALUE_NUMBER_INT
        && parser.getNumberType() == JsonParser.NumberType.INT) {
      return OptionalInt.of(parser.getIntValue());
    }
    BigInteger number = token.isNumeric() ? parseInteger(parser.getText()) : null;
    if (number == null || number.bitLength() >= Integer.SIZE) {
      List<EnumValueDescriptor> values = field.getEnumType().getValues();
      throw invalidField(
          "must be one of " + values.stream().map(EnumValueDescriptor::getName).toList());
    }
    return OptionalInt.of(number.intValue());
  }

  private void writeNumber(int field, long value) {
    writeTag(field, WireFormat.WIRETYPE_VARINT);
    writeVarint(value);
  }

  private void writeBytes(int field, byte[] value) {
    writeTag(field, WireFormat.WIRETYPE_LENGTH_DELIMITED);
    writeVarint(value.length);
    ensureCapacity(value.length);
    System.arraycopy(value, 0, out, used, value.length);
    used += value.length;
  }

  /**
   * A nested message's length is known only after it has been written, so its bytes are then
   * shifted to make room for the length prefix.
   */
  private void writeMessage(int field, MessageType type) throws IOException {
    writeTag(field, WireFormat.WIRETYPE_LENGTH_DELIMITED);
    int start = used;
    readMessage(type);
    int length = used - start;
    int prefixBytes = WireBuffer.varintSize(length);
    ensureCapacity(prefixBytes);
    System.arraycopy(out, start, out, start + prefixBytes, length);
    used = WireBuffer.putVarint(out, start, length) + length;
  }

  private void writeTag(int field, int wireType) {
    writeVarint(field << 3 | wireType);
  }

  private void writeVarint(long value) {
    ensureCapacity(MAX_VARINT_BYTES);
    used = WireBuffer.putVarint(out, used, value);
  }

  private void ensureCapacity(int bytes) {
    if (used + bytes > out.length) {
      out = Arrays.copyOf(out, used + Math.max(bytes, used / 2));
    }
  }
}
