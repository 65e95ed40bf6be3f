package io.mooring.api.storage.tree;

import io.mooring.api.storage.tree.TreeNode.Branch;
import io.mooring.api.storage.tree.TreeNode.Leaf;
import java.util.ArrayList;
import java.util.List;

/**
 * Bulk-loads a tree from entries in ascending key order, creating each node once from the leaves
 * up. A builder builds a single tree and is not thread-safe.
 */
public final class TreeBuilder<V> {

  /** Entries per new node. The spare capacity keeps the first inserts from splitting every node. */
  private static final int ENTRIES_PER_NODE = TreeNode.MAX_MERGED_ENTRIES;

  /** No editor ever gets this token, so the nodes never change after the build. */
  private final Object token = new Object();

  private final List<TreeNode> leaves = new ArrayList<>();
  private Leaf leaf = new Leaf(token);

  /**
   * Adds an entry. Its key must be greater than all earlier keys and must not be modified
   * afterward.
   */
  public void add(byte[] key, V value) {
    if (leaf.count == ENTRIES_PER_NODE) {
      leaves.add(leaf);
      leaf = new Leaf(token);
    }
    leaf.keys[leaf.count] = key;
    leaf.values[leaf.count] = value;
    leaf.count++;
  }

  /** Returns the tree of all added entries. May be called only once. */
  public PersistentTree<V> build() {
    leaves.add(leaf);
    leaves.forEach(TreeNode::reindex);
    List<TreeNode> level = leaves;
    int height = 1;
    while (level.size() > 1) {
      level = buildParentLevel(level);
      height++;
    }
    return new PersistentTree<>(level.get(0), height);
  }

  private List<TreeNode> buildParentLevel(List<TreeNode> children) {
    List<TreeNode> level = new ArrayList<>();
    Branch branch = new Branch(token);
    for (TreeNode child : children) {
      if (branch.count == ENTRIES_PER_NODE) {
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
