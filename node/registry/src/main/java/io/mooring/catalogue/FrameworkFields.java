package io.mooring.catalogue;

import static io.mooring.api.registry.JsonFields.field;
import static io.mooring.api.registry.JsonFields.text;

import io.vertx.core.json.JsonObject;
import org.jspecify.annotations.Nullable;

/**
 * Reads addresses and numbers from a framework's JSON. A field of the wrong type is treated as
 * absent.
 */
final class FrameworkFields {

  private FrameworkFields() {}

  static String required(JsonObject json, String name) throws MalformedException {
    String text = text(json, name);
    if (text.isEmpty()) {
      throw new MalformedException("the value has no \"" + name + "\"");
    }
    return text;
  }

  static Endpoint hostAndPort(JsonObject json) throws MalformedException {
    return new Endpoint("", required(json, "host"), intAtLeast(1, field(json, "port"), 0));
  }

  static long number(JsonObject json, String name, long defaultValue) {
    return json.getValue(name) instanceof Number number ? number.longValue() : defaultValue;
  }

  /**
   * Reads an integer from a number or a string. Returns {@code defaultValue} if it is absent,
   * malformed or less than {@code min}.
   */
  static int intAtLeast(int min, @Nullable Object value, int defaultValue) {
    try {
      int number = value == null ? defaultValue : Integer.parseInt(value.toString());
      return number >= min ? number : defaultValue;
    } catch (NumberFormatException e) {
      return defaultValue;
    }
  }
}
