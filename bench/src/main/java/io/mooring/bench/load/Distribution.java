package io.mooring.bench.load;

import java.util.function.LongToIntFunction;

/** How often each key is chosen. */
public enum Distribution {
  /** All keys are equally likely. */
  UNIFORM,
  /** A few keys get most requests, by Zipf's law. They are scattered over the store. */
  ZIPFIAN;

  /** The key of rank r is chosen in proportion to 1 / r^SKEW. The value is that of YCSB. */
  private static final double SKEW = 0.99;

  /** A prime above every bound, so that multiplying by it permutes the numbers below the bound. */
  private static final long SCATTER = 2_654_435_761L;

  /** Only the upper 31 bits of a random number choose the key; the lower ones, the operation. */
  private static final int UNUSED_BITS = 33;

  /** Returns a function from random numbers to the numbers from 0 to below the bound. */
  LongToIntFunction chooser(int bound) {
    return switch (this) {
      case UNIFORM -> random -> (int) ((random >>> UNUSED_BITS) % bound);
      case ZIPFIAN -> zipfian(bound);
    };
  }

  /**
   * Inverts the integral of the density, in which rank r has the interval from r − ½ to r + ½. That
   * needs no table, and gives the first rank a tenth more than its share.
   */
  private static LongToIntFunction zipfian(int bound) {
    double exponent = 1 - SKEW;
    double lowest = Math.pow(0.5, exponent);
    double span = Math.pow(bound + 0.5, exponent) - lowest;
    return random -> {
      double share = (double) (random >>> UNUSED_BITS) / (1L << (Long.SIZE - UNUSED_BITS));
      long rank = Math.round(Math.pow(lowest + share * span, 1 / exponent));
      return (int) (rank * SCATTER % bound);
    };
  }
}
