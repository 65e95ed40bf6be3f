package io.mooring.bench.load;

import java.util.Locale;

/** The order in which the keys of a {@link KeySpace} are loaded. */
public enum LoadOrder {
  /** Each key falls anywhere between the earlier ones, as names with random parts do. */
  SCATTERED,
  /** Each key is above all earlier ones, which is the cheapest order for any store. */
  SORTED;

  /** Returns the key at a position; the positions below {@code count} give each key once. */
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

  /** A permutation of the numbers with so many bits: each of the steps can be undone. */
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
