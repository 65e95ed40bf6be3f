package io.mooring.api.storage.tree;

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

  final TreeNode root;
  final int height;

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
}
