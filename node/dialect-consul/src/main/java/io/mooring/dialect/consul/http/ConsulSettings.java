package io.mooring.dialect.consul.http;

import io.mooring.api.error.Code;
import io.mooring.catalogue.Namespace;
import io.mooring.dialect.Dialect;
import io.mooring.registry.web.Exchange;
import java.util.Locale;
import java.util.Set;

/**
 * Consul API settings, parsed from the flags.
 *
 * @param namespace the namespace for requests that do not specify one
 */
public record ConsulSettings(Namespace namespace, String datacenter, Nodes nodes) {

  /** How the caller's node is named. */
  enum Nodes {
    /** After the caller's IP address. */
    CALLER,
    /** After the caller's host name. */
    HOST,
    /** All callers share one node. */
    SHARED
  }

  /** The API's name, as used in its flags and in the origin of its instances. */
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

  /** Throws unless the request targets this cluster. Any of the names may be empty. */
  void requireLocal(String requestedDatacenter, String partition, String peer) {
    if (!requestedDatacenter.isEmpty() && !requestedDatacenter.equals(datacenter)) {
      throw Exchange.error(
          Code.INTERNAL, "No path to datacenter: the only datacenter is " + datacenter);
    }
    if (!Set.of("", "default").contains(partition) || !peer.isEmpty()) {
      throw Exchange.invalid("Admin partitions and cluster peering are not supported");
    }
  }

  /** Returns whether all callers share one node, regardless of their hosts. */
  public boolean sharesNode() {
    return nodes == Nodes.SHARED;
  }
}
