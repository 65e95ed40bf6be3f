package io.mooring.dialect.consul;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.mooring.catalogue.Control;
import io.mooring.catalogue.Endpoint;
import io.mooring.catalogue.HealthCheck;
import io.mooring.catalogue.Instance;
import io.mooring.catalogue.Probe;
import io.mooring.catalogue.Status;
import io.mooring.dialect.RegistryAccess.Named;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * An instance of any protocol in Consul's shapes. No field is null.
 *
 * @param checks an instance without any gets one, since Fabio and Traefik notice it only by that
 */
record ServiceEntry(JsonObject node, JsonObject service, List<JsonObject> checks) {

  static final String PASSING = "passing";
  static final String WARNING = "warning";
  static final String CRITICAL = "critical";

  private static final String MAINTENANCE = "_service_maintenance:";

  /** Has every field, for the selectors of filters. */
  static final ServiceEntry SAMPLE = sample();

  private static ServiceEntry sample() {
    JsonObject node = node("", "", "", 0);
    JsonObject service =
        service("", "", "", 0, List.of(), Map.of(), 0).put("Weights", weights(1, 1));
    return new ServiceEntry(node, service, List.of(check(node, service, "", "", PASSING)));
  }

  /**
   * Converts an instance.
   *
   * @param mixed whether its service has instances of other protocols, whose usual weight is 100
   */
  static ServiceEntry of(Named named, String datacenter, boolean mixed) {
    Instance instance = named.instance();
    ConsulDetails kept = ConsulDetails.of(instance);
    Endpoint endpoint = instance.webEndpoint();
    Map<String, String> meta = new TreeMap<>(instance.metadata());
    long index = instance.modRevision();
    JsonObject node;
    JsonObject service;
    if (kept == null) {
      if (endpoint.scheme().equals("https")) {
        meta.put("secure", "true");
      }
      List<String> tags =
          Stream.of(meta.getOrDefault("tags", "").split(","))
              .filter(tag -> !tag.isEmpty())
              .toList();
      node = node(endpoint.host(), endpoint.host(), datacenter, index);
      // An id must be unique on its node, and Eureka's is the host unless a client sends one.
      String scope = instance.id().equals(endpoint.host()) ? named.service().name() + ":" : "";
      service =
          service(
                  scope + instance.id(),
                  named.service().name(),
                  endpoint.host(),
                  endpoint.port(),
                  tags,
                  meta,
                  index)
              .put("Weights", weights(instance.weight(), 1));
    } else {
      kept.added().forEach(meta::remove);
      int usual = mixed ? instance.weight() : 1;
      int passing = kept.weights().getValue("Passing") instanceof Integer sent ? sent : usual;
      int warning = kept.weights().getValue("Warning") instanceof Integer sent ? sent : 1;
      node = node(kept.node(), kept.nodeAddress(), datacenter, index);
      service =
          service(kept.id(), kept.name(), kept.address(), endpoint.port(), kept.tags(), meta, index)
              .put(
                  "Weights",
                  weights(instance.control() == null ? passing : instance.weight(), warning))
              .put("EnableTagOverride", kept.tagOverride());
    }
    return new ServiceEntry(node, service, checks(node, service, instance, kept));
  }

  static JsonObject node(String name, String address, String datacenter, long index) {
    return new JsonObject()
        .put("ID", UUID.nameUUIDFromBytes(name.getBytes(UTF_8)).toString())
        .put("Node", name)
        .put("Address", address)
        .put("Datacenter", datacenter)
        .put("TaggedAddresses", JsonObject.of("lan", address, "wan", address))
        .put("Meta", new JsonObject())
        .put("CreateIndex", index)
        .put("ModifyIndex", index);
  }

  private static JsonObject service(
      String id,
      String name,
      String address,
      int port,
      List<String> tags,
      Map<String, String> meta,
      long index) {
    return new JsonObject()
        .put("Kind", "")
        .put("ID", id)
        .put("Service", name)
        .put("Tags", new JsonArray(tags))
        .put("Address", address)
        .put("Meta", new JsonObject(new TreeMap<>(meta)))
        .put("Port", port)
        .put("EnableTagOverride", false)
        .put("CreateIndex", index)
        .put("ModifyIndex", index);
  }

  static JsonObject weights(int passing, int warning) {
    return JsonObject.of("Passing", passing, "Warning", warning);
  }

