package io.mooring.net.gateway;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.google.protobuf.Descriptors.EnumValueDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.OneofDescriptor;
import com.google.protobuf.DynamicMessage;
import com.google.protobuf.UnsafeByteOperations;
import io.mooring.api.error.Code;
import io.mooring.api.error.EtcdException;
import io.mooring.api.error.TransportError;
import io.mooring.net.gateway.MessageType.Field;
import java.io.IOException;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.List;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Converts a JSON object to a protobuf message, by the rules of etcd's gateway: fields are named as
 * in the proto file or in lower camel case, numbers may be strings, bytes are in any form of
 * base64, enums are names or numbers, and unknown fields are ignored. Everything else is strict. A
 * refusal names the field.
 */
final class JsonDecoder {

  private static final JsonFactory FACTORY =
      JsonFactory.builder()
          .disable(JsonFactory.Feature.INTERN_FIELD_NAMES)
          .streamReadConstraints(
              StreamReadConstraints.builder()
                  .maxNestingDepth(JsonSplitter.MAX_DEPTH)
                  // JsonSplitter limits the whole text.
                  .maxStringLength(Integer.MAX_VALUE)
                  .build())
          .build();

  /** A number as JSON has it, which strings may contain too. */
  private static final Pattern NUMBER =
      Pattern.compile("-?(0|[1-9][0-9]*)(\\.[0-9]+)?([eE][+-]?[0-9]{1,9})?");

  /** Enough for every 64-bit number, and little to compute with. */
  private static final int MAX_NUMBER_CHARS = 64;

  private static final int MAX_DIGITS = 20;

  private final JsonParser parser;

  private JsonDecoder(JsonParser parser) {
    this.parser = parser;
  }

  /**
   * Converts an object.
   *
   * @param json a text that begins with a bracket; backed by an array
   * @return the encoded message
   * @throws EtcdException INVALID_ARGUMENT if the text is no JSON, or does not fit the type
   */
  static byte[] decode(MessageType type, ByteBuffer json) {
    try (JsonParser parser =
        FACTORY.createParser(
            json.array(), json.arrayOffset() + json.position(), json.remaining())) {
      parser.nextToken();
      return new JsonDecoder(parser).message(type).toByteArray();
    } catch (JsonProcessingException e) {
      throw invalid(e.getOriginalMessage());
    } catch (IOException e) {
      throw invalid("must be UTF-8");
    }
  }

  /** Returns the refusal of a request; the text completes "invalid request:". */
  static EtcdException invalid(String text) {
    return new TransportError(Code.INVALID_ARGUMENT, "invalid request: " + text).exception();
  }

  /** Returns the refusal of the present field. */
  private EtcdException invalidField(String rule) {
    return invalid(parser.getParsingContext().pathAsPointer() + " " + rule);
  }

