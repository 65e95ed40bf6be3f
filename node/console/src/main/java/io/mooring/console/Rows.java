package io.mooring.console;

import com.google.protobuf.ByteString;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.Base64;

/** The rows of a response about keys. Keys may be huge, so bytes are limited as well as rows. */
final class Rows {

  /** The part of a value that a list shows. */
  private static final int PREVIEW_BYTES = 160;

  private static final int MAX_KEY_BYTES = 256 << 10;

  private final JsonArray rows = new JsonArray();
  private final int limit;
  private long keyBytes;

  Rows(int limit) {
    this.limit = limit;
  }

  /** Adds a row, and returns it for further fields. */
  JsonObject add(ByteString key) {
    JsonObject row = new JsonObject().put("key", base64(key));
    rows.add(row);
    keyBytes += key.size();
    return row;
  }

  boolean isFull() {
    return rows.size() >= limit || keyBytes >= MAX_KEY_BYTES;
  }

  boolean isEmpty() {
    return rows.isEmpty();
  }

  JsonArray json() {
    return rows;
  }

  /** Gives a row the size and the beginning of a value. */
  static JsonObject describe(JsonObject row, ByteString value) {
    ByteString preview = value.substring(0, Math.min(value.size(), PREVIEW_BYTES));
    return row.put("size", value.size()).put("preview", base64(preview));
  }

  /** Encodes as the gateway does; Vert.x would choose the alphabet for URLs. */
  static String base64(ByteString bytes) {
    return Base64.getEncoder().encodeToString(bytes.toByteArray());
  }
}
