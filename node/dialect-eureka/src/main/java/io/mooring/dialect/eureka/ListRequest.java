package io.mooring.dialect.eureka;

import io.mooring.api.registry.Regions;
import io.mooring.catalogue.Instance;
import io.mooring.catalogue.InstanceCounts;
import io.mooring.catalogue.Service;
import io.mooring.catalogue.Status;
import io.mooring.dialect.RegistryAccess.CatalogReading;
import io.mooring.dialect.eureka.ResponseFormat.EncodedApplication;
import io.mooring.registry.web.BodySegment;
import io.mooring.registry.web.Exchange;
import io.mooring.registry.web.HttpReply;
import io.vertx.core.json.JsonObject;
import java.util.List;
import java.util.stream.Stream;

/**
 * A request for instances, with the catalog reading that serves it. Thread-safe.
 *
 * @param region the region whose instances to prefer; empty to list all regions
 */
record ListRequest(
    Exchange exchange, CatalogReading reading, ResponseFormat format, String region) {

  /** Returns the local part of an application, or nothing if the request is for all regions. */
  List<Service> localPartOf(List<Service> services) {
    return region.isEmpty()
        ? List.of()
        : services.stream().flatMap(service -> Stream.ofNullable(service.local())).toList();
  }

  /** Counts the service's local instances that the caller may see. */
  InstanceCounts countLocal(Service service) {
    Service local = region.isEmpty() ? null : service.local();
    return local == null ? InstanceCounts.NONE : reading.filter().count(local);
  }

  /** Counts the application's local instances that are up, and that the caller may see. */
  int countLocalUp(List<Service> services) {
    int up = 0;
    for (Service service : services) {
      up += countLocal(service).count(Status.UP);
    }
    return up;
  }

  /** Returns whether to list only the application's local instances; see {@link Regions#choose}. */
  boolean staysLocal(List<Service> services) {
    return countLocalUp(services) > 0;
  }

  boolean isLocal(Instance instance) {
    return Regions.isLocal(instance.region(), region);
  }

  /**
   * Encodes an application. Each segment is charged to the request as soon as it is complete, so
   * lists count against the member's memory budget while they are being encoded, not just while
   * they are being sent (G7).
   *
   * @param documents must not be empty
   */
  EncodedApplication encode(String app, Stream<JsonObject> documents) {
    return format.encodeApplication(app, documents.iterator(), this::retain);
  }

  private void retain(BodySegment segment) {
    exchange.retain(HttpReply.of(200, "", List.of(segment.bytes())));
  }
}