  private DynamicMessage message(MessageType type) throws IOException {
    if (parser.currentToken() != JsonToken.START_OBJECT) {
      throw invalidField("must be an object");
    }
    DynamicMessage.Builder message = DynamicMessage.newBuilder(type.descriptor());
    long seen = 0;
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
        throw invalidField("is given twice");
      }
      seen |= bit;
      if (value == JsonToken.VALUE_NULL) {
        continue;
      }
      OneofDescriptor oneof = descriptor.getContainingOneof();
      if (oneof != null && message.hasOneof(oneof)) {
        throw invalidField("cannot be combined with another field of " + oneof.getName());
      }
      if (field.repeated()) {
        list(field, message);
      } else {
        Object converted = value(field);
        if (converted != null) {
          message.setField(descriptor, converted);
        }
      }
    }
    return message.build();
  }

  private void list(Field field, DynamicMessage.Builder message) throws IOException {
    if (parser.currentToken() != JsonToken.START_ARRAY) {
      throw invalidField("must be a list");
    }
    while (parser.nextToken() != JsonToken.END_ARRAY) {
      Object converted = value(field);
      if (converted != null) {
        message.addRepeatedField(field.descriptor(), converted);
      }
    }
  }

  /** Returns the present value; null for an enum value that this version does not know. */
  private @Nullable Object value(Field field) throws IOException {
    FieldDescriptor descriptor = field.descriptor();
    return switch (field.type()) {
      case BOOL -> bool();
      case INT32 -> (int) integer(Integer.MIN_VALUE, BigInteger.valueOf(Integer.MAX_VALUE));
      case UINT32 -> (int) integer(0, BigInteger.valueOf(0xffff_ffffL));
      case INT64 -> integer(Long.MIN_VALUE, BigInteger.valueOf(Long.MAX_VALUE));
      case UINT64 -> integer(0, BigInteger.ONE.shiftLeft(Long.SIZE).subtract(BigInteger.ONE));
      case STRING -> string();
      case BYTES -> UnsafeByteOperations.unsafeWrap(bytes());
      case ENUM -> enumValue(descriptor);
      case MESSAGE -> message(field.nested());
      default -> throw new IllegalStateException("no JSON form for " + descriptor);
    };
  }

  private boolean bool() {
    return switch (parser.currentToken()) {
      case VALUE_TRUE -> true;
      case VALUE_FALSE -> false;
      default -> throw invalidField("must be true or false");
    };
  }

  private long integer(long min, BigInteger max) throws IOException {
    JsonToken token = parser.currentToken();
    if (token.isNumeric() || token == JsonToken.VALUE_STRING) {
      BigInteger number = parse(parser.getText());
      if (number != null
          && number.compareTo(BigInteger.valueOf(min)) >= 0
          && number.compareTo(max) <= 0) {
        return number.longValue();
      }
    }
    throw invalidField("must be a whole number from " + min + " to " + max);
  }

  /** Parses a whole number, which may have the form {@code 1.5e1}; returns null if it is none. */
  private static @Nullable BigInteger parse(String text) {
    if (text.length() > MAX_NUMBER_CHARS || !NUMBER.matcher(text).matches()) {
      return null;
    }
    BigDecimal number = new BigDecimal(text);
    long wholeDigits = (long) number.precision() - number.scale();
    if (number.signum() == 0) {
      return BigInteger.ZERO;
    }
    // This also keeps exponents from making huge numbers.
    if (wholeDigits < 1 || wholeDigits > MAX_DIGITS) {
      return null;
    }
    BigDecimal plain = number.stripTrailingZeros();
    return plain.scale() > 0 ? null : plain.toBigIntegerExact();
  }

  private String string() throws IOException {
    String text = parser.currentToken() == JsonToken.VALUE_STRING ? parser.getText() : null;
    if (text == null || !StandardCharsets.UTF_8.newEncoder().canEncode(text)) {
      throw invalidField("must be a string of valid Unicode");
    }
    return text;
  }

  private byte[] bytes() throws IOException {
    if (parser.currentToken() == JsonToken.VALUE_STRING) {
      String text = parser.getText();
      if (text.indexOf('\n') >= 0) {
        // Many encoders end lines, and Go's decoder ignores that.
        text = text.replaceAll("[\r\n]", "");
      }
      boolean url = text.indexOf('-') >= 0 || text.indexOf('_') >= 0;
      try {
        return (url ? Base64.getUrlDecoder() : Base64.getDecoder()).decode(text);
      } catch (IllegalArgumentException notBase64) {
        // Refused below.
      }
    }
    throw invalidField("must be a string in base64");
  }

  private @Nullable EnumValueDescriptor enumValue(FieldDescriptor field) throws IOException {
    JsonToken token = parser.currentToken();
    if (token == JsonToken.VALUE_STRING) {
      return field.getEnumType().findValueByName(parser.getText());
    }
    BigInteger number = token.isNumeric() ? parse(parser.getText()) : null;
    if (number == null || number.bitLength() >= Integer.SIZE) {
      List<EnumValueDescriptor> values = field.getEnumType().getValues();
      throw invalidField(
          "must be one of " + values.stream().map(EnumValueDescriptor::getName).toList());
    }
    return field.getEnumType().findValueByNumberCreatingIfUnknown(number.intValue());
  }
}
