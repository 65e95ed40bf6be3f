package io.mooring.bench.load;

import java.util.function.LongToIntFunction;

/** The probability distribution with which keys are chosen. */
public enum Distribution {
  /** All keys are equally likely. */
  UNIFORM,
  /**
   * A few hot keys get most requests, following Zipf's law. They are scattered across the store.
   */
  ZIPFIAN;

  /** The key of rank r is chosen in proportion to 1 / r^SKEW. YCSB uses the same value. */
  private static final double SKEW = 0.99;

  /** A prime larger than any bound, so that multiplying by it modulo the bound is a permutation. */
  private static final long SCATTER_PRIME = 2_654_435_761L;

  /** The upper 31 bits of a random number choose the key; the lower bits choose the operation. */
  private static final int UNUSED_BITS = 33;

  /** Returns a function that maps a random number to an index from 0 to {@code bound - 1}. */
  LongToIntFunction chooser(int bound) {
    return switch (this) {
      case UNIFORM -> random -> (int) ((random >>> UNUSED_BITS) % bound);
      case ZIPFIAN -> zipfian(bound);
    };
  }

  /**
   * Samples by inverting the integral of the continuous density, in which rank r covers r − ½ to r
   * + ½. This needs no table, but gives rank 1 about 10% more than its exact share.
   */
  private static LongToIntFunction zipfian(int bound) {
    double exponent = 1 - SKEW;
    double lowest = Math.pow(0.5, exponent);
    double span = Math.pow(bound + 0.5, exponent) - lowest;
    return random -> {
      double share = (double) (random >>> UNUSED_BITS) / (1L << (Long.SIZE - UNUSED_BITS));
      long rank = Math.round(Math.pow(lowest + share * span, 1 / exponent));
      return (int) (rank * SCATTER_PRIME % bound);
    };
  }
}
