package io.mooring.bench.load;

import java.util.Locale;

/** The order in which the keys of a {@link KeySpace} are loaded. */
public enum LoadOrder {
  /** Each key lands anywhere among the earlier ones, like names with a random component. */
  SCATTERED,
  /** Each key sorts after all earlier ones, which is the cheapest order for any store. */
  SORTED;

  /**
   * Returns the index of the key to load at a position. The positions below {@code count} yield
   * each key exactly once.
   */
  int key(int position, int count) {
    if (this == SORTED) {
      return position;
    }
    int bits = Integer.SIZE - Integer.numberOfLeadingZeros(count);
    int key = position;
    do {
      key = shuffle(key, bits);
    } while (key >= count);
    return key;
  }

  /**
   * Maps a {@code bits}-bit number to another one. The mapping is a permutation, because every step
   * is invertible.
   */
  private static int shuffle(int number, int bits) {
    int mask = (1 << bits) - 1;
    int mixed = number;
    for (int round = 0; round < 3; round++) {
      mixed = (mixed * 0x9e3779b1 + 0x7f4a7c15) & mask;
      mixed ^= mixed >>> ((bits + 1) / 2);
    }
    return mixed;
  }

  @Override
  public String toString() {
    return name().toLowerCase(Locale.ROOT);
  }
}
