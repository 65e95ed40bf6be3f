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
 * Reads the fields of a JSON object. A field whose value is null is absent.
 *
 * <p>Protocols differ in how names match, in what a value of another type means, and in the wording
 * of their errors. A {@link Syntax} states these three, and nested objects inherit it. One thread
 * at a time.
 */
public class Fields {

  /** How a wanted name matches the name of a field. An exact match always wins. */
  public enum Names {
    EXACT,
    /** As Go's decoder matches them. */
    ANY_CASE,
    /** Like {@link #ANY_CASE}, and {@code check_id} is {@code CheckID}. */
    ANY_CASE_OR_UNDERSCORES
  }

  /** What a value of another type than the wanted one means. */
  public enum Types {
    /** It is a fault. */
    STRICT,
    /**
     * Numbers and booleans are texts, and their texts are numbers and booleans, as in XML and in a
     * query. An empty text counts as absent unless a text is wanted. All else is a fault.
     */
    CONVERTED,
    /** It counts as absent, but a number may be a text. Only a missing field is a fault. */
    TOLERANT
  }

  /**
   * A field that breaks a rule.
   *
   * @param rule what follows the name in a message, such as {@code must be text}
   */
  public record Fault(Kind kind, String name, String rule) {

    /** The rules that protocols word differently. */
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
   * The conventions of a protocol.
   *
   * @param errors creates what the methods of the reader throw
   */
  public record Syntax(Names names, Types types, Function<Fault, RuntimeException> errors) {}

  /** More digits may not fit a long. */
  private static final int MAX_DIGITS = 18;

  private final JsonObject json;
  private final Syntax syntax;

  /** The names of the fields by their folded forms; null until a name has no exact match. */
  private @Nullable Map<String, String> foldedNames;

  public Fields(JsonObject json, Syntax syntax) {
    this.json = json;
    this.syntax = syntax;
  }

  /**
   * Reads a stored value, which any client may have written. Only {@link #required} throws, with an
   * {@link IllegalArgumentException}.
   */
  public static Fields tolerant(JsonObject json, Names names) {
    return new Fields(
        json,
        new Syntax(names, Types.TOLERANT, fault -> new IllegalArgumentException(fault.text())));
  }

  /** Parses a duration as Go writes it, such as {@code 1m30s}; null if it is malformed. */
  public static @Nullable Long parseDurationNs(String text) {
    return GoDuration.parse(text);
  }

  // Values of any type.

  /** Returns the object itself, and no copy. */
  public final JsonObject json() {
    return json;
  }

  /** Returns the value of a field, whatever its type; null if it is absent. */
  public @Nullable Object value(String name) {
    Object exact = json.getValue(name);
    if (exact != null || syntax.names == Names.EXACT) {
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
    String spelled = foldedNames.get(fold(name));
    return spelled == null ? null : json.getValue(spelled);
  }

  private String fold(String name) {
    String lower = name.toLowerCase(Locale.ROOT);
    return syntax.names == Names.ANY_CASE_OR_UNDERSCORES ? lower.replace("_", "") : lower;
  }

  public final boolean has(String name) {
    return value(name) != null;
  }

  /** Returns whether a field has another value than Go's zero value of its type. */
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

  // Texts.

  /** Returns a text; null if it is absent. */
  public final @Nullable String optional(String name) {
    Object value = value(name);
    if (value == null) {
      return null;
    }
    if (value instanceof String || (syntax.types == Types.CONVERTED && isScalar(value))) {
      return value.toString();
    }
    refuse(Fault.Kind.TYPE, name, "must be a string");
    return null;
  }

  /** Returns a text; empty if it is absent. */
  public final String text(String name) {
    return Objects.requireNonNullElse(optional(name), "");
  }

  /** Returns a text, or another if it is absent or empty. */
  public final String text(String name, String ifEmpty) {
    String text = text(name);
    return text.isEmpty() ? ifEmpty : text;
  }

  /** Returns a text that must be present, and may be empty. */
  public final String required(String name) {
    String text = optional(name);
    if (text == null) {
      throw error(Fault.Kind.MISSING, name, "is missing");
    }
    return text;
  }

  // Booleans, numbers and durations.

  /** Returns a boolean; false if it is absent. */
  public final boolean isTrue(String name) {
    Object value = nonText(name);
    if (value == null || value instanceof Boolean) {
      return Boolean.TRUE.equals(value);
    }
    if (syntax.types == Types.CONVERTED && (value.equals("true") || value.equals("false"))) {
      return value.equals("true");
    }
    refuse(Fault.Kind.TYPE, name, "must be true or false");
    return false;
  }

  /** Returns a whole number, which may be negative. */
  public final long number(String name, long absent) {
    Object value = nonText(name);
    if (value == null) {
      return absent;
    }
    if (mayBeNumber(value)) {
      try {
        return Long.parseLong(value.toString());
      } catch (NumberFormatException malformed) {
        // Refused below, like a value of another type.
      }
    }
    refuse(Fault.Kind.TYPE, name, "must be an integer");
    return absent;
  }

  /**
   * Returns a whole number in a range.
   *
   * @param min 0 or more
   */
  public final long number(String name, long min, long max, long absent) {
    Object value = nonText(name);
    if (value == null) {
      return absent;
    }
    boolean digits = mayBeNumber(value) && isDigits(value.toString());
    long number = digits ? Long.parseLong(value.toString()) : -1;
    if (number >= min && number <= max) {
      return number;
    }
    boolean whole = digits || value instanceof Integer || value instanceof Long;
    String range = max == Long.MAX_VALUE ? "of at least " + min : "from " + min + " to " + max;
    refuse(whole ? Fault.Kind.RANGE : Fault.Kind.TYPE, name, "must be an integer " + range);
    return absent;
  }

  private boolean mayBeNumber(Object value) {
    return value instanceof Number || (value instanceof String && syntax.types != Types.STRICT);
  }

  private static boolean isDigits(String text) {
    return !text.isEmpty()
        && text.length() <= MAX_DIGITS
        && text.chars().allMatch(digit -> digit >= '0' && digit <= '9');
  }

  /** Returns a duration such as {@code 10s}, or a number of nanoseconds; 0 if it is absent. */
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
    refuse(Fault.Kind.DURATION, name, "must be a duration such as 10s");
    return 0;
  }

