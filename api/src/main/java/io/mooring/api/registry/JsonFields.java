package io.mooring.api.registry;

import io.vertx.core.json.DecodeException;
import io.vertx.core.json.JsonObject;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Looks up JSON fields the way Go frameworks do. The client and the catalog share this class so
 * that they find the same fields.
 */
public final class JsonFields {

  private JsonFields() {}

  /** Returns the field with this exact name, falling back to a case-insensitive match. */
  public static @Nullable Object field(JsonObject json, String name) {
    if (json.containsKey(name)) {
      return json.getValue(name);
    }
    for (String other : json.fieldNames()) {
      if (other.equalsIgnoreCase(name)) {
        return json.getValue(other);
      }
    }
    return null;
  }

  /**
   * Returns the string value of a {@link #field}, or an empty string if it is absent or not a
   * string.
   */
  public static String text(JsonObject json, String name) {
    return field(json, name) instanceof String text ? text : "";
  }

  /**
   * Returns the sorted entries of an object-valued {@link #field}, with every value converted to a
   * string.
   */
  public static Map<String, String> strings(JsonObject json, String name) {
    Map<String, String> strings = new TreeMap<>();
    if (field(json, name) instanceof JsonObject entries) {
      for (Map.Entry<String, Object> entry : entries) {
        strings.put(entry.getKey(), entry.getValue() == null ? "" : entry.getValue().toString());
      }
    }
    return strings;
  }

  /**
   * Parses a stored value.
   *
   * @throws IllegalArgumentException if it is not a JSON object
   */
  public static JsonObject parseObject(String value) {
    try {
      return JsonText.parseObject(value);
    } catch (DecodeException e) {
      // Not chained: the parser's message quotes the value, which may contain a secret.
      throw new IllegalArgumentException("the value is not a JSON object");
    }
  }
}
