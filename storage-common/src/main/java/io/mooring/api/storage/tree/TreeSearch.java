package io.mooring.api.storage.tree;

import io.mooring.api.storage.tree.TreeNode.Branch;
import io.mooring.api.storage.tree.TreeNode.Leaf;
import org.jspecify.annotations.Nullable;

/** Lookups from a root node, shared by trees and editors. */
@SuppressWarnings("TypeParameterUnusedInFormals") // nodes do not carry the type of their values
final class TreeSearch {

  static final byte[] NO_BYTES = {};

  private TreeSearch() {}

  static <V> @Nullable V get(TreeNode root, byte[] key) {
    TreeNode node = root;
    while (node instanceof Branch branch) {
      node = branch.child(branch.childFor(key));
    }
    Leaf leaf = (Leaf) node;
    int at = leaf.find(key);
    return at < 0 ? null : TreeSearch.<V>value(leaf, at);
  }

  static long rank(TreeNode root, byte[] key) {
    long below = 0;
    TreeNode node = root;
    while (node instanceof Branch branch) {
      int at = branch.childFor(key);
      below += entriesBeforeChild(branch, at);
      node = branch.child(at);
    }
    return below + node.lowerBound(key);
  }

  static <V> V valueAt(TreeNode root, long rank) {
    long skip = rank;
    TreeNode node = root;
    while (node instanceof Branch branch) {
      int at = 0;
      while (skip >= branch.child(at).size()) {
        skip -= branch.child(at++).size();
      }
      node = branch.child(at);
    }
    return value((Leaf) node, (int) skip);
  }

  static long count(TreeNode root, byte[] from, byte @Nullable [] to) {
    long end = to == null ? root.size() : rank(root, to);
    return Math.max(0, end - rank(root, from));
  }

  @SuppressWarnings("unchecked") // editors put only values of the tree's type into leaves
  static <V> V value(Leaf leaf, int index) {
    return (V) leaf.values[index];
  }

  /**
   * Returns the number of entries in a branch's first {@code end} children. It sums whichever side
   * is shorter, so it visits at most half of the children.
   */
  private static long entriesBeforeChild(Branch branch, int end) {
    long sum = 0;
    if (end * 2 <= branch.count) {
      for (int i = 0; i < end; i++) {
        sum += branch.child(i).size();
      }
      return sum;
    }
    for (int i = end; i < branch.count; i++) {
      sum += branch.child(i).size();
    }
    return branch.size - sum;
  }
}
