package io.mooring.api.storage.tree;

import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * A node of the B+tree. Only the editor whose token the node carries may change it. Freezing an
 * editor discards its token, so its nodes never change again.
 *
 * <p>Invariants: keys ascend strictly in unsigned order; only an empty root has count 0; all leaves
 * have the same depth; a node that is at most a quarter full has neighbours that are too full to
 * merge with.
 */
abstract class TreeNode {

  /**
   * Entries of a full node. With 64, a million keys need four levels, and copying a node copies
   * less than 600 bytes.
   */
  static final int MAX = 64;

  /** With this many entries or fewer, a node tries to merge with a neighbour. */
  static final int SPARSE = MAX / 4;

  /**
   * The largest count after a merge. The free space keeps the next put from splitting the merged
   * node.
   */
  static final int MERGED_MAX = MAX * 3 / 4;

  final Object owner;
  final byte[][] keys = new byte[MAX][];
  int count;

  TreeNode(Object owner) {
    this.owner = owner;
  }

  /** Number of entries in this node and below. */
  abstract long size();

  /** Index of the first key at or above {@code key}; {@code count} when all keys are below it. */
  final int lowerBound(byte[] key) {
    int low = 0;
    int high = count;
    while (low < high) {
      int mid = (low + high) >>> 1;
      if (Arrays.compareUnsigned(keys[mid], key) < 0) {
        low = mid + 1;
      } else {
        high = mid;
      }
    }
    return low;
  }

  /** Opens a gap at {@code index} for one more key. */
  final void openGap(int index) {
    System.arraycopy(keys, index, keys, index + 1, count - index);
  }

  /** A leaf: keys and their values. */
  static final class Leaf extends TreeNode {
    final Object[] values = new Object[MAX];

    Leaf(Object owner) {
      super(owner);
    }

    @Override
    long size() {
      return count;
    }

    /** Index of a key, or {@code -(insertion point) - 1} when the key is not here. */
    int find(byte[] key) {
      int at = lowerBound(key);
      return at < count && Arrays.equals(keys[at], key) ? at : -at - 1;
    }

    Leaf ownedBy(Object editor) {
      if (owner == editor) {
        return this;
      }
      Leaf copy = new Leaf(editor);
      copy.append(this, 0, count);
      return copy;
    }

    void insert(int index, byte[] key, Object value) {
      openGap(index);
      System.arraycopy(values, index, values, index + 1, count - index);
      keys[index] = key;
      values[index] = value;
      count++;
    }

    /** Removes an entry. */
    void remove(int index) {
      System.arraycopy(keys, index + 1, keys, index, count - index - 1);
      System.arraycopy(values, index + 1, values, index, count - index - 1);
      truncate(count - 1);
    }

    void append(Leaf from, int first, int end) {
      System.arraycopy(from.keys, first, keys, count, end - first);
      System.arraycopy(from.values, first, values, count, end - first);
      count += end - first;
    }

    void truncate(int newCount) {
      Arrays.fill(keys, newCount, count, null);
      Arrays.fill(values, newCount, count, null);
      count = newCount;
    }
  }

  /**
   * An inner node: children and their separators. {@code keys[i]} is at most the smallest key of
   * child i and above every key of child i-1. {@code keys[0]} is never compared.
   */
  static final class Branch extends TreeNode {
    final @Nullable TreeNode[] children = new TreeNode[MAX];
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

    /** Index of the child whose range contains a key. */
    int childFor(byte[] key) {
      int low = 1;
      int high = count;
      while (low < high) {
        int mid = (low + high) >>> 1;
        if (Arrays.compareUnsigned(keys[mid], key) <= 0) {
          low = mid + 1;
        } else {
          high = mid;
        }
      }
      return low - 1;
    }

    Branch ownedBy(Object editor) {
      if (owner == editor) {
        return this;
      }
      Branch copy = new Branch(editor);
      System.arraycopy(keys, 0, copy.keys, 0, count);
      System.arraycopy(children, 0, copy.children, 0, count);
      copy.count = count;
      copy.size = size;
      return copy;
    }

    /** Adds a child whose entries are already part of {@link #size}. */
    void insert(int index, byte[] separator, TreeNode child) {
      openGap(index);
      System.arraycopy(children, index, children, index + 1, count - index);
      keys[index] = separator;
      children[index] = child;
      count++;
    }

    /** Removes a child whose entries were moved to a neighbour. */
    void remove(int index) {
      System.arraycopy(keys, index + 1, keys, index, count - index - 1);
      System.arraycopy(children, index + 1, children, index, count - index - 1);
      count--;
      keys[count] = null;
      children[count] = null;
    }

    /** Appends children of another branch and adds their sizes. */
    void append(Branch from, int first, int end) {
      System.arraycopy(from.keys, first, keys, count, end - first);
      System.arraycopy(from.children, first, children, count, end - first);
      count += end - first;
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
    }
  }
}
