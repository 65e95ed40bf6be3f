package io.mooring.registry.json;

import io.mooring.config.GoDuration;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Reads typed fields from a JSON object. A field whose value is null is treated as absent.
 *
 * <p>APIs differ in how they match field names, how they treat a value of the wrong type, and how
 * they word their errors. A {@link Syntax} specifies all three, and nested objects inherit it. Not
 * thread-safe.
 */
public class Fields {

  /**
   * How a requested name is matched against field names. An exact match always takes precedence.
   */
  public enum NameMatching {
    EXACT,
    /**
     * Ignores case (as Go's JSON decoder does) and underscores: {@code check_id} matches {@code
     * CheckID}.
     */
    ANY_CASE_OR_UNDERSCORES
  }

  /** How a value of the wrong type is treated. */
  public enum TypeHandling {
    /** Any type mismatch is an error. */
    STRICT,
    /**
     * Numbers and booleans are converted to and from strings, as in XML and query parameters. An
     * empty string is treated as absent unless a string is requested. Any other mismatch is an
     * error.
     */
    CONVERTED,
    /**
     * The value is treated as absent, except that a string is accepted as a number. Only a missing
     * required field is an error.
     */
    TOLERANT
  }

  /**
   * A validation error for one field.
   *
   * @param rule the text that follows the name in the message, such as {@code must be a string}
   */
  public record FieldError(Kind kind, String name, String rule) {

    /** The categories of error, which APIs word differently. */
    public enum Kind {
      MISSING,
      TYPE,
      RANGE,
      DURATION
    }

    /** Returns the name and the rule as one message. */
    public String text() {
      return name + " " + rule;
    }
  }

  /**
   * The conventions of an API.
   *
   * @param errors creates the exceptions that the accessors throw
   */
  public record Syntax(
      NameMatching names, TypeHandling types, Function<FieldError, RuntimeException> errors) {}

  /** A number with more digits may overflow a long. */
  private static final int MAX_DIGITS = 18;

  private final JsonObject json;
  private final Syntax syntax;

  /** Maps normalized names to actual field names; null until a lookup finds no exact match. */
  private @Nullable Map<String, String> foldedNames;

  public Fields(JsonObject json, Syntax syntax) {
    this.json = json;
    this.syntax = syntax;
  }

  /**
   * Creates a tolerant reader for a stored value, which any client may have written. Only {@link
   * #required} throws, with an {@link IllegalArgumentException}.
   */
  public static Fields tolerant(JsonObject json) {
    return new Fields(
        json,
        new Syntax(
            NameMatching.EXACT,
            TypeHandling.TOLERANT,
            fieldError -> new IllegalArgumentException(fieldError.text())));
  }

  /** Parses a Go duration, such as {@code 1m30s}. Returns null if it is malformed. */
  public static @Nullable Long parseDurationNs(String text) {
    return GoDuration.parse(text);
  }

  // Values of any type.

  /** Returns the underlying object, not a copy. */
  public final JsonObject json() {
    return json;
  }

  /** Returns a field's value of any type, or null if it is absent. */
  public @Nullable Object value(String name) {
    Object exact = json.getValue(name);
    if (exact != null || syntax.names == NameMatching.EXACT) {
      return exact;
    }
    if (foldedNames == null) {
      foldedNames = new HashMap<>();
      for (Map.Entry<String, Object> field : json) {
        if (field.getValue() != null) {
          foldedNames.putIfAbsent(fold(field.getKey()), field.getKey());
        }
      }
    }
    String actualName = foldedNames.get(fold(name));
    return actualName == null ? null : json.getValue(actualName);
  }

  private static String fold(String name) {
    return name.toLowerCase(Locale.ROOT).replace("_", "");
  }

  public final boolean has(String name) {
    return value(name) != null;
  }

  /** Returns whether a field differs from Go's zero value for its type. */
  public final boolean isSet(String name) {
    return !isZero(value(name));
  }

  /** Returns whether no field {@link #isSet is set}. */
  public final boolean isEmpty() {
    return isZero(json);
  }

  private static boolean isZero(@Nullable Object value) {
    if (value instanceof JsonObject object) {
      return object.stream().allMatch(field -> isZero(field.getValue()));
    }
    if (value instanceof JsonArray array) {
      return array.isEmpty();
    }
    return value == null || Set.<Object>of("", false, 0).contains(value);
  }

  // Strings.

  /** Returns a string, or null if it is absent. */
  public final @Nullable String optional(String name) {
    Object value = value(name);
    if (value == null) {
      return null;
    }
    if (value instanceof String || (syntax.types == TypeHandling.CONVERTED && isScalar(value))) {
      return value.toString();
    }
    reject(FieldError.Kind.TYPE, name, "must be a string");
    return null;
  }

  /** Returns a string, which is empty if it is absent. */
  public final String text(String name) {
    return Objects.requireNonNullElse(optional(name), "");
  }

  /** Returns a string, or {@code ifEmpty} if it is absent or empty. */
  public final String text(String name, String ifEmpty) {
    String text = text(name);
    return text.isEmpty() ? ifEmpty : text;
  }

  /** Returns a string that must be present, but may be empty. */
  public final String required(String name) {
    String text = optional(name);
    if (text == null) {
      throw error(FieldError.Kind.MISSING, name, "is missing");
    }
    return text;
  }

  // Booleans, numbers and durations.

