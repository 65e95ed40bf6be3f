package io.mooring.catalogue;

import io.mooring.api.storage.tree.PersistentTree;
import io.mooring.client.internal.NamespaceKeys;
import io.mooring.config.catalogue.Layout;
import io.mooring.config.catalogue.Source;
import java.util.List;

/**
 * The hosts that a protocol has registered beside its instances, such as Consul's nodes. Immutable.
 *
 * <p>A node is stored as an instance of {@link ServiceName#nodesOf a service of its own}, so it has
 * checks, an owner and a part in the share of its namespace like any other. But no list of services
 * has it, nor their history, and releases without nodes follow none of its keys.
 *
 * <pre>
 *   ROOT/mooring/registry/nodes/up/NODE      no check of the node is critical or pending
 *   ROOT/mooring/registry/nodes/down/NODE    any other node
 *   ROOT/mooring/registry/alive//NODE/CHECK  a TTL check, where the expiry guard looks for those
 * </pre>
 *
 * @param services one for each namespace that has a node, by {@link ServiceName#key}
 * @param history the latest changes of nodes
 * @param revision that of the last change of a node in any namespace; 0 if none is known
 */
public record Nodes(PersistentTree<Service> services, History history, long revision) {

  /** The id of the critical check that a node has while it is in maintenance, as in Consul. */
  public static final String MAINTENANCE_CHECK = "_node_maintenance";

  static final Nodes NONE = new Nodes(PersistentTree.empty(), History.EMPTY, 0);

  static final Source UP = new Source(Layout.MOORING, NamespaceKeys.RESERVED + "nodes/up/");
  static final Source DOWN = new Source(Layout.MOORING, NamespaceKeys.RESERVED + "nodes/down/");
  static final List<Source> SOURCES = List.of(UP, DOWN);

  /** Returns the nodes of all namespaces, as one service for each. */
  public Iterable<Service> all() {
    return TreeValues.of(services::cursor);
  }
}
