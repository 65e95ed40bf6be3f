package io.mooring.peer;

import java.util.Random;

/**
 * Exponential backoff with jitter. Each delay is twice the one before, and half of it is random:
 * members that lost their connections at the same moment then reconnect at different ones.
 */
final class Backoff {

  private final long minNs;
  private final long maxNs;
  private final Random random;
  private long nextNs;

  Backoff(long minNs, long maxNs, Random random) {
    this.minNs = minNs;
    this.maxNs = maxNs;
    this.random = random;
    this.nextNs = minNs;
  }

  /**
   * Returns the delay before the next attempt, and doubles the one after it.
   *
   * @return nanoseconds
   */
  long nextDelayNs() {
    long base = nextNs;
    nextNs = Math.min(maxNs, 2 * base);
    return base / 2 + (long) (random.nextDouble() * (base - base / 2));
  }

  /** Starts again with the shortest delay, after an attempt has succeeded. */
  void reset() {
    nextNs = minNs;
  }
}
