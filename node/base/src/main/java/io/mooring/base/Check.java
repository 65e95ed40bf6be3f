package io.mooring.base;

import org.jspecify.annotations.Nullable;

/**
 * Assertions that remain enabled in production. Each must be cheap, have no side effects, and check
 * a single condition. A failure indicates a bug or corrupt data, never bad input; the member logs
 * it and stops.
 */
public final class Check {

  private Check() {}

  /** Asserts a condition. The message must be a constant; use the overloads to append numbers. */
  public static void that(boolean condition, String message) {
    if (!condition) {
      throw new CheckFailedException(message);
    }
  }

  /** Asserts a condition, and appends {@code actual} to the failure message. */
  public static void that(boolean condition, String message, long actual) {
    if (!condition) {
      throw new CheckFailedException(message + ": " + actual);
    }
  }

  /** Asserts a condition, and appends both numbers to the failure message. */
  public static void that(boolean condition, String message, long first, long second) {
    if (!condition) {
      throw new CheckFailedException(message + ": " + first + ", " + second);
    }
  }

  /** Asserts that a value is not null, and returns it. */
  public static <T> T present(@Nullable T value, String message) {
    if (value == null) {
      throw new CheckFailedException(message);
    }
    return value;
  }
}
