package io.mooring.it.dialect.eureka;

import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.net.http.HttpResponse;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;

/**
 * An answer, as a value for each path in it, such as {@code /instance/port/$}. Applications and
 * instances go by their names, so their order does not count. Nor does the text of an error.
 *
 * @param fields a text has quotes, so that it differs from a number
 */
record Answer(Map<String, String> fields) {

  static final String JSON = "application/json";
  static final String XML = "application/xml";

  /** The path of the status code. */
  static final String CODE = "code";

  /** Each server has its own clock, so such a value is replaced by {@code NOW}. */
  private static final Pattern UNIX_MS = Pattern.compile("\\b1[0-9]{12}\\b");

  static Answer of(HttpResponse<String> response) {
    return of(response.statusCode(), bodyOf(response, response.body()));
  }

  /** Returns a body in its form in JSON, with the media type. */
  static JsonObject bodyOf(HttpResponse<?> response, String text) {
    int code = response.statusCode();
    boolean isError = code >= 400 && code != 409; // a peer gets a document with 409
    if (isError || text.isEmpty()) {
      return new JsonObject();
    }
    String type = response.headers().firstValue("Content-Type").orElse("");
    return (type.equals(XML) ? Xml.read(text) : new JsonObject(text)).put("type", type);
  }

  static Answer of(int code, JsonObject body) {
    Map<String, String> fields = new TreeMap<>(Map.of(CODE, Integer.toString(code)));
    flatten("", body, fields);
    return new Answer(fields);
  }

  private static void flatten(String path, Object value, Map<String, String> fields) {
    if (value instanceof JsonObject object) {
      object.forEach(field -> flatten(path + "/" + field.getKey(), field.getValue(), fields));
    } else if (value instanceof JsonArray array) {
      for (Object element : array) {
        String key = path + "[" + nameOf((JsonObject) element) + "]";
        if (fields.put(key, "true") != null) {
          throw new AssertionError("a list has this twice: " + key);
        }
        flatten(key, element, fields);
      }
    } else {
      String json = value instanceof String ? "\"" + value + "\"" : String.valueOf(value);
      fields.put(path, path.endsWith("Timestamp") ? UNIX_MS.matcher(json).replaceAll("NOW") : json);
    }
  }

  /**
   * Not every instance has an {@code instanceId}, but {@link RandomCalls} gives each its own IP.
   */
  private static String nameOf(JsonObject element) {
    return element.getString("name", element.getString("ipAddr"));
  }

  /** Returns a value without its quotes; empty if there is none. */
  String get(String path) {
    String value = fields.getOrDefault(path, "");
    return value.startsWith("\"") ? value.substring(1, value.length() - 1) : value;
  }

  Set<String> pathsThatDiffer(Answer other) {
    Set<String> paths = new TreeSet<>(fields.keySet());
    paths.addAll(other.fields.keySet());
    paths.removeIf(path -> Objects.equals(fields.get(path), other.fields.get(path)));
    return paths;
  }
}
