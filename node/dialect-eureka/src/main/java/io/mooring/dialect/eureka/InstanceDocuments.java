package io.mooring.dialect.eureka;

import io.mooring.api.error.EtcdException;
import io.mooring.catalogue.Change;
import io.mooring.catalogue.Endpoint;
import io.mooring.catalogue.Instance;
import io.mooring.catalogue.ServiceName;
import io.mooring.catalogue.Status;
import io.mooring.dialect.FoldedNames;
import io.mooring.dialect.RegistryAccess.NamedInstance;
import io.vertx.core.json.JsonObject;
import java.util.Locale;
import java.util.Set;

/**
 * Converts an instance from any API to the document that a Eureka server would return. Do not add
 * fields: Spring discards the whole list if it contains an unknown one. Thread-safe.
 */
final class InstanceDocuments {

  private static final int HTTPS_PORT = 443;

  /**
   * Placeholders that the Java client sends for a missing {@code sid}. Eureka servers omit them.
   */
  private static final Set<String> ABSENT_SIDS = Set.of("na", "unknown");

  /**
   * What happened to an instance, as reported in a delta. All other responses use {@link #ADDED}.
   */
  enum ActionType {
    ADDED,
    /**
     * Needed because the JavaScript client ignores {@link #ADDED} for an instance that it already
     * knows.
     */
    MODIFIED,
    DELETED;

    static ActionType of(Change change) {
      if (change.after() == null) {
        return DELETED;
      }
      return change.before() == null ? ADDED : MODIFIED;
    }
  }

  private InstanceDocuments() {}

  static String appOf(ServiceName service) {
    return service.name().toUpperCase(Locale.ROOT);
  }

  /** Returns the ID by which Eureka clients identify the document's instance. */
  static String idOf(JsonObject document) {
    if (document.containsKey("instanceId")) {
      return document.getString("instanceId");
    }
    return EurekaRegistration.parse(document).id();
  }

  /**
   * Returns the status override to report. A drain made through another API is reported as an
   * override too, because a Eureka server never clears an {@code OUT_OF_SERVICE} status that has no
   * override.
   */
  static InstanceStatus overrideOf(Instance instance) {
    InstanceDetails.Summary details = InstanceDetails.Summary.of(instance);
    boolean drainedByEureka = details != null && details.status() == Status.DRAINED;
    if (instance.status() == Status.DRAINED && !drainedByEureka) {
      return InstanceStatus.OUT_OF_SERVICE;
    }
    return details == null ? InstanceStatus.NO_OVERRIDE : details.override();
  }

  /** Returns the {@code lastDirtyTimestamp} to report. */
  static long dirtyMsOf(Instance instance) {
    InstanceDetails.Summary details = InstanceDetails.Summary.of(instance);
    // Instances from other APIs use their revision: a peer accepts a document only if its timestamp
    // has not decreased, and revisions never do.
    return details == null ? instance.modRevision() : details.dirtyMs();
  }

  /** Returns a new document, which the caller may modify. */
  static JsonObject of(NamedInstance named) {
    return of(named, ActionType.ADDED);
  }

  static JsonObject of(NamedInstance named, ActionType action) {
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
        .put("lastRenewalTimestamp", registeredMs) // heartbeats do not write to the store
        .put("evictionTimestamp", 0)
        .put("serviceUpTimestamp", registeredMs);
    return document
        .put("status", InstanceStatus.of(instance.status()).name())
        .put("overriddenStatus", overrideOf(instance).name())
        .put("metadata", EurekaRegistration.toJson(instance.metadata()))
        .put("lastUpdatedTimestamp", Long.toString(dirtyMs))
        .put("lastDirtyTimestamp", Long.toString(dirtyMs))
        .put("actionType", action.name());
  }

  /**
   * Revalidates the stored fields, because a hand-edited value must not break the list for every
   * client.
   */
  private static JsonObject registeredFields(NamedInstance named, InstanceDetails details) {
    try {
      JsonObject fields = EurekaRegistration.parse(details.fields()).fields();
      if (!FoldedNames.fold(fields.getString("app")).equalsIgnoreCase(named.service().name())) {
        return derivedFields(named); // clients file a delta's instances under their own app field
      }
      if (ABSENT_SIDS.contains(fields.getString("sid", ""))) {
        fields.remove("sid");
      }
      return fields;
    } catch (EtcdException malformed) {
      return derivedFields(named);
    }
  }

  /** Derives the document's fields from the instance properties that all APIs share. */
  private static JsonObject derivedFields(NamedInstance named) {
    Instance instance = named.instance();
    Endpoint web = instance.webEndpoint();
    boolean secure = web.scheme().equals("https");
    String homePage = (secure ? "https://" : "http://") + web.address() + "/";
    return new JsonObject()
        .put("instanceId", instance.id())
        .put("hostName", web.host())
        .put("app", appOf(named.service()))
        .put("ipAddr", instance.ip() == null ? web.host() : instance.endpoint().host())
        .put("port", EurekaRegistration.port(web.port(), !secure))
        .put("securePort", EurekaRegistration.port(secure ? web.port() : HTTPS_PORT, secure))
        .put("countryId", 1)
        .put("dataCenterInfo", EurekaRegistration.ownDataCenter())
        .put("leaseInfo", EurekaRegistration.defaultLease())
        .put("homePageUrl", homePage)
        .put("healthCheckUrl", homePage + "actuator/health") // Spring Boot Admin requires one
        .put("vipAddress", named.service().name())
        .put("secureVipAddress", named.service().name())
        .put("isCoordinatingDiscoveryServer", "false");
  }
}
