package io.mooring.api.testing;

import java.security.SecureRandom;

/**
 * The seed of a random test. It is the same in every build, so that a commit passes or fails by
 * itself. Long runs ask for other ones with {@code -Dseeds=new}.
 */
public final class Seed {

  private static final long FIXED = 1;

  private Seed() {}

  /**
   * Returns the seed, which a failing test must print.
   *
   * @param property the system property that names the seed of a run to repeat
   */
  public static long of(String property) {
    boolean fresh = "new".equals(System.getProperty("seeds"));
    return Long.getLong(property, fresh ? new SecureRandom().nextLong() : FIXED);
  }
}
