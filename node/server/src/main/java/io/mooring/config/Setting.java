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
 * The value of a flag, with its source. Methods that read the value as a number, a duration or a
 * word throw a {@link ConfigException} with the flag, the value and the rule when it does not fit.
 *
 * @param flag the flag that is set
 * @param value the text as the user has written it
 * @param source the layer that sets it
 * @param origin the place for error messages, such as {@code flag --name}
 * @param warnings receives what {@link #warn} says
 */
public record Setting(
    Flag flag, String value, Source source, String origin, Consumer<String> warnings) {

  /** Stands for "never" in longer durations, which would overflow when added to a clock. */
  static final long MAX_DURATION_NS = TimeUnit.DAYS.toNanos(30 * 365);

  /** Layers of settings; the first one that sets a flag wins. */
  public enum Source {
    FLAG,
    ENVIRONMENT,
    FILE,
    PRESET,
    DEFAULT
  }

  /** Returns an exception with the flag, its value, the rule, and the place of the setting. */
  ConfigException refuse(String rule) {
    String mistake = PastedText.inValue(flag, value);
    return describe(mistake == null ? rule : rule + "; " + mistake);
  }

  /** Reports that the member starts, but not quite as this value says. */
  void warn(String consequence) {
    warnings.accept(String.valueOf(describe(consequence).getMessage()));
  }

  private ConfigException describe(String text) {
    String place = source == Source.DEFAULT ? "" : " (" + origin + ")";
    return ConfigException.displayed(flag.name(), printable(), text + place);
  }

  /**
   * Describes a name within this value that is none of the known ones.
   *
   * @param noun such as {@code option}
   */
  UnknownSetting unknown(String noun, String name, Collection<String> known) {
    String meant = Nearest.of(name, known);
    // A name that resembles none may be the part of a secret after a comma.
    String consequence =
        meant == null
            ? "an unknown " + noun + " is ignored"
            : UnknownSetting.of("unknown " + noun, name, meant).warning();
    return new UnknownSetting(
        String.valueOf(describe(consequence).getMessage()),
        meant == null ? null : meant + " in " + flag.name());
  }

  /** The value without anything that may be a secret. */
  public String printable() {
    return DisplayedValue.of(flag, value);
  }

  /** The value without the white space around it; the default if nothing else is left. */
  String text() {
    return value.isBlank() ? flag.defaultValue() : value.strip();
  }

  /** Reads a switch. */
  boolean isTrue() {
    Boolean on = Spellings.bool(value);
    if (on == null) {
      throw refuse("must be true or false");
    }
    return on;
  }

  /** Reads one of several words, in any case, and returns it as the list spells it. */
  String oneOf(List<String> words) {
    for (String word : words) {
      if (word.equalsIgnoreCase(text())) {
        return word;
      }
    }
    throw refuse("must be one of " + String.join(", ", words) + Nearest.hint(text(), words, ""));
  }

  /** Reads a whole number from {@code min} to {@code max}. */
  long number(long min, long max) {
    long number = number();
    if (number < min || number > max) {
      throw refuse(
          max == Long.MAX_VALUE ? "must be at least " + min : "must be from " + min + " to " + max);
    }
    return number;
  }

  /** Reads a whole number, in bytes or milliseconds if the flag has that unit. */
  long number() {
    Long number =
        switch (flag.kind()) {
          case BYTES -> Spellings.bytes(value);
          case MILLISECONDS -> Spellings.milliseconds(value);
          default -> Spellings.wholeNumber(value);
        };
    if (number == null) {
      throw refuse(
          switch (flag.kind()) {
            case BYTES -> "must be a whole number, optionally followed by KiB, MiB, GiB or TiB";
            case MILLISECONDS -> "must be a whole number of milliseconds";
            default -> "must be a whole number";
          });
    }
    return number;
  }

  /** Reads a number of 0 or more, of which any beyond the range of an int means "no limit". */
  int count() {
    return (int) Math.min(Integer.MAX_VALUE, number(0, Long.MAX_VALUE));
  }

  /** Reads a number from {@code min}, and lowers it to {@code max} with a warning. */
  long capped(long min, long max) {
    long number = number(min, Long.MAX_VALUE);
    if (number > max) {
      warn("lowered to the maximum of " + max);
    }
    return Math.min(number, max);
  }

  /**
   * Reads a duration. As in etcd, a bare number in a file is in nanoseconds, and a negative
   * duration means the same as 0.
   */
  long durationNs() {
    Long ns = GoDuration.parse(value.strip());
    if (ns == null && source == Source.FILE) {
      ns = Spellings.wholeNumber(value);
    }
    if (ns == null) {
      throw refuse("must be a duration such as 100ms, 10s or 1h30m");
    }
    return Math.max(0, Math.min(ns, MAX_DURATION_NS));
  }

  /** Reads a duration for which 0 stands for the default. */
  long durationOrDefaultNs() {
    long ns = durationNs();
    return ns == 0 ? Check.present(GoDuration.parse(flag.defaultValue()), "no duration") : ns;
  }

  /** Reads a list of words, without those that are empty or repeated. */
  List<String> list() {
    return Stream.of(value.split(",", -1))
        .map(String::strip)
        .filter(word -> !word.isEmpty())
        .distinct()
        .toList();
  }

  /** Reads a path that is this value or a part of it; null if it is empty. */
  @Nullable Path path(String text) {
    try {
      return text.isEmpty() ? null : Path.of(text);
    } catch (InvalidPathException e) {
      throw refuse(
          "must be a valid path; non-ASCII characters require a locale such as LANG=C.UTF-8");
    }
  }

  /** Checks numbers, durations and switches, also for flags that have no effect in this version. */
  void checkForm() {
    switch (flag.kind()) {
      case NUMBER, BYTES, MILLISECONDS -> number();
      case DURATION -> durationNs();
      case SWITCH -> isTrue();
      case TEXT, SECRET, LIST, PAIRS, URLS, FILE, OPTIONAL -> {}
    }
  }
}
