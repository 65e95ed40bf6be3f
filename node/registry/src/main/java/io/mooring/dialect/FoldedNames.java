package io.mooring.dialect;

import io.mooring.api.storage.tree.PersistentTree;
import io.mooring.api.storage.tree.TreeCursor;
import io.mooring.catalogue.CatalogueView;
import io.mooring.catalogue.Change;
import io.mooring.catalogue.Namespace;
import io.mooring.catalogue.Service;
import io.mooring.catalogue.ServiceName;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Groups a namespace's services by lowercase name, for APIs with case-insensitive names. Caches the
 * table for the most recently used view. Thread-safe.
 */
public final class FoldedNames {

  private record Table(
      CatalogueView view, Namespace namespace, SortedMap<String, List<Service>> services) {}

  private record Vanished(PersistentTree<Change> source, Map<ServiceName, Long> revisions) {}

  private volatile @Nullable Table cachedTable;
  private volatile @Nullable Vanished vanished;

  public static String fold(String name) {
    return name.toLowerCase(Locale.ROOT);
  }

  /**
   * Returns the namespace's services by lowercase name. Services whose names differ only in case
   * share an entry.
   */
  @SuppressWarnings("ReferenceEquality") // a view is far too large to compare by value
  public SortedMap<String, List<Service>> byLowercaseName(CatalogueView view, Namespace namespace) {
    Table table = cachedTable;
    if (table == null || table.view != view || !table.namespace.equals(namespace)) {
      SortedMap<String, List<Service>> services = new TreeMap<>();
      for (Service service : view.servicesOf(namespace)) {
        services.computeIfAbsent(fold(service.name()), any -> new ArrayList<>(1)).add(service);
      }
      table = new Table(view, namespace, Collections.unmodifiableSortedMap(services));
      cachedTable = table;
    }
    return table.services;
  }

  /** Returns the services with the given name, ignoring case. */
  public List<Service> named(CatalogueView view, Namespace namespace, String name) {
    return view.servicesIgnoringCase(new ServiceName(namespace, name));
  }

  /**
   * Returns the revision at which a service with the given name, ignoring case, last disappeared
   * from the catalog, or 0 if none is recorded.
   */
  @SuppressWarnings("ReferenceEquality") // trees are immutable
  public long lastRemovalRevision(CatalogueView view, Namespace namespace, String name) {
    Vanished cached = vanished;
    if (cached == null || cached.source != view.vanished()) {
      cached = new Vanished(view.vanished(), new HashMap<>());
      for (TreeCursor<Change> all = view.vanished().cursor(); all.next(); ) {
        ServiceName service = all.value().service();
        cached.revisions.merge(
            new ServiceName(service.namespace(), fold(service.name())),
            all.value().revision(),
            Math::max);
      }
      vanished = cached;
    }
    return cached.revisions.getOrDefault(new ServiceName(namespace, fold(name)), 0L);
  }
}
