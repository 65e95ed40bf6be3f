package io.mooring.api.storage.tree;

import java.util.Arrays;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * An immutable ordered map from byte arrays, in unsigned order, to values: a copy-on-write B+tree.
 * A change creates a new tree that shares all but one path of nodes with the old tree. {@link
 * #edit()} applies many changes and copies each node at most once.
 *
 * <p>Any thread may read any tree, however it got the reference, because everything is reached
 * through final fields. Key arrays must not change after they are handed over, and the tree returns
 * them without copying. Values are never null.
 */
public final class PersistentTree<V> implements TreeReader<V> {

  private static final PersistentTree<Object> EMPTY =
      new PersistentTree<>(new TreeNode.Leaf(new Object()), 1);

  private final TreeNode root;
  private final int height;

  PersistentTree(TreeNode root, int height) {
    this.root = root;
    this.height = height;
  }

  /** The tree without entries. */
  @SuppressWarnings("unchecked") // it holds no value of any type
  public static <V> PersistentTree<V> empty() {
    return (PersistentTree<V>) EMPTY;
  }

  @Override
  public long size() {
    return root.size();
  }

  /** Whether the tree has no entries. */
  public boolean isEmpty() {
    return root.count == 0;
  }

  @Override
  public @Nullable V get(byte[] key) {
    return Search.get(root, key);
  }

  /** The number of keys below a key, in O(log n). */
  public long rank(byte[] key) {
    return Search.rank(root, key);
  }

  /**
   * The value of the key with a {@link #rank}, in O(log n).
   *
   * @throws IndexOutOfBoundsException unless the rank is at least 0 and below the size
   */
  public V valueAt(long rank) {
    return Search.valueAt(root, Objects.checkIndex(rank, size()));
  }

  @Override
  public long count(byte[] from, byte @Nullable [] to) {
    return Search.count(root, from, to);
  }

  /** A cursor that stands before the first entry. */
  public TreeCursor<V> cursor() {
    return cursor(Search.NO_BYTES, null);
  }

  @Override
  public TreeCursor<V> cursor(byte[] from, byte @Nullable [] to) {
    return new TreeCursor<>(root, height, from, to);
  }

  /** A tree with one entry added or replaced. */
  public PersistentTree<V> put(byte[] key, V value) {
    TreeEditor<V> editor = edit();
    editor.put(key, value);
    return editor.freeze();
  }

  /** A tree without a key; this tree when it does not contain the key. */
  public PersistentTree<V> remove(byte[] key) {
    TreeEditor<V> editor = edit();
    return editor.remove(key) == null ? this : editor.freeze();
  }

  /** An editor that starts with the content of this tree. For one thread. */
  public TreeEditor<V> edit() {
    return new TreeEditor<>(root, height);
  }

  /**
   * Checks the invariants of all nodes, for tests.
   *
   * @param leafCount receives the number of leaves at index 0
   * @return the number of entries
   */
  long validate(int[] leafCount) {
    long entries = validate(root, 1, null, null, leafCount);
    if (entries != size()) {
      throw new IllegalStateException("size " + size() + " but entries " + entries);
    }
    return entries;
  }

  private long validate(
      TreeNode node, int depth, byte @Nullable [] low, byte @Nullable [] high, int[] leafCount) {
    boolean leaf = node instanceof TreeNode.Leaf;
    if (leaf != (depth == height) || (node.count == 0 && node != root)) {
      throw new IllegalStateException("depth " + depth + " of " + height + ", " + node.count);
    }
    for (int i = leaf ? 0 : 1; i < node.count; i++) {
      byte[] lower = i == 0 || (!leaf && i == 1) ? low : node.keys[i - 1];
      boolean ascending =
          lower == null || Arrays.compareUnsigned(lower, node.keys[i]) < (i == 0 ? 1 : 0);
      if (!ascending || (high != null && Arrays.compareUnsigned(node.keys[i], high) >= 0)) {
        throw new IllegalStateException("order broken at " + i + " of " + node.count);
      }
    }
    if (leaf) {
      leafCount[0]++;
      return node.count;
    }
    TreeNode.Branch branch = (TreeNode.Branch) node;
    long entries = 0;
    for (int i = 0; i < branch.count; i++) {
      byte[] childLow = i == 0 ? low : branch.keys[i];
      byte[] childHigh = i + 1 < branch.count ? branch.keys[i + 1] : high;
      entries += validate(branch.child(i), depth + 1, childLow, childHigh, leafCount);
    }
    if (entries != branch.size) {
      throw new IllegalStateException("branch size " + branch.size + ", below " + entries);
    }
    return entries;
  }
}
