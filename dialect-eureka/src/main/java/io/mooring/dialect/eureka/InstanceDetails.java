package io.mooring.dialect.eureka;

import io.mooring.catalogue.Draft;
import io.mooring.catalogue.Instance;
import io.mooring.catalogue.Status;
import io.vertx.core.json.JsonObject;
import org.jspecify.annotations.Nullable;

/**
 * What the value of an Eureka instance keeps beside the common fields.
 *
 * @param fields those of its document that only a registration changes, without the metadata
 * @param dirtyMs {@code lastDirtyTimestamp}, by the clock of its owner
 * @param sinceMs when it first registered
 * @param fromPeer whether its heartbeats come through an Eureka server
 */
record InstanceDetails(
    JsonObject fields,
    InstanceStatus own,
    InstanceStatus override,
    long dirtyMs,
    long sinceMs,
    boolean fromPeer) {

  /** What a heartbeat needs of it. The status is that which Eureka would show. */
  record Summary(long dirtyMs, boolean fromPeer, Status status) {

    /** Returns null for an instance of another protocol. */
    static @Nullable Summary of(@Nullable Instance instance) {
      return instance != null && instance.origin().via().equals(EurekaFlags.NAME)
          ? instance.origin().summary(Summary.class, Summary::parse)
          : null;
    }

    private static Summary parse(JsonObject json) {
      InstanceDetails kept = InstanceDetails.parse(json);
      return new Summary(kept.dirtyMs, kept.fromPeer, kept.own.under(kept.override));
    }
  }

  /** Returns null for an instance of another protocol. */
  static @Nullable InstanceDetails of(@Nullable Instance instance) {
    return instance != null && instance.origin().via().equals(EurekaFlags.NAME)
        ? parse(instance.origin().details())
        : null;
  }

  /** Returns null for an instance of another protocol. */
  static @Nullable InstanceDetails of(@Nullable Draft draft) {
    return draft != null && draft.via().equals(EurekaFlags.NAME) ? parse(draft.details()) : null;
  }

  /** Any client with the permission may have written the value, so nothing in it is trusted. */
  private static InstanceDetails parse(JsonObject json) {
    return new InstanceDetails(
        json.getValue("fields") instanceof JsonObject fields ? fields : new JsonObject(),
        InstanceStatus.orUnknown(json.getValue("own")),
        InstanceStatus.orUnknown(json.getValue("override")),
        json.getValue("dirty") instanceof Number dirty ? dirty.longValue() : 0,
        json.getValue("since") instanceof Number since ? since.longValue() : 0,
        Boolean.TRUE.equals(json.getValue("peer")));
  }

  InstanceDetails withOverride(InstanceStatus next) {
    return new InstanceDetails(fields, own, next, dirtyMs, sinceMs, fromPeer);
  }

  InstanceDetails local() {
    return new InstanceDetails(fields, own, override, dirtyMs, sinceMs, false);
  }

  /** Stores this in a draft, with the status that follows from it. */
  Draft into(Draft draft) {
    JsonObject json = draft.details().clear();
    json.put("fields", fields).put("own", own.name()).put("dirty", dirtyMs).put("since", sinceMs);
    if (override != InstanceStatus.UNKNOWN) {
      json.put("override", override.name());
    }
    if (fromPeer) {
      json.put("peer", true);
    }
    return draft.status(own.under(override));
  }
}
