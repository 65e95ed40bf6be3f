package io.mooring.dialect.eureka;

import io.mooring.catalogue.Instance;
import io.mooring.catalogue.Namespace;
import io.mooring.catalogue.Service;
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

  // Cache keys. An application is identified by its first service, and a null VIP means all
  // instances.

  private record ListKey(ResponseFormat format, String user, @Nullable Vip vip) {}

  private record ApplicationKey(ResponseFormat format, String service, @Nullable Vip vip) {}

  private record VipsKey(VipField field, String service) {}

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
    ListKey key = new ListKey(request.format(), reading.userName(), null);
    return lists.get(loop, key, reading.versionOfAll(), () -> encodeAll(request));
  }

  private HttpReply encodeAll(ListRequest request) {
    List<EncodedApplication> encoded = new ArrayList<>();
    for (List<Service> services : applicationsIn(request.reading())) {
      if (isVisible(request.reading(), services)) {
        encoded.add(encode(request, services, null));
      }
    }
    return listReply(request, FULL_LIST_VERSION, encoded);
  }

  /** Returns the instances that have the VIP, ignoring case. The list may be empty. */
  Future<HttpReply> listByVip(
      DialectLoop loop, ListRequest request, VipField field, String address) {
    CatalogReading reading = request.reading();
    Vip vip = new Vip(field, Vips.fold(address));
    ListKey key = new ListKey(request.format(), reading.userName(), vip);
    return lists.get(loop, key, reading.versionOfAll(), () -> encodeByVip(request, vip));
  }

  private HttpReply encodeByVip(ListRequest request, Vip vip) {
    List<EncodedApplication> encoded = new ArrayList<>();
    for (List<Service> services : applicationsIn(request.reading())) {
      if (vipsOf(request.reading(), services, vip.field).contains(vip.address)) {
        encoded.add(encode(request, services, vip));
      }
    }
    return listReply(request, VIP_LIST_VERSION, encoded);
  }

  private Set<String> vipsOf(CatalogReading reading, List<Service> services, VipField field) {
    Set<String> withheld = vips.withheldFrom(reading, services);
    return vipsOfApplications.get(
        new VipsKey(field, services.get(0).name()),
        new ApplicationVersion(reading.versionOf(services), withheld),
        () ->
            documents(reading, services, withheld)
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
    return request.format().applicationReply(encode(request, services, null));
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
      ListRequest request, List<Service> services, @Nullable Vip vip) {
    String app = nameOf(services);
    Set<String> withheld = vips.withheldFrom(request.reading(), services);
    return applications.get(
        new ApplicationKey(request.format(), services.get(0).name(), vip),
        new ApplicationVersion(request.reading().versionOf(services), withheld),
        () ->
            request.encode(
                app,
                documents(request.reading(), services, withheld)
                    .filter(document -> vip == null || vip.isIn(document))));
  }

  private static Stream<JsonObject> documents(
      CatalogReading reading, List<Service> services, Set<String> withheldVips) {
    WeightMode weights = WeightMode.of(services);
    return reading.instances(services).stream()
        .map(named -> weights.applyTo(InstanceDocuments.of(named), named.instance()))
        .map(document -> Vips.without(document, withheldVips));
  }
}
