package io.mooring.api.storage.tck;

import io.mooring.api.testing.Seed;
import io.mooring.api.testing.Volume;
import java.util.Random;

/**
 * Runs a test with several seeds, and reports the seed if the test fails. Use {@code
 * -Dmooring.seed} to reproduce a run.
 */
public final class Seeds {

  private Seeds() {}

  /** A randomized test. */
  @FunctionalInterface
  public interface Body {
    /** Runs the test once. */
    void run(Random random) throws Exception;
  }

  /**
   * Runs a test {@code rounds} times, each time with a different seed. With {@code -Dvolume=short},
   * it runs a tenth as many rounds.
   */
  public static void run(int rounds, Body body) {
    Long fixed = Long.getLong("mooring.seed");
    long first = Seed.of("mooring.seed");
    for (int i = 0; i < (fixed == null ? Volume.of((rounds + 9) / 10, rounds) : 1); i++) {
      long seed = fixed == null ? first + i : fixed;
      try {
        body.run(new Random(seed));
      } catch (Throwable failure) {
        throw new AssertionError(
            "failed with seed " + seed + " (-Dmooring.seed=" + seed + ")", failure);
      }
    }
  }
}
