package io.mooring.catalogue;

import io.mooring.api.registry.NamespaceKeys;
import io.mooring.api.storage.tree.PersistentTree;
import io.mooring.config.catalogue.Layout;
import io.mooring.config.catalogue.Source;
import java.util.List;

/**
 * The hosts that an API has registered in addition to its instances, such as Consul nodes.
 * Immutable.
 *
 * <p>A node is stored as an instance of {@link ServiceName#nodesOf a pseudo-service}, so like any
 * other instance it has checks and an owner, and counts toward its namespace's share. However,
 * nodes appear neither in service lists nor in the instance history, and releases without node
 * support ignore their keys.
 *
 * <pre>
 *  ROOT/mooring/registry/nodes/up/NODE      a node with no critical or pending check
 *  ROOT/mooring/registry/nodes/down/NODE    any other node
 *  ROOT/mooring/registry/alive//NODE/CHECK  a TTL check, under the expiry guard's usual prefix
 * </pre>
 *
 * @param services one pseudo-service for each namespace that has nodes, by {@link ServiceName#key}
 * @param history recent node changes
 * @param revision the revision of the last node change in any namespace; 0 if none is known
 */
public record Nodes(PersistentTree<Service> services, ChangeHistory history, long revision) {

  /** The ID of the critical check that marks a node as in maintenance, as in Consul. */
  public static final String MAINTENANCE_CHECK = "_node_maintenance";

  static final Nodes NONE = new Nodes(PersistentTree.empty(), ChangeHistory.EMPTY, 0);

  static final Source UP = new Source(Layout.MOORING, NamespaceKeys.RESERVED + "nodes/up/");
  static final Source DOWN = new Source(Layout.MOORING, NamespaceKeys.RESERVED + "nodes/down/");
  static final List<Source> SOURCES = List.of(UP, DOWN);

  /** Returns all nodes, as one pseudo-service per namespace. */
  public Iterable<Service> all() {
    return TreeValues.of(services::cursor);
  }
}
