package io.mooring.dialect.eureka;

import io.mooring.catalogue.CatalogueView;
import io.mooring.catalogue.Instance;
import io.mooring.catalogue.Namespace;
import io.mooring.catalogue.Service;
import io.mooring.catalogue.ServiceName;
import io.mooring.dialect.EncodingCache;
import io.mooring.dialect.FoldedNames;
import io.mooring.dialect.Registrants;
import io.mooring.dialect.RegistryAccess.CatalogReading;
import io.mooring.dialect.RegistryAccess.NamedInstance;
import io.mooring.registry.web.HttpMemory;
import io.vertx.core.json.JsonObject;
import java.util.Collection;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Decides which virtual addresses (VIPs) a service may use while authentication is enabled. Clients
 * find a service by its VIP, so a VIP needs the same protection as a name. Thread-safe.
 *
 * <p>A VIP is <i>reserved</i> if it is the name of a service that has instances or a role. Another
 * service may use it only if all of its writers may register that name. The rule is about all of
 * them because a key does not record who wrote it, and it is applied to every outgoing document
 * because a key can be written without the Eureka API, or before the VIP is reserved.
 *
 * <p>Any other VIP belongs to the service that uses it first. The catalog does not know which one
 * that was, so this is checked only on registration.
 */
final class Vips {

  /** Estimated heap overhead of a string and its set entry, excluding its characters. */
  private static final int STRING_OVERHEAD_BYTES = 96;

  /** The document fields that contain comma-separated VIPs. */
  enum VipField {
    PLAIN("vipAddress"),
    SECURE("secureVipAddress");

    private final String name;

    VipField(String name) {
      this.name = name;
    }

    /** Returns the document's VIPs, {@linkplain #fold folded}. */
    Stream<String> addressesIn(JsonObject document) {
      return entriesIn(document).map(Vips::fold);
    }

    private Stream<String> entriesIn(JsonObject document) {
      return Stream.of(document.getString(name, "").split(","));
    }
  }

  /** An application's aliases, which are the VIPs other than its name, and its writers. */
  private record Usage(Set<String> aliases, List<String> writers) {}

  private record UsageVersion(List<Long> revisions, long refillCount, long authRevision) {}

  private record RoleNames(long authRevision, Set<String> names) {}

  private final Namespace namespace;
  private final FoldedNames names = new FoldedNames();
  private final EncodingCache<Usage> usages;
  private volatile @Nullable RoleNames roleNames;

  Vips(Namespace namespace, HttpMemory budget) {
    this.namespace = namespace;
    this.usages =
        new EncodingCache<>(budget, usage -> sizeBytes(usage.aliases) + sizeBytes(usage.writers));
  }

  static long sizeBytes(Collection<String> strings) {
    return strings.stream().mapToLong(text -> STRING_OVERHEAD_BYTES + 2L * text.length()).sum();
  }

  /** Returns a VIP in lowercase. Netflix's client compares in uppercase, which equates more. */
  static String fold(String vip) {
    return FoldedNames.fold(vip.strip().toUpperCase(Locale.ROOT));
  }

  /** Returns the document's VIPs other than the name of its service. */
  static Stream<String> aliasesIn(JsonObject document, ServiceName service) {
    String own = fold(service.name());
    return Stream.of(VipField.values())
        .flatMap(field -> field.addressesIn(document))
        .filter(vip -> !vip.isEmpty() && !vip.equals(own));
  }

  // Outgoing documents.

  /** Returns the VIPs that an application has but may not use. May be slow. */
  Set<String> withheldFrom(CatalogReading reading, List<Service> services) {
    if (!reading.registrants().areRestricted() || services.isEmpty()) {
      return Set.of();
    }
    Usage usage = usageOf(reading, services);
    return usage.aliases.stream()
        .filter(vip -> isReserved(vip, reading.registrants(), reading.view()))
        .filter(vip -> !reading.registrants().mayAllRegister(usage.writers, serviceNamed(vip)))
        .collect(Collectors.toSet());
  }

