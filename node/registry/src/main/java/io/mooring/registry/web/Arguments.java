package io.mooring.registry.web;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.ByteString;
import io.mooring.api.error.Code;
import io.mooring.api.error.EtcdException;
import io.mooring.catalogue.Namespace;
import io.mooring.catalogue.ServiceName;
import io.mooring.config.GoDuration;
import io.netty.handler.codec.http.QueryStringDecoder;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.json.DecodeException;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The parameters of a request's query, or the fields of its body. Its methods throw {@link
 * #invalid} errors.
 *
 * <p>The arguments of a published API are <em>strict</em>: an unknown or repeated one is an error,
 * and an empty one counts as absent. A misspelled filter must not pass for one that matches
 * everything.
 */
public final class Arguments {

  private static final int MAX_PARAMETERS = 1_024;

  private final Map<String, List<String>> values;

  /** Stands around a name in an error. */
  private final String quote;

  private Arguments(Map<String, List<String>> values, String quote) {
    this.values = values;
    this.quote = quote;
  }

  /** Reads a query strictly. */
  public static Arguments ofQuery(String uri, List<String> known) {
    try {
      // Vert.x would also split at a semicolon, and ignore the case of names.
      return strict(
          new QueryStringDecoder(uri, UTF_8, true, MAX_PARAMETERS, true).parameters(), known);
    } catch (IllegalArgumentException badEscape) {
      throw invalid("the query has a malformed escape");
    }
  }

  /**
   * Reads a JSON object strictly.
   *
   * @param typed those of the known fields that need not be strings, and become their JSON
   */
  public static Arguments ofBody(Buffer body, List<String> known, Set<String> typed) {
    return ofJson(parse(body), known, typed);
  }

  /** Reads an object within a body, like {@link #ofBody}. */
  public static Arguments ofJson(JsonObject json, List<String> known, Set<String> typed) {
    Map<String, List<String>> values = new HashMap<>();
    for (Map.Entry<String, Object> field : json) {
      Object value = field.getValue();
      if (value == null) {
        continue;
      }
      if (!(value instanceof String || typed.contains(field.getKey())) || !isUnicode(value)) {
        throw invalid("\"" + field.getKey() + "\" must be a string of Unicode");
      }
      values.put(field.getKey(), List.of(value.toString()));
    }
    return strict(values, known);
  }

  /** Returns whether all texts in a value of JSON can be stored as UTF-8. */
  public static boolean isUnicode(@Nullable Object json) {
    if (json instanceof JsonObject object) {
      return object.stream().allMatch(it -> isUnicode(it.getKey()) && isUnicode(it.getValue()));
    }
    return json instanceof JsonArray array
        ? array.stream().allMatch(Arguments::isUnicode)
        : !(json instanceof String text) || UTF_8.newEncoder().canEncode(text);
  }

  /** Reads whatever a request has. A field of the body, if there is one, goes before the query. */
  public static Arguments lenient(HttpServerRequest request, Buffer body) {
    Map<String, List<String>> values = new HashMap<>();
    if (body.length() > 0) {
      for (Map.Entry<String, Object> field : parse(body)) {
        if (field.getValue() != null) {
          values.put(field.getKey(), List.of(field.getValue().toString()));
        }
      }
    }
    try {
      request.params().forEach((name, value) -> values.putIfAbsent(name, List.of(value)));
    } catch (IllegalArgumentException badEscape) {
      throw invalid("the query is malformed");
    }
    return new Arguments(values, "");
  }

  private static Arguments strict(Map<String, List<String>> given, List<String> known) {
    Map<String, List<String>> values = new HashMap<>();
    given.forEach(
        (name, texts) -> {
          if (!known.contains(name)) {
            String all = String.join(", ", known);
            throw invalid("\"" + name + (all.isEmpty() ? "\" is unknown" : "\" is none of " + all));
          }
          values.put(name, texts.stream().filter(text -> !text.isEmpty()).toList());
        });
    return new Arguments(values, "\"");
  }

  private static JsonObject parse(Buffer body) {
    try {
      return new JsonObject(body);
    } catch (DecodeException e) {
      throw invalid("the body must be a JSON object");
    }
  }

  /** Returns the error for a bad argument. */
  public static EtcdException invalid(String text) {
    return WebApi.error(Code.INVALID_ARGUMENT, text).exception();
  }

  private EtcdException invalid(String name, String rule) {
    return invalid(quote + name + quote + " " + rule);
  }

