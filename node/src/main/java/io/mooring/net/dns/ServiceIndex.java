package io.mooring.net.dns;

import io.mooring.config.DnsSettings;
import io.mooring.registry.CatalogueReader;
import io.mooring.registry.CatalogueView;
import io.mooring.registry.Service;
import java.util.ArrayList;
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
 * Finds the service behind a label, in the newest view of the catalogue. All work is done when a
 * query needs it, so changes cost nothing while nobody asks. One thread.
 *
 * <p>Services are never merged, since that would send traffic to the wrong one. A label belongs to
 * the service with exactly that name, or else to the only one whose name maps to it.
 */
final class ServiceIndex {

  private static final Logger LOG = LoggerFactory.getLogger(ServiceIndex.class);

  private final CatalogueReader catalogue;
  private final BooleanSupplier usersEnabled;
  private final ServedKeys served;
  private final List<String> domain;
  private final RandomGenerator random;
  private final DnsMeter meter;

  /** By service name: the labels of those names that are no label themselves. */
  private Map<String, List<String>> labelsByName = Map.of();

  private Map<String, List<String>> namesByLabel = Map.of();
  private Set<String> collisions = Set.of();
  private final Map<String, ServiceRecords> recordsByName = new HashMap<>();
  private long namesVersion = -1;
  private boolean hiddenByUsers;

  ServiceIndex(
      CatalogueReader catalogue,
      BooleanSupplier usersEnabled,
      DnsSettings settings,
      RandomGenerator random,
      DnsMeter meter) {
    this.catalogue = catalogue;
    this.usersEnabled = usersEnabled;
    this.served = new ServedKeys(settings.prefixes());
    this.domain = settings.domain();
    this.random = random;
    this.meter = meter;
  }

  CatalogueView view() {
    return catalogue.view();
  }

  /** Returns the service behind a label; null if it stands for none that is served. */
  @Nullable Service find(CatalogueView view, String label) {
    if (isHiddenByUsers()) {
      return null;
    }
    if (view.namesVersion() != namesVersion) {
      indexNames(view);
    }
    Service service = Labels.isOwnLabel(label) ? served(view, label) : null;
    return service == null ? onlyMapped(view, label) : service;
  }

  /** Returns the first of its labels that stands for the service with this name. */
  Optional<String> labelOf(String name) {
    CatalogueView view = view();
    return Labels.allOf(name).stream()
        .filter(
            label -> {
              Service found = find(view, label);
              return found != null && found.name().equals(name);
            })
        .findFirst();
  }

  /**
   * Returns the records of a service.
   *
   * @param scheme null for the main endpoints
   * @return null if no endpoint has the scheme
   */
  @Nullable Records records(Service service, @Nullable String scheme) {
    ServiceRecords records = recordsByName.get(service.name());
    if (records == null || !records.isCurrent(service)) {
      records = new ServiceRecords(service, served, domain, random);
      recordsByName.put(service.name(), records);
    }
    return scheme == null ? records.main(service) : records.withScheme(service, scheme);
  }

  private boolean isHiddenByUsers() {
    boolean hidden = !served.areNamed() && usersEnabled.getAsBoolean();
    if (hidden && !hiddenByUsers) {
      LOG.warn("DNS serves no service: users are enabled, and dns-prefixes names no prefix");
    }
    hiddenByUsers = hidden;
    return hidden;
  }

  private @Nullable Service served(CatalogueView view, String name) {
    Service service = view.service(name);
    return service != null && served.includeSomeOf(service) ? service : null;
  }

  /** Services that are not served do not count, or the answer would give them away. */
  private @Nullable Service onlyMapped(CatalogueView view, String label) {
    Service only = null;
    for (String name : namesByLabel.getOrDefault(label, List.of())) {
      Service service = served(view, name);
      if (service != null && only != null) {
        return null;
      }
      only = service == null ? only : service;
    }
    return only;
  }

  private void indexNames(CatalogueView view) {
    Map<String, List<String>> labels = new HashMap<>();
    Map<String, List<String>> names = new HashMap<>();
    for (var cursor = view.services().cursor(); cursor.next(); ) {
      String name = cursor.value().name();
      if (!Labels.isOwnLabel(name)) {
        List<String> own = labelsByName.get(name);
        labels.put(name, own == null ? Labels.allOf(name) : own);
      }
    }
    labels.forEach(
        (name, own) ->
            own.forEach(
                label -> names.computeIfAbsent(label, any -> new ArrayList<>(1)).add(name)));
    labelsByName = labels;
    namesByLabel = names;
    namesVersion = view.namesVersion();
    recordsByName.keySet().removeIf(name -> view.service(name) == null);
    reportCollisions(view);
  }

  private void reportCollisions(CatalogueView view) {
    Set<String> found = new HashSet<>();
    namesByLabel.forEach(
        (label, names) -> {
          boolean owned = view.service(label) != null;
          if ((owned || names.size() > 1) && found.add(label) && !collisions.contains(label)) {
            // Labels, unlike names, cannot forge a line of the log.
            LOG.warn(
                "the names of several services map to the DNS label {}, which stands for {};"
                    + " use {}",
                label,
                owned ? "the one with exactly that name" : "none of them",
                names.stream().map(Labels::withChecksum).sorted().limit(10).toList());
          }
        });
    collisions = found;
    meter.collisions = found.size();
  }
}
