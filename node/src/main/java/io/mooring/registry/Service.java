package io.mooring.registry;

import io.mooring.api.storage.tree.PersistentTree;
import io.mooring.machine.mvcc.KeyRange;
import java.util.AbstractList;
import java.util.List;
import java.util.Objects;

/**
 * The instances that have one name, whatever their frameworks are. Immutable.
 *
 * @param instances of any status, by their keys in the store
 * @param up those that take traffic, by their keys in the store
 * @param tally their numbers by status and by framework
 */
public record Service(
    String name, PersistentTree<Instance> instances, PersistentTree<Instance> up, Tally tally) {

  /**
   * Returns the instances that take traffic, in the order of their keys. Nothing is copied: {@code
   * get} costs O(log n), so a reader can pick a few of very many.
   */
  public List<Instance> upInstances() {
    return new Slice(up, 0, (int) up.size());
  }

  /** Like {@link #upInstances()}, for the keys in a range such as a prefix. */
  public List<Instance> upInstances(KeyRange keys) {
    byte[] to = keys.point() ? KeyRange.successor(keys.from()) : keys.to();
    return new Slice(up, up.rank(keys.from()), (int) up.count(keys.from(), to));
  }

  private static final class Slice extends AbstractList<Instance> {

    private final PersistentTree<Instance> tree;
    private final long first;
    private final int size;

    Slice(PersistentTree<Instance> tree, long first, int size) {
      this.tree = tree;
      this.first = first;
      this.size = size;
    }

    @Override
    public Instance get(int index) {
      return tree.valueAt(first + Objects.checkIndex(index, size));
    }

    @Override
    public int size() {
      return size;
    }
  }
}
