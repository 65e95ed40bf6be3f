package io.mooring.catalogue;

import io.mooring.api.registry.NamespaceKeys;
import io.mooring.config.catalogue.Source;

/** Identifies an instance in the Java client's layout, and derives its keys. */
public record InstanceName(ServiceName service, String id) {

  /** Returns the key that stores the instance while it is up. */
  public String servingKey() {
    return service.containsNodes() ? nodeKey(Nodes.UP) : keyIn(directories().serving());
  }

  /** Returns the key that stores the instance while it is not up. */
  public String standbyKey() {
    return service.containsNodes() ? nodeKey(Nodes.DOWN) : keyIn(directories().standby());
  }

  public String overrideKey() {
    return keyIn(directories().overrides());
  }

  /** Returns the prefix of the instance's TTL check keys. */
  public String alivePrefix() {
    return keyIn(directories().alive()) + "/";
  }

  /** Returns the key that exists for as long as a TTL check is renewed in time. */
  public String aliveKey(HealthCheck check) {
    return alivePrefix() + check.id();
  }

  private NamespaceKeys directories() {
    return service.namespace().keys();
  }

  private String nodeKey(Source source) {
    return service.namespace().root() + source.prefix() + id;
  }

  /** Nodes use an empty service name in these keys, which no real service can have. */
  private String keyIn(String directory) {
    return NamespaceKeys.key(directory, service.containsNodes() ? "" : service.name(), id);
  }
}
