package io.mooring.registry.web;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.ByteString;
import io.mooring.api.error.Code;
import io.mooring.api.error.EtcdException;
import io.mooring.catalogue.Namespace;
import io.mooring.catalogue.ServiceName;
import io.mooring.registry.json.Fields;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The {@link Fields} of a {@link JsonApi} request, from its query parameters or its body. The
 * accessors throw {@link #invalid} errors.
 *
 * <p>A published API parses its arguments <em>strictly</em>: an unknown or repeated argument is an
 * error, and an empty one is treated as absent. With lenient parsing, a misspelled filter would
 * silently match everything.
 */
public final class Arguments extends Fields {

  private static final Syntax STRICT =
      new Syntax(
          NameMatching.EXACT,
          TypeHandling.CONVERTED,
          fieldError -> invalid("\"" + fieldError.name() + "\" " + fieldError.rule()));
  private static final Syntax LENIENT =
      new Syntax(
          NameMatching.EXACT, TypeHandling.CONVERTED, fieldError -> invalid(fieldError.text()));

  /** All values of each query parameter, since parameters can repeat; empty for a body. */
  private final Map<String, List<String>> query;

  private Arguments(JsonObject values, Map<String, List<String>> query, Syntax syntax) {
    super(values, syntax);
    this.query = query;
  }

  /** Parses query parameters strictly. */
  public static Arguments ofQuery(Map<String, List<String>> query, List<String> allowedNames) {
    Arguments arguments = new Arguments(new JsonObject(), query, STRICT);
    for (String name : query.keySet()) {
      checkKnown(name, allowedNames);
      arguments.all(name).forEach(value -> arguments.json().put(name, value));
    }
    return arguments;
  }

  /**
   * Parses a request body, or an object nested in one, strictly.
   *
   * @param nonStringFields the known fields that may have a type other than string
   */
  public static Arguments ofJson(
      JsonObject json, List<String> allowedNames, Set<String> nonStringFields) {
    JsonObject values = new JsonObject();
    for (Map.Entry<String, Object> field : json) {
      String name = field.getKey();
      Object value = field.getValue();
      if (value == null) {
        continue;
      }
      checkKnown(name, allowedNames);
      if (!(value instanceof String || nonStringFields.contains(name))) {
        throw invalid("\"" + name + "\" must be a quoted string");
      }
      if (!isValidUnicode(value)) {
        throw invalid("\"" + name + "\" must be valid Unicode");
      }
      if (value instanceof JsonObject map && !hasOnlyStrings(map)) {
        throw invalid("\"" + name + "\" must have only string values");
      }
      if (!value.equals("")) {
        values.put(name, value);
      }
    }
    return new Arguments(values, Map.of(), STRICT);
  }

  /**
   * Accepts any arguments. A body field takes precedence over a query parameter with the same name.
   */
  public static Arguments lenient(JsonObject body, Map<String, List<String>> query) {
    query.forEach((name, values) -> {
      if (body.getValue(name) == null) {
        body.put(name, values.get(0));
      }
    });
    return new Arguments(body, Map.of(), LENIENT);
  }

  private static void checkKnown(String name, List<String> allowedNames) {
    if (!allowedNames.contains(name)) {
      // Echo only plain words, because anything else may be a misplaced value, such as
      // USER:PASSWORD.
      String shown = name.matches("[A-Za-z_]{1,32}") ? " \"" + name + "\"" : "";
      String expected =
          allowedNames.isEmpty() ? "" : "; expected one of " + String.join(", ", allowedNames);
      throw invalid("unknown parameter" + shown + expected);
    }
  }

  private static boolean hasOnlyStrings(JsonObject map) {
    return map.stream().allMatch(entry -> entry.getValue() instanceof String);
  }

  /** Returns whether all strings in a JSON value can be encoded as UTF-8. */
  public static boolean isValidUnicode(@Nullable Object json) {
    if (json instanceof JsonObject object) {
      return object.stream()
          .allMatch(it -> isValidUnicode(it.getKey()) && isValidUnicode(it.getValue()));
    }
    if (json instanceof JsonArray array) {
      return array.stream().allMatch(Arguments::isValidUnicode);
    }
    return !(json instanceof String text) || UTF_8.newEncoder().canEncode(text);
  }

  /** Returns the exception for an invalid argument. */
  public static EtcdException invalid(String text) {
    return HttpErrors.of(Code.INVALID_ARGUMENT, text).exception();
  }

  @Override
  public @Nullable Object value(String name) {
    if (all(name).size() > 1) {
      throw error(FieldError.Kind.TYPE, name, "is given more than once");
    }
    return super.value(name);
  }

  /** Returns all non-empty values of a repeatable query parameter. */
  public List<String> all(String name) {
    List<String> parameterValues = query.get(name);
    return parameterValues == null
        ? List.of()
        : parameterValues.stream().filter(text -> !text.isEmpty()).toList();
  }

  /** Returns the {@code namespace} argument, or the default namespace if it is absent. */
  public Namespace namespace() {
    String name = text("namespace");
    try {
      return name.isEmpty() ? Namespace.DEFAULT : Namespace.of(name);
    } catch (IllegalArgumentException e) {
      throw invalid(String.valueOf(e.getMessage()));
    }
  }

  /** Returns the service identified by the {@code namespace} and {@code service} arguments. */
  public ServiceName service() {
    String name = required("service");
    if (name.chars().anyMatch(Character::isISOControl)) {
      throw error(FieldError.Kind.RANGE, "service", "must not contain control characters");
    }
    return new ServiceName(namespace(), name);
  }

  /** Returns a positive duration such as {@code 1m30s}, rounded up to milliseconds. */
  public long millis(String name, long defaultValue) {
    String text = optional(name);
    if (text == null) {
      return defaultValue;
    }
    Long ns = parseDurationNs(text);
    if (ns == null || ns <= 0) {
      throw error(FieldError.Kind.DURATION, name, "must be a duration such as 500ms, 10s or 1h");
    }
    return TimeUnit.NANOSECONDS.toMillis(ns - 1) + 1;
  }

  /** Returns a hexadecimal lease ID or cluster ID. */
  public long hexadecimal(String name, long defaultValue) {
    String text = optional(name);
    if (text != null && !text.matches("\\p{XDigit}{1,16}")) {
      // The JSON gateway formats the same IDs in decimal.
      String hint =
          text.matches("[0-9]{17,19}")
              ? "; this looks like a decimal ID, which in hexadecimal is "
                  + Long.toHexString(Long.parseUnsignedLong(text))
              : "";
      throw error(FieldError.Kind.TYPE, name, "must be up to 16 hexadecimal digits" + hint);
    }
    return text == null ? defaultValue : Long.parseUnsignedLong(text, 16);
  }

  /** Decodes a base64 argument. The result is empty if the argument is absent. */
  public ByteString bytes(String name) {
    try {
      return ByteString.copyFrom(Base64.getDecoder().decode(text(name)));
    } catch (IllegalArgumentException e) {
      throw error(FieldError.Kind.TYPE, name, "must be base64-encoded");
    }
  }
}
