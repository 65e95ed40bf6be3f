package io.mooring.dialect.consul.http;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.mooring.registry.web.EncodingBuffer;
import io.mooring.registry.web.HttpMemory;
import io.mooring.registry.web.HttpReply;
import io.vertx.core.json.Json;
import io.vertx.core.json.JsonObject;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Encodes lists that grow with the catalog, within the member's memory budget, and assembles
 * responses from the encoded parts without copying them. A part is zero or more comma-separated
 * array elements or object fields. Thread-safe.
 */
public final class JsonParts {

  private static final byte[] COMMA = {','};
  private static final byte[] OPEN_ARRAY = {'['};
  private static final byte[] CLOSE_ARRAY = {']'};
  private static final byte[] OPEN_OBJECT = {'{'};
  private static final byte[] CLOSE_OBJECT = {'}'};

  private final HttpMemory budget;

  public JsonParts(HttpMemory budget) {
    this.budget = budget;
  }

  /** Encodes array elements as a part. */
  public byte[] elements(Stream<JsonObject> elements) {
    return encode(elements.map(JsonObject::encode));
  }

  /**
   * Encodes elements as object fields keyed by their IDs. If IDs repeat, the first element wins.
   */
  public byte[] fieldsBy(String idField, Stream<JsonObject> elements) {
    Set<String> ids = new HashSet<>();
    return encode(
        elements
            .filter(element -> ids.add(element.getString(idField)))
            .map(element -> field(element.getString(idField), element)));
  }

  /** Encodes a single object field as a part. */
  public byte[] oneField(String name, Object value) {
    return encode(Stream.of(field(name, value)));
  }

  private static String field(String name, Object value) {
    return Json.encode(name) + ":" + Json.encode(value);
  }

  private byte[] encode(Stream<String> items) {
    try (EncodingBuffer part = new EncodingBuffer(budget)) {
      items.forEachOrdered(item -> {
        if (!part.isEmpty()) {
          part.append(COMMA);
        }
        part.append(item.getBytes(UTF_8));
      });
      return part.toBytes();
    }
  }

  public static HttpReply array(List<byte[]> parts) {
    return join(OPEN_ARRAY, parts, CLOSE_ARRAY);
  }

  public static HttpReply object(List<byte[]> parts) {
    return join(OPEN_OBJECT, parts, CLOSE_OBJECT);
  }

  /**
   * Returns an object that consists of the part {@code first}, followed by a field whose value is
   * the body of {@code lastValue}.
   */
  public static HttpReply object(byte[] first, String lastName, HttpReply lastValue) {
    List<byte[]> body = new ArrayList<>(List.of(OPEN_OBJECT, first, COMMA));
    body.add((Json.encode(lastName) + ":").getBytes(UTF_8));
    body.addAll(lastValue.body());
    body.add(CLOSE_OBJECT);
    return HttpReply.of(200, HttpReply.JSON, body);
  }

  private static HttpReply join(byte[] open, List<byte[]> parts, byte[] close) {
    List<byte[]> body = new ArrayList<>(List.of(open));
    for (byte[] part : parts) {
      if (part.length > 0) {
        if (body.size() > 1) {
          body.add(COMMA);
        }
        body.add(part);
      }
    }
    body.add(close);
    return HttpReply.of(200, HttpReply.JSON, body);
  }
}
