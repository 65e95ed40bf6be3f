package io.mooring.backup;

import static io.mooring.base.CrcCombiner.CRC32C;

/**
 * Computes the CRC-32C of a long byte sequence from the CRCs and lengths of its parts. This allows
 * the parts to be read in any order, with only their CRCs needing to be sorted.
 */
final class Crc32cChain {

  /**
   * Cached shifts, indexed by part length, or 0 if not yet computed. Nearly all entries are short
   * enough for this cache.
   */
  private final int[] shifts = new int[4096];

  private int value;

  void append(int crc, int byteCount) {
    value = CRC32C.combine(value, crc, shiftOf(byteCount));
  }

  /** Returns the CRC of all parts appended so far. */
  int value() {
    return value;
  }

  private int shiftOf(int byteCount) {
    if (byteCount >= shifts.length) {
      return CRC32C.shiftOf(byteCount);
    }
    if (shifts[byteCount] == 0) {
      shifts[byteCount] = CRC32C.shiftOf(byteCount);
    }
    return shifts[byteCount];
  }
}
