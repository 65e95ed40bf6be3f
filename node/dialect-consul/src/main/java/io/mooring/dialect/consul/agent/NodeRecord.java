package io.mooring.dialect.consul.agent;

import io.mooring.catalogue.CatalogueView;
import io.mooring.catalogue.Draft;
import io.mooring.catalogue.Endpoint;
import io.mooring.catalogue.HealthCheck;
import io.mooring.catalogue.Instance;
import io.mooring.catalogue.InstanceName;
import io.mooring.catalogue.Namespace;
import io.mooring.catalogue.Nodes;
import io.mooring.catalogue.Probe;
import io.mooring.catalogue.Service;
import io.mooring.catalogue.ServiceName;
import io.mooring.dialect.RegistryAccess;
import io.mooring.dialect.consul.agent.AgentTable.Agent;
import io.mooring.dialect.consul.agent.ConsulDetails.CheckLabel;
import io.mooring.dialect.consul.http.ConsulLimits;
import io.mooring.dialect.consul.http.ConsulSettings;
import io.mooring.dialect.consul.http.JsonFields;
import io.mooring.registry.json.Fields;
import io.mooring.registry.web.Exchange;
import io.vertx.core.json.JsonObject;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The details of a stored node; {@link Nodes} has its keys. Its checks and its {@code NodeMeta} are
 * the checks and the metadata of that value.
 *
 * <p>A node needs no record. One that {@code catalog/register} has never named, and that has no
 * check of its own, exists by its services. Not thread-safe.
 */
public final class NodeRecord {

  static final String MAINTENANCE = Nodes.MAINTENANCE_CHECK;

  private static final String ADDRESS = "address";
  private static final String ID = "id";
  private static final String TAGGED_ADDRESSES = "taggedAddresses";
  private static final String AGENT = "agent";
  private static final String IN_CATALOG = "inCatalog";
  private static final String PERMANENT = "permanent";
  private static final String LABELS = "checks";
  private static final String IDLE_SINCE = "idleSince";

  private final JsonObject json;
  private final Fields fields;

  private NodeRecord(JsonObject json) {
    this.json = json;
    this.fields = JsonFields.stored(json);
  }

  public static NodeRecord of(Instance node) {
    return new NodeRecord(node.origin().details());
  }

  /** Returns the details of a draft. Changes to them are stored. */
  public static NodeRecord of(Draft node) {
    return new NodeRecord(node.details());
  }

  // In the catalogue.

  public static InstanceName keyOf(Agent agent) {
    return new InstanceName(
        ServiceName.nodesOf(agent.namespace()), RegistryAccess.segment(agent.node()));
  }

  public static String nameOf(Instance node) {
    return node.id().replace("%2F", "/").replace("%25", "%");
  }

  /** Returns the stored node; null if it has no record. */
  public static @Nullable Instance find(CatalogueView view, Agent agent) {
    return view.nodes().services().size() == 0 ? null : view.instance(keyOf(agent));
  }

  /** Returns whether the store may have a record that the view lacks for want of memory. */
  static boolean mayBeLeftOut(CatalogueView view, Agent agent) {
    return view.isIncomplete(agent.namespace()) && find(view, agent) == null;
  }

  public static Iterable<Instance> allOf(CatalogueView view, Namespace namespace) {
    Service nodes = view.service(ServiceName.nodesOf(namespace));
    return nodes == null ? List.of() : nodes.allInstances();
  }

  /**
   * Begins a node, with the checks and the details of an earlier one.
   *
   * @param address may be empty
   */
  public static Draft draft(
      Agent agent, String address, Map<String, String> meta, @Nullable Draft earlier) {
    if (agent.node().length() > ConsulLimits.NAME_CHARS) {
      throw Exchange.invalid(
          "Node name must not exceed " + ConsulLimits.NAME_CHARS + " characters");
    }
    Draft node = Draft.of(keyOf(agent), ConsulSettings.DIALECT, List.of(urlOf(address)), meta);
    if (earlier != null) {
      earlier.checks().forEach(node::put);
      node.details().mergeIn(earlier.details());
    }
    node.details().put(ADDRESS, address);
    return node;
  }