  /** Returns a boolean, or false if it is absent. */
  public final boolean isTrue(String name) {
    Object value = nonStringValue(name);
    if (value == null || value instanceof Boolean) {
      return Boolean.TRUE.equals(value);
    }
    if (syntax.types == TypeHandling.CONVERTED && (value.equals("true") || value.equals("false"))) {
      return value.equals("true");
    }
    reject(FieldError.Kind.TYPE, name, "must be true or false");
    return false;
  }

  /** Returns an integer, which may be negative. */
  public final long number(String name, long defaultValue) {
    Object value = nonStringValue(name);
    if (value == null) {
      return defaultValue;
    }
    if (mayBeNumber(value)) {
      try {
        return Long.parseLong(value.toString());
      } catch (NumberFormatException malformed) {
        // Rejected below, like a value of the wrong type.
      }
    }
    reject(FieldError.Kind.TYPE, name, "must be an integer");
    return defaultValue;
  }

  /**
   * Returns an integer within an inclusive range.
   *
   * @param min must not be negative
   */
  public final long number(String name, long min, long max, long defaultValue) {
    Object value = nonStringValue(name);
    if (value == null) {
      return defaultValue;
    }
    boolean allDigits = mayBeNumber(value) && isDigits(value.toString());
    long number = allDigits ? Long.parseLong(value.toString()) : -1;
    if (number >= min && number <= max) {
      return number;
    }
    boolean isInteger = allDigits || value instanceof Integer || value instanceof Long;
    String range = max == Long.MAX_VALUE ? "of at least " + min : "from " + min + " to " + max;
    reject(
        isInteger ? FieldError.Kind.RANGE : FieldError.Kind.TYPE,
        name,
        "must be an integer " + range);
    return defaultValue;
  }

  private boolean mayBeNumber(Object value) {
    return value instanceof Number
        || (value instanceof String && syntax.types != TypeHandling.STRICT);
  }

  private static boolean isDigits(String text) {
    return !text.isEmpty()
        && text.length() <= MAX_DIGITS
        && text.chars().allMatch(digit -> digit >= '0' && digit <= '9');
  }

  /**
   * Returns a duration that is given as a string such as {@code 10s} or as a number of nanoseconds,
   * or 0 if it is absent.
   */
  public final long durationNs(String name) {
    Object value = value(name);
    if (value == null || value.equals("")) {
      return 0;
    }
    Long ns;
    if (value instanceof Number number) {
      ns = number.longValue();
    } else {
      ns = parseDurationNs(value.toString());
    }
    if (ns != null && ns >= 0) {
      return ns;
    }
    reject(FieldError.Kind.DURATION, name, "must be a duration such as 10s");
    return 0;
  }

  // Objects and arrays.

  /** Returns a nested object, which is empty if it is absent. */
  public final Fields object(String name) {
    Object value = nonStringValue(name);
    if (value instanceof JsonObject object) {
      return new Fields(object, syntax);
    }
    if (value != null) {
      reject(FieldError.Kind.TYPE, name, "must be an object");
    }
    return new Fields(new JsonObject(), syntax);
  }

  /**
   * Returns a nested object of strings as a mutable sorted map. Keys are not normalized, and null
   * values become empty strings. A tolerant reader returns any other value as its JSON text.
   */
  public final Map<String, String> strings(String name) {
    Map<String, String> strings = new TreeMap<>();
    for (Map.Entry<String, Object> entry : object(name).json) {
      Object value = Objects.requireNonNullElse(entry.getValue(), "");
      if (!(value instanceof String
          || (syntax.types == TypeHandling.CONVERTED && isScalar(value)))) {
        reject(FieldError.Kind.TYPE, name, "must have only string values");
      }
      strings.put(entry.getKey(), value.toString());
    }
    return strings;
  }

  /** Returns an array of objects, which is empty if it is absent. */
  public final List<Fields> objects(String name) {
    return array(name, JsonObject.class).stream().map(it -> new Fields(it, syntax)).toList();
  }

  /** Returns an array of strings, which is empty if it is absent. */
  public final List<String> texts(String name) {
    return array(name, String.class);
  }

  /**
   * Returns an array, which is empty if it is absent. A tolerant reader skips elements of the wrong
   * type.
   *
   * @param type {@link String} or {@link JsonObject}
   */
  public final <T> List<T> array(String name, Class<T> type) {
    Object value = nonStringValue(name);
    JsonArray array = value instanceof JsonArray given ? given : new JsonArray();
    List<T> elements = array.stream().filter(type::isInstance).map(type::cast).toList();
    if ((value != null && !(value instanceof JsonArray)) || elements.size() < array.size()) {
      String ofType = type == String.class ? "strings" : "objects";
      reject(FieldError.Kind.TYPE, name, "must be an array of " + ofType);
    }
    return elements;
  }

  // Errors.

  /**
   * Returns the value of a field that is not expected to be a string. With {@link
   * TypeHandling#CONVERTED}, an empty string is treated as absent.
   */
  private @Nullable Object nonStringValue(String name) {
    Object value = value(name);
    return syntax.types == TypeHandling.CONVERTED && "".equals(value) ? null : value;
  }

  private static boolean isScalar(Object value) {
    return !(value instanceof JsonObject || value instanceof JsonArray);
  }

  /** Throws, unless the reader is tolerant. */
  private void reject(FieldError.Kind kind, String name, String rule) {
    if (syntax.types != TypeHandling.TOLERANT) {
      throw error(kind, name, rule);
    }
  }

  /** Returns the API's exception for an invalid field. */
  public final RuntimeException error(FieldError.Kind kind, String name, String rule) {
    return syntax.errors.apply(new FieldError(kind, name, rule));
  }
}
