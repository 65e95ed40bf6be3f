package io.mooring.backup;

import io.mooring.base.Check;

/**
 * Computes the CRC-32C of a long text from the CRCs and lengths of its parts. Therefore the parts
 * can be read in any order, and only their CRCs have to be sorted.
 *
 * <p>A CRC is the remainder of a polynomial. Appending n bytes multiplies what stands before them
 * by x^(8n), and adds the CRC of the n bytes.
 */
final class Crc32cChain {

  /** The polynomial of CRC-32C with its lowest power at the highest bit. */
  private static final int POLYNOMIAL = 0x82f63b78;

  /** The polynomial 1. */
  private static final int ONE = 1 << 31;

  /** x^8. */
  private static final int ONE_BYTE = 1 << 23;

  /** x^(8n) for small n, which nearly all entries are; 0 if not computed yet. */
  private final int[] shifts = new int[4096];

  private int value;

  /** Appends a part. */
  void append(int crc, int byteCount) {
    value = multiply(value, shift(byteCount)) ^ crc;
  }

  /** Returns the CRC of all parts so far. */
  int value() {
    return value;
  }

  private int shift(int byteCount) {
    Check.that(byteCount >= 0, "a negative length", byteCount);
    if (byteCount >= shifts.length) {
      return power(byteCount);
    }
    if (shifts[byteCount] == 0) {
      shifts[byteCount] = power(byteCount);
    }
    return shifts[byteCount];
  }

  private static int power(int byteCount) {
    int result = ONE;
    int square = ONE_BYTE;
    for (int rest = byteCount; rest > 0; rest >>>= 1) {
      if ((rest & 1) != 0) {
        result = multiply(result, square);
      }
      square = multiply(square, square);
    }
    return result;
  }

  private static int multiply(int left, int right) {
    int product = 0;
    int shifted = right;
    for (int rest = left; rest != 0; rest <<= 1) {
      if (rest < 0) {
        product ^= shifted;
      }
      shifted = shifted >>> 1 ^ ((shifted & 1) == 0 ? 0 : POLYNOMIAL);
    }
    return product;
  }
}
