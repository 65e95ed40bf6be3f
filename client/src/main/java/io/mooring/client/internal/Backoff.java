package io.mooring.client.internal;

import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;

/** Exponential backoff with jitter, so that clients that failed together do not retry together. */
public final class Backoff {

  private static final long INITIAL_DELAY_NS = TimeUnit.MILLISECONDS.toNanos(25);
  private static final long MAX_DELAY_NS = TimeUnit.SECONDS.toNanos(2);

  private Backoff() {}

  /**
   * Returns the delay after this many consecutive failures: 50% to 100% of a ceiling that starts at
   * 25 ms and doubles up to 2 s.
   */
  public static long delayNs(int failures) {
    long ceiling = Math.min(MAX_DELAY_NS, INITIAL_DELAY_NS << Math.clamp(failures - 1, 0, 16));
    return withJitter(ceiling);
  }

  /** Returns a delay like that after many failures. */
  static long longestDelayNs() {
    return withJitter(MAX_DELAY_NS);
  }

  private static long withJitter(long ceiling) {
    return ThreadLocalRandom.current().nextLong(ceiling / 2, ceiling + 1);
  }
}
