package io.mooring.dialect.consul.agent;

import io.mooring.catalogue.CatalogueView;
import io.mooring.catalogue.Endpoint;
import io.mooring.catalogue.HealthCheck;
import io.mooring.catalogue.Instance;
import io.mooring.catalogue.InstanceDraft;
import io.mooring.catalogue.InstanceName;
import io.mooring.catalogue.Namespace;
import io.mooring.catalogue.Nodes;
import io.mooring.catalogue.Probe;
import io.mooring.catalogue.Service;
import io.mooring.catalogue.ServiceName;
import io.mooring.dialect.RegistryAccess;
import io.mooring.dialect.consul.agent.AgentTable.NodeKey;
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
 * The Consul-specific fields of a stored node; see {@link Nodes} for the key layout. A node is
 * stored as an instance whose checks are the node's checks and whose metadata is its {@code
 * NodeMeta}.
 *
 * <p>A record is optional. A node that has never been named in {@code catalog/register} and has no
 * checks of its own exists implicitly through its services. Not thread-safe.
 */
public final class NodeRecord {

  static final String MAINTENANCE_CHECK_ID = Nodes.MAINTENANCE_CHECK;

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
    this.fields = Fields.tolerant(json);
  }

  public static NodeRecord of(Instance node) {
    return new NodeRecord(node.origin().details());
  }

  /** Wraps the details of a draft. Changes are written through to the draft. */
  public static NodeRecord of(InstanceDraft node) {
    return new NodeRecord(node.details());
  }

  // Finding and editing records in the catalog.

  public static InstanceName keyOf(NodeKey nodeKey) {
    return new InstanceName(
        ServiceName.nodesOf(nodeKey.namespace()), RegistryAccess.escapeSegment(nodeKey.node()));
  }

  public static String nameOf(Instance node) {
    return node.id().replace("%2F", "/").replace("%25", "%");
  }

  /** Returns the node's record, or null if it has none. */
  public static @Nullable Instance find(CatalogueView view, NodeKey nodeKey) {
    return view.nodes().services().size() == 0 ? null : view.instance(keyOf(nodeKey));
  }

  /**
   * Returns whether the store may contain a record that was omitted from the view for lack of
   * memory.
   */
  static boolean mayBeOmitted(CatalogueView view, NodeKey nodeKey) {
    return view.isIncomplete(nodeKey.namespace()) && find(view, nodeKey) == null;
  }

  public static Iterable<Instance> allOf(CatalogueView view, Namespace namespace) {
    Service nodes = view.service(ServiceName.nodesOf(namespace));
    return nodes == null ? List.of() : nodes.allInstances();
  }

  /**
   * Creates a draft node record, carrying over the checks and details of {@code earlier}, if any.
   *
   * @param address may be empty
   */
  public static InstanceDraft draft(
      NodeKey nodeKey, String address, Map<String, String> meta, @Nullable InstanceDraft earlier) {
    if (nodeKey.node().length() > ConsulLimits.NAME_CHARS) {
      throw Exchange.invalid(
          "Node name must not exceed " + ConsulLimits.NAME_CHARS + " characters");
    }
    InstanceDraft node =
        InstanceDraft.of(keyOf(nodeKey), ConsulSettings.DIALECT, List.of(urlOf(address)), meta);
    if (earlier != null) {
      earlier.checks().forEach(node::putCheck);
      node.details().mergeIn(earlier.details());
    }
    node.details().put(ADDRESS, address);
    return node;
  }

  /**
   * Converts a node address to an endpoint URL. Consul accepts any string as an address, but the
   * catalog requires a valid endpoint, so this falls back to a placeholder.
   */
  private static String urlOf(String address) {
    return Objects.requireNonNullElse(Endpoint.url("node", address, 0), "node://0.0.0.0:0");
  }

  /**
   * Changes the node's address, including in the probes and tagged addresses that use the old one.
   */
  static InstanceDraft changeAddress(InstanceDraft node, String address) {
    NodeRecord record = of(node);
    String old = record.address();
    if (old.equals(address)) {
      return node;
    }
    for (HealthCheck check : node.checks()) {
      Probe probe = check.probe();
      if (probe != null && probe.target().host().equals(old)) {
        Probe moved = probe.withUrl(probe.urlWithHost(address), probe.options());
        node.putCheck(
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
    return node.replaceEndpoints(urlOf(address));
  }

  /**
   * Adds or replaces a node check. Its removal timeout is dropped, because removing a failed node
   * would make its instances pass.
   */
  public static InstanceDraft withCheck(InstanceDraft node, CheckDefinition definition) {
    HealthCheck check = definition.check();
    HealthCheck withoutRemoval =
        new HealthCheck(
            check.id(), check.probe(), check.ttlSeconds(), 0, 0, check.state(), check.reason());
    new CheckDefinition(withoutRemoval, definition.label())
        .addTo(node, node.check(definition.id()));
    JsonObject labels = of(node).fields.object(LABELS).json();
    node.details().put(LABELS, labels.put(definition.id(), definition.label().toJson()));
    return node;
  }

  /** Removes a check. Returns null if the node no longer needs a record. */
  static @Nullable InstanceDraft withoutCheck(InstanceDraft node, String checkId) {
    NodeRecord record = of(node.removeCheck(checkId));
    record.fields.object(LABELS).json().remove(checkId);
    return node.checks().isEmpty() && !record.isInCatalog() ? null : node;
  }

  // Fields.

  public String address() {
    return fields.text(ADDRESS);
  }

  /** Returns the registered UUID, or an empty string if there is none. */
  String id() {
    return fields.text(ID);
  }

  Map<String, String> taggedAddresses() {
    return JsonFields.stringMap(fields, TAGGED_ADDRESSES);
  }

  CheckLabel labelOf(String checkId) {
    return CheckLabel.ofCatalog(fields.object(LABELS).object(checkId));
  }

  /** Returns whether this is a caller's own node, which would run an agent in Consul. */
  public boolean hasAgent() {
    return fields.isTrue(AGENT);
  }

  public void setHasAgent() {
    json.put(AGENT, true);
  }

  /** Returns whether the node's fields were set through {@code catalog/register}. */
  boolean isInCatalog() {
    return fields.isTrue(IN_CATALOG);
  }

  public void setInCatalog(String id, Map<String, String> taggedAddresses) {
    json.put(IN_CATALOG, true)
        .put(ID, id)
        .put(TAGGED_ADDRESSES, new JsonObject(new TreeMap<>(taggedAddresses)));
  }

  /**
   * Returns the address that the node's instances inherit, or an empty string if each instance uses
   * the address that it registered from.
   */
  String addressOfInstances() {
    return isInCatalog() ? address() : "";
  }

  /**
   * Returns whether the node was registered without a service, and therefore remains until it is
   * deregistered.
   */
  public boolean isPermanent() {
    return fields.isTrue(PERMANENT);
  }

  public void setPermanent() {
    json.put(PERMANENT, true);
  }

  /** Returns when {@code IdleNodeCollector} marked the node as idle, or 0 if it is not marked. */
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
