package io.mooring.dialect.eureka;

import io.mooring.catalogue.Instance;
import io.mooring.catalogue.Namespace;
import io.mooring.catalogue.Service;
import io.mooring.catalogue.Status;
import io.mooring.dialect.DialectLoop;
import io.mooring.dialect.EncodingCache;
import io.mooring.dialect.FoldedNames;
import io.mooring.dialect.RegistryAccess;
import io.mooring.dialect.RegistryAccess.CatalogReading;
import io.mooring.dialect.RegistryAccess.NamedInstance;
import io.mooring.dialect.RegistryAccess.Version;
import io.mooring.dialect.eureka.ResponseFormat.EncodedApplication;
import io.mooring.dialect.eureka.Vips.VipField;
import io.mooring.registry.web.HttpMemory;
import io.mooring.registry.web.HttpReply;
import io.vertx.core.Future;
import io.vertx.core.json.JsonObject;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Builds the responses to application and instance queries. Delta queries are handled by {@link
 * Deltas}.
 *
 * <p>Eureka names are case-insensitive, so an application consists of all services whose names
 * differ only in case. An application's encoding is cached until one of those services changes, and
 * lists are assembled from the cached encodings. The cache never serves stale data.
 *
 * <p>Shared by all event loops. Methods that take a loop must be called on that loop. The others
 * may be slow, and must be called on a reader thread.
 */
final class Applications {

  /** The {@code versions__delta} of the full list. */
  private static final long FULL_LIST_VERSION = 1;

  /** The {@code versions__delta} of a VIP list, which indicates that it has no deltas. */
  private static final long VIP_LIST_VERSION = -1;

  /** A lowercase virtual address. */
  private record Vip(VipField field, String address) {
    boolean isIn(JsonObject document) {
      return field.addressesIn(document).anyMatch(address::equals);
    }
  }

  /** A selection of an application's instances. */
  private enum Part {
    ALL,
    LOCAL,
    LOCAL_UP;

    static Part toList(List<Service> services, ListRequest request) {
      return request.staysLocal(services) ? LOCAL : ALL;
    }

    List<NamedInstance> instancesOf(List<Service> services, ListRequest request) {
      CatalogReading reading = request.reading();
      return switch (this) {
        case ALL -> reading.instances(services);
        case LOCAL -> reading.instances(request.localPartOf(services));
        case LOCAL_UP ->
            reading.only(it -> it.status() == Status.UP).instances(request.localPartOf(services));
      };
    }
  }

  // Cache keys. An application is identified by its first service, and a null VIP means all
  // instances.

  private record ListKey(ResponseFormat format, String user, String region, @Nullable Vip vip) {}

  private record ApplicationKey(
      ResponseFormat format, String service, @Nullable Vip vip, Part part) {}

  private record VipsKey(VipField field, String service, Part part) {}

  private record ApplicationVersion(Version services, Set<String> withheldVips) {}

  private final Namespace namespace;
  private final Vips vips;
  private final FoldedNames names = new FoldedNames();
  private final EncodingCache<HttpReply> lists;
  private final EncodingCache<EncodedApplication> applications;
  private final EncodingCache<Set<String>> vipsOfApplications;

  Applications(Namespace namespace, Vips vips, HttpMemory budget) {
    this.vips = vips;
    this.namespace = namespace;
    this.lists = new EncodingCache<>(budget, HttpReply::sizeBytes);
    this.applications = new EncodingCache<>(budget, EncodedApplication::sizeBytes);
    this.vipsOfApplications = new EncodingCache<>(budget, Vips::sizeBytes);
  }

  // Lists. All of a user's requests for the same catalog state share one response.

  /** Returns the full list. */
  Future<HttpReply> listAll(DialectLoop loop, ListRequest request) {
    CatalogReading reading = request.reading();
    ListKey key = new ListKey(request.format(), reading.userName(), request.region(), null);
    return lists.get(loop, key, reading.versionOfAll(), () -> encodeAll(request));
  }

  private HttpReply encodeAll(ListRequest request) {
    List<EncodedApplication> encoded = new ArrayList<>();
    for (List<Service> services : applicationsIn(request.reading())) {
      Part part = Part.toList(services, request);
      if (part == Part.LOCAL || isVisible(request.reading(), services)) { // LOCAL implies visible
        encoded.add(encode(request, services, null, part));
      }
    }
    return listReply(request, FULL_LIST_VERSION, encoded);
  }

  /** Returns the instances that have the VIP, ignoring case. The list may be empty. */
  Future<HttpReply> listByVip(
      DialectLoop loop, ListRequest request, VipField field, String address) {
    CatalogReading reading = request.reading();
    Vip vip = new Vip(field, Vips.fold(address));
    ListKey key = new ListKey(request.format(), reading.userName(), request.region(), vip);
    return lists.get(loop, key, reading.versionOfAll(), () -> encodeByVip(request, vip));
  }

