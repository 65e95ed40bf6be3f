package io.mooring.it;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

/**
 * A test of real processes may have more combinations than {@code .ci/run} has time for. That runs
 * a selection in which each value occurs; the profile {@code faults} runs all, and with {@code
 * -Dreleases} also those of the releases.
 */
public final class Combinations {

  private static final boolean SELECTED = "selected".equals(System.getProperty("combinations"));

  private Combinations() {}

  /** Skips the test if only the selection runs, and this combination is not in it. */
  public static void selectedIf(boolean selected) {
    assumeTrue(selected || !SELECTED, "SKIPPED a combination for the profile faults");
  }
}
