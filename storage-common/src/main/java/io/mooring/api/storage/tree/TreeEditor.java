package io.mooring.api.storage.tree;

import io.mooring.api.storage.tree.TreeNode.Branch;
import io.mooring.api.storage.tree.TreeNode.Leaf;
import java.util.Arrays;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A mutable version of a tree, for use by a single thread. The editor modifies its own nodes in
 * place, so a batch copies each node only once, however many changes it makes. {@link #freeze()}
 * returns the current contents as an immutable tree. Editing may continue afterward, and then
 * copies nodes again.
 */
public final class TreeEditor<V> implements TreeReader<V> {

  private TreeNode root;
  private int height;

  /** Marks the nodes that this editor may change in place; replaced by {@link #freeze()}. */
  private Object token = new Object();

  // Additional results of the recursive methods, besides the node that they return.
  private @Nullable V previous;
  private @Nullable TreeNode splitRight;
  private byte[] splitKey = TreeSearch.NO_BYTES;

  TreeEditor(TreeNode root, int height) {
    this.root = root;
    this.height = height;
  }

  @Override
  public long size() {
    return root.size();
  }

  @Override
  public @Nullable V get(byte[] key) {
    return TreeSearch.get(root, key);
  }

  @Override
  public long count(byte[] from, byte @Nullable [] to) {
    return TreeSearch.count(root, from, to);
  }

  @Override
  public TreeCursor<V> cursor(byte[] from, byte @Nullable [] to) {
    return new TreeCursor<>(root, height, from, to);
  }

  /**
   * Adds an entry or replaces its value.
   *
   * @param key must not be modified afterward; retained only if the key is new
   * @return the previous value, or null if the key is new
   */
  public @Nullable V put(byte[] key, V value) {
    previous = null;
    root = put(root, key, value);
    TreeNode right = splitRight;
    if (right != null) {
      Branch newRoot = new Branch(token);
      newRoot.size = root.size() + right.size();
      newRoot.insert(0, root.keys[0], root);
      newRoot.insert(1, splitKey, right);
      splitRight = null;
      root = newRoot;
      height++;
    }
    return takePrevious();
  }

  /**
   * Removes an entry.
   *
   * @return the removed value, or null when the key did not exist
   */
  public @Nullable V remove(byte[] key) {
    V removed = get(key);
    if (removed == null) {
      return null;
    }
    removeFromLeafOf(key, leaf -> leaf.removeAll(1L << leaf.find(key)));
    return removed;
  }

  /**
   * Removes the entries that still have the given values, compared by identity. The values may be
   * in any order. If they are sorted by key, the removal takes one tree descent per leaf instead of
   * one per value.
   *
   * @param keyOf returns the key under which a value was put
   */
  public void removeValues(List<V> values, Function<V, byte[]> keyOf) {
    ValueRemover<V> remover = new ValueRemover<>(values, keyOf);
    while (remover.next < values.size()) {
      removeFromLeafOf(keyOf.apply(values.get(remover.next)), remover);
    }
  }

  /** Returns the current contents as an immutable tree. */
  public PersistentTree<V> freeze() {
    token = new Object();
    return new PersistentTree<>(root, height);
  }

  private @Nullable V takePrevious() {
    V taken = previous;
    previous = null;
    return taken;
  }

  private TreeNode put(TreeNode node, byte[] key, V value) {
    if (node instanceof Leaf leaf) {
      return putIntoLeaf(leaf.editableBy(token), key, value);
    }
    Branch branch = ((Branch) node).editableBy(token);
    int at = branch.childFor(key);
    branch.children[at] = put(branch.child(at), key, value);
    if (previous == null) {
      branch.size++;
    }
    TreeNode right = splitRight;
    if (right != null) {
      splitRight = null;
      insertChild(branch, at + 1, splitKey, right);
    }
    return branch;
  }

  private TreeNode putIntoLeaf(Leaf leaf, byte[] key, V value) {
    int found = leaf.find(key);
    if (found >= 0) {
      previous = TreeSearch.value(leaf, found);
      leaf.values[found] = value;
      return leaf;
    }
    int at = -found - 1;
    if (leaf.count < TreeNode.MAX_ENTRIES) {
      leaf.insert(at, key, value);
      return leaf;
    }
    Leaf right = new Leaf(token);
    int middle = splitPoint(at);
    right.append(leaf, middle, leaf.count);
    leaf.truncate(middle);
    if (at <= middle && middle < TreeNode.MAX_ENTRIES) {
      leaf.insert(at, key, value);
    } else {
      right.insert(at - middle, key, value);
    }
    splitRight = right;
    splitKey = right.keys[0];
    return leaf;
  }

  private void insertChild(Branch branch, int at, byte[] separator, TreeNode child) {
    if (branch.count < TreeNode.MAX_ENTRIES) {
      branch.insert(at, separator, child);
      return;
    }
    // branch.size already includes the new child's entries, which until now belonged to its left
    // sibling.
    Branch right = new Branch(token);
    int middle = splitPoint(at);
    long total = branch.size;
    if (middle < branch.count) {
      right.append(branch, middle, branch.count, branch.keys[middle]);
    }
    branch.truncate(middle);
    if (at <= middle && middle < TreeNode.MAX_ENTRIES) {
      branch.insert(at, separator, child);
      branch.size = total - right.size;
    } else {
      right.insert(at - middle, separator, child);
      right.size += child.size();
      branch.size = total - right.size;
    }
    splitRight = right;
    splitKey = right.keys[0];
  }

  /**
   * Splits in the middle unless the insert is at the end, so that sequential inserts produce full
   * nodes.
   */
  private static int splitPoint(int insertAt) {
    return insertAt == TreeNode.MAX_ENTRIES ? TreeNode.MAX_ENTRIES : TreeNode.MAX_ENTRIES / 2;
  }

  /**
   * Applies {@code remover} to the leaf whose range contains a key, and then rebalances the tree.
   */
  private void removeFromLeafOf(byte[] key, Consumer<Leaf> remover) {
    root = remove(root, key, remover);
    while (root instanceof Branch branch && branch.count == 1) {
      root = branch.child(0);
      height--;
    }
  }

  private TreeNode remove(TreeNode node, byte[] key, Consumer<Leaf> remover) {
    if (node instanceof Leaf shared) {
      Leaf leaf = shared.editableBy(token);
      remover.accept(leaf);
      return leaf;
    }
    Branch branch = ((Branch) node).editableBy(token);
    int at = branch.childFor(key);
    long sizeBefore = branch.child(at).size();
    TreeNode child = remove(branch.child(at), key, remover);
    branch.children[at] = child;
    branch.size -= sizeBefore - child.size();
    if (child.count <= TreeNode.MERGE_THRESHOLD) {
      mergeWithSibling(branch, at);
    }
    return branch;
  }

  private void mergeWithSibling(Branch branch, int at) {
    int count = branch.child(at).count;
    if (at > 0 && mergeable(branch.child(at - 1).count, count)) {
      merge(branch, at - 1);
    } else if (at + 1 < branch.count && mergeable(count, branch.child(at + 1).count)) {
      merge(branch, at);
    } else if (count == 0) {
      // This was the only child, so the branch is now empty too, and its parent will remove it.
      branch.remove(at);
    }
  }

  /** An empty node is always merged, no matter how full its sibling is. */
  private static boolean mergeable(int left, int right) {
    return left + right <= TreeNode.MAX_MERGED_ENTRIES || left == 0 || right == 0;
  }

  /** Moves the content of child {@code at + 1} into child {@code at}. */
  private void merge(Branch parent, int at) {
    TreeNode left = parent.child(at);
    TreeNode right = parent.child(at + 1);
    if (left instanceof Leaf leftLeaf) {
      Leaf merged = leftLeaf.editableBy(token);
      merged.append((Leaf) right, 0, right.count);
      parent.children[at] = merged;
    } else {
      Branch merged = ((Branch) left).editableBy(token);
      merged.append((Branch) right, 0, right.count, parent.keys[at + 1]);
      parent.children[at] = merged;
    }
    parent.remove(at + 1);
  }

  /**
   * Removes the list's next value from a leaf, along with any subsequent values that are in the
   * same leaf.
   */
  private static final class ValueRemover<V> implements Consumer<Leaf> {

    private final List<V> values;
    private final Function<V, byte[]> keyOf;
    private int next;

    ValueRemover(List<V> values, Function<V, byte[]> keyOf) {
      this.values = values;
      this.keyOf = keyOf;
    }

    @Override
    @SuppressWarnings("ReferenceEquality") // identity comparison is intended
    public void accept(Leaf leaf) {
      int first = leaf.find(keyOf.apply(values.get(next)));
      if (first < 0) {
        next++;
        return;
      }
      long removedBits = 0;
      for (int at = first; at < leaf.count && next < values.size(); at++) {
        V value = values.get(next);
        if (leaf.values[at] == value) {
          removedBits |= 1L << at;
          next++;
          continue;
        }
        int order = Arrays.compareUnsigned(leaf.keys[at], keyOf.apply(value));
        if (order > 0) {
          break; // absent or out of order: leave it to the next descent
        } else if (order == 0) {
          next++; // the key has a different value now
        }
      }
      leaf.removeAll(removedBits);
    }
  }
}
