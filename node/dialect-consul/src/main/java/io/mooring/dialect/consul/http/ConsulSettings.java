package io.mooring.dialect.consul.http;

import io.mooring.api.error.Code;
import io.mooring.catalogue.Namespace;
import io.mooring.dialect.Dialect;
import io.mooring.registry.web.Exchange;
import java.util.Locale;
import java.util.Set;

/**
 * What the flags decide.
 *
 * @param namespace that of requests which name none
 */
public record ConsulSettings(Namespace namespace, String datacenter, Nodes nodes) {

  /** What the node of a request is. */
  enum Nodes {
    /** The caller's address. */
    CALLER,
    /** The name of the caller's host. */
    HOST,
    /** One for all callers. */
    SHARED
  }

  /** The name of the dialect, in its flags and in the origin of its instances. */
  public static final String DIALECT = "consul";

  public static final String DATACENTER_FLAG = "datacenter";
  public static final String NODES_FLAG = "nodes";

  /** The name of the node that all callers share. */
  public static final String SHARED_NODE = "mooring";

  public static ConsulSettings of(Dialect.Settings flags) {
    return new ConsulSettings(
        flags.namespace(),
        flags.option(DATACENTER_FLAG),
        Nodes.valueOf(flags.option(NODES_FLAG).toUpperCase(Locale.ROOT)));
  }

  /** Throws unless a request means this cluster. Each name may be empty. */
  void requireLocal(String wantedDatacenter, String partition, String peer) {
    if (!wantedDatacenter.isEmpty() && !wantedDatacenter.equals(datacenter)) {
      throw Exchange.error(
          Code.INTERNAL, "No path to datacenter: the only datacenter is " + datacenter);
    }
    if (!Set.of("", "default").contains(partition) || !peer.isEmpty()) {
      throw Exchange.invalid("Admin partitions and cluster peering are not supported");
    }
  }

  /** Returns whether all callers are one node, whatever their hosts are. */
  public boolean sharesNode() {
    return nodes == Nodes.SHARED;
  }
}
