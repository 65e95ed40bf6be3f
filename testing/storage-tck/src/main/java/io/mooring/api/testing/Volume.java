package io.mooring.api.testing;

import java.util.List;

/**
 * Controls the size of randomized and large tests. {@code mvn verify} and the gate select the short
 * form with {@code -Dvolume=short}, and all other runs use the full form.
 */
public final class Volume {

  private static final boolean SHORT = "short".equals(System.getProperty("volume"));

  private Volume() {}

  public static boolean isShort() {
    return SHORT;
  }

  /** Returns the value for this run's form, such as a number of rounds or keys. */
  public static int of(int inShortForm, int inFullForm) {
    return SHORT ? inShortForm : inFullForm;
  }

  /** Returns all cases of a test, or only the first in the short form. */
  public static <T> List<T> firstOrAll(List<T> cases) {
    return SHORT ? cases.subList(0, 1) : cases;
  }
}
