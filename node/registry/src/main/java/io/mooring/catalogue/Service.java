package io.mooring.catalogue;

import com.google.protobuf.ByteString;
import io.mooring.api.storage.tree.PersistentTree;
import io.mooring.api.storage.tree.TreeCursor;
import io.mooring.api.storage.tree.TreeReader;
import io.mooring.base.Check;
import io.mooring.machine.mvcc.KeyRange;
import java.util.AbstractList;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;

/**
 * The instances that have one name, whatever their frameworks are. Immutable.
 *
 * @param revision that of the last change of an instance, departures included; for a service that
 *     has not changed since, that at which the store was read
 * @param instances of any status, by their keys in the store
 * @param up those that take traffic, by their keys in the store
 * @param tally their numbers by status and by framework
 */
public record Service(
    ServiceName fullName,
    long revision,
    PersistentTree<Instance> instances,
    PersistentTree<Instance> up,
    Tally tally) {

  /** Returns its name within its namespace. */
  public String name() {
    return fullName.name();
  }

  /** Returns its instances of any status, in the order of their keys. */
  public Iterable<Instance> allInstances() {
    return TreeValues.of(instances::cursor);
  }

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

  /** Returns the instances with an id: one, unless it is registered under several prefixes. */
  public List<Instance> withId(String id) {
    return withId(instances, id);
  }

  /** Looks for the id in each directory that has an instance; a service has very few. */
  static List<Instance> withId(TreeReader<Instance> instances, String id) {
    List<Instance> found = new ArrayList<>();
    byte[] from = new byte[0];
    for (TreeCursor<Instance> rest = instances.cursor(from, null);
        rest.next();
        rest = instances.cursor(from, null)) {
      ByteString directory = ByteString.copyFrom(rest.key(), 0, KeyNames.lastSegmentAt(rest.key()));
      byte[] end = Check.present(KeyRange.ofPrefix(directory).to(), "a key without a slash");
      if (rest.value().source().idIsAddress()) {
        addWithAddress(instances.cursor(from, end), id, found);
      } else {
        Instance named = instances.get(directory.concat(ByteString.copyFromUtf8(id)).toByteArray());
        if (named != null) {
          found.add(named);
        }
        // Of SkyDNS, the directory itself may be an instance, which is known by its address.
        boolean isDirectory = rest.key().length == directory.size();
        if (isDirectory && rest.value().id().equals(id)) {
          found.add(rest.value());
        }
      }
      from = end;
    }
    return found;
  }

  private static void addWithAddress(TreeCursor<Instance> all, String id, List<Instance> found) {
    Endpoint wanted = Endpoint.parse(id);
    byte[] ip = wanted == null ? null : wanted.ip();
    while (wanted != null && all.next()) {
      Instance one = all.value();
      if (one.port() == wanted.port() && Arrays.equals(one.ip(), ip) && one.id().equals(id)) {
        found.add(one);
      }
    }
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
