package io.mooring.dialect.consul.http;

import io.mooring.registry.json.Fields;
import io.mooring.registry.web.Exchange;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** JSON parsing for the Consul API. Request bodies follow Consul's rules. */
public final class JsonFields {

  private static final Fields.Syntax BODY =
      new Fields.Syntax(
          Fields.NameMatching.ANY_CASE_OR_UNDERSCORES,
          Fields.TypeHandling.STRICT,
          JsonFields::toException);

  private static final Pattern UUID = Pattern.compile("[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}");

  private JsonFields() {}

  /** Returns whether the text is a lowercase UUID, the format of session and node IDs. */
  public static boolean isUuid(String text) {
    return UUID.matcher(text).matches();
  }

  public static Fields ofBody(JsonObject json) {
    return new Fields(json, BODY);
  }

  private static RuntimeException toException(Fields.FieldError fieldError) {
    return Exchange.invalid(
        switch (fieldError.kind()) {
          case TYPE -> "Request decode failed: " + fieldError.text();
          case DURATION -> "invalid duration: " + fieldError.text();
          case MISSING, RANGE -> fieldError.text();
        });
  }

  /** Returns an integer between 0 and {@code max}, or 0 if the field is absent. */
  public static int nonNegativeInt(Fields fields, String name, int max) {
    return (int) fields.number(name, 0, max, 0);
  }

  /**
   * Returns an object field as a string map, preserving the spelling of its keys. Array values are
   * joined with commas, as in an HTTP header.
   */
  public static Map<String, String> stringMap(Fields fields, String name) {
    Map<String, String> map = new TreeMap<>();
    for (Map.Entry<String, Object> entry : fields.object(name).json()) {
      if (entry.getValue() instanceof JsonArray array) {
        map.put(
            entry.getKey(), array.stream().map(String::valueOf).collect(Collectors.joining(", ")));
      } else {
        map.put(entry.getKey(), Objects.toString(entry.getValue(), ""));
      }
    }
    return map;
  }
}
