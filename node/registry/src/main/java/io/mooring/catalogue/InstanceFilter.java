package io.mooring.catalogue;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.mooring.api.storage.tree.PersistentTree;
import io.mooring.api.storage.tree.TreeCursor;
import io.mooring.machine.mvcc.KeyRange;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Selects the instances that match a query and whose keys the user may read. Immutable. */
public final class InstanceFilter {

  /** The keys that a user may read. */
  public interface ReadAccess {
    /** Returns whether a Range of these keys would be allowed. */
    boolean mayRead(KeyRange keys);

    /** Returns where the next readable range after an unreadable key starts, or null if none. */
    byte @Nullable [] nextReadable(byte[] key);
  }

  /** Selects all instances, regardless of permissions. */
  public static final InstanceFilter ALL =
      of(
          new ReadAccess() {
            @Override
            public boolean mayRead(KeyRange keys) {
              return true;
            }

            @Override
            public byte[] nextReadable(byte[] key) {
              return KeyRange.successor(key);
            }
          });

  private final ReadAccess access;
  private final List<Predicate<Instance>> conditions;

  private InstanceFilter(ReadAccess access, List<Predicate<Instance>> conditions) {
    this.access = access;
    this.conditions = conditions;
  }

  /** Selects all instances whose keys are readable. */
  public static InstanceFilter of(ReadAccess access) {
    return new InstanceFilter(access, List.of());
  }

  /** Returns a filter with an additional condition. */
  public InstanceFilter and(Predicate<Instance> condition) {
    List<Predicate<Instance>> all = new ArrayList<>(conditions);
    all.add(condition);
    return new InstanceFilter(access, all);
  }

  /** Restricts the filter to instances that have the given metadata entry. */
  public InstanceFilter withMetadata(String key, String value) {
    byte[] keyBytes = key.getBytes(UTF_8);
    byte[] valueBytes = value.getBytes(UTF_8);
    return and(instance -> instance.hasMetadata(keyBytes, valueBytes));
  }

  /**
   * Restricts the filter to instances whose ID, endpoints, version or metadata values contain the
   * text, ignoring case.
   */
  public InstanceFilter containing(String text) {
    Predicate<String> containsText = containsIgnoringCase(text);
    return and(
        instance -> containsText.test(instance.id()) || instance.anyDetailMatches(containsText));
  }

  /** Returns a predicate that tests for a substring, ignoring case. */
  public static Predicate<String> containsIgnoringCase(String substring) {
    String lower = substring.toLowerCase(Locale.ROOT);
    return text -> text.toLowerCase(Locale.ROOT).contains(lower);
  }

  /** Returns whether the user may read a key. */
  public boolean mayRead(byte[] key) {
    return access.mayRead(new KeyRange(key, null, true));
  }

  /** Returns whether an instance is selected. */
  public boolean matches(Instance instance) {
    return meetsConditions(instance) && mayRead(instance.key());
  }

  private boolean meetsConditions(Instance instance) {
    for (Predicate<Instance> condition : conditions) {
      if (!condition.test(instance)) {
        return false;
      }
    }
    return true;
  }

  /**
   * Checks the service's whole key range in one step. This suffices for most users, who can read
   * either all of a directory or none of it.
   */
  private boolean mayReadAll(Service service) {
    PersistentTree<Instance> all = service.instances();
    byte[] end = KeyRange.successor(all.valueAt(all.size() - 1).key());
    return access.mayRead(new KeyRange(all.valueAt(0).key(), end, false));
  }

  /** Visits the selected instances of a service, in key order, skipping unreadable ranges. */
  public void forEach(Service service, Consumer<Instance> visitor) {
    boolean allReadable = mayReadAll(service);
    for (TreeCursor<Instance> all = service.instances().cursor(); all.next(); ) {
      if (!allReadable && !mayRead(all.key())) {
        byte[] next = access.nextReadable(all.key());
        if (next == null) {
          return;
        }
        all = service.instances().cursor(next, null);
      } else if (meetsConditions(all.value())) {
        visitor.accept(all.value());
      }
    }
  }

  /** Returns whether every instance of a service is selected. */
  public boolean matchesAll(Service service) {
    return count(service).total() == service.counts().total();
  }

  /** Returns true if {@link #matchesAll} is known to hold without visiting the instances. */
  public boolean isUnrestricted(Service service) {
    return conditions.isEmpty() && mayReadAll(service);
  }

  /** Counts the selected instances of several services. */
  public InstanceCounts count(Iterable<Service> services) {
    InstanceCounts sum = new InstanceCounts();
    services.forEach(service -> sum.addAll(count(service)));
    return sum;
  }

  /** Counts the selected instances of a service. */
  public InstanceCounts count(Service service) {
    if (isUnrestricted(service)) {
      return service.counts();
    }
    InstanceCounts counts = new InstanceCounts();
    forEach(service, instance -> counts.add(instance, 1));
    return counts;
  }

  /**
   * Returns a change as seen through this filter, or null if it is not visible. An instance that
   * starts matching appears as an arrival, and one that stops matching as a departure.
   *
   * @param service the only service of interest in the namespace, or null for all
   */
  public @Nullable Change filterChange(
      Change change, Namespace namespace, @Nullable String service) {
    if (!namespace.equals(change.service().namespace())
        || (service != null && !service.equals(change.service().name()))) {
      return null;
    }
    Instance before = change.before() != null && matches(change.before()) ? change.before() : null;
    Instance after = change.after() != null && matches(change.after()) ? change.after() : null;
    return before == null && after == null
        ? null
        : new Change(
            change.service(), before, after, change.revision(), change.unixMs(), change.cause());
  }
}