  /** Consul takes any text for an address, and the catalogue needs some endpoint. */
  private static String urlOf(String address) {
    return Objects.requireNonNullElse(Endpoint.url("node", address, 0), "node://0.0.0.0:0");
  }

  /** Gives a node the new address of its host, also where its probes and tags have the old one. */
  static Draft moveTo(Draft node, String address) {
    NodeRecord record = of(node);
    String old = record.address();
    if (old.equals(address)) {
      return node;
    }
    for (HealthCheck check : node.checks()) {
      Probe probe = check.probe();
      if (probe != null && probe.target().host().equals(old)) {
        Probe moved = probe.at(probe.urlAt(address), probe.options());
        node.put(
            new HealthCheck(
                check.id(), moved, 0, 0, check.removeAfterMs(), check.state(), check.reason()));
      }
    }
    if (record.isInCatalog()) {
      Map<String, String> tagged = record.taggedAddresses();
      tagged.replaceAll((tag, other) -> other.equals(old) ? address : other);
      record.setInCatalog(record.id(), tagged);
    }
    record.json.put(ADDRESS, address);
    return node.moveTo(urlOf(address));
  }

  /** Adds or replaces a check. None removes its node, whose instances would then pass. */
  public static Draft withCheck(Draft node, CheckDefinition sent) {
    HealthCheck check = sent.check();
    HealthCheck lasting =
        new HealthCheck(
            check.id(), check.probe(), check.ttlSeconds(), 0, 0, check.state(), check.reason());
    new CheckDefinition(lasting, sent.label()).addTo(node, node.check(sent.id()));
    JsonObject labels = of(node).fields.object(LABELS).json();
    node.details().put(LABELS, labels.put(sent.id(), sent.label().toJson()));
    return node;
  }

  /** Removes a check. Returns null if the node then needs no record. */
  static @Nullable Draft withoutCheck(Draft node, String checkId) {
    NodeRecord record = of(node.removeCheck(checkId));
    record.fields.object(LABELS).json().remove(checkId);
    return node.checks().isEmpty() && !record.isInCatalog() ? null : node;
  }

  // The fields.

  public String address() {
    return fields.text(ADDRESS);
  }

  /** Returns the UUID that was registered; empty if none was. */
  String id() {
    return fields.text(ID);
  }

  Map<String, String> taggedAddresses() {
    return JsonFields.textMap(fields, TAGGED_ADDRESSES);
  }

  CheckLabel labelOf(String checkId) {
    return CheckLabel.ofCatalog(fields.object(LABELS).object(checkId));
  }

  /** Returns whether it is the node of a caller, for which Consul would have an agent. */
  public boolean hasAgent() {
    return fields.isTrue(AGENT);
  }

  public void setHasAgent() {
    json.put(AGENT, true);
  }

  /** Returns whether {@code catalog/register} has described it. */
  boolean isInCatalog() {
    return fields.isTrue(IN_CATALOG);
  }

  public void setInCatalog(String id, Map<String, String> taggedAddresses) {
    json.put(IN_CATALOG, true)
        .put(ID, id)
        .put(TAGGED_ADDRESSES, new JsonObject(new TreeMap<>(taggedAddresses)));
  }

  /** Returns the address that holds for its instances; empty if each has that of its caller. */
  String addressOfInstances() {
    return isInCatalog() ? address() : "";
  }

  /** Returns whether it was registered for its own sake, and so stays until it is deregistered. */
  public boolean isPermanent() {
    return fields.isTrue(PERMANENT);
  }

  public void setPermanent() {
    json.put(PERMANENT, true);
  }

  /** Returns since when {@code IdleNodes} has found it unused; 0 if it has not. */
  public long idleSinceUnixMs() {
    return fields.number(IDLE_SINCE, 0);
  }

  public void setIdleSince(long unixMs) {
    if (unixMs == 0) {
      json.remove(IDLE_SINCE);
    } else {
      json.put(IDLE_SINCE, unixMs);
    }
  }
}