  /** Removes the VIPs that the service may not use from one document, and returns it. */
  JsonObject restrict(
      JsonObject document, ServiceName service, Registrants registrants, CatalogueView view) {
    if (!registrants.areRestricted()) {
      return document;
    }
    List<String> reserved =
        aliasesIn(document, service).filter(vip -> isReserved(vip, registrants, view)).toList();
    List<String> writers = reserved.isEmpty() ? List.of() : registrants.of(service);
    return without(
        document,
        reserved.stream()
            .filter(vip -> !registrants.mayAllRegister(writers, serviceNamed(vip)))
            .collect(Collectors.toSet()));
  }

  /** Removes VIPs from the document, and returns it. */
  static JsonObject without(JsonObject document, Set<String> withheld) {
    for (VipField field : VipField.values()) {
      if (!withheld.isEmpty() && field.addressesIn(document).anyMatch(withheld::contains)) {
        String kept =
            field
                .entriesIn(document)
                .filter(vip -> !withheld.contains(fold(vip)))
                .collect(Collectors.joining(","));
        // Not every client accepts an instance without a VIP.
        document.put(field.name, kept.isEmpty() ? ownVipOf(document) : kept);
      }
    }
    return document;
  }

  private static String ownVipOf(JsonObject document) {
    return FoldedNames.fold(document.getString("app")).replace(',', '-');
  }

  // Registrations.

  /**
   * Returns whether a new document has a VIP that belongs to another service. May be slow.
   *
   * @param sender a peer that may register a VIP's name is trusted with it, so that its instance is
   *     listed without the VIP rather than not at all
   */
  boolean takesAnothersVip(
      CatalogReading reading, ServiceName service, JsonObject document, Sender sender) {
    Registrants registrants = reading.registrants();
    List<String> writers =
        sender == Sender.PEER ? List.of(reading.userName()) : registrants.of(service);
    List<String> ungranted =
        aliasesIn(document, service)
            .distinct()
            .filter(vip -> !registrants.mayAllRegister(writers, serviceNamed(vip)))
            .toList();
    if (ungranted.stream().anyMatch(vip -> isReserved(vip, registrants, reading.view()))) {
      return true;
    }
    // A service keeps the aliases that it has, even if another one has them too.
    Set<String> added = new HashSet<>(ungranted);
    for (Service existing : names.named(reading.view(), namespace, service.name())) {
      for (var all = existing.instances().cursor(); !added.isEmpty() && all.next(); ) {
        aliasesOf(existing, all.value()).forEach(added::remove);
      }
    }
    return !added.isEmpty()
        && names.byLowercaseName(reading.view(), namespace).values().stream()
            .filter(other -> !other.getFirst().name().equalsIgnoreCase(service.name()))
            .filter(other -> !Collections.disjoint(usageOf(reading, other).aliases, added))
            .anyMatch(other -> !registrants.mayAllRegister(writers, other.getFirst().fullName()));
  }

  private boolean isReserved(String vip, Registrants registrants, CatalogueView view) {
    RoleNames cached = roleNames;
    if (cached == null || cached.authRevision != registrants.authRevision()) {
      Stream<String> all = registrants.servicesWithRoles(namespace).stream().map(Vips::fold);
      cached = new RoleNames(registrants.authRevision(), all.collect(Collectors.toSet()));
      roleNames = cached;
    }
    return cached.names.contains(vip) || !names.named(view, namespace, vip).isEmpty();
  }

  private Usage usageOf(CatalogReading reading, List<Service> services) {
    Registrants registrants = reading.registrants();
    UsageVersion version =
        new UsageVersion(
            services.stream().map(Service::revision).toList(),
            reading.view().shares().refillCount(),
            registrants.authRevision());
    return usages.get(services.getFirst().name(), version, () -> findUsage(services, registrants));
  }

  private static Usage findUsage(List<Service> services, Registrants registrants) {
    Set<String> aliases = new HashSet<>();
    for (Service service : services) {
      service.allInstances().forEach(it -> aliasesOf(service, it).forEach(aliases::add));
    }
    Stream<String> writers =
        services.stream().flatMap(it -> registrants.of(it.fullName()).stream());
    return new Usage(aliases, aliases.isEmpty() ? List.of() : writers.toList());
  }

  private static Stream<String> aliasesOf(Service service, Instance instance) {
    ServiceName name = service.fullName();
    return aliasesIn(InstanceDocuments.of(new NamedInstance(name, instance)), name);
  }

  private ServiceName serviceNamed(String vip) {
    return new ServiceName(namespace, vip);
  }
}
