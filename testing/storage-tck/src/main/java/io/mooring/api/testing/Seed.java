package io.mooring.api.testing;

import java.security.SecureRandom;

/**
 * Provides the seed for a randomized test. The seed is the same in every build, so that the result
 * depends only on the commit. Long runs request fresh seeds with {@code -Dseeds=new}.
 */
public final class Seed {

  private static final long FIXED = 1;

  private Seed() {}

  /**
   * Returns the seed, which a failing test must print.
   *
   * @param property the system property that overrides the seed, to reproduce a run
   */
  public static long of(String property) {
    boolean fresh = "new".equals(System.getProperty("seeds"));
    return Long.getLong(property, fresh ? new SecureRandom().nextLong() : FIXED);
  }
}
