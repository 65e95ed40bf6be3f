package io.mooring.cli.command;

import io.mooring.catalogue.Namespace;
import io.mooring.client.Bytes;
import io.mooring.config.GoDuration;
import java.time.Duration;
import java.util.Locale;

/** Reads the values of options. Each method throws a {@link UsageException} with the name. */
public final class Values {

  /** The first low surrogate; see {@link #argument}. */
  private static final int ESCAPE = 0xdc00;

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

  /** Reads a positive duration as Go writes it, such as {@code 1m30s}, or a number of seconds. */
  public static Duration duration(String name, String text) {
    Long nanos = GoDuration.parse(text.matches("\\d+") ? text + "s" : text);
    if (nanos == null || nanos <= 0) {
      throw UsageException.invalid(name, text, "must be a positive duration, such as 30s or 5m");
    }
    return Duration.ofNanos(nanos);
  }

  /** Refuses the name of a new user or role that is empty, or that the JVM could not decode. */
  public static void checkName(String name, String text) {
    if (text.isEmpty() || text.contains("\ufffd")) {
      throw UsageException.invalid(
          name + " is empty, or is not valid text in this locale's encoding");
    }
  }

  /** Reads the id of a lease. */
  public static long leaseId(String text) {
    if (!text.matches("\\p{XDigit}{1,16}")) {
      throw UsageException.invalid("lease", text, "must be up to 16 hexadecimal digits");
    }
    return Long.parseUnsignedLong(text, 16);
  }

  /** Reads the name of a namespace. */
  public static Namespace namespace(String text) {
    if (!Namespace.isName(text)) {
      throw UsageException.invalid(
          "namespace",
          text,
          "must be 1 to 63 lowercase letters, digits or hyphens, with no hyphen at either end");
    }
    return Namespace.of(text);
  }

  /** Returns an argument as UTF-8, unless the JVM has replaced bytes that it could not decode. */
  public static Bytes bytes(String name, String text) {
    if (text.contains("\ufffd")) {
      throw UsageException.invalid(
          name
              + " is not valid text in this locale's encoding; put accepts binary values on"
              + " standard input");
    }
    if (text.chars().allMatch(c -> c < 0x80 || (c >= ESCAPE + 0x80 && c <= ESCAPE + 0xff))) {
      byte[] bytes = new byte[text.length()];
      for (int i = 0; i < bytes.length; i++) {
        bytes[i] = (byte) text.charAt(i);
      }
      return Bytes.of(bytes);
    }
    return Bytes.of(text);
  }

  /**
   * Returns an argument that {@link #bytes} converts back to exactly these bytes. Non-ASCII bytes
   * become unpaired surrogates, which never occur in valid text.
   */
  public static String argument(byte[] bytes) {
    StringBuilder text = new StringBuilder(bytes.length);
    for (byte value : bytes) {
      text.append((char) (value >= 0 ? value : ESCAPE + Byte.toUnsignedInt(value)));
    }
    return text.toString();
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