  /** Chooses the region among all instances with the VIP, which several applications may share. */
  private HttpReply encodeByVip(ListRequest request, Vip vip) {
    List<List<Service>> owners =
        applicationsIn(request.reading()).stream()
            .filter(services -> hasVip(request, services, vip, Part.ALL))
            .toList();
    boolean localOnly =
        owners.stream()
            .anyMatch(services ->
                request.staysLocal(services) && hasVip(request, services, vip, Part.LOCAL_UP));
    Part part = localOnly ? Part.LOCAL : Part.ALL;
    List<EncodedApplication> encoded =
        owners.stream()
            .filter(services -> !localOnly || hasVip(request, services, vip, part))
            .map(services -> encode(request, services, vip, part))
            .toList();
    return listReply(request, VIP_LIST_VERSION, encoded);
  }

  private boolean hasVip(ListRequest request, List<Service> services, Vip vip, Part part) {
    return vipsOf(request, services, vip.field, part).contains(vip.address);
  }

  private Set<String> vipsOf(
      ListRequest request, List<Service> services, VipField field, Part part) {
    CatalogReading reading = request.reading();
    Set<String> withheld = vips.withheldFrom(reading, services);
    return vipsOfApplications.get(
        new VipsKey(field, services.get(0).name(), part),
        new ApplicationVersion(reading.versionOf(services), withheld),
        () ->
            documents(request, services, part, withheld)
                .flatMap(field::addressesIn)
                .collect(Collectors.toSet()));
  }

  private static HttpReply listReply(
      ListRequest request, long version, List<EncodedApplication> encoded) {
    StatusCounts counts = new StatusCounts();
    encoded.forEach(application -> counts.addAll(application.counts()));
    return request.format().listReply(version, counts.toHashCode(), encoded);
  }

  // Single applications and instances. Each method returns null if there is no match that the
  // caller may see.

  @Nullable HttpReply application(ListRequest request, String app) {
    List<Service> services = names.named(request.reading().view(), namespace, app);
    if (!isVisible(request.reading(), services)) {
      return null;
    }
    return request
        .format()
        .applicationReply(encode(request, services, null, Part.toList(services, request)));
  }

  @Nullable HttpReply instanceOfApplication(ListRequest request, String app, String id) {
    return findInstance(request, names.named(request.reading().view(), namespace, app), id);
  }

  @Nullable HttpReply instance(ListRequest request, String id) {
    List<Service> all = applicationsIn(request.reading()).stream().flatMap(List::stream).toList();
    return findInstance(request, all, id);
  }

  private @Nullable HttpReply findInstance(ListRequest request, List<Service> services, String id) {
    // A Eureka instance is stored under its escaped ID, whereas other instances are listed under
    // their stored ID.
    List<String> storedIds = List.of(RegistryAccess.escapeSegment(id), id);
    for (Service service : services) {
      for (String storedId : storedIds) {
        for (Instance instance : service.withId(storedId)) {
          if (request.reading().filter().matches(instance)) {
            JsonObject document =
                vips.restrict(
                    InstanceDocuments.of(new NamedInstance(service.fullName(), instance)),
                    service.fullName(),
                    request.reading().registrants(),
                    request.reading().view());
            WeightMode weights =
                WeightMode.of(names.named(request.reading().view(), namespace, service.name()));
            return request.format().instanceReply(200, weights.applyTo(document, instance));
          }
        }
      }
    }
    return null;
  }

  // The services that make up an application.

  private Collection<List<Service>> applicationsIn(CatalogReading reading) {
    return names.byLowercaseName(reading.view(), namespace).values();
  }

  private static String nameOf(List<Service> services) {
    return InstanceDocuments.appOf(services.get(0).fullName());
  }

  private static boolean isVisible(CatalogReading reading, List<Service> services) {
    return reading.filter().count(services).total() > 0;
  }

  private EncodedApplication encode(
      ListRequest request, List<Service> services, @Nullable Vip vip, Part part) {
    String app = nameOf(services);
    Set<String> withheld = vips.withheldFrom(request.reading(), services);
    return applications.get(
        new ApplicationKey(request.format(), services.get(0).name(), vip, part),
        new ApplicationVersion(request.reading().versionOf(services), withheld),
        () ->
            request.encode(
                app,
                documents(request, services, part, withheld)
                    .filter(document -> vip == null || vip.isIn(document))));
  }

  private static Stream<JsonObject> documents(
      ListRequest request, List<Service> services, Part part, Set<String> withheldVips) {
    WeightMode weights = WeightMode.of(services);
    return part.instancesOf(services, request).stream()
        .map(named -> weights.applyTo(InstanceDocuments.of(named), named.instance()))
        .map(document -> Vips.without(document, withheldVips));
  }
}
