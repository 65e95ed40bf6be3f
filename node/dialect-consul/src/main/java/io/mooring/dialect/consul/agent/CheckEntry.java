package io.mooring.dialect.consul.agent;

import io.mooring.catalogue.HealthCheck;
import io.mooring.catalogue.HealthCheck.State;
import io.mooring.catalogue.Probe;
import io.mooring.catalogue.ServiceName;
import io.mooring.dialect.RegistryAccess.CatalogReading;
import io.mooring.dialect.consul.agent.ConsulDetails.CheckLabel;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;

/**
 * A service or node check and its result, as presented to Consul clients.
 *
 * @param state never {@link State#PENDING}, because Java clients parse it into an enum with three
 *     values
 */
record CheckEntry(String id, CheckLabel label, State state, String output, String type) {

  static final String MAINTENANCE_TYPE = "maintenance";

  static CheckEntry of(HealthCheck check, CheckLabel label) {
    State state = check.state() == State.PENDING ? State.CRITICAL : check.state();
    return new CheckEntry(check.id(), label, state, check.reason(), typeOf(check, label));
  }

  /**
   * Returns Consul's check type, which ignores TLS: HTTPS is {@code http}, and gRPC over TLS is
   * {@code grpc}.
   */
  private static String typeOf(HealthCheck check, CheckLabel label) {
    Probe probe = check.probe();
    if (probe != null) {
      return probe.target().scheme().replaceFirst("s$", "");
    }
    if (check.ttlSeconds() > 0) {
      return "ttl";
    }
    return check.id().equals(NodeRecord.MAINTENANCE_CHECK_ID)
        ? MAINTENANCE_TYPE
        : ExternalProbe.typeOf(label.definition());
  }

  /** Returns this check as the caller may see it, given the service or nodes that it belongs to. */
  CheckEntry visibleTo(CatalogReading reading, ServiceName owner) {
    if (label.definition().isEmpty() || reading.maySeeCredentials(owner)) {
      return this;
    }
    JsonObject definition = ExternalProbe.masked(label.definition());
    return new CheckEntry(
        id, new CheckLabel(label.name(), label.notes(), definition), state, output, type);
  }

  boolean isMaintenance() {
    return type.equals(MAINTENANCE_TYPE);
  }

  JsonObject toJson(String node, ServiceEntry.Service service, long index) {
    return new JsonObject()
        .put("Node", node)
        .put("CheckID", id)
        .put("Name", label.name())
        .put("Status", state.text())
        .put("Notes", label.notes())
        .put("Output", output)
        .put("ServiceID", service.id())
        .put("ServiceName", service.name())
        .put("ServiceTags", new JsonArray(service.tags()))
        .put("Type", type)
        .put("Definition", label.definition())
        .put("CreateIndex", index)
        .put("ModifyIndex", index);
  }
}
