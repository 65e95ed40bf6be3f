package io.mooring.catalogue;

import static io.mooring.client.internal.JsonFields.field;

import io.vertx.core.json.JsonObject;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Reads the fields of a framework's JSON. One of another type counts as absent. */
final class Fields {

  private Fields() {}

  static String text(JsonObject json, String name) {
    return field(json, name) instanceof String text ? text : "";
  }

  static String required(JsonObject json, String name) throws MalformedException {
    String text = text(json, name);
    if (text.isEmpty()) {
      throw new MalformedException("the value has no \"" + name + "\"");
    }
    return text;
  }

  static Endpoint hostAndPort(JsonObject json) throws MalformedException {
    return new Endpoint("", required(json, "host"), atLeast(1, field(json, "port"), 0));
  }

  /** Returns the entries of an object, sorted. A value that is no string becomes its JSON. */
  static Map<String, String> strings(JsonObject json, String name) {
    Map<String, String> strings = new TreeMap<>();
    if (field(json, name) instanceof JsonObject entries) {
      for (Map.Entry<String, Object> entry : entries) {
        strings.put(entry.getKey(), entry.getValue() == null ? "" : entry.getValue().toString());
      }
    }
    return strings;
  }

  static long number(JsonObject json, String name, long otherwise) {
    return json.getValue(name) instanceof Number number ? number.longValue() : otherwise;
  }

  /** Reads an integer from a number or a string. */
  static int atLeast(int min, @Nullable Object value, int otherwise) {
    try {
      int number = value == null ? otherwise : Integer.parseInt(value.toString());
      return number >= min ? number : otherwise;
    } catch (NumberFormatException e) {
      return otherwise;
    }
  }
}
