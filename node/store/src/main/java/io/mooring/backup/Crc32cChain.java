package io.mooring.backup;

import static io.mooring.base.CrcCombiner.CRC32C;

/**
 * Computes the CRC-32C of a long text from the CRCs and lengths of its parts. Therefore the parts
 * can be read in any order, and only their CRCs have to be sorted.
 */
final class Crc32cChain {

  /** The shifts of short parts, which nearly all entries are; 0 if not computed yet. */
  private final int[] shifts = new int[4096];

  private int value;

  /** Appends a part. */
  void append(int crc, int byteCount) {
    value = CRC32C.combine(value, crc, shiftOf(byteCount));
  }

  /** Returns the CRC of all parts so far. */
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
