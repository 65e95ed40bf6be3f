package io.mooring.dialect.eureka;

import io.mooring.api.error.EtcdException;
import io.mooring.catalogue.Change;
import io.mooring.catalogue.Endpoint;
import io.mooring.catalogue.Instance;
import io.mooring.catalogue.ServiceName;
import io.mooring.catalogue.Status;
import io.mooring.dialect.RegistryAccess.Named;
import io.vertx.core.json.JsonObject;
import java.util.Locale;
import java.util.Set;

/**
 * Writes an instance of any protocol as Eureka's server does. No field may be added: Spring drops a
 * whole list for one that it does not know. Any thread.
 */
final class Documents {

  private static final int HTTPS_PORT = 443;

  /** What Java's client sends for no {@code sid}, and Eureka's server leaves out. */
  private static final Set<String> ABSENT_SIDS = Set.of("na", "unknown");

  /** What a delta says has happened to an instance. Any other reply says {@link #ADDED}. */
  enum ActionType {
    ADDED,
    /** JavaScript's client ignores {@link #ADDED} for an instance that it has. */
    MODIFIED,
    DELETED;

    static ActionType of(Change change) {
      if (change.after() == null) {
        return DELETED;
      }
      return change.before() == null ? ADDED : MODIFIED;
    }
  }

  private Documents() {}

  static String appOf(ServiceName service) {
    return service.name().toUpperCase(Locale.ROOT);
  }

  /** Returns the id by which Eureka's clients know a document. */
  static String idOf(JsonObject document) {
    if (document.containsKey("instanceId")) {
      return document.getString("instanceId");
    }
    return Registration.parse(document).id();
  }

  /**
   * Returns the override that a document shows. A drain through another door shows as one, too: an
   * Eureka server would keep {@code OUT_OF_SERVICE} without an override for good.
   */
  static InstanceStatus overrideOf(Instance instance) {
    InstanceDetails.Summary details = InstanceDetails.Summary.of(instance);
    boolean drainedByEureka = details != null && details.status() == Status.DRAINED;
    if (instance.status() == Status.DRAINED && !drainedByEureka) {
      return InstanceStatus.OUT_OF_SERVICE;
    }
    return details == null ? InstanceStatus.NO_OVERRIDE : details.override();
  }

  /** Returns the {@code lastDirtyTimestamp} that a document shows. */
  static long dirtyMsOf(Instance instance) {
    InstanceDetails.Summary details = InstanceDetails.Summary.of(instance);
    // A peer takes a document only if its timestamp has not fallen, and revisions only grow.
    return details == null ? instance.modRevision() : details.dirtyMs();
  }

  /** Returns a new document, which the caller may change. */
  static JsonObject of(Named named) {
    return of(named, ActionType.ADDED);
  }

  static JsonObject of(Named named, ActionType action) {
    Instance instance = named.instance();
    InstanceDetails details = InstanceDetails.of(instance);
    JsonObject document;
    long registeredMs = 0;
    long dirtyMs = dirtyMsOf(instance);
    if (details == null) {
      document = derivedFields(named);
    } else {
      document = registeredFields(named, details);
      registeredMs = details.registeredMs();
    }
    document
        .getJsonObject("leaseInfo")
        .put("registrationTimestamp", registeredMs)
        .put("lastRenewalTimestamp", registeredMs) // heartbeats write nothing
        .put("evictionTimestamp", 0)
        .put("serviceUpTimestamp", registeredMs);
    return document
        .put("status", InstanceStatus.of(instance.status()).name())
        .put("overriddenStatus", overrideOf(instance).name())
        .put("metadata", Registration.toJson(instance.metadata()))
        .put("lastUpdatedTimestamp", Long.toString(dirtyMs))
        .put("lastDirtyTimestamp", Long.toString(dirtyMs))
        .put("actionType", action.name());
  }

  /** Checks the fields again, since a value written by hand must not break every client's list. */
  private static JsonObject registeredFields(Named named, InstanceDetails details) {
    try {
      JsonObject fields = Registration.parse(details.fields()).fields();
      if (ABSENT_SIDS.contains(fields.getString("sid", ""))) {
        fields.remove("sid");
      }
      return fields;
    } catch (EtcdException malformed) {
      return derivedFields(named);
    }
  }

  /** Describes an instance by the fields that all protocols have. */
  private static JsonObject derivedFields(Named named) {
    Instance instance = named.instance();
    Endpoint web = instance.webEndpoint();
    boolean secure = web.scheme().equals("https");
    String homePage = (secure ? "https://" : "http://") + web.address() + "/";
    return new JsonObject()
        .put("instanceId", instance.id())
        .put("hostName", web.host())
        .put("app", appOf(named.service()))
        .put("ipAddr", instance.ip() == null ? web.host() : instance.endpoint().host())
        .put("port", Registration.port(web.port(), !secure))
        .put("securePort", Registration.port(secure ? web.port() : HTTPS_PORT, secure))
        .put("countryId", 1)
        .put("dataCenterInfo", Registration.ownDataCenter())
        .put("leaseInfo", Registration.defaultLease())
        .put("homePageUrl", homePage)
        .put("healthCheckUrl", homePage + "actuator/health") // Spring Boot Admin requires one
        .put("vipAddress", named.service().name())
        .put("secureVipAddress", named.service().name())
        .put("isCoordinatingDiscoveryServer", "false");
  }
}
