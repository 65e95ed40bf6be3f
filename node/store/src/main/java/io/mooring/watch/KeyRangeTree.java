package io.mooring.watch;

import io.mooring.machine.mvcc.KeyRange;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * An interval tree that maps key ranges to values, and finds all values whose range contains a key.
 * Single keys are kept in a hash map. Ranges are kept in an AVL tree ordered by (from, to), in
 * which each node stores the highest end in its subtree, so a lookup costs O(log ranges + results).
 * Values with equal ranges share a bucket, so 10,000 watchers on one prefix need only one node.
 *
 * <p>The tree is height-balanced, so clients cannot deepen the recursion through the order in which
 * they add ranges.
 *
 * <p>Confined to one thread. The tree must not be modified from within {@link #visit}.
 */
public final class KeyRangeTree<T> {

  private final Map<Key, Bucket<T>> points = new HashMap<>();
  private @Nullable Node<T> root;
  private int size;

  /** A handle to a value in the tree, used to remove it. */
  public static final class Entry<T> {
    private final T value;
    private final Bucket<T> bucket;
    private int slot;

    private Entry(T value, Bucket<T> bucket, int slot) {
      this.value = value;
      this.bucket = bucket;
      this.slot = slot;
    }

    public T value() {
      return value;
    }
  }

  /**
   * Adds a value for a non-empty range, in O(log ranges) time. The same value may be added more
   * than once.
   */
  public Entry<T> add(KeyRange range, T value) {
    size++;
    if (range.point()) {
      return points.computeIfAbsent(new Key(range.from()), p -> new Bucket<>(range)).add(value);
    }
    Node<T> found = find(range);
    if (found == null) {
      found = new Node<>(new Bucket<>(range));
      root = insert(root, found);
    }
    return found.bucket.add(value);
  }

  /** Removes an entry that is in this tree, in O(log ranges) time. */
  public void remove(Entry<T> entry) {
    Bucket<T> bucket = entry.bucket;
    bucket.remove(entry);
    size--;
    if (bucket.entries.isEmpty()) {
      if (bucket.range.point()) {
        points.remove(new Key(bucket.range.from()));
      } else {
        root = delete(root, bucket.range);
      }
    }
  }

  /** Visits every value whose range contains the key, in no particular order. */
  public void visit(byte[] key, Consumer<? super T> visitor) {
    if (!points.isEmpty()) {
      Bucket<T> bucket = points.get(new Key(key));
      if (bucket != null) {
        bucket.visit(visitor);
      }
    }
    visitRanges(root, key, visitor);
  }

  /** Visits every value. */
  public void visitAll(Consumer<? super T> visitor) {
    points.values().forEach(bucket -> bucket.visit(visitor));
    walk(root, bucket -> bucket.visit(visitor));
  }

  /** Returns the distinct ranges, in no particular order. */
  public List<KeyRange> ranges() {
    List<KeyRange> all = new ArrayList<>();
    points.values().forEach(bucket -> all.add(bucket.range));
    walk(root, bucket -> all.add(bucket.range));
    return all;
  }

  /** Returns the number of values. */
  public int size() {
    return size;
  }

  /**
   * Returns the height of the range tree, which bounds the depth of all recursion in this class.
   */
  int height() {
    return height(root);
  }

  private static <T> void visitRanges(
      @Nullable Node<T> from, byte[] key, Consumer<? super T> visitor) {
    Node<T> node = from;
    while (node != null && endsAbove(node.highestTo, key)) {
      visitRanges(node.left, key, visitor);
      KeyRange range = node.bucket.range;
      if (Arrays.compareUnsigned(range.from(), key) > 0) {
        return; // everything to the right also starts above the key
      }
      if (endsAbove(range.to(), key)) {
        node.bucket.visit(visitor);
      }
      node = node.right;
    }
  }

  private static <T> void walk(@Nullable Node<T> from, Consumer<Bucket<T>> visitor) {
    Node<T> node = from;
    while (node != null) {
      walk(node.left, visitor);
      visitor.accept(node.bucket);
      node = node.right;
    }
  }

  private @Nullable Node<T> find(KeyRange range) {
    Node<T> node = root;
    while (node != null) {
      int order = compare(range, node.bucket.range);
      if (order == 0) {
        return node;
      }
      node = order < 0 ? node.left : node.right;
    }
    return null;
  }

  private static <T> Node<T> insert(@Nullable Node<T> at, Node<T> added) {
    if (at == null) {
      return added;
    }
    if (compare(added.bucket.range, at.bucket.range) < 0) {
      at.left = insert(at.left, added);
    } else {
      at.right = insert(at.right, added);
    }
    return balance(at);
  }

  private static <T> @Nullable Node<T> delete(@Nullable Node<T> at, KeyRange range) {
    if (at == null) {
      return null;
    }
    int order = compare(range, at.bucket.range);
    if (order == 0) {
      return join(at.left, at.right);
    }
    if (order < 0) {
      at.left = delete(at.left, range);
    } else {
      at.right = delete(at.right, range);
    }
    return balance(at);
  }

  /** Joins a deleted node's children under its successor. */
  private static <T> @Nullable Node<T> join(@Nullable Node<T> low, @Nullable Node<T> high) {
    if (low == null || high == null) {
      return low == null ? high : low;
    }
    Node<T> successor = high;
    while (successor.left != null) {
      successor = successor.left;
    }
    successor.right = delete(high, successor.bucket.range);
    successor.left = low;
    return balance(successor);
  }

  /** Rebalances a node whose children have changed, and returns the new root of its subtree. */
  private static <T> Node<T> balance(Node<T> at) {
    Node<T> left = at.left;
    Node<T> right = at.right;
    if (left != null && left.height > height(right) + 1) {
      Node<T> inner = left.right;
      if (inner != null && inner.height > height(left.left)) {
        left = rotateLeft(left, inner);
      }
      return rotateRight(at, left);
    }
    if (right != null && right.height > height(left) + 1) {
      Node<T> inner = right.left;
      if (inner != null && inner.height > height(right.right)) {
        right = rotateRight(right, inner);
      }
      return rotateLeft(at, right);
    }
    at.refresh();
    return at;
  }

  private static <T> Node<T> rotateRight(Node<T> parent, Node<T> left) {
    parent.left = left.right;
    left.right = parent;
    parent.refresh();
    left.refresh();
    return left;
  }

  private static <T> Node<T> rotateLeft(Node<T> parent, Node<T> right) {
    parent.right = right.left;
    right.left = parent;
    parent.refresh();
    right.refresh();
    return right;
  }

  private static int height(@Nullable Node<?> node) {
    return node == null ? 0 : node.height;
  }

  private static int compare(KeyRange a, KeyRange b) {
    int byFrom = Arrays.compareUnsigned(a.from(), b.from());
    return byFrom != 0 ? byFrom : KeyRange.compareEnds(a.to(), b.to());
  }

  /** Returns whether a range's end is above a key. A null end is unbounded. */
  private static boolean endsAbove(byte @Nullable [] end, byte[] key) {
    return end == null || Arrays.compareUnsigned(end, key) > 0;
  }

  /** A node in the range tree. */
  private static final class Node<T> {
    private final Bucket<T> bucket;
    private int height = 1;
    private @Nullable Node<T> left;
    private @Nullable Node<T> right;

    /** The highest end in this subtree, or null if it is unbounded. */
    private byte @Nullable [] highestTo;

    Node(Bucket<T> bucket) {
      this.bucket = bucket;
      this.highestTo = bucket.range.to();
    }

    void refresh() {
      byte[] highest = bucket.range.to();
      if (left != null && KeyRange.compareEnds(left.highestTo, highest) > 0) {
        highest = left.highestTo;
      }
      if (right != null && KeyRange.compareEnds(right.highestTo, highest) > 0) {
        highest = right.highestTo;
      }
      highestTo = highest;
      height = 1 + Math.max(height(left), height(right));
    }
  }

  /** All values for one range. Removal is O(1), because it swaps in the last value. */
  private static final class Bucket<T> {
    private final KeyRange range;
    private final ArrayList<Entry<T>> entries = new ArrayList<>(1);

    Bucket(KeyRange range) {
      this.range = range;
    }

    Entry<T> add(T value) {
      Entry<T> entry = new Entry<>(value, this, entries.size());
      entries.add(entry);
      return entry;
    }

    void remove(Entry<T> entry) {
      Entry<T> last = entries.removeLast();
      if (last != entry) {
        last.slot = entry.slot;
        entries.set(last.slot, last);
      }
    }

    void visit(Consumer<? super T> visitor) {
      for (int i = 0; i < entries.size(); i++) {
        visitor.accept(entries.get(i).value);
      }
    }
  }

  /** A key that hashes by content. It is comparable, so colliding keys cost O(log n), not O(n). */
  private static final class Key implements Comparable<Key> {
    private final byte[] key;
    private final int hash;

    Key(byte[] key) {
      this.key = key;
      this.hash = Arrays.hashCode(key);
    }

    @Override
    public int compareTo(Key other) {
      return Arrays.compareUnsigned(key, other.key);
    }

    @Override
    public boolean equals(@Nullable Object other) {
      return other instanceof Key that && Arrays.equals(key, that.key);
    }

    @Override
    public int hashCode() {
      return hash;
    }
  }
}
