package io.mooring.catalogue;

import com.google.protobuf.ByteString;
import io.mooring.api.registry.Regions;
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
import org.jspecify.annotations.Nullable;

/**
 * All instances that share a service name, regardless of framework. Immutable.
 *
 * @param revision the revision at which an instance was last added, changed or removed, or the
 *     revision at which the catalog was loaded if there has been no change since
 * @param instances all instances in any status, by store key
 * @param up the instances that are up, by store key
 * @param counts the instance counts by status and by framework
 * @param local this service with only the instances that are {@linkplain Regions#isLocal local} to
 *     this process; null if there are none, or if the process has no region. It lets readers apply
 *     the rule of {@link Regions#choose} without scanning a large service
 */
public record Service(
    ServiceName fullName,
    long revision,
    PersistentTree<Instance> instances,
    PersistentTree<Instance> up,
    InstanceCounts counts,
    @Nullable Service local) {

  /** Returns the name without the namespace. */
  public String name() {
    return fullName.name();
  }

  /** Returns all instances in any status, in key order. */
  public Iterable<Instance> allInstances() {
    return TreeValues.of(instances::cursor);
  }

  /**
   * Returns the instances that are up, in key order. The list is a view, not a copy, and {@code
   * get} takes O(log n), so a caller can cheaply pick a few instances from a very large service.
   */
  public List<Instance> upInstances() {
    return new Slice(up, 0, (int) up.size());
  }

  /** Like {@link #upInstances()}, but restricted to a key range, such as a prefix. */
  public List<Instance> upInstances(KeyRange keys) {
    byte[] to = keys.point() ? KeyRange.successor(keys.from()) : keys.to();
    return new Slice(up, up.rank(keys.from()), (int) up.count(keys.from(), to));
  }

  /**
   * Returns the instances with the given ID. There is at most one, unless the ID is registered
   * under several prefixes.
   */
  public List<Instance> withId(String id) {
    return withId(instances, id);
  }

  /**
   * Looks up the ID in each directory that contains an instance. A service has very few such
   * directories.
   */
  static List<Instance> withId(TreeReader<Instance> instances, String id) {
    List<Instance> found = new ArrayList<>();
    byte[] from = new byte[0];
    for (TreeCursor<Instance> rest = instances.cursor(from, null);
        rest.next();
        rest = instances.cursor(from, null)) {
      ByteString directory =
          ByteString.copyFrom(rest.key(), 0, KeyNames.lastSegmentOffset(rest.key()));
      byte[] end =
          Check.present(KeyRange.ofPrefix(directory).to(), "instance key contains no slash");
      if (rest.value().source().idIsAddress()) {
        collectMatchingAddress(instances.cursor(from, end), id, found);
      } else {
        Instance named = instances.get(directory.concat(ByteString.copyFromUtf8(id)).toByteArray());
        if (named != null) {
          found.add(named);
        }
        // In SkyDNS, the directory key itself may be an instance, whose ID is its address.
        boolean isDirectory = rest.key().length == directory.size();
        if (isDirectory && rest.value().id().equals(id)) {
          found.add(rest.value());
        }
      }
      from = end;
    }
    return found;
  }

  private static void collectMatchingAddress(
      TreeCursor<Instance> all, String id, List<Instance> found) {
    Endpoint address = Endpoint.parse(id);
    byte[] ip = address == null ? null : address.ip();
    while (address != null && all.next()) {
      Instance instance = all.value();
      if (instance.port() == address.port()
          && Arrays.equals(instance.ip(), ip)
          && instance.id().equals(id)) {
        found.add(instance);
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
