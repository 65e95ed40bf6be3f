package io.mooring.console;

import com.google.protobuf.ByteString;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.Base64;

/**
 * The rows of a response that lists keys. Keys can be huge, so both the row count and the total key
 * size are limited.
 */
final class KeyRows {

  /** The length of the value preview in a list. */
  private static final int PREVIEW_BYTES = 160;

  private static final int MAX_TOTAL_KEY_BYTES = 256 << 10;

  private final JsonArray rows = new JsonArray();
  private final int limit;
  private long keyBytes;

  KeyRows(int limit) {
    this.limit = limit;
  }

  /** Adds a row, and returns it so that the caller can add more fields. */
  JsonObject add(ByteString key) {
    JsonObject row = new JsonObject().put("key", base64(key));
    rows.add(row);
    keyBytes += key.size();
    return row;
  }

  boolean isFull() {
    return rows.size() >= limit || keyBytes >= MAX_TOTAL_KEY_BYTES;
  }

  JsonArray json() {
    return rows;
  }

  /** Adds a value's size and preview to a row. */
  static JsonObject putValuePreview(JsonObject row, ByteString value) {
    ByteString preview = value.substring(0, Math.min(value.size(), PREVIEW_BYTES));
    return row.put("size", value.size()).put("preview", base64(preview));
  }

  /**
   * Uses the standard Base64 alphabet, as the JSON gateway does. Vert.x would use the URL-safe one.
   */
  static String base64(ByteString bytes) {
    return Base64.getEncoder().encodeToString(bytes.toByteArray());
  }
}
