package io.mooring.registry.dns;

import io.mooring.base.BoundedCache;
import io.mooring.catalogue.CatalogueCursor;
import io.mooring.catalogue.CatalogueReader;
import io.mooring.catalogue.CatalogueView;
import io.mooring.catalogue.Change;
import io.mooring.catalogue.Namespace;
import io.mooring.catalogue.Service;
import io.mooring.catalogue.ServiceName;
import io.mooring.catalogue.ServiceProblem;
import io.mooring.config.DnsSettings;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Resolves labels to services and their records, using the latest catalog view. It catches up with
 * changes lazily, when a query needs them or {@link #update} is called. Confined to the DNS thread.
 */
final class ServiceIndex {

  private static final Logger LOG = LoggerFactory.getLogger(ServiceIndex.class);

  private final CatalogueReader catalogue;
  private final BooleanSupplier authEnabled;
  private final ServedKeys served;
  private final List<String> domain;
  private final RandomGenerator random;
  private final LabelOwners owners;
  private final BoundedCache subsets;

  /** The services that have been reported to {@link #owners} as present. */
  private final Set<ServiceName> presentServices = new HashSet<>();

  private final Map<ServiceName, ServiceRecords> recordsByName = new HashMap<>();
  private final Map<ServiceName, ServiceRecords> allRegionsRecordsByName = new HashMap<>();

  private final CatalogueCursor cursor;
  private boolean hiddenByAuth;

  ServiceIndex(
      CatalogueReader catalogue,
      BooleanSupplier authEnabled,
      DnsSettings settings,
      RandomGenerator random,
      LabelOwners owners,
      BoundedCache subsets) {
    this.subsets = subsets;
    this.catalogue = catalogue;
    this.cursor = new CatalogueCursor(catalogue);
    this.authEnabled = authEnabled;
    this.served = new ServedKeys(settings.prefixes());
    this.domain = settings.domain();
    this.random = random;
    this.owners = owners;
  }

  CatalogueView view() {
    return catalogue.view();
  }

  /** Returns the service that owns the label, or null if no exposed service does. */
  @Nullable Service find(CatalogueView view, Namespace namespace, String label) {
    // A label in a query may contain a dot, which must not let it reach into another namespace.
    return label.indexOf('.') < 0 ? find(view, DnsLabels.qualify(namespace, label)) : null;
  }

  private @Nullable Service find(CatalogueView view, String label) {
    if (isHiddenByAuth()) {
      return null;
    }
    catchUp(view);
    ServiceName name =
        owners.resolve(label, other -> ServiceProblem.hasVanished(view, other, catalogue.unixMs()));
    return name != null && presentServices.contains(name) ? view.service(name) : null;
  }

  /** Returns the first of the service's labels that resolves to it. */
  Optional<String> labelOf(ServiceName name) {
    CatalogueView view = view();
    return DnsLabels.allOf(name).stream()
        .filter(label -> {
          Service found = find(view, label);
          return found != null && found.fullName().equals(name);
        })
        .map(label -> label.split("\\.", 2)[0])
        .findFirst();
  }

  /**
   * Returns the service's records.
   *
   * @param scheme null for the main endpoints
   * @return null if no endpoint has the scheme
   */
  @Nullable EndpointRecords records(Service service, boolean allRegions, @Nullable String scheme) {
    ServiceRecords records = recordsOf(service, allRegions);
    return scheme == null ? records.main(service) : records.withScheme(service, scheme);
  }

  ServiceRecords recordsOf(Service service, boolean allRegions) {
    Map<ServiceName, ServiceRecords> cache = allRegions ? allRegionsRecordsByName : recordsByName;
    ServiceRecords records = cache.get(service.fullName());
    if (records == null || !records.isCurrent(service)) {
      records = new ServiceRecords(service, allRegions, served, domain, random, subsets);
      cache.put(service.fullName(), records);
    }
    return records;
  }

  private boolean isHiddenByAuth() {
    boolean hidden = !served.hasPrefixes() && authEnabled.getAsBoolean();
    if (hidden && !hiddenByAuth) {
      LOG.warn("DNS serves no services: authentication is enabled and --dns-prefixes is empty");
    }
    hiddenByAuth = hidden;
    return hidden;
  }

  /** Reports collisions and frees the records of absent services even when no queries arrive. */
  void update() {
    CatalogueView view = view();
    if (view.loaded()) {
      catchUp(view);
    }
  }

  /**
   * Applies catalog changes to the label owners. Services that are not exposed claim no labels,
   * because responses would otherwise reveal their existence.
   */
  private void catchUp(CatalogueView view) {
    if (cursor.isCaughtUp(view)) {
      return;
    }
    Set<ServiceName> changed = new HashSet<>();
    cursor.deliver(
        view,
        new CatalogueCursor.ChangeConsumer() {
          @Override
          public void reset(CatalogueView fullView) {
            changed.addAll(presentServices);
            fullView.allServices().forEach(service -> changed.add(service.fullName()));
          }

          @Override
          public void applyChange(Change change) {
            if (served.includes(change.before()) || served.includes(change.after())) {
              changed.add(change.service());
            }
          }
        });
    for (ServiceName name : changed) {
      Service service = view.service(name);
      if (service != null && served.includesAnyInstanceOf(service)) {
        if (presentServices.add(name)) {
          owners.onServiceAdded(name);
        }
      } else if (presentServices.remove(name)) {
        recordsByName.remove(name);
        allRegionsRecordsByName.remove(name);
        owners.onServiceRemoved(name);
      }
    }
  }
}
