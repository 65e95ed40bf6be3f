package io.mooring.quota;

import com.google.protobuf.ByteString;
import io.vertx.core.json.DecodeException;
import io.vertx.core.json.Json;
import io.vertx.core.json.JsonObject;
import java.util.Set;

/**
 * A quota's limits, each of which is 0 if it is not set. They are stored as JSON, such as {@code
 * {"bytes":104857600,"keys":50000,"writes":500}}.
 *
 * @param bytes the size of the live keys, as the store's quota counts it
 * @param writes puts per second, where each started KiB counts as one
 */
public record QuotaLimits(long bytes, long keys, long writes) {

  public static final QuotaLimits NONE = new QuotaLimits(0, 0, 0);

  /** The highest limit on bytes or keys. */
  public static final long MAX_SIZE = 1L << 50;

  /** The highest limit on writes per second. */
  public static final long MAX_WRITES = 1_000_000;

  private static final int MAX_VALUE_BYTES = 256;
  private static final Set<String> FIELDS = Set.of("bytes", "keys", "writes");
  private static final String FORMAT =
      "the value must be a JSON object with one or more of bytes, keys and writes,"
          + " and no other field";

  /** Parses a stored value, or throws {@link IllegalArgumentException} with the violated rule. */
  public static QuotaLimits parse(ByteString value) {
    Object json;
    try {
      json = value.size() > MAX_VALUE_BYTES ? null : Json.decodeValue(value.toStringUtf8());
    } catch (DecodeException e) {
      throw new IllegalArgumentException(FORMAT, e);
    }
    if (!(json instanceof JsonObject fields)
        || fields.isEmpty()
        || !FIELDS.containsAll(fields.fieldNames())) {
      throw new IllegalArgumentException(FORMAT);
    }
    return new QuotaLimits(
        limit(fields, "bytes", MAX_SIZE),
        limit(fields, "keys", MAX_SIZE),
        limit(fields, "writes", MAX_WRITES));
  }

  private static long limit(JsonObject fields, String name, long max) {
    if (!fields.containsKey(name)) {
      return 0;
    }
    Object value = fields.getValue(name);
    long limit = value instanceof Integer || value instanceof Long ? fields.getLong(name) : 0;
    if (limit < 1 || limit > max) {
      throw new IllegalArgumentException(name + " must be a whole number from 1 to " + max);
    }
    return limit;
  }

  /** Returns the limits that are set, in their stored form. */
  public JsonObject toJson() {
    JsonObject json = JsonObject.of("bytes", bytes, "keys", keys, "writes", writes);
    json.getMap().values().removeIf(limit -> limit.equals(0L));
    return json;
  }
}
