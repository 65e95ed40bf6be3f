package io.mooring.catalogue;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.mooring.api.storage.tree.PersistentTree;
import io.mooring.api.storage.tree.TreeCursor;
import io.mooring.machine.mvcc.KeyRange;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * An immutable state of the catalog. Consecutive views share everything that has not changed: a
 * {@link Service} is a new object only if one of its instances has changed.
 *
 * @param loaded false until the initial load has finished; nothing is known before then
 * @param revision the store revision of the latest change in this view
 * @param services the services of all namespaces, by {@link ServiceName#key}; each has at least one
 *     instance
 * @param spellings the service names that contain an uppercase letter, by {@link
 *     ServiceName#spellingKey}
 * @param vanished the final departure from each service that recently lost its last instance, by
 *     {@link ServiceName#key}
 * @param overrides the overrides, by store key: all that have an instance, plus the newest orphaned
 *     ones
 * @param evictedOverridesIn the namespaces in which the store may contain additional overrides
 * @param skipped the keys that could not be decoded, by store key
 * @param history recent instance changes
 * @param nodes the nodes, which are excluded from all other components except for memory accounting
 * @param instanceCount the number of instances in all services, in any status
 * @param bytes the estimated heap usage
 * @param shares the memory that is still available to namespaces
 */
public record CatalogueView(
    boolean loaded,
    long revision,
    PersistentTree<Service> services,
    PersistentTree<ServiceName> spellings,
    PersistentTree<Change> vanished,
    PersistentTree<InstanceOverride> overrides,
    NamespaceSet evictedOverridesIn,
    PersistentTree<SkippedKey> skipped,
    ChangeHistory history,
    Nodes nodes,
    long instanceCount,
    long bytes,
    NamespaceShares.Snapshot shares) {

  /** The view before the initial load. */
  public static final CatalogueView NOT_LOADED =
      new CatalogueView(
          false,
          0,
          PersistentTree.empty(),
          PersistentTree.empty(),
          PersistentTree.empty(),
          PersistentTree.empty(),
          NamespaceSet.EMPTY,
          PersistentTree.empty(),
          ChangeHistory.EMPTY,
          Nodes.NONE,
          0,
          0,
          NamespaceShares.Snapshot.UNLIMITED);

  /** Returns whether any namespace {@linkplain #isIncomplete is incomplete}. */
  public boolean hasIncompleteNamespace() {
    return !shares.incomplete().isEmpty();
  }

  /**
   * Returns whether some of a namespace's instances are omitted because they exceed its memory
   * share.
   */
  public boolean isIncomplete(Namespace namespace) {
    return shares.incomplete().contains(namespace);
  }

  /** Returns the namespaces that have overrides. */
  public Set<Namespace> namespacesWithOverrides() {
    Set<Namespace> namespaces = new HashSet<>(evictedOverridesIn.named());
    TreeValues.of(overrides::cursor)
        .forEach(override -> namespaces.add(override.service().namespace()));
    return namespaces;
  }

  /** Returns the services whose names equal {@code name} ignoring case, sorted by name. */
  public List<Service> servicesIgnoringCase(ServiceName name) {
    List<Service> found = new ArrayList<>(1);
    KeyRange keys = name.spellingKeys();
    for (ServiceName spelling : TreeValues.of(() -> spellings.cursor(keys.from(), keys.to()))) {
      addIfPresent(spelling, found);
    }
    addIfPresent(name.toLowerCase(), found);
    found.sort(Comparator.comparing(service -> service.fullName().key(), Arrays::compareUnsigned));
    return found;
  }

  private void addIfPresent(ServiceName name, List<Service> found) {
    Service service = service(name);
    if (service != null) {
      found.add(service);
    }
  }

  /** Returns the service with exactly this name, or null. */
  public @Nullable Service service(ServiceName name) {
    return (name.containsNodes() ? nodes.services() : services).get(name.key());
  }

  /** Returns the services of all namespaces, grouped by namespace. */
  public Iterable<Service> allServices() {
    return TreeValues.of(services::cursor);
  }

  /** Returns everything that can have health checks: the services, followed by the nodes. */
  public List<Service> servicesAndNodes() {
    List<Service> all = new ArrayList<>();
    allServices().forEach(all::add);
    nodes.all().forEach(all::add);
    return all;
  }

  /** Returns the services of a namespace, sorted by name. */
  public Iterable<Service> servicesOf(Namespace namespace) {
    return TreeValues.of(() -> serviceCursor(namespace));
  }

  /** Like {@link #servicesOf}, but returns a cursor, for callers that paginate by tree key. */
  public TreeCursor<Service> serviceCursor(Namespace namespace) {
    KeyRange names = ServiceName.keysOf(namespace);
    return services.cursor(names.from(), names.to());
  }

  /** Returns the instance stored under the name's serving key or standby key, or null. */
  public @Nullable Instance instance(InstanceName name) {
    Service service = service(name.service());
    if (service == null) {
      return null;
    }
    Instance serving = service.instances().get(name.servingKey().getBytes(UTF_8));
    return serving != null ? serving : service.instances().get(name.standbyKey().getBytes(UTF_8));
  }
}
