package io.mooring.api.storage.tree;

import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * A node of the B+tree. A node may be modified only by the editor whose token is its {@code owner}.
 * Freezing an editor discards its token, so its nodes never change again.
 *
 * <p>Invariants: keys are in strictly ascending unsigned order; only an empty root has a count of
 * 0; all leaves are at the same depth; and if a node is at most a quarter full, its siblings are
 * too full to merge with it.
 *
 * <p>Each key is a separate array, so comparing it is likely to cause a CPU cache miss. A search
 * therefore compares the node's common prefix once, and then the next four bytes of each key,
 * called its <em>head</em>. It reads a key only if the heads are equal.
 */
abstract class TreeNode {

  /**
   * Maximum entries per node. A random put copies a leaf, which at 32 entries is under 500 bytes.
   */
  static final int MAX_ENTRIES = 32;

  /** A node with this many entries or fewer tries to merge with a sibling. */
  static final int MERGE_THRESHOLD = MAX_ENTRIES / 4;

  /**
   * Maximum entries after a merge. The spare capacity keeps the next put from splitting the merged
   * node.
   */
  static final int MAX_MERGED_ENTRIES = MAX_ENTRIES * 3 / 4;

  /** Bounds the memory of a node whose keys are very long. */
  private static final int MAX_PREFIX_BYTES = 256;

  final Object owner;
  final byte[][] keys = new byte[MAX_ENTRIES][];
  int count;

  /**
   * A common prefix of all compared keys, though not always the longest one. Shared between copies
   * of a node.
   */
  private byte[] prefix = TreeSearch.NO_BYTES;

  private final int[] heads = new int[MAX_ENTRIES];

  TreeNode(Object owner) {
    this.owner = owner;
  }

  /** Returns the number of entries in this subtree. */
  abstract long size();

  /**
   * Returns the index of the first key at or above {@code key}, or {@code count} if there is none.
   */
  final int lowerBound(byte[] key) {
    int found = find(key);
    return found >= 0 ? found : -found - 1;
  }

  /** Returns the index of a key, or {@code -(insertion point) - 1} if the key is absent. */
  final int find(byte[] key) {
    int low = firstComparedIndex();
    int high = count;
    int prefixOrder = comparePrefix(key);
    if (prefixOrder != 0) {
      return -(prefixOrder < 0 ? low : high) - 1;
    }
    int head = head(key);
    int at = lowerBoundOfHead(head, low, high);
    int order = at < count && heads[at] == head ? Arrays.compareUnsigned(keys[at], key) : 1;
    if (order < 0) {
      return findAmongEqualHeads(key, head, at + 1);
    }
    return order == 0 ? at : -at - 1;
  }

  private int findAmongEqualHeads(byte[] key, int head, int from) {
    int low = from;
    int high = count;
    while (low < high) {
      int mid = (low + high) >>> 1;
      int order = heads[mid] != head ? 1 : Arrays.compareUnsigned(keys[mid], key);
      if (order == 0) {
        return mid;
      } else if (order < 0) {
        low = mid + 1;
      } else {
        high = mid;
      }
    }
    return -low - 1;
  }

  /**
   * Returns the index of the first head at or above {@code head}. The search is branchless, because
   * the CPU would mispredict half of the branches that depend on the heads.
   */
  private int lowerBoundOfHead(int head, int from, int to) {
    int low = from;
    for (int size = to - from; size > 0; size >>>= 1) {
      int allOnesIfBelow = (int) (((long) heads[low + (size >>> 1)] - head) >> 63);
      low += (size + 1) >>> 1 & allOnesIfBelow;
    }
    return low;
  }

  private int firstComparedIndex() {
    return this instanceof Branch ? 1 : 0;
  }

  /**
   * Returns 0 if the key starts with the prefix. Otherwise, the sign says whether it sorts before
   * or after all keys with that prefix.
   */
  private int comparePrefix(byte[] key) {
    return Arrays.compareUnsigned(
        key, 0, Math.min(key.length, prefix.length), prefix, 0, prefix.length);
  }

  private int head(byte[] key) {
    return KeyHead.of(key, prefix.length);
  }

  /** Recomputes the prefix and heads. Must be called after modifying {@link #keys} directly. */
  final void reindex() {
    int first = firstComparedIndex();
    if (first < count) {
      int common = Arrays.mismatch(keys[first], keys[count - 1]);
      prefix =
          Arrays.copyOf(
              keys[first], Math.min(MAX_PREFIX_BYTES, common < 0 ? keys[first].length : common));
      for (int i = first; i < count; i++) {
        heads[i] = head(keys[i]);
      }
    }
  }

