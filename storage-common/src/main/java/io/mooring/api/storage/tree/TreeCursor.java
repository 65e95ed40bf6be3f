package io.mooring.api.storage.tree;

import io.mooring.api.storage.tree.TreeNode.Branch;
import io.mooring.api.storage.tree.TreeNode.Leaf;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * A forward cursor over a range of a tree. Not thread-safe. A cursor over a frozen tree stays valid
 * forever, while a cursor over an editor is valid only until the next edit.
 */
public final class TreeCursor<V> {

  private final byte @Nullable [] to;
  private final @Nullable Branch[] path;
  private final int[] pathIndex;
  private Leaf leaf;
  private int index;

  /** The end of the range within {@link #leaf}, which saves {@link #next} from comparing keys. */
  private int end;

  TreeCursor(TreeNode root, int height, byte[] from, byte @Nullable [] to) {
    this.to = to;
    path = new Branch[height - 1];
    pathIndex = new int[height - 1];
    TreeNode node = root;
    for (int level = 0; node instanceof Branch branch; level++) {
      path[level] = branch;
      pathIndex[level] = branch.childFor(from);
      node = branch.child(pathIndex[level]);
    }
    leaf = (Leaf) node;
    index = leaf.lowerBound(from) - 1;
    setEnd();
  }

  /**
   * Moves to the next entry.
   *
   * @return false at the end, and on every later call
   */
  public boolean next() {
    if (index + 1 < end) {
      index++;
      return true;
    }
    if (end < leaf.count || !nextLeaf()) {
      index = end;
      return false;
    }
    index = 0;
    setEnd();
    return end > 0;
  }

  /**
   * Returns the current entry's key, whose array is never modified. Valid only after {@link #next}
   * has returned true.
   */
  public byte[] key() {
    return leaf.keys[index];
  }

  /** Returns the current entry's value. Valid only after {@link #next} has returned true. */
  public V value() {
    return TreeSearch.value(leaf, index);
  }

  private void setEnd() {
    end = leaf.count;
    byte[] limit = to;
    // Only the last leaf of a range can contain a key at or above the limit.
    if (limit != null && end > 0 && Arrays.compareUnsigned(leaf.keys[end - 1], limit) >= 0) {
      end = leaf.lowerBound(limit);
    }
  }

  private boolean nextLeaf() {
    int level = path.length - 1;
    while (level >= 0 && pathIndex[level] + 1 >= branch(level).count) {
      level--;
    }
    if (level < 0) {
      return false;
    }
    TreeNode node = branch(level).child(++pathIndex[level]);
    while (node instanceof Branch branch) {
      level++;
      path[level] = branch;
      pathIndex[level] = 0;
      node = branch.child(0);
    }
    leaf = (Leaf) node;
    return true;
  }

  private Branch branch(int level) {
    Branch branch = path[level];
    assert branch != null;
    return branch;
  }
}
