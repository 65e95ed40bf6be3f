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
 * The {@link Fields} of a request to a {@link JsonApi}: the parameters of its query, or its body.
 * Its methods throw {@link #invalid} errors.
 *
 * <p>The arguments of a published API are <em>strict</em>: an unknown or repeated one is an error,
 * and an empty one counts as absent. A misspelled filter must not pass for one that matches
 * everything.
 */
public final class Arguments extends Fields {

  private static final Syntax STRICT =
      new Syntax(
          Names.EXACT,
          Types.CONVERTED,
          fault -> invalid("\"" + fault.name() + "\" " + fault.rule()));
  private static final Syntax LENIENT =
      new Syntax(Names.EXACT, Types.CONVERTED, fault -> invalid(fault.text()));

  /** The values of each parameter of a query, which may repeat one; empty for a body. */
  private final Map<String, List<String>> query;

  private Arguments(JsonObject values, Map<String, List<String>> query, Syntax syntax) {
    super(values, syntax);
    this.query = query;
  }

  /** Reads the parameters of a query strictly. */
  public static Arguments ofQuery(Map<String, List<String>> query, List<String> known) {
    Arguments arguments = new Arguments(new JsonObject(), query, STRICT);
    for (String name : query.keySet()) {
      checkKnown(name, known);
      arguments.all(name).forEach(value -> arguments.json().put(name, value));
    }
    return arguments;
  }

  /**
   * Reads a body, or an object within one, strictly.
   *
   * @param typed those of the known fields that need not be strings
   */
  public static Arguments ofJson(JsonObject json, List<String> known, Set<String> typed) {
    JsonObject values = new JsonObject();
    for (Map.Entry<String, Object> field : json) {
      String name = field.getKey();
      Object value = field.getValue();
      if (value == null) {
        continue;
      }
      checkKnown(name, known);
      if (!(value instanceof String || typed.contains(name))) {
        throw invalid("\"" + name + "\" must be a quoted string");
      }
      if (!isUnicode(value)) {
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

  /** Reads whatever a request has. A field of the body goes before a parameter of the query. */
  public static Arguments lenient(JsonObject body, Map<String, List<String>> query) {
    query.forEach(
        (name, values) -> {
          if (body.getValue(name) == null) {
            body.put(name, values.get(0));
          }
        });
    return new Arguments(body, Map.of(), LENIENT);
  }

  private static void checkKnown(String name, List<String> known) {
    if (!known.contains(name)) {
      // Anything but a plain word may be a stray value, such as USER:PASSWORD.
      String shown = name.matches("[A-Za-z_]{1,32}") ? " \"" + name + "\"" : "";
      String expected = known.isEmpty() ? "" : "; expected one of " + String.join(", ", known);
      throw invalid("unknown parameter" + shown + expected);
    }
  }

  private static boolean hasOnlyStrings(JsonObject map) {
    return map.stream().allMatch(entry -> entry.getValue() instanceof String);
  }

  /** Returns whether all texts in a value of JSON can be stored as UTF-8. */
  public static boolean isUnicode(@Nullable Object json) {
    if (json instanceof JsonObject object) {
      return object.stream().allMatch(it -> isUnicode(it.getKey()) && isUnicode(it.getValue()));
    }
    if (json instanceof JsonArray array) {
      return array.stream().allMatch(Arguments::isUnicode);
    }
    return !(json instanceof String text) || UTF_8.newEncoder().canEncode(text);
  }

  /** Returns the error for a bad argument. */
  public static EtcdException invalid(String text) {
    return HttpErrors.of(Code.INVALID_ARGUMENT, text).exception();
  }

  @Override
  public @Nullable Object value(String name) {
    if (all(name).size() > 1) {
      throw error(Fault.Kind.TYPE, name, "is given more than once");
    }
    return super.value(name);
  }

  /** Returns the values of a parameter that a query may repeat. */
  public List<String> all(String name) {
    List<String> given = query.get(name);
    return given == null ? List.of() : given.stream().filter(text -> !text.isEmpty()).toList();
  }

  /** Returns the argument {@code namespace}, or the default one. */
  public Namespace namespace() {
    String name = text("namespace");
    try {
      return name.isEmpty() ? Namespace.DEFAULT : Namespace.of(name);
    } catch (IllegalArgumentException e) {
      throw invalid(String.valueOf(e.getMessage()));
    }
  }

  /** Returns the arguments {@code namespace} and {@code service}. */
  public ServiceName service() {
    String name = required("service");
    if (name.chars().anyMatch(Character::isISOControl)) {
      throw error(Fault.Kind.RANGE, "service", "must not contain control characters");
    }
    return new ServiceName(namespace(), name);
  }

  /** Returns a positive duration such as {@code 1m30s}, rounded up to milliseconds. */
  public long millis(String name, long absent) {
    String text = optional(name);
    if (text == null) {
      return absent;
    }
    Long ns = parseDurationNs(text);
    if (ns == null || ns <= 0) {
      throw error(Fault.Kind.DURATION, name, "must be a duration such as 500ms, 10s or 1h");
    }
    return TimeUnit.NANOSECONDS.toMillis(ns - 1) + 1;
  }

  /** Returns the id of a lease or of a cluster. */
  public long hexadecimal(String name, long absent) {
    String text = optional(name);
    if (text != null && !text.matches("\\p{XDigit}{1,16}")) {
      // The gateway writes the same ids in decimal.
      String hint =
          text.matches("[0-9]{17,19}")
              ? "; this looks like a decimal ID, which in hexadecimal is "
                  + Long.toHexString(Long.parseUnsignedLong(text))
              : "";
      throw error(Fault.Kind.TYPE, name, "must be up to 16 hexadecimal digits" + hint);
    }
    return text == null ? absent : Long.parseUnsignedLong(text, 16);
  }

  /** Returns an argument in base64; empty if it is absent. */
  public ByteString bytes(String name) {
    try {
      return ByteString.copyFrom(Base64.getDecoder().decode(text(name)));
    } catch (IllegalArgumentException e) {
      throw error(Fault.Kind.TYPE, name, "must be base64-encoded");
    }
  }
}
