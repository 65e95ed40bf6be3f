package io.mooring.dialect.consul;

import io.mooring.catalogue.Draft;
import io.mooring.catalogue.Instance;
import io.mooring.catalogue.InstanceName;
import io.mooring.catalogue.Namespace;
import io.mooring.catalogue.ServiceName;
import io.mooring.catalogue.Status;
import io.mooring.dialect.RegistryAccess;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * What the value of a Consul instance keeps beside the common fields.
 *
 * @param address as it was registered; may be empty
 * @param weights {@code Passing} and {@code Warning}; empty if none were sent
 * @param added the keys of the metadata that were not sent
 * @param checks {@code Name} and {@code Notes} by the ids of checks
 * @param maintenance the reason; empty unless the instance is in maintenance
 */
record ConsulDetails(
    String node,
    String nodeAddress,
    String name,
    String id,
    String address,
    List<String> tags,
    JsonObject weights,
    boolean tagOverride,
    List<String> added,
    JsonObject checks,
    String maintenance) {

  /** Returns null for an instance of another protocol. */
  static @Nullable ConsulDetails of(@Nullable Instance instance) {
    return instance != null && instance.origin().via().equals(ConsulFlags.NAME)
        ? parse(instance.origin().details())
        : null;
  }

  /** Returns null for an instance of another protocol. */
  static @Nullable ConsulDetails of(@Nullable Draft draft) {
    return draft != null && draft.via().equals(ConsulFlags.NAME) ? parse(draft.details()) : null;
  }

  /** Any client with the permission may have written the value, so nothing in it is trusted. */
  private static ConsulDetails parse(JsonObject json) {
    return new ConsulDetails(
        text(json, "node"),
        text(json, "nodeAddress"),
        text(json, "name"),
        text(json, "id"),
        text(json, "address"),
        texts(json, "tags"),
        object(json, "weights"),
        Boolean.TRUE.equals(json.getValue("tagOverride")),
        texts(json, "added"),
        object(json, "checks"),
        text(json, "maintenance"));
  }

  static String text(JsonObject json, String name) {
    return json.getValue(name) instanceof String text ? text : "";
  }

  static JsonObject object(JsonObject json, String name) {
    return json.getValue(name) instanceof JsonObject object ? object : new JsonObject();
  }

  private static List<String> texts(JsonObject json, String name) {
    return json.getValue(name) instanceof JsonArray all
        ? all.stream().map(String::valueOf).toList()
        : List.of();
  }

  /** Returns the name in the catalogue, where an id must be unique among all nodes. */
  InstanceName nameIn(Namespace namespace) {
    String suffix = node.equals(ConsulSettings.SHARED_NODE) ? "" : "@" + node;
    return new InstanceName(
        new ServiceName(namespace, RegistryAccess.segment(name)),
        RegistryAccess.segment(id + suffix));
  }

  ConsulDetails inMaintenance(String reason) {
    return new ConsulDetails(
        node, nodeAddress, name, id, address, tags, weights, tagOverride, added, checks, reason);
  }

  /** Stores this in a draft, with the status that follows from it. */
  Draft into(Draft draft) {
    JsonObject names = new JsonObject();
    draft.checks().forEach(check -> names.put(check.id(), object(checks, check.id())));
    JsonObject json =
        draft
            .details()
            .clear()
            .put("node", node)
            .put("nodeAddress", nodeAddress)
            .put("name", name)
            .put("id", id)
            .put("address", address)
            .put("tags", new JsonArray(tags))
            .put("weights", weights)
            .put("tagOverride", tagOverride)
            .put("added", new JsonArray(added))
            .put("checks", names)
            .put("maintenance", maintenance);
    Set<Object> empty = Set.of("", false, new JsonArray(), new JsonObject());
    json.getMap().values().removeIf(empty::contains);
    return draft.status(maintenance.isEmpty() ? Status.UP : Status.DRAINED);
  }
}
