package io.mooring.catalogue;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.mooring.api.storage.tree.PersistentTree;
import io.mooring.api.storage.tree.TreeCursor;
import io.mooring.machine.mvcc.KeyRange;
import org.jspecify.annotations.Nullable;

/**
 * An immutable state of the catalogue. Consecutive views share all that has not changed: a {@link
 * Service} is a new object only if one of its instances has changed.
 *
 * @param loaded false until the store has been read for the first time; nothing is known before
 * @param revision store revision of the newest change that it contains
 * @param services of all namespaces, by {@link ServiceName#key}; each has at least one instance
 * @param vanished for the services that lost their last instance most lately, its departure; by the
 *     same keys
 * @param controls the operators' control keys, by key
 * @param skipped the keys whose values do not decode, by key
 * @param history the latest changes of instances
 * @param instanceCount instances of all services, of any status
 * @param bytes estimate of the heap that it takes
 * @param incomplete whether keys are left out because of the limit of memory
 */
public record CatalogueView(
    boolean loaded,
    long revision,
    PersistentTree<Service> services,
    PersistentTree<Change> vanished,
    PersistentTree<Control> controls,
    PersistentTree<Skipped> skipped,
    History history,
    long instanceCount,
    long bytes,
    boolean incomplete) {

  /** The state before the store has been read. */
  public static final CatalogueView NOT_LOADED =
      new CatalogueView(
          false,
          0,
          PersistentTree.empty(),
          PersistentTree.empty(),
          PersistentTree.empty(),
          PersistentTree.empty(),
          History.EMPTY,
          0,
          0,
          false);

  /** Returns the service with exactly this name, or null. */
  public @Nullable Service service(ServiceName name) {
    return services.get(name.key());
  }

  /** Returns the services of all namespaces; those of one stand together. */
  public Iterable<Service> allServices() {
    return TreeValues.of(services::cursor);
  }

  /** Returns the services of a namespace, in the order of their names. */
  public Iterable<Service> servicesOf(Namespace namespace) {
    return TreeValues.of(() -> servicesIn(namespace));
  }

  /** Like {@link #servicesOf}, for a reader that pages by the keys of the tree. */
  public TreeCursor<Service> servicesIn(Namespace namespace) {
    KeyRange names = ServiceName.keysOf(namespace);
    return services.cursor(names.from(), names.to());
  }

  /** Returns the instance in the Java client's layout with a name, or null. */
  public @Nullable Instance instance(InstanceName name) {
    Service service = service(name.service());
    if (service == null) {
      return null;
    }
    Instance serving = service.instances().get(name.servingKey().getBytes(UTF_8));
    return serving != null ? serving : service.instances().get(name.standbyKey().getBytes(UTF_8));
  }
}
