package io.mooring.dialect.consul;

import io.mooring.dialect.Flags;
import io.mooring.dialect.consul.http.ConsulSettings;
import java.util.List;

/** The flags of Consul's API. */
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
            "the name of the only datacenter",
            "[a-z0-9_-]{1,63}",
            "must be small letters, digits, hyphens and underscores"),
        text(
            ConsulSettings.NODES_FLAG,
            "caller",
            "a client's node, which is the scope of its ids. caller: its address; host: its host"
                + " name; shared: one for all",
            "caller|host|shared",
            "must be caller, host or shared"));
  }
}
