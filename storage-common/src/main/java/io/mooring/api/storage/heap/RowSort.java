package io.mooring.api.storage.heap;

import io.mooring.api.storage.tree.KeyHead;
import java.util.Arrays;

/**
 * Sorts rows by key. Startup sorts up to 100,000 rows before the JIT compiler has optimized any
 * code. The keys are scattered in memory, so comparing them directly would take a fifth of the
 * startup time.
 *
 * <p>Instead, each row is encoded as a {@code long}: the four key bytes that follow the common
 * prefix, then the row's index. These numbers are sorted, and rows that share the same four bytes
 * are sorted recursively by the bytes that follow.
 *
 * <pre>
 *   pods/web-2   pods/db-1   pods/web-1        the common prefix is "pods/"
 *   "web-" 0     "db-1" 1    "web-" 2          db-1 is in place; the others continue with "2", "1"
 * </pre>
 */
public final class RowSort {

  /** Fewer rows than this are sorted by comparing their keys directly. */
  private static final int MIN_RADIX_ROWS = 8;

  /**
   * Limits the recursion depth for keys whose differences are spread thinly over their whole
   * length.
   */
  private static final int MAX_ROUNDS = 32;

  private final HeapRow[] rows;
  private final long[] sortKeys;

  private RowSort(HeapRow[] rows) {
    this.rows = rows;
    sortKeys = new long[rows.length];
  }

  /** Sorts rows by key in unsigned byte order. The sort is stable. */
  public static void byKey(HeapRow[] rows) {
    new RowSort(rows).sort(0, rows.length, MAX_ROUNDS);
  }

  private void sort(int from, int to, int roundsLeft) {
    if (to - from < MIN_RADIX_ROWS || roundsLeft == 0) {
      sortByComparing(from, to);
      return;
    }
    int offset = commonPrefixLength(from, to);
    for (int i = from; i < to; i++) {
      sortKeys[i] = (long) KeyHead.of(rows[i].key, offset) << Integer.SIZE | (i - from);
    }
    Arrays.sort(sortKeys, from, to);
    if (sameHead(from, to - 1)) {
      sortByComparing(from, to); // the keys are equal, or differ only in trailing zeros
      return;
    }
    HeapRow[] before = Arrays.copyOfRange(rows, from, to);
    for (int i = from; i < to; i++) {
      rows[i] = before[(int) sortKeys[i]];
    }
    for (int first = from, end; first < to; first = end) {
      end = first + 1;
      while (end < to && sameHead(first, end)) {
        end++;
      }
      sort(first, end, roundsLeft - 1);
    }
  }

  private void sortByComparing(int from, int to) {
    if (to - from > 1) {
      Arrays.sort(rows, from, to, (left, right) -> Arrays.compareUnsigned(left.key, right.key));
    }
  }

  private boolean sameHead(int left, int right) {
    return sortKeys[left] >> Integer.SIZE == sortKeys[right] >> Integer.SIZE;
  }

  private int commonPrefixLength(int from, int to) {
    byte[] first = rows[from].key;
    int length = first.length;
    for (int i = from + 1; i < to; i++) {
      byte[] key = rows[i].key;
      int differs = Arrays.mismatch(first, 0, length, key, 0, Math.min(length, key.length));
      length = differs < 0 ? length : differs;
    }
    return length;
  }
}
