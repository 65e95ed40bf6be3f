package io.mooring.dialect.eureka;

import io.mooring.api.error.EtcdException;
import io.mooring.catalogue.Endpoint;
import io.mooring.catalogue.Instance;
import io.mooring.catalogue.ServiceName;
import io.mooring.dialect.RegistryAccess;
import io.vertx.core.json.JsonObject;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * Writes an instance of any protocol as Eureka's server does. No field may be added: Spring drops a
 * whole list for one that it does not know.
 */
final class Documents {

  static final String ADDED = "ADDED";

  private Documents() {}

  static String appOf(ServiceName service) {
    return service.name().toUpperCase(Locale.ROOT);
  }

  /** Returns the id by which Eureka's clients know a document. */
  static String idOf(JsonObject document) {
    return document.containsKey("instanceId")
        ? document.getString("instanceId")
        : Registration.parse(document).id();
  }

  static JsonObject of(RegistryAccess.Named named, String action) {
    Instance instance = named.instance();
    InstanceDetails kept = InstanceDetails.of(instance);
    JsonObject json = kept == null ? null : registered(kept);
    if (json == null) {
      json = foreign(named.service(), instance);
    }
    long sinceMs = kept == null ? 0 : kept.sinceMs();
    // A peer takes a document only if its time has not fallen, and revisions only grow.
    String dirty = Long.toString(kept == null ? instance.modRevision() : kept.dirtyMs());
    json.getJsonObject("leaseInfo")
        .put("registrationTimestamp", sinceMs)
        .put("lastRenewalTimestamp", sinceMs)
        .put("evictionTimestamp", 0)
        .put("serviceUpTimestamp", sinceMs);
    return json.put("status", InstanceStatus.of(instance.status()).name())
        .put("overriddenStatus", (kept == null ? InstanceStatus.UNKNOWN : kept.override()).name())
        .put("metadata", Registration.toJson(instance.metadata()))
        .put("lastUpdatedTimestamp", dirty)
        .put("lastDirtyTimestamp", dirty)
        .put("actionType", action);
  }

  /** Checks the fields again, since a value written by hand must not break every client's list. */
  private static @Nullable JsonObject registered(InstanceDetails kept) {
    try {
      return Registration.parse(kept.fields()).fields();
    } catch (EtcdException malformed) {
      return null;
    }
  }

  private static JsonObject foreign(ServiceName service, Instance instance) {
    Endpoint endpoint = instance.webEndpoint();
    boolean secure = endpoint.scheme().equals("https");
    return new JsonObject()
        .put("instanceId", instance.id())
        .put("hostName", endpoint.host())
        .put("app", appOf(service))
        .put("ipAddr", instance.ip() == null ? endpoint.host() : instance.endpoint().host())
        .put("port", Registration.port(endpoint.port(), !secure))
        .put("securePort", Registration.port(secure ? endpoint.port() : 443, secure))
        .put("countryId", 1)
        .put(
            "dataCenterInfo",
            JsonObject.of("@class", Registration.OWN_DATA_CENTER, "name", "MyOwn"))
        .put("leaseInfo", usualLease())
        .put("homePageUrl", (secure ? "https://" : "http://") + endpoint.address() + "/")
        .put("vipAddress", service.name())
        .put("secureVipAddress", service.name())
        .put("isCoordinatingDiscoveryServer", "false");
  }

  static JsonObject usualLease() {
    return JsonObject.of(
        "renewalIntervalInSecs",
        Registration.DEFAULT_INTERVAL_SECONDS,
        "durationInSecs",
        Registration.DEFAULT_DURATION_SECONDS);
  }
}
