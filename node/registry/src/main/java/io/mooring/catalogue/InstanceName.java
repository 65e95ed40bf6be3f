package io.mooring.catalogue;

import io.mooring.client.internal.NamespaceKeys;

/** Names an instance in the Java client's layout, and its keys. */
public record InstanceName(ServiceName service, String id) {

  /** Returns its key while it takes traffic, or while it does not. */
  public String key(boolean serving) {
    return keyIn(service.namespace().keys().instances(serving));
  }

  public String controlKey() {
    return keyIn(service.namespace().keys().control());
  }

  /** Returns the prefix of the keys of its TTL checks, each of which ends with a check's id. */
  public String alivePrefix() {
    return keyIn(service.namespace().keys().alive()) + "/";
  }

  private String keyIn(String directory) {
    return NamespaceKeys.key(directory, service.name(), id);
  }
}