  // Objects and arrays.

  /** Returns a nested object; an empty one if it is absent. */
  public final Fields object(String name) {
    Object value = nonText(name);
    if (value instanceof JsonObject object) {
      return new Fields(object, syntax);
    }
    if (value != null) {
      refuse(Fault.Kind.TYPE, name, "must be an object");
    }
    return new Fields(new JsonObject(), syntax);
  }

  /**
   * Returns a nested object of texts as a sorted map, which the caller may change. Its keys are
   * exact, and a null in it is an empty text. A tolerant reader gives any other value as its JSON.
   */
  public final Map<String, String> strings(String name) {
    Map<String, String> strings = new TreeMap<>();
    for (Map.Entry<String, Object> entry : object(name).json) {
      Object value = Objects.requireNonNullElse(entry.getValue(), "");
      if (!(value instanceof String || (syntax.types == Types.CONVERTED && isScalar(value)))) {
        refuse(Fault.Kind.TYPE, name, "must have only string values");
      }
      strings.put(entry.getKey(), value.toString());
    }
    return strings;
  }

  /** Returns an array of objects; empty if it is absent. */
  public final List<Fields> objects(String name) {
    return array(name, JsonObject.class).stream().map(it -> new Fields(it, syntax)).toList();
  }

  /** Returns an array of texts; empty if it is absent. */
  public final List<String> texts(String name) {
    return array(name, String.class);
  }

  /**
   * Returns an array; empty if it is absent. A tolerant reader leaves out elements of another type.
   *
   * @param type {@link String} or {@link JsonObject}
   */
  public final <T> List<T> array(String name, Class<T> type) {
    Object value = nonText(name);
    JsonArray array = value instanceof JsonArray given ? given : new JsonArray();
    List<T> elements = array.stream().filter(type::isInstance).map(type::cast).toList();
    if ((value != null && !(value instanceof JsonArray)) || elements.size() < array.size()) {
      String ofType = type == String.class ? "strings" : "objects";
      refuse(Fault.Kind.TYPE, name, "must be an array of " + ofType);
    }
    return elements;
  }

  // Faults.

  /** Returns the value of a field for which no text is wanted. */
  private @Nullable Object nonText(String name) {
    Object value = value(name);
    return syntax.types == Types.CONVERTED && "".equals(value) ? null : value;
  }

  private static boolean isScalar(Object value) {
    return !(value instanceof JsonObject || value instanceof JsonArray);
  }

  /** Throws, unless the reader is tolerant. */
  private void refuse(Fault.Kind kind, String name, String rule) {
    if (syntax.types != Types.TOLERANT) {
      throw error(kind, name, rule);
    }
  }

  /** Returns the protocol's exception for a field that breaks a rule. */
  public final RuntimeException error(Fault.Kind kind, String name, String rule) {
    return syntax.errors.apply(new Fault(kind, name, rule));
  }
}
