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
 *   {"fields": {…}, "own": "UP", "dirty": 17, "since": 16, "override": "DOWN", "peer": true,
 *    "unconfirmed": true}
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
 * @param unconfirmed whether it is a peer's instance whose override was set or removed here, and
 *     the peer has not yet shown the same. Until then, the peer's documents leave the override
 */
record InstanceDetails(
    JsonObject fields,
    InstanceStatus ownStatus,
    InstanceStatus override,
    long dirtyMs,
    long registeredMs,
    Sender sender,
    boolean unconfirmed) {

  /** What a heartbeat needs of the details. The catalogue caches it, so that none parses JSON. */
  record Summary(
      long dirtyMs,
      int intervalSeconds,
      Sender sender,
      Status status,
      InstanceStatus override,
      boolean unconfirmed) {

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
      return new Summary(
          details.dirtyMs,
          (int) interval,
          details.sender,
          details.status(),
          details.override,
          details.unconfirmed);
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
        stored.isTrue("peer") ? Sender.PEER : Sender.CLIENT,
        stored.isTrue("unconfirmed"));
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

  /**
   * Sets the override. As in Eureka, {@code UP} also ends an own {@code STARTING} or {@code DOWN}
   * until the next registration: that is how some applications report that they are ready.
   */
  InstanceDetails withOverride(InstanceStatus next, Sender caller) {
    // Eureka ignores a call for the status that shows. A drain is stored all the same, since here
    // an instance can register itself out of its own OUT_OF_SERVICE.
    boolean mayBeIgnored = next != NO_OVERRIDE && next != InstanceStatus.OUT_OF_SERVICE;
    if (mayBeIgnored && next.inCatalogue() == status()) {
      return this;
    }
    boolean becomesReady = next == InstanceStatus.UP && !ownStatus.isReady();
    return withStatuses(becomesReady ? next : ownStatus, next, caller);
  }

  /**
   * Removes the override. Without one, only an own {@code OUT_OF_SERVICE} changes.
   *
   * @param nextOwn replaces the own status until the next registration; {@code UNKNOWN} leaves it
   */
  InstanceDetails withoutOverride(InstanceStatus nextOwn, Sender caller) {
    if (!hasOverride() && ownStatus != InstanceStatus.OUT_OF_SERVICE) {
      return this;
    }
    return withStatuses(
        nextOwn == InstanceStatus.UNKNOWN ? ownStatus : nextOwn, NO_OVERRIDE, caller);
  }

  private InstanceDetails withStatuses(
      InstanceStatus nextOwn, InstanceStatus nextOverride, Sender caller) {
    boolean peerLacksIt = sender == Sender.PEER && caller == Sender.CLIENT;
    return new InstanceDetails(
        fields, nextOwn, nextOverride, dirtyMs, registeredMs, sender, peerLacksIt);
  }

  /** Returns the details after the peer has reported an override. */
  InstanceDetails confirmedBy(InstanceStatus reported) {
    return reported == override ? withStatuses(ownStatus, override, Sender.PEER) : this;
  }

  InstanceDetails withSender(Sender next) {
    return new InstanceDetails(fields, ownStatus, override, dirtyMs, registeredMs, next, false);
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
    if (unconfirmed) {
      json.put("unconfirmed", true);
    }
    return draft.status(status());
  }
}
