package io.mooring.api.storage;

import java.math.BigInteger;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.function.Function;
import java.util.function.LongFunction;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * An engine-specific setting, which users pass as {@code --engine-option name=value}.
 *
 * <p>A provider declares its options in {@link EngineProvider#supportedOptions} and reads them with
 * {@link EngineConfig#option}. A member validates all names and values before it touches its data
 * directory, so an engine is only opened with valid options. Immutable.
 *
 * @param <T> the type of the value
 */
public final class EngineOption<T> {

  private static final Pattern NAME = Pattern.compile("[a-z][a-z0-9-]*");
  private static final Pattern BYTES = Pattern.compile("([0-9]+) *(?:([kmgt])ib?)?");
  private static final String UNITS = "KMGT";

  private final String name;
  private final String description;
  private final Function<String, T> parser;

  private EngineOption(String name, String description, Function<String, T> parser) {
    if (!NAME.matcher(name).matches()) {
      throw new IllegalArgumentException(
          "an option name may contain only lowercase letters, digits and hyphens: " + name);
    }
    this.name = name;
    this.description = Objects.requireNonNull(description, "description");
    this.parser = Objects.requireNonNull(parser, "parser");
  }

  /**
   * Creates an option of any type.
   *
   * @param name a lowercase letter followed by lowercase letters, digits and hyphens
   * @param description a one-line description for users, which should state the default
   * @param parser parses a value without side effects. It rejects an invalid value with an {@link
   *     IllegalArgumentException} whose message states the rule, such as {@code must be a URL}
   * @throws IllegalArgumentException if the name is invalid
   */
  public static <T> EngineOption<T> of(
      String name, String description, Function<String, T> parser) {
    return new EngineOption<>(name, description, parser);
  }

  /** Creates an option for an integer from {@code min} to {@code max}; see {@link #of}. */
  public static EngineOption<Long> number(String name, String description, long min, long max) {
    return of(
        name,
        description,
        text -> {
          if (!text.matches("-?[0-9]+")) {
            throw new IllegalArgumentException("must be a whole number");
          }
          return requireInRange(new BigInteger(text), min, max, Long::toString);
        });
  }

  /**
   * Creates an option for a size from {@code min} to {@code max} bytes, which users may write with
   * a unit, such as {@code 512MiB}; see {@link #of}.
   */
  public static EngineOption<Long> bytes(String name, String description, long min, long max) {
    return of(
        name,
        description,
        text -> {
          Matcher size = BYTES.matcher(text.toLowerCase(Locale.ROOT));
          if (!size.matches()) {
            throw new IllegalArgumentException(
                "must be a whole number of bytes, optionally with the unit KiB, MiB, GiB or TiB");
          }
          String unit = size.group(2);
          int power = unit == null ? 0 : 1 + UNITS.indexOf(unit.toUpperCase(Locale.ROOT));
          BigInteger bytes = new BigInteger(size.group(1)).shiftLeft(10 * power);
          return requireInRange(bytes, min, max, EngineOption::withUnit);
        });
  }

  /** Creates an option that is {@code true} or {@code false}; see {@link #of}. */
  public static EngineOption<Boolean> bool(String name, String description) {
    return of(
        name, description, text -> Boolean.valueOf(requireOneOf(List.of("true", "false"), text)));
  }

  /**
   * Creates an option that takes one of several words; see {@link #of}. Matching is
   * case-insensitive, and the engine receives the word as it is spelled here.
   */
  public static EngineOption<String> oneOf(String name, String description, String... words) {
    List<String> allowed = List.of(words);
    return of(name, description, text -> requireOneOf(allowed, text));
  }

  private static String requireOneOf(List<String> words, String text) {
    for (String word : words) {
      if (word.equalsIgnoreCase(text)) {
        return word;
      }
    }
    throw new IllegalArgumentException("must be one of " + String.join(", ", words));
  }

  private static long requireInRange(
      BigInteger value, long min, long max, LongFunction<String> format) {
    if (value.bitLength() >= Long.SIZE || value.longValue() < min || value.longValue() > max) {
      throw new IllegalArgumentException(
          "must be from " + format.apply(min) + " to " + format.apply(max));
    }
    return value.longValue();
  }

  private static String withUnit(long bytes) {
    int power = bytes == 0 ? 0 : Math.min(UNITS.length(), Long.numberOfTrailingZeros(bytes) / 10);
    return power == 0
        ? Long.toString(bytes)
        : "%s%ciB".formatted(bytes >> (10 * power), UNITS.charAt(power - 1));
  }

  /** Returns the option's name, which is the part before the equals sign. */
  public String name() {
    return name;
  }

  /** Returns the one-line description for users. */
  public String description() {
    return description;
  }

  /**
   * Parses a value.
   *
   * @throws IllegalArgumentException if the text is invalid; the message states the rule that it
   *     violates
   */
  public T parse(String text) {
    return parser.apply(text);
  }

  @Override
  public String toString() {
    return name;
  }
}
