package io.mooring.cli.command;

import java.util.Locale;

/** Reads the values of options. Each method throws a {@link UsageException} with the name. */
public final class Values {

  private Values() {}

  /** Reads a whole number from {@code min} to {@code max}, both included. */
  public static long number(String name, String text, long min, long max) {
    try {
      long number = Long.parseLong(text);
      if (number >= min && number <= max) {
        return number;
      }
    } catch (NumberFormatException e) {
      // Refused below, like a number out of range.
    }
    String range = max == Long.MAX_VALUE ? "from " + min : "from " + min + " to " + max;
    throw UsageException.invalid(name, text, "must be a number " + range);
  }

  /** Reads the value of a switch in the spellings of Go, as in {@code --skip-hash-check=1}. */
  public static boolean isOn(String name, String text) {
    return switch (text.toLowerCase(Locale.ROOT)) {
      case "true", "t", "1" -> true;
      case "false", "f", "0" -> false;
      default -> throw UsageException.invalid(name, text, "must be true or false");
    };
  }
}
