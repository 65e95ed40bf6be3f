package io.mooring.dialect.consul;

import io.mooring.dialect.Flags;
import io.mooring.dialect.consul.http.ConsulSettings;
import java.util.List;

/** Command-line flags of the Consul API. */
public final class ConsulFlags extends Flags {

  @Override
  public String name() {
    return ConsulSettings.DIALECT;
  }

  @Override
  public List<Option> options() {
    return List.of(
        text(
            ConsulSettings.DATACENTER_FLAG,
            "dc1",
            "Datacenter name that the Consul API reports. There is only one datacenter.",
            "[a-z0-9_-]{1,63}",
            "must contain only lowercase letters, digits, hyphens and underscores"),
        text(
            ConsulSettings.NODES_FLAG,
            "caller",
            "How Consul clients map to nodes, which scope service and check IDs: caller (by IP"
                + " address), host (by host name) or shared (one node for all).",
            "caller|host|shared",
            "must be caller, host or shared"));
  }
}
