package io.mooring.dialect.eureka;

import static io.mooring.dialect.eureka.InstanceStatus.NO_OVERRIDE;

import io.mooring.catalogue.Instance;
import io.mooring.catalogue.InstanceDraft;
import io.mooring.catalogue.Status;
import io.mooring.registry.json.Fields;
import io.vertx.core.json.JsonObject;
import org.jspecify.annotations.Nullable;

/**
 * The Eureka-specific fields stored under {@code details} in an instance's value:
 *
 * <pre>
 *   {"fields": {…}, "own": "UP", "dirty": 17, "since": 16, "override": "DOWN", "peer": true,
 *    "unconfirmed": true}
 * </pre>
 *
 * <p>A Eureka server stores only the effective status, so an override can linger after it is
 * removed. Mooring stores the reported status and the override separately.
 *
 * @param fields the document fields that only a registration can change, excluding the metadata
 * @param reportedStatus the status that the instance reported
 * @param override the status that an operator set, or {@link InstanceStatus#NO_OVERRIDE}
 * @param dirtyMs {@code lastDirtyTimestamp} by the instance's clock, which orders the versions of
 *     its document
 * @param registeredMs the time of the first registration, by a member's clock
 * @param sender who sends the instance's heartbeats
 * @param unconfirmed whether the override of a peer's instance was set or removed in Mooring, and
 *     the peer has not yet reported the same override. Until the peer does, its documents do not
 *     change the override
 */
record InstanceDetails(
    JsonObject fields,
    InstanceStatus reportedStatus,
    InstanceStatus override,
    long dirtyMs,
    long registeredMs,
    Sender sender,
    boolean unconfirmed) {

  /**
   * The details that a heartbeat needs. The catalog caches them, so that heartbeats do not parse
   * JSON.
   */
  record Summary(
      long dirtyMs,
      int intervalSeconds,
      Sender sender,
      Status status,
      InstanceStatus override,
      boolean unconfirmed) {

    /** Returns null unless the instance was registered through the Eureka API. */
    static @Nullable Summary of(@Nullable Instance instance) {
      if (instance == null || !instance.origin().via().equals(EurekaFlags.NAME)) {
        return null;
      }
      return instance.origin().summary(Summary.class, Summary::parse);
    }

    private static Summary parse(JsonObject json) {
      InstanceDetails details = InstanceDetails.parse(json);
      Fields lease = Fields.tolerant(details.fields).object("leaseInfo");
      long interval =
          lease.number(
              "renewalIntervalInSecs",
              1,
              Integer.MAX_VALUE,
              EurekaRegistration.DEFAULT_INTERVAL_SECONDS);
      return new Summary(
          details.dirtyMs,
          (int) interval,
          details.sender,
          details.status(),
          details.override,
          details.unconfirmed);
    }
  }

  /** Returns null unless the instance was registered through the Eureka API. */
  static @Nullable InstanceDetails of(@Nullable Instance instance) {
    if (instance == null || !instance.origin().via().equals(EurekaFlags.NAME)) {
      return null;
    }
    return parse(instance.origin().details());
  }

  /** Parses the details of a draft that was registered through the Eureka API. */
  static InstanceDetails of(InstanceDraft storedDraft) {
    return parse(storedDraft.details());
  }

  /**
   * Parses stored details. Ignores malformed fields, because any client with write permission may
   * have written the value.
   */
  private static InstanceDetails parse(JsonObject json) {
    Fields stored = Fields.tolerant(json);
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

  /**
   * Returns the effective status. An override applies only while the instance reports itself ready,
   * so it never hides a failure.
   */
  Status status() {
    if (hasOverride() && reportedStatus.isReady()) {
      return override.catalogStatus();
    }
    return reportedStatus.catalogStatus();
  }

  /**
   * Sets the override. As in Eureka, {@code UP} also replaces a reported {@code STARTING} or {@code
   * DOWN} until the next registration, which is how some applications signal readiness.
   */
  InstanceDetails withOverride(InstanceStatus next, Sender caller) {
    // Eureka ignores an override that equals the effective status. A drain is stored anyway,
    // because in Mooring an instance can clear its reported OUT_OF_SERVICE by re-registering.
    boolean mayBeIgnored = next != NO_OVERRIDE && next != InstanceStatus.OUT_OF_SERVICE;
    if (mayBeIgnored && next.catalogStatus() == status()) {
      return this;
    }
    boolean becomesReady = next == InstanceStatus.UP && !reportedStatus.isReady();
    return withStatuses(becomesReady ? next : reportedStatus, next, caller);
  }

  /**
   * Removes the override. If there is none, this affects only an instance that reported {@code
   * OUT_OF_SERVICE}.
   *
   * @param nextReported replaces the reported status until the next registration; {@code UNKNOWN}
   *     leaves it unchanged
   */
  InstanceDetails withoutOverride(InstanceStatus nextReported, Sender caller) {
    if (!hasOverride() && reportedStatus != InstanceStatus.OUT_OF_SERVICE) {
      return this;
    }
    return withStatuses(
        nextReported == InstanceStatus.UNKNOWN ? reportedStatus : nextReported,
        NO_OVERRIDE,
        caller);
  }

  private InstanceDetails withStatuses(
      InstanceStatus nextReported, InstanceStatus nextOverride, Sender caller) {
    boolean needsPeerConfirmation = sender == Sender.PEER && caller == Sender.CLIENT;
    return new InstanceDetails(
        fields, nextReported, nextOverride, dirtyMs, registeredMs, sender, needsPeerConfirmation);
  }

  /** Clears {@link #unconfirmed} if the peer has reported the same override. */
  InstanceDetails confirmedBy(InstanceStatus reported) {
    return reported == override ? withStatuses(reportedStatus, override, Sender.PEER) : this;
  }

  InstanceDetails withSender(Sender next) {
    return new InstanceDetails(
        fields, reportedStatus, override, dirtyMs, registeredMs, next, false);
  }

  /** Writes these details to the draft and sets the effective status. */
  InstanceDraft writeTo(InstanceDraft draft) {
    JsonObject json = draft.details().clear();
    json.put("fields", fields)
        .put("own", reportedStatus.name())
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
    return draft.setStatus(status());
  }
}
