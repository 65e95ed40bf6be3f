package io.mooring.base;

import org.jspecify.annotations.Nullable;

/**
 * Assertions that stay on in production. They are cheap, free of side effects, and check one fact
 * each. A failed check means a defect or corrupt data, never bad input: the member logs it and
 * stops.
 */
public final class Check {

  private Check() {}

  /** Checks a fact. The message must be a constant; the other forms add numbers to it. */
  public static void that(boolean condition, String message) {
    if (!condition) {
      throw new CheckFailedException(message);
    }
  }

  /** Checks a fact about one number, which a failure shows. */
  public static void that(boolean condition, String message, long actual) {
    if (!condition) {
      throw new CheckFailedException(message + ": " + actual);
    }
  }

  /** Checks a fact about two numbers, which a failure shows. */
  public static void that(boolean condition, String message, long first, long second) {
    if (!condition) {
      throw new CheckFailedException(message + ": " + first + ", " + second);
    }
  }

  /** Returns a value after checking that it is not null. */
  public static <T> T present(@Nullable T value, String message) {
    if (value == null) {
      throw new CheckFailedException(message);
    }
    return value;
  }
}
