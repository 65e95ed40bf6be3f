package io.mooring.api.registry;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.json.JsonReadFeature;
import io.vertx.core.json.DecodeException;
import io.vertx.core.json.JsonObject;
import io.vertx.core.json.jackson.JacksonCodec;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import org.jspecify.annotations.Nullable;

/**
 * Parses client-supplied JSON like Vert.x does, but without caching field names. Vert.x's own
 * parser permanently caches thousands of names of up to 50,000 characters each, which would let
 * clients fill the heap.
 *
 * <p>All methods throw {@link DecodeException} for malformed input. Thread-safe.
 */
public final class JsonText {

  static final JsonFactory FACTORY =
      JsonFactory.builder()
          .disable(JsonFactory.Feature.CANONICALIZE_FIELD_NAMES)
          .enable(JsonReadFeature.ALLOW_JAVA_COMMENTS)
          .build();

  private JsonText() {}

  /** Parses any JSON value from UTF-8, with or without a byte order mark. */
  public static @Nullable Object parseValue(byte[] utf8) {
    try {
      String text = UTF_8.newDecoder().decode(ByteBuffer.wrap(utf8)).toString();
      return parseValue(text.startsWith("\uFEFF") ? text.substring(1) : text);
    } catch (CharacterCodingException e) {
      throw new DecodeException("the text is not UTF-8", e);
    }
  }

  /** Parses any JSON value. */
  public static @Nullable Object parseValue(String text) {
    try {
      return JacksonCodec.fromParser(FACTORY.createParser(text), Object.class);
    } catch (IOException e) {
      throw new DecodeException("the text is not JSON", e);
    }
  }

  /** Parses a JSON object. */
  public static JsonObject parseObject(String text) {
    if (parseValue(text) instanceof JsonObject object) {
      return object;
    }
    throw new DecodeException("the text is not a JSON object");
  }
}