  private static List<JsonObject> checks(
      JsonObject node, JsonObject service, Instance instance, @Nullable ConsulDetails kept) {
    String id = service.getString("ID");
    String usualName = "Service '" + service.getString("Service") + "' check";
    List<JsonObject> checks = new ArrayList<>();
    for (HealthCheck check : kept == null ? List.<HealthCheck>of() : instance.checks()) {
      JsonObject names =
          kept == null ? new JsonObject() : ConsulDetails.object(kept.checks(), check.id());
      String name = ConsulDetails.text(names, "Name");
      checks.add(
          check(node, service, check.id(), name.isEmpty() ? usualName : name, wordOf(check.state()))
              .put("Notes", ConsulDetails.text(names, "Notes"))
              .put("Output", check.reason())
              .put("Type", typeOf(check)));
    }
    Status status = instance.status();
    if (checks.isEmpty()) {
      boolean passing = status == Status.UP || status == Status.DRAINED;
      checks.add(
          check(node, service, "service:" + id, usualName, passing ? PASSING : CRITICAL)
              .put("Output", passing ? "" : status.name()));
    }
    if (status == Status.DRAINED) {
      Control control = instance.control();
      String reason =
          control != null && control.drain()
              ? control.reason()
              : kept == null ? "" : kept.maintenance();
      checks.add(
          0,
          check(node, service, MAINTENANCE + id, "Service Maintenance Mode", CRITICAL)
              .put("Notes", reason)
              .put("Type", "maintenance"));
    }
    return checks;
  }

  private static String wordOf(HealthCheck.State state) {
    return state == HealthCheck.State.PENDING ? CRITICAL : state.text();
  }

  private static String typeOf(HealthCheck check) {
    Probe probe = check.probe();
    if (probe == null) {
      return check.ttlSeconds() > 0 ? "ttl" : "";
    }
    return probe.target().scheme().replaceFirst("s$", "");
  }

  private static JsonObject check(
      JsonObject node, JsonObject service, String id, String name, String status) {
    return new JsonObject()
        .put("Node", node.getString("Node"))
        .put("CheckID", id)
        .put("Name", name)
        .put("Status", status)
        .put("Notes", "")
        .put("Output", "")
        .put("ServiceID", service.getString("ID", ""))
        .put("ServiceName", service.getString("Service", ""))
        .put("ServiceTags", service.getJsonArray("Tags", new JsonArray()))
        .put("Type", "")
        .put("Definition", new JsonObject())
        .put("CreateIndex", node.getLong("CreateIndex"))
        .put("ModifyIndex", node.getLong("ModifyIndex"));
  }

  String nodeName() {
    return node.getString("Node");
  }

  String id() {
    return service.getString("ID");
  }

  /** There is no agent that could fail, so the check of a node always passes. */
  JsonObject nodeCheck() {
    return check(node, new JsonObject(), "serfHealth", "Serf Health Status", PASSING);
  }

  /** Returns the worst status of its checks. */
  String status() {
    return worst(checks.stream().map(check -> check.getString("Status")).toList());
  }

  static String worst(List<String> statuses) {
    return statuses.contains(CRITICAL) ? CRITICAL : statuses.contains(WARNING) ? WARNING : PASSING;
  }

  boolean isInMaintenance() {
    return checks.stream().anyMatch(ServiceEntry::isMaintenance);
  }

  private static boolean isMaintenance(JsonObject check) {
    return check.getString("CheckID").startsWith(MAINTENANCE);
  }

  /** Drops the check that an instance without any has got. */
  ServiceEntry withOnlyMaintenance() {
    return new ServiceEntry(
        node, service, checks.stream().filter(ServiceEntry::isMaintenance).toList());
  }

  boolean hasTag(String tag) {
    return service.getJsonArray("Tags").stream()
        .anyMatch(own -> tag.equalsIgnoreCase(own.toString()));
  }

  /** Returns an element of {@code health/service}. */
  JsonObject health() {
    JsonArray all = JsonArray.of(nodeCheck());
    checks.forEach(all::add);
    return JsonObject.of("Node", node, "Service", service, "Checks", all);
  }

  /** Returns an element of {@code catalog/service}. */
  JsonObject flat() {
    JsonObject json = node.copy();
    json.put("NodeMeta", json.remove("Meta")).put("ServiceName", service.getString("Service"));
    for (String field : "Kind ID Tags Address Port Meta Weights EnableTagOverride".split(" ")) {
      json.put("Service" + field, service.getValue(field));
    }
    return json;
  }
}
