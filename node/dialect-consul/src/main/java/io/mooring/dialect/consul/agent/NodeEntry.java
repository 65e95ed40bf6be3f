package io.mooring.dialect.consul.agent;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.mooring.catalogue.Endpoint;
import io.mooring.catalogue.HealthCheck.State;
import io.mooring.catalogue.Instance;
import io.mooring.catalogue.Namespace;
import io.mooring.catalogue.ServiceName;
import io.mooring.dialect.RegistryAccess.CatalogReading;
import io.mooring.dialect.RegistryAccess.NamedInstance;
import io.mooring.dialect.consul.agent.AgentTable.NodeKey;
import io.mooring.dialect.consul.agent.ConsulDetails.CheckLabel;
import io.mooring.dialect.consul.http.ConsulRequest;
import io.vertx.core.json.JsonObject;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/**
 * A node as presented to Consul clients, with its JSON representations.
 *
 * @param checks the registered checks, including the maintenance check
 * @param hasAgent whether the node also lists {@link #AGENT_CHECK}
 * @param index used as both {@code CreateIndex} and {@code ModifyIndex}
 */
public record NodeEntry(
    String id,
    String name,
    String address,
    String datacenter,
    Map<String, String> taggedAddresses,
    Map<String, String> meta,
    List<CheckEntry> checks,
    boolean hasAgent,
    long index) {

  /**
   * In Consul, this check fails when the node's agent is down. Mooring has no agents, so it always
   * passes.
   */
  public static final String AGENT_CHECK = "serfHealth";

  /** Returns the entry for a node that has no record. */
  static NodeEntry implicit(String name, String address, String datacenter, long index) {
    return new NodeEntry(
        derivedId(name),
        name,
        address,
        datacenter,
        addressesOfAgent(address),
        Map.of(),
        List.of(),
        true,
        index);
  }

  /** Returns the caller's node, which exists even if it has no services and no record. */
  public static NodeEntry ofCaller(ConsulRequest call, CatalogReading reading) {
    Instance stored = NodeRecord.find(reading.view(), NodeKey.of(call));
    String datacenter = call.settings().datacenter();
    String address = call.exchange().callerAddress();
    return stored == null || !reading.filter().matches(stored)
        ? implicit(call.node(), address, datacenter, 1)
        : of(stored, NodeRecord.of(stored).isInCatalog() ? "" : address, reading, datacenter);
  }

  /**
   * Returns the node of a Consul instance. A caller who may read the instance but not the node's
   * record learns only whether the node is failing.
   */
  static NodeEntry of(
      NamedInstance named,
      ConsulDetails.Node instanceNode,
      CatalogReading reading,
      String datacenter) {
    Instance instance = named.instance();
    Instance stored =
        NodeRecord.find(
            reading.view(), new NodeKey(named.service().namespace(), instanceNode.name()));
    if (stored == null || !reading.filter().matches(stored)) {
      return implicit(
              instanceNode.name(), instanceNode.address(), datacenter, instance.modRevision())
          .withChecks(stored == null ? List.of() : NodeEffects.mirrorOf(stored));
    }
    boolean usesRecordAddress =
        NodeRecord.of(stored).isInCatalog() && NodeEffects.usesNodeAddress(instance.checks());
    return of(stored, usesRecordAddress ? "" : instanceNode.address(), reading, datacenter);
  }

  /**
   * Converts a node record.
   *
   * @param addressOverride overrides the record's address unless empty
   */
  public static NodeEntry of(
      Instance stored, String addressOverride, CatalogReading reading, String datacenter) {
    ServiceName nodes = ServiceName.nodesOf(Namespace.ofKey(new String(stored.key(), UTF_8)));
    NodeRecord record = NodeRecord.of(stored);
    String name = NodeRecord.nameOf(stored);
    String address = addressOverride.isEmpty() ? record.address() : addressOverride;
    return new NodeEntry(
        record.id().isEmpty() ? derivedId(name) : record.id(),
        name,
        address,
        datacenter,
        record.isInCatalog() ? record.taggedAddresses() : addressesOfAgent(address),
        stored.metadata(),
        stored.checks().stream()
            .map(it -> CheckEntry.of(it, record.labelOf(it.id())).visibleTo(reading, nodes))
            .toList(),
        record.hasAgent(),
        stored.modRevision());
  }

  /**
   * Derives a node ID that is the same on every member. Traefik distinguishes instances by node ID.
   */
  private static String derivedId(String name) {
    return UUID.nameUUIDFromBytes(name.getBytes(UTF_8)).toString();
  }

  private static Map<String, String> addressesOfAgent(String address) {
    Map<String, String> all = new TreeMap<>(Map.of("lan", address, "wan", address));
    addressFamilyTags(address).forEach(tag -> all.put(tag, address));
    return all;
  }

  /**
   * Returns the IPv4 or IPv6 address tags under which an agent also lists an IP address, or an
   * empty list for a host name.
   */
  static List<String> addressFamilyTags(String address) {
    byte[] ip = new Endpoint("", address, 0).ip();
    if (ip == null) {
      return List.of();
    }
    return ip.length == Integer.BYTES
        ? List.of("lan_ipv4", "wan_ipv4")
        : List.of("lan_ipv6", "wan_ipv6");
  }

  NodeEntry withChecks(UnaryOperator<CheckEntry> change) {
    return withChecks(checks.stream().map(change).toList());
  }

  private NodeEntry withChecks(List<CheckEntry> changed) {
    return new NodeEntry(
        id, name, address, datacenter, taggedAddresses, meta, changed, hasAgent, index);
  }

  /** Returns whether the node's metadata contains all the given {@code KEY:VALUE} pairs. */
  public boolean hasMeta(List<String> pairs) {
    for (String pair : pairs) {
      String[] parts = pair.split(":", 2);
      if (!(parts.length == 2 ? parts[1] : "").equals(meta.get(parts[0]))) {
        return false;
      }
    }
    return true;
  }

  /**
   * Encodes the node. As in Consul, {@code TaggedAddresses} is null if there are none, because
   * Orbitz's client cannot parse an empty object.
   */
  public JsonObject toJson() {
    JsonObject addresses =
        taggedAddresses.isEmpty() ? null : new JsonObject(new TreeMap<>(taggedAddresses));
    return new JsonObject()
        .put("ID", id)
        .put("Node", name)
        .put("Address", address)
        .put("Datacenter", datacenter)
        .put("TaggedAddresses", addresses)
        .put("Meta", new JsonObject(new TreeMap<>(meta)))
        .put("CreateIndex", index)
        .put("ModifyIndex", index);
  }

  public Stream<JsonObject> registeredChecksJson() {
    return checks.stream().map(this::checkJson);
  }

  public Stream<JsonObject> allChecksJson() {
    if (!hasAgent) {
      return registeredChecksJson();
    }
    CheckLabel label = new CheckLabel("Serf Health Status", "");
    CheckEntry agentCheck = new CheckEntry(AGENT_CHECK, label, State.PASSING, "", "");
    return Stream.concat(registeredChecksJson(), Stream.of(checkJson(agentCheck)));
  }

  private JsonObject checkJson(CheckEntry check) {
    return check.toJson(name, ServiceEntry.Service.NONE, index);
  }
}
