package io.mooring.catalogue.store;

import java.util.Random;
import java.util.concurrent.TimeUnit;

/**
 * Generates lease IDs such that those issued within the same second are adjacent in the store. With
 * fully random IDs, each grant would dirty different engine pages. Not thread-safe.
 *
 * <pre>
 *  | 0 | 23 random bits, fixed for one second | 40 random bits |
 * </pre>
 *
 * IDs must remain hard to guess, because a client that guessed an ID and claimed it first would get
 * another client's key attached to its own lease. Within one second, a client can try fewer than a
 * millionth of the possible IDs.
 */
final class LeaseIdGenerator {

  private static final int SUFFIX_BITS = 40;
  private static final int PREFIX_BITS = Long.SIZE - 1 - SUFFIX_BITS;
  private static final long PREFIX_LIFETIME_NS = TimeUnit.SECONDS.toNanos(1);

  private final Random random;

  /** 0 until the first ID is generated. */
  private long prefix;

  private long prefixChosenNs;

  /** Creates a generator whose IDs are only as unpredictable as {@code random}. */
  LeaseIdGenerator(Random random) {
    this.random = random;
  }

  /** Returns a positive ID. */
  long next(long nowNs) {
    if (prefix == 0 || nowNs - prefixChosenNs >= PREFIX_LIFETIME_NS) {
      prefix = random.nextLong(1, 1L << PREFIX_BITS);
      prefixChosenNs = nowNs;
    }
    return (prefix << SUFFIX_BITS) | random.nextLong(1L << SUFFIX_BITS);
  }
}
