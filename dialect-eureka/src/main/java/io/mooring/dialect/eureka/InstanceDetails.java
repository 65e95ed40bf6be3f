package io.mooring.dialect.eureka;

import static io.mooring.dialect.eureka.InstanceStatus.NO_OVERRIDE;

import io.mooring.catalogue.Draft;
import io.mooring.catalogue.Instance;
import io.mooring.catalogue.Status;
import io.mooring.registry.json.Fields;
import io.vertx.core.json.JsonObject;
import org.jspecify.annotations.Nullable;

/**
 * What the value of an Eureka instance stores in {@code details}, beside the common fields:
 *
 * <pre>
 *   {"fields": {…}, "own": "UP", "dirty": 17, "since": 16, "override": "DOWN", "peer": true}
 * </pre>
 *
 * <p>Eureka's server stores only the status that results from an override, so an override can
 * outlast its removal. Here the two are stored apart.
 *
 * @param fields those of its document that only a registration changes, without the metadata
 * @param ownStatus the status that the instance has reported
 * @param override the status that an operator has set, or {@link InstanceStatus#NO_OVERRIDE}
 * @param dirtyMs {@code lastDirtyTimestamp}, by the instance's clock; it orders its documents
 * @param registeredMs when it first registered, by the clock of a member
 * @param sender who sends its heartbeats
 */
record InstanceDetails(
    JsonObject fields,
    InstanceStatus ownStatus,
    InstanceStatus override,
    long dirtyMs,
    long registeredMs,
    Sender sender) {

  /** What a heartbeat needs of the details. The catalogue caches it, so that none parses JSON. */
  record Summary(long dirtyMs, int intervalSeconds, Sender sender, Status status) {

    /** Returns null for an instance of another protocol. */
    static @Nullable Summary of(@Nullable Instance instance) {
      if (instance == null || !instance.origin().via().equals(EurekaFlags.NAME)) {
        return null;
      }
      return instance.origin().summary(Summary.class, Summary::parse);
    }

    private static Summary parse(JsonObject json) {
      InstanceDetails details = InstanceDetails.parse(json);
      Fields lease = Fields.tolerant(details.fields, Fields.Names.EXACT).object("leaseInfo");
      long interval =
          lease.number(
              "renewalIntervalInSecs", 1, Integer.MAX_VALUE, Registration.DEFAULT_INTERVAL_SECONDS);
      return new Summary(details.dirtyMs, (int) interval, details.sender, details.status());
    }
  }

  /** Returns null for an instance of another protocol. */
  static @Nullable InstanceDetails of(@Nullable Instance instance) {
    if (instance == null || !instance.origin().via().equals(EurekaFlags.NAME)) {
      return null;
    }
    return parse(instance.origin().details());
  }

  /** Reads the details of an instance that this protocol has registered. */
  static InstanceDetails of(Draft own) {
    return parse(own.details());
  }

  /** Any client with the permission may have written the value, so a wrong field is ignored. */
  private static InstanceDetails parse(JsonObject json) {
    Fields stored = Fields.tolerant(json, Fields.Names.EXACT);
    return new InstanceDetails(
        stored.object("fields").json(),
        InstanceStatus.orUnknown(stored.value("own")),
        InstanceStatus.orUnknown(stored.value("override")),
        stored.number("dirty", 0),
        stored.number("since", 0),
        stored.isTrue("peer") ? Sender.PEER : Sender.CLIENT);
  }

  boolean hasOverride() {
    return override != NO_OVERRIDE;
  }

  /** Returns the status that Eureka shows. An override never hides that an instance has failed. */
  Status status() {
    if (hasOverride() && ownStatus.isReady()) {
      return override.inCatalogue();
    }
    return ownStatus.inCatalogue();
  }

  InstanceDetails withOverride(InstanceStatus next) {
    return new InstanceDetails(fields, ownStatus, next, dirtyMs, registeredMs, sender);
  }

  InstanceDetails withOwnStatus(InstanceStatus next) {
    return new InstanceDetails(fields, next, override, dirtyMs, registeredMs, sender);
  }

  InstanceDetails withSender(Sender next) {
    return new InstanceDetails(fields, ownStatus, override, dirtyMs, registeredMs, next);
  }

  /** Stores these details in a draft, with the status that follows from them. */
  Draft storeIn(Draft draft) {
    JsonObject json = draft.details().clear();
    json.put("fields", fields)
        .put("own", ownStatus.name())
        .put("dirty", dirtyMs)
        .put("since", registeredMs);
    if (hasOverride()) {
      json.put("override", override.name());
    }
    if (sender == Sender.PEER) {
      json.put("peer", true);
    }
    return draft.status(status());
  }
}
