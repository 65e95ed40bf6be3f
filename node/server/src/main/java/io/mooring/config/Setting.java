package io.mooring.config;

import io.mooring.base.Check;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A flag's value and its source. If the value is invalid, the methods that parse it as a number,
 * duration or keyword throw a {@link ConfigException} that names the flag, the value and the
 * violated rule.
 *
 * @param flag the flag being set
 * @param value the text as the user wrote it
 * @param source the layer that set it
 * @param origin where it was set, for error messages, such as {@code flag --name}
 * @param warnings receives the messages from {@link #warn}
 */
public record Setting(
    Flag flag, String value, Source source, String origin, Consumer<String> warnings) {

  /**
   * Longer durations are capped to this value, which means "never", so that adding them to a clock
   * cannot overflow.
   */
  static final long MAX_DURATION_NS = TimeUnit.DAYS.toNanos(30 * 365);

  /** Configuration layers in order of precedence. The first one that sets a flag wins. */
  public enum Source {
    FLAG,
    ENVIRONMENT,
    FILE,
    PRESET,
    DEFAULT
  }

  /**
   * Returns an exception that names the flag, its value, the violated rule and where it was set.
   */
  ConfigException invalid(String rule) {
    String mistake = PastedText.describeMistake(flag, value, /* rejected= */ true);
    return describe(mistake == null ? rule : rule + "; " + mistake);
  }

  /** Warns that the member will start, but will not apply this value as written. */
  void warn(String consequence) {
    warnings.accept(String.valueOf(describe(consequence).getMessage()));
  }

  private ConfigException describe(String text) {
    String originSuffix = source == Source.DEFAULT ? "" : " (" + origin + ")";
    return ConfigException.invalidRedactedValue(flag.name(), printable(), text + originSuffix);
  }

  /**
   * Describes an unknown name within this value.
   *
   * @param noun what the name denotes, such as {@code option}
   */
  UnknownSetting unknown(String noun, String name, Collection<String> validNames) {
    String suggestion = Suggestions.closest(name, validNames);
    // Omit a name that resembles no known one: it may be the part of a secret that follows a comma.
    String subject =
        suggestion == null
            ? "an unknown " + noun
            : UnknownSetting.of("unknown " + noun, name, suggestion).subject();
    return UnknownSetting.of(
        String.valueOf(describe(subject).getMessage()),
        suggestion == null ? null : suggestion + " in " + flag.name());
  }

  /** Returns the value with anything that may be a secret redacted. */
  public String printable() {
    return DisplayedValue.of(flag, value);
  }

  /** Returns the value without surrounding whitespace, or the default if the value is blank. */
  String text() {
    return value.isBlank() ? flag.defaultValue() : value.strip();
  }

  /** Parses a boolean. */
  boolean isTrue() {
    Boolean on = ValueParser.bool(value);
    if (on == null) {
      throw invalid("must be true or false");
    }
    return on;
  }

  /**
   * Matches the value case-insensitively against {@code words}, and returns the matching element.
   */
  String oneOf(List<String> words) {
    for (String word : words) {
      if (word.equalsIgnoreCase(text())) {
        return word;
      }
    }
    throw invalid(
        "must be one of " + String.join(", ", words) + Suggestions.hint(text(), words, ""));
  }

  /** Parses an integer from {@code min} to {@code max}. */
  long number(long min, long max) {
    long number = number();
    if (number < min || number > max) {
      throw invalid(
          max == Long.MAX_VALUE ? "must be at least " + min : "must be from " + min + " to " + max);
    }
    return number;
  }

  /** Parses an integer, in bytes or milliseconds if the flag has that unit. */
  long number() {
    Long number =
        switch (flag.kind()) {
          case BYTES -> ValueParser.bytes(value);
          case MILLISECONDS -> ValueParser.milliseconds(value);
          default -> ValueParser.wholeNumber(value);
        };
    if (number == null) {
      throw invalid(
          switch (flag.kind()) {
            case BYTES -> "must be a whole number, optionally followed by KiB, MiB, GiB or TiB";
            case MILLISECONDS -> "must be a whole number of milliseconds";
            default -> "must be a whole number";
          });
    }
    return number;
  }

  /** Parses a non-negative number. Values beyond the int range are capped, and mean "no limit". */
  int count() {
    return (int) Math.min(Integer.MAX_VALUE, number(0, Long.MAX_VALUE));
  }

  /**
   * Parses a number of at least {@code min}. A value above {@code max} is lowered with a warning.
   */
  long capped(long min, long max) {
    long number = number(min, Long.MAX_VALUE);
    if (number > max) {
      warn("lowered to the maximum of " + max);
    }
    return Math.min(number, max);
  }

  /**
   * Parses a duration. As in etcd, a bare number in a file means nanoseconds, and a negative
   * duration is equivalent to 0.
   */
  long durationNs() {
    Long ns = GoDuration.parse(value.strip());
    if (ns == null && source == Source.FILE) {
      ns = ValueParser.wholeNumber(value);
    }
    if (ns == null) {
      throw invalid("must be a duration such as 100ms, 10s or 1h30m");
    }
    return Math.clamp(ns, 0, MAX_DURATION_NS);
  }

  /** Parses a duration, where 0 selects the flag's default. */
  long durationOrDefaultNs() {
    long ns = durationNs();
    return ns == 0
        ? Check.present(
            GoDuration.parse(flag.defaultValue()), "the flag's default is not a duration")
        : ns;
  }

  /** Parses a comma-separated list, omitting empty and duplicate items. */
  List<String> list() {
    return Stream.of(value.split(",", -1))
        .map(String::strip)
        .filter(word -> !word.isEmpty())
        .distinct()
        .toList();
  }

  /**
   * Parses {@code text}, which is all or part of this value, as a path. Returns null if it is
   * empty.
   */
  @Nullable Path path(String text) {
    try {
      return text.isEmpty() ? null : Path.of(text);
    } catch (InvalidPathException e) {
      throw invalid(
          "must be a valid path; non-ASCII characters require a locale such as LANG=C.UTF-8");
    }
  }

  /**
   * Checks the syntax of numbers, durations and booleans, even for flags that have no effect in
   * this version.
   */
  void checkSyntax() {
    switch (flag.kind()) {
      case NUMBER, BYTES, MILLISECONDS -> number();
      case DURATION -> durationNs();
      case SWITCH -> isTrue();
      case TEXT, SECRET, LIST, PAIRS, URLS, FILE, OPTIONAL -> {}
    }
  }
}
