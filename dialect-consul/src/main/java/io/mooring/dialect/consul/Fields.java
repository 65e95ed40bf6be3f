package io.mooring.dialect.consul;

import io.mooring.config.GoDuration;
import io.mooring.dialect.Exchange;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** An object in a request. Names match in any case and without underscores; null is absent. */
final class Fields {

  private final Map<String, Object> values = new HashMap<>();

  Fields(JsonObject json) {
    for (Map.Entry<String, Object> field : json) {
      if (field.getValue() != null) {
        values.put(fold(field.getKey()), field.getValue());
      }
    }
  }

  private static String fold(String name) {
    return name.replace("_", "").toLowerCase(Locale.ROOT);
  }

  private <T> T get(String name, Class<T> type, T absent, String form) {
    Object value = values.getOrDefault(fold(name), absent);
    if (!type.isInstance(value)) {
      throw Exchange.invalid("Request decode failed: " + name + " must be " + form);
    }
    return type.cast(value);
  }

  /** Returns whether a field has a value other than Go's zero. */
  boolean isSet(String name) {
    return hasValue(values.get(fold(name)));
  }

  private static boolean hasValue(@Nullable Object value) {
    if (value instanceof JsonObject object) {
      return object.stream().anyMatch(field -> hasValue(field.getValue()));
    }
    return value != null && !List.of("", false, 0, new JsonArray()).contains(value);
  }

  boolean has(String name) {
    return values.containsKey(fold(name));
  }

  boolean isEmpty() {
    return values.values().stream().noneMatch(Fields::hasValue);
  }

  String text(String name) {
    return get(name, String.class, "", "text");
  }

  String text(String name, String ifEmpty) {
    return text(name).isEmpty() ? ifEmpty : text(name);
  }

  boolean isTrue(String name) {
    return get(name, Boolean.class, false, "true or false");
  }

  int number(String name, int max) {
    int number = get(name, Integer.class, 0, "a number from 0 to " + max);
    if (number < 0 || number > max) {
      throw Exchange.invalid(name + " must be a number from 0 to " + max);
    }
    return number;
  }

  /** Returns a duration in nanoseconds; 0 if there is none. */
  long durationNs(String name) {
    Object value = values.getOrDefault(fold(name), "");
    Long ns =
        value instanceof Number number
            ? Long.valueOf(number.longValue())
            : value.equals("") ? Long.valueOf(0) : GoDuration.parse(value.toString());
    if (ns == null || ns < 0) {
      throw Exchange.invalid("invalid duration: " + name + " must be a duration such as 10s");
    }
    return ns;
  }

  Fields object(String name) {
    return new Fields(get(name, JsonObject.class, new JsonObject(), "an object"));
  }

  List<Fields> objects(String name) {
    return list(name, JsonObject.class).stream().map(Fields::new).toList();
  }

  List<String> texts(String name) {
    return list(name, String.class);
  }

  private <T> List<T> list(String name, Class<T> type) {
    JsonArray array = get(name, JsonArray.class, new JsonArray(), "an array");
    if (!array.stream().allMatch(type::isInstance)) {
      throw Exchange.invalid("Request decode failed: " + name + " has an element of another type");
    }
    return array.stream().map(type::cast).toList();
  }

  /** Returns a map with exact keys. The texts of an array are joined, as in a header. */
  Map<String, String> map(String name) {
    Map<String, String> map = new TreeMap<>();
    for (Map.Entry<String, Object> entry : get(name, JsonObject.class, new JsonObject(), "a map")) {
      map.put(
          entry.getKey(),
          entry.getValue() instanceof JsonArray several
              ? several.stream().map(String::valueOf).collect(Collectors.joining(", "))
              : Objects.toString(entry.getValue(), ""));
    }
    return map;
  }
}
