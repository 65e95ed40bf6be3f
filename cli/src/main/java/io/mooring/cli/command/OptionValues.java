package io.mooring.cli.command;

import io.mooring.catalogue.Namespace;
import io.mooring.client.Bytes;
import io.mooring.config.GoDuration;
import java.time.Duration;
import java.util.Locale;

/** Parses option values. An invalid value causes a {@link UsageException} that names the option. */
public final class OptionValues {

  /** The first low surrogate. {@link #encodeArgument} adds it to each non-ASCII byte. */
  private static final int ESCAPE_BASE = 0xdc00;

  private OptionValues() {}

  /** Parses an integer between {@code min} and {@code max}, inclusive. */
  public static long number(String name, String text, long min, long max) {
    try {
      long number = Long.parseLong(text);
      if (number >= min && number <= max) {
        return number;
      }
    } catch (NumberFormatException e) {
      // Rejected below, like an out-of-range number.
    }
    String range = max == Long.MAX_VALUE ? "from " + min : "from " + min + " to " + max;
    throw UsageException.invalid(name, text, "must be a number " + range);
  }

  /** Parses a positive duration in Go syntax, such as {@code 1m30s}, or a number of seconds. */
  public static Duration duration(String name, String text) {
    Long nanos = GoDuration.parse(text.matches("\\d+") ? text + "s" : text);
    if (nanos == null || nanos <= 0) {
      throw UsageException.invalid(name, text, "must be a positive duration, such as 30s or 5m");
    }
    return Duration.ofNanos(nanos);
  }

  /** Rejects a new user or role name that is empty, or that the JVM could not decode. */
  public static void checkName(String name, String text) {
    if (text.isEmpty() || text.contains("\ufffd")) {
      throw UsageException.invalid(
          name + " is empty, or is not valid text in this locale's encoding");
    }
  }

  /** Parses a hexadecimal lease ID. */
  public static long leaseId(String text) {
    if (!text.matches("\\p{XDigit}{1,16}")) {
      throw UsageException.invalid("lease", text, "must be up to 16 hexadecimal digits");
    }
    return Long.parseUnsignedLong(text, 16);
  }

  /** Parses a namespace name. */
  public static Namespace namespace(String text) {
    if (!Namespace.isValidName(text)) {
      throw UsageException.invalid(
          "namespace",
          text,
          "must be 1 to 63 lowercase letters, digits or hyphens, with no hyphen at either end");
    }
    return Namespace.of(text);
  }

  /**
   * Encodes an argument as UTF-8, or reverses {@link #encodeArgument}. Rejects an argument in which
   * the JVM replaced undecodable bytes.
   */
  public static Bytes bytes(String name, String text) {
    if (text.contains("\ufffd")) {
      throw UsageException.invalid(
          name
              + " is not valid text in this locale's encoding; put accepts binary values on"
              + " standard input");
    }
    if (text.chars()
        .allMatch(c -> c < 0x80 || (c >= ESCAPE_BASE + 0x80 && c <= ESCAPE_BASE + 0xff))) {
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
  public static String encodeArgument(byte[] bytes) {
    StringBuilder text = new StringBuilder(bytes.length);
    for (byte value : bytes) {
      text.append((char) (value >= 0 ? value : ESCAPE_BASE + Byte.toUnsignedInt(value)));
    }
    return text.toString();
  }

  /** Parses a boolean flag value in Go syntax, as in {@code --skip-hash-check=1}. */
  public static boolean parseBoolean(String name, String text) {
    return switch (text.toLowerCase(Locale.ROOT)) {
      case "true", "t", "1" -> true;
      case "false", "f", "0" -> false;
      default -> throw UsageException.invalid(name, text, "must be true or false");
    };
  }
}
