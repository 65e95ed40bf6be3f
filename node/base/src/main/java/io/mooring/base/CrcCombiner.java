package io.mooring.base;

/**
 * Computes the CRC of two concatenated byte sequences from their individual CRCs, like zlib's
 * {@code crc32_combine}. Thread-safe.
 *
 * <p>A CRC is the remainder of a polynomial division. Appending n bytes multiplies the preceding
 * data by x^(8n), called the <i>shift</i>, and adds the CRC of those bytes. Polynomials are stored
 * with the lowest power in the highest bit.
 */
public enum CrcCombiner {
  CRC32(0xedb88320),
  CRC32C(0x82f63b78);

  private static final int ONE = 1 << 31;
  private static final int X_TO_THE_8TH = ONE >>> Byte.SIZE;

  private final int polynomial;

  CrcCombiner(int polynomial) {
    this.polynomial = polynomial;
  }

  /**
   * Returns the shift for a sequence of this length. The shift is never 0. The computation is slow
   * enough that the result is worth caching.
   */
  public int shiftOf(int byteCount) {
    Check.that(byteCount >= 0, "negative length", byteCount);
    int shift = ONE;
    int square = X_TO_THE_8TH;
    for (int rest = byteCount; rest > 0; rest >>>= 1) {
      if ((rest & 1) != 0) {
        shift = multiply(shift, square);
      }
      square = multiply(square, square);
    }
    return shift;
  }

  /**
   * Returns the CRC of the first sequence followed by the second.
   *
   * @param secondShift the result of {@link #shiftOf} for the second sequence's length
   */
  public int combine(int firstCrc, int secondCrc, int secondShift) {
    return multiply(firstCrc, secondShift) ^ secondCrc;
  }

  private int multiply(int left, int right) {
    int product = 0;
    int term = right;
    for (int rest = left; rest != 0; rest <<= 1) {
      product ^= term & (rest >> 31); // a branch on the top bit would be unpredictable
      term = timesX(term);
    }
    return product;
  }

  private int timesX(int term) {
    boolean overflows = (term & 1) != 0;
    return (term >>> 1) ^ (overflows ? polynomial : 0);
  }
}