  /** Copies another node's keys into this new node. */
  final void copyKeys(TreeNode from) {
    count = from.count;
    prefix = from.prefix;
    System.arraycopy(from.keys, 0, keys, 0, count);
    System.arraycopy(from.heads, 0, heads, 0, count);
  }

  final void insertKey(int index, byte[] key) {
    System.arraycopy(keys, index, keys, index + 1, count - index);
    System.arraycopy(heads, index, heads, index + 1, count - index);
    keys[index] = key;
    count++;
    if (count > firstComparedIndex() + 1 && comparePrefix(key) == 0) {
      heads[index] = head(key);
    } else {
      reindex();
    }
  }

  final void moveKey(int from, int to) {
    keys[to] = keys[from];
    heads[to] = heads[from];
  }

  final void removeKey(int index) {
    count--;
    System.arraycopy(keys, index + 1, keys, index, count - index);
    System.arraycopy(heads, index + 1, heads, index, count - index);
    keys[count] = null;
  }

  /** A leaf: keys and their values. */
  static final class Leaf extends TreeNode {
    final Object[] values = new Object[MAX_ENTRIES];

    Leaf(Object owner) {
      super(owner);
    }

    @Override
    long size() {
      return count;
    }

    @SuppressWarnings("ReferenceEquality") // ownership tokens are compared by identity
    Leaf editableBy(Object token) {
      if (owner == token) {
        return this;
      }
      Leaf copy = new Leaf(token);
      copy.copyKeys(this);
      System.arraycopy(values, 0, copy.values, 0, count);
      return copy;
    }

    void insert(int index, byte[] key, Object value) {
      System.arraycopy(values, index, values, index + 1, count - index);
      values[index] = value;
      insertKey(index, key);
    }

    /** Removes the entries whose indexes are set in a bit mask. */
    void removeAll(long indexBits) {
      int kept = Math.min(count, Long.numberOfTrailingZeros(indexBits));
      for (int i = kept; i < count; i++) {
        if ((indexBits & 1L << i) == 0) {
          moveKey(i, kept);
          values[kept++] = values[i];
        }
      }
      Arrays.fill(keys, kept, count, null);
      Arrays.fill(values, kept, count, null);
      count = kept;
    }

    void append(Leaf from, int first, int end) {
      System.arraycopy(from.keys, first, keys, count, end - first);
      System.arraycopy(from.values, first, values, count, end - first);
      count += end - first;
      reindex();
    }

    void truncate(int newCount) {
      Arrays.fill(keys, newCount, count, null);
      Arrays.fill(values, newCount, count, null);
      count = newCount;
      reindex();
    }
  }

  /**
   * An inner node: children and their separators. {@code keys[i]} is at most the smallest key of
   * child i and above every key of child i-1. {@code keys[0]} is never compared.
   */
  static final class Branch extends TreeNode {
    final @Nullable TreeNode[] children = new TreeNode[MAX_ENTRIES];
    long size;

    Branch(Object owner) {
      super(owner);
    }

    @Override
    long size() {
      return size;
    }

    TreeNode child(int index) {
      TreeNode child = children[index];
      assert child != null;
      return child;
    }

    /** Returns the index of the child whose range contains a key. */
    int childFor(byte[] key) {
      int found = find(key);
      return found >= 0 ? found : -found - 2;
    }

    @SuppressWarnings("ReferenceEquality") // ownership tokens are compared by identity
    Branch editableBy(Object token) {
      if (owner == token) {
        return this;
      }
      Branch copy = new Branch(token);
      copy.copyKeys(this);
      System.arraycopy(children, 0, copy.children, 0, count);
      copy.size = size;
      return copy;
    }

    /** Inserts a child whose entries are already included in {@link #size}. */
    void insert(int index, byte[] separator, TreeNode child) {

      System.arraycopy(children, index, children, index + 1, count - index);
      children[index] = child;
      insertKey(index, separator);
    }

    /** Removes a child whose entries have been moved to a sibling. */
    void remove(int index) {

      System.arraycopy(children, index + 1, children, index, count - index - 1);
      removeKey(index);
      children[count] = null;
    }

    /**
     * Appends children from another branch, using {@code separator} for the first one, and adds
     * their sizes to this branch's size.
     */
    void append(Branch from, int first, int end, byte[] separator) {
      if (first == end) {
        return;
      }
      System.arraycopy(from.keys, first, keys, count, end - first);
      System.arraycopy(from.children, first, children, count, end - first);
      keys[count] = separator;
      count += end - first;
      reindex();
      for (int i = first; i < end; i++) {
        size += from.child(i).size();
      }
    }

    void truncate(int newCount) {
      for (int i = newCount; i < count; i++) {
        size -= child(i).size();
        keys[i] = null;
        children[i] = null;
      }
      count = newCount;
      reindex();
    }
  }
}
