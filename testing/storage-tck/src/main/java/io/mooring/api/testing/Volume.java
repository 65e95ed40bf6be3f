package io.mooring.api.testing;

import java.util.List;

/**
 * How much a random or large test tries. {@code mvn verify} and the gate run its short form, by
 * {@code -Dvolume=short}; every other run has the full one.
 */
public final class Volume {

  private static final boolean SHORT = "short".equals(System.getProperty("volume"));

  private Volume() {}

  public static boolean isShort() {
    return SHORT;
  }

  /** Returns the number of rounds, keys or the like for this run. */
  public static int of(int inShortForm, int inFullForm) {
    return SHORT ? inShortForm : inFullForm;
  }

  /** Returns all cases of a test, or only the first in the short form. */
  public static <T> List<T> firstOrAll(List<T> cases) {
    return SHORT ? cases.subList(0, 1) : cases;
  }
}
