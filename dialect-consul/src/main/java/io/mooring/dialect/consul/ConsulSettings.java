package io.mooring.dialect.consul;

import io.mooring.api.error.Code;
import io.mooring.catalogue.Namespace;
import io.mooring.dialect.Dialect;
import io.mooring.registry.web.Exchange;
import java.util.Set;

/**
 * What the flags decide.
 *
 * @param namespace that of requests which name none
 * @param sharedNode whether all callers are one node; otherwise each address is one
 */
record ConsulSettings(Namespace namespace, String datacenter, boolean sharedNode) {

  /** The name of the node that all callers share. */
  static final String SHARED_NODE = "mooring";

  static ConsulSettings of(Dialect.Settings flags) {
    return new ConsulSettings(
        flags.namespace(),
        flags.option(ConsulFlags.DATACENTER),
        flags.option(ConsulFlags.NODES).equals("shared"));
  }

  /** Throws unless a request means this cluster. Each name may be empty. */
  void requireLocal(String wantedDatacenter, String partition, String peer) {
    if (!wantedDatacenter.isEmpty() && !wantedDatacenter.equals(datacenter)) {
      throw Exchange.error(Code.INTERNAL, "No path to datacenter: there is only " + datacenter);
    }
    if (!Set.of("", "default").contains(partition) || !peer.isEmpty()) {
      throw Exchange.invalid("Mooring has no partitions and no peerings");
    }
  }
}
