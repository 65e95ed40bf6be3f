package io.mooring.net.catalogue;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.mooring.api.error.Code;
import io.mooring.api.error.EtcdException;
import io.mooring.api.error.TransportError;
import io.netty.handler.codec.http.QueryStringDecoder;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.DecodeException;
import io.vertx.core.json.JsonObject;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The parameters of a request's query, or the fields of its body. An empty one counts as absent.
 * Its methods throw {@link #invalid} errors.
 */
final class Arguments {

  private static final int MAX_PARAMETERS = 1_024;

  private final Map<String, List<String>> values;

  /** A misspelled filter must not pass for one that matches everything. */
  private Arguments(Map<String, List<String>> values, List<String> known) {
    for (String name : values.keySet()) {
      if (!known.contains(name)) {
        String all = String.join(", ", known);
        throw invalid("\"" + name + (all.isEmpty() ? "\" is unknown" : "\" is none of " + all));
      }
    }
    this.values = values;
  }

  static Arguments ofQuery(String uri, List<String> known) {
    try {
      // Vert.x would also split at a semicolon, and ignore the case of names.
      return new Arguments(
          new QueryStringDecoder(uri, UTF_8, true, MAX_PARAMETERS, true).parameters(), known);
    } catch (IllegalArgumentException badEscape) {
      throw invalid("the query has a malformed escape");
    }
  }

  static Arguments ofBody(@Nullable Buffer body, List<String> known) {
    JsonObject json;
    try {
      json = new JsonObject(body == null ? Buffer.buffer() : body);
    } catch (DecodeException e) {
      throw invalid("the body must be a JSON object");
    }
    Map<String, List<String>> values = new HashMap<>();
    for (Map.Entry<String, Object> field : json) {
      if (field.getValue() instanceof String text && UTF_8.newEncoder().canEncode(text)) {
        values.put(field.getKey(), List.of(text));
      } else if (field.getValue() != null) {
        throw invalid("\"" + field.getKey() + "\" must be a string of Unicode");
      }
    }
    return new Arguments(values, known);
  }

  static EtcdException invalid(String text) {
    return new TransportError(Code.INVALID_ARGUMENT, "mooring: " + text).exception();
  }

  List<String> all(String name) {
    return values.getOrDefault(name, List.of()).stream().filter(it -> !it.isEmpty()).toList();
  }

  @Nullable String optional(String name) {
    List<String> all = all(name);
    if (all.size() > 1) {
      throw invalid("\"" + name + "\" is given more than once");
    }
    return all.isEmpty() ? null : all.get(0);
  }

  String required(String name) {
    String value = optional(name);
    if (value == null) {
      throw invalid("\"" + name + "\" is missing");
    }
    return value;
  }

  boolean isTrue(String name) {
    String value = optional(name);
    if (value != null && !value.equals("true") && !value.equals("false")) {
      throw invalid("\"" + name + "\" must be true or false");
    }
    return "true".equals(value);
  }

  long hexadecimal(String name, long absent) {
    String value = optional(name);
    if (value != null && !value.matches("\\p{XDigit}{1,16}")) {
      throw invalid("\"" + name + "\" must be up to 16 hexadecimal digits");
    }
    return value == null ? absent : Long.parseUnsignedLong(value, 16);
  }

  long number(String name, long min, long max, long absent) {
    String value = optional(name);
    if (value == null) {
      return absent;
    }
    long number = value.matches("[0-9]{1,18}") ? Long.parseLong(value) : -1;
    if (number < min || number > max) {
      String range = max == Long.MAX_VALUE ? "of at least " + min : "from " + min + " to " + max;
      throw invalid("\"" + name + "\" must be a whole number " + range);
    }
    return number;
  }
}
