package io.mooring.api.storage.tree;

import io.mooring.api.storage.tree.TreeNode.Branch;
import io.mooring.api.storage.tree.TreeNode.Leaf;
import java.util.ArrayList;
import java.util.List;

/**
 * Builds a tree from entries in ascending order. It creates each node once, from the leaves up. A
 * builder is for one thread and one tree.
 */
public final class TreeBuilder<V> {

  /** Entries of a new node. The free space keeps the first changes from splitting every node. */
  private static final int FILL = TreeNode.MERGED_MAX;

  /** No editor ever gets this token, so the nodes never change after the build. */
  private final Object token = new Object();

  private final List<TreeNode> leaves = new ArrayList<>();
  private Leaf leaf = new Leaf(token);

  /** Adds an entry. Its key must be above all earlier keys and must not change afterwards. */
  public void add(byte[] key, V value) {
    if (leaf.count == FILL) {
      leaves.add(leaf);
      leaf = new Leaf(token);
    }
    leaf.keys[leaf.count] = key;
    leaf.values[leaf.count] = value;
    leaf.count++;
  }

  /** The tree with all added entries. Call it once. */
  public PersistentTree<V> build() {
    leaves.add(leaf);
    leaves.forEach(TreeNode::reindex);
    List<TreeNode> level = leaves;
    int height = 1;
    while (level.size() > 1) {
      level = branches(level);
      height++;
    }
    return new PersistentTree<>(level.get(0), height);
  }

  private List<TreeNode> branches(List<TreeNode> children) {
    List<TreeNode> level = new ArrayList<>();
    Branch branch = new Branch(token);
    for (TreeNode child : children) {
      if (branch.count == FILL) {
        level.add(branch);
        branch = new Branch(token);
      }
      branch.insert(branch.count, child.keys[0], child);
      branch.size += child.size();
    }
    level.add(branch);
    return level;
  }
}
