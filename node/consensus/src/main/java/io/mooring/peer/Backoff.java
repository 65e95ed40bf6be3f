package io.mooring.peer;

import java.util.Random;

/**
 * Exponential backoff with jitter. The delay doubles with each attempt, and half of it is random,
 * so that members that were disconnected at the same time don't all reconnect together.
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

  /** Returns the delay before the next attempt, in nanoseconds, and doubles the following one. */
  long nextDelayNs() {
    long base = nextNs;
    nextNs = Math.min(maxNs, 2 * base);
    return base / 2 + (long) (random.nextDouble() * (base - base / 2));
  }

  /** Resets the delay to the minimum. Called after a successful attempt. */
  void reset() {
    nextNs = minNs;
  }
}
