package io.mooring.catalogue;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.mooring.api.storage.tree.PersistentTree;
import org.jspecify.annotations.Nullable;

/**
 * An immutable state of the catalogue. Consecutive views share all that has not changed: a {@link
 * Service} is a new object only if one of its instances has changed.
 *
 * @param loaded false until the store has been read for the first time; nothing is known before
 * @param revision store revision of the newest change that it contains
 * @param services by name in UTF-8; each has at least one instance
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
          History.EMPTY,
          0,
          0,
          false);

  /** Returns the service with exactly this name, or null. */
  public @Nullable Service service(String name) {
    return services.get(name.getBytes(UTF_8));
  }
}
