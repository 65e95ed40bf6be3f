package io.mooring.api.storage.ordered;

import java.util.Arrays;

/**
 * The links from a change to the earlier changes of its key.
 *
 * <p>In addition to its predecessor, a change links to the roots of a skew-binary list of its
 * ancestors (Myers, "An applicative random-access stack", 1983). The list consists of trees of
 * 2^level - 1 changes, nearest first and in order of increasing level. If the two trees nearest to
 * a new change have the same height, the change becomes the root of both. Otherwise it starts a new
 * tree:
 *
 * <pre>
 *   change     1   2   3   4   5   6   7   8
 *   own level  1   1   2   1   1   2   3   1
 *   ancestors  -   1   -   3   4,3 3   -   7
 * </pre>
 *
 * <p>A key with n changes therefore needs at most log2(n) ancestor links per change, and finding
 * the newest change at or below a revision takes O(log n) lookups without a separate index.
 * Ancestors at or below the compact revision are dropped, because no read goes further back.
 */
final class Links {

  static final Links NONE = new Links(0, 0, 0, 1, new long[0]);

  private static final int LEVEL_BITS = 8;
  private static final int LEVEL_MASK = (1 << LEVEL_BITS) - 1;

  /** Revision of the key's previous change, or 0 if there is none. */
  final long previousMain;

  final int previousSub;

  /** Key and payload bytes of the previous version, or 0 if there is none or it is a tombstone. */
  final int previousBytes;

  /** Level of the tree rooted at this change. */
  final int level;

  /**
   * Two elements per ancestor, nearest first: its main revision, then its sub revision and level
   * packed into one number.
   */
  final long[] ancestors;

  Links(long previousMain, int previousSub, int previousBytes, int level, long[] ancestors) {
    this.previousMain = previousMain;
    this.previousSub = previousSub;
    this.previousBytes = previousBytes;
    this.level = level;
    this.ancestors = ancestors;
  }

  /** Returns the links for the change that follows {@code previous}. */
  static Links after(Row previous, long compactRevision) {
    Links before = previous.links();
    int previousBytes = previous.tombstone() ? 0 : previous.logicalBytes();
    int count = before.ancestors.length / 2;
    int level = 1;
    long[] ancestors;
    if (count > 0 && levelOf(before.ancestors[1]) == before.level) {
      level = before.level + 1;
      ancestors = Arrays.copyOfRange(before.ancestors, 2, before.ancestors.length);
    } else {
      ancestors = new long[before.ancestors.length + 2];
      ancestors[0] = previous.main;
      ancestors[1] = pack(previous.sub, before.level);
      System.arraycopy(before.ancestors, 0, ancestors, 2, before.ancestors.length);
    }
    int kept = ancestors.length;
    while (kept > 0 && ancestors[kept - 2] <= compactRevision) {
      kept -= 2;
    }
    long[] trimmed = kept == ancestors.length ? ancestors : Arrays.copyOf(ancestors, kept);
    return new Links(previous.main, previous.sub, previousBytes, level, trimmed);
  }

  static long pack(int sub, int level) {
    return (long) sub << LEVEL_BITS | level;
  }

  static int subOf(long packed) {
    return (int) (packed >>> LEVEL_BITS);
  }

  static int levelOf(long packed) {
    return (int) packed & LEVEL_MASK;
  }
}
