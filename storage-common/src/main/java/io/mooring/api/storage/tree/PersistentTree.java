package io.mooring.api.storage.tree;

import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * An immutable map from byte arrays to values, sorted in unsigned byte order and implemented as a
 * copy-on-write B+tree. A change creates a new tree that shares all but one path of nodes with the
 * old tree. Use {@link #edit()} to apply many changes while copying each node at most once.
 *
 * <p>Any thread may read a tree, even without safe publication, because all of its state is reached
 * through final fields. Key arrays must not be modified after they are passed in, and are returned
 * without copying. Values are never null.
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

  /** Returns the empty tree. */
  @SuppressWarnings("unchecked") // the empty tree contains no values
  public static <V> PersistentTree<V> empty() {
    return (PersistentTree<V>) EMPTY;
  }

  @Override
  public long size() {
    return root.size();
  }

  public boolean isEmpty() {
    return root.count == 0;
  }

  @Override
  public @Nullable V get(byte[] key) {
    return TreeSearch.get(root, key);
  }

  /** Returns the number of keys less than the given key, in O(log n). */
  public long rank(byte[] key) {
    return TreeSearch.rank(root, key);
  }

  /**
   * Returns the value of the key with the given {@link #rank}, in O(log n).
   *
   * @throws IndexOutOfBoundsException if the rank is negative or not less than the size
   */
  public V valueAt(long rank) {
    return TreeSearch.valueAt(root, Objects.checkIndex(rank, size()));
  }

  @Override
  public long count(byte[] from, byte @Nullable [] to) {
    return TreeSearch.count(root, from, to);
  }

  /** Returns a cursor positioned before the first entry. */
  public TreeCursor<V> cursor() {
    return cursor(TreeSearch.NO_BYTES, null);
  }

  @Override
  public TreeCursor<V> cursor(byte[] from, byte @Nullable [] to) {
    return new TreeCursor<>(root, height, from, to);
  }

  /** Returns a tree with one entry added or replaced. */
  public PersistentTree<V> put(byte[] key, V value) {
    TreeEditor<V> editor = edit();
    editor.put(key, value);
    return editor.freeze();
  }

  /** Returns a tree without the given key, or this tree if the key is absent. */
  public PersistentTree<V> remove(byte[] key) {
    TreeEditor<V> editor = edit();
    return editor.remove(key) == null ? this : editor.freeze();
  }

  /** Returns an editor initialized with this tree's contents. The editor is not thread-safe. */
  public TreeEditor<V> edit() {
    return new TreeEditor<>(root, height);
  }
}