  /** Returns the values of an argument that may be repeated. */
  public List<String> all(String name) {
    return values.getOrDefault(name, List.of());
  }

  public @Nullable String optional(String name) {
    List<String> all = all(name);
    if (all.size() > 1) {
      throw invalid(name, "is given more than once");
    }
    return all.isEmpty() ? null : all.get(0);
  }

  public String required(String name) {
    String value = optional(name);
    if (value == null) {
      throw invalid(name, "is missing");
    }
    return value;
  }

  /** Returns the argument {@code namespace}, or the default one. */
  public Namespace namespace() {
    String name = optional("namespace");
    try {
      return name == null || name.isEmpty() ? Namespace.DEFAULT : Namespace.of(name);
    } catch (IllegalArgumentException e) {
      throw invalid(String.valueOf(e.getMessage()));
    }
  }

  /** Returns the arguments {@code namespace} and {@code service}. */
  public ServiceName service() {
    String name = required("service");
    if (name.chars().anyMatch(Character::isISOControl)) {
      throw invalid("service", "must have no control characters");
    }
    return new ServiceName(namespace(), name);
  }

  /** Returns an object of strings, which {@link #ofBody} has read; empty if it is absent. */
  public Map<String, String> strings(String name) {
    Map<String, String> strings = new TreeMap<>();
    for (Map.Entry<String, Object> entry : decode(name, "{}", JsonObject::new, "an object")) {
      if (!(entry.getValue() instanceof String text)) {
        throw invalid(name, "must have strings as values");
      }
      strings.put(entry.getKey(), text);
    }
    return strings;
  }

  /** Returns an array, which {@link #ofBody} has read; empty if it is absent. */
  public <T> List<T> array(String name, Class<T> type) {
    String form = type == String.class ? "an array of strings" : "an array of objects";
    JsonArray array = decode(name, "[]", JsonArray::new, form);
    if (!array.stream().allMatch(type::isInstance)) {
      throw invalid(name, "must be " + form);
    }
    return array.stream().map(type::cast).toList();
  }

  private <T> T decode(String name, String absent, Function<String, T> parser, String form) {
    try {
      return parser.apply(Objects.requireNonNullElse(optional(name), absent));
    } catch (DecodeException e) {
      throw invalid(name, "must be " + form);
    }
  }

  /** Returns a positive duration such as {@code 1m30s}, rounded up to milliseconds. */
  public long millis(String name, long absent) {
    String value = optional(name);
    Long ns = value == null ? null : GoDuration.parse(value);
    if (value != null && (ns == null || ns <= 0)) {
      throw invalid(name, "must be a duration such as 500ms, 10s or 1h");
    }
    return ns == null ? absent : TimeUnit.NANOSECONDS.toMillis(ns - 1) + 1;
  }

  public boolean isTrue(String name) {
    String value = optional(name);
    if (value != null && !value.equals("true") && !value.equals("false")) {
      throw invalid(name, "must be true or false");
    }
    return "true".equals(value);
  }

  public long hexadecimal(String name, long absent) {
    String value = optional(name);
    if (value != null && !value.matches("\\p{XDigit}{1,16}")) {
      throw invalid(name, "must be up to 16 hexadecimal digits");
    }
    return value == null ? absent : Long.parseUnsignedLong(value, 16);
  }

  /** Returns an argument in base64; empty if it is absent. */
  public ByteString bytes(String name) {
    String value = optional(name);
    try {
      return value == null
          ? ByteString.EMPTY
          : ByteString.copyFrom(Base64.getDecoder().decode(value));
    } catch (IllegalArgumentException e) {
      throw invalid(name, "must be in base64");
    }
  }

  /** Returns a decimal argument, which may be negative. */
  public long number(String name, long absent) {
    String value = optional(name);
    try {
      return value == null ? absent : Long.parseLong(value);
    } catch (NumberFormatException e) {
      throw invalid(name, "must be a whole number");
    }
  }

  /** Returns a decimal argument in a range that has no negative numbers. */
  public long number(String name, long min, long max, long absent) {
    String value = optional(name);
    if (value == null) {
      return absent;
    }
    long number = value.matches("[0-9]{1,18}") ? Long.parseLong(value) : -1;
    if (number < min || number > max) {
      String range = max == Long.MAX_VALUE ? "of at least " + min : "from " + min + " to " + max;
      throw invalid(name, "must be a whole number " + range);
    }
    return number;
  }
}
