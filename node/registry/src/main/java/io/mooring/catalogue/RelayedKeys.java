package io.mooring.catalogue;

import java.util.List;

/**
 * Recognizes the keys whose leases a member renews when it receives a heartbeat in another
 * protocol. The clients of those protocols recover slowly from an outage of the cluster, so the
 * expiry guard gives these leases a grace (G2).
 */
public final class RelayedKeys {

  /** The JSON API attaches an instance only to a lease that its caller renews through etcd's. */
  private static final List<String> SELF_RENEWING_ORIGINS = List.of("", "api");

  private RelayedKeys() {}

  /** Returns whether a key is that of a TTL check, or of an instance of a dialect. Any thread. */
  public static boolean includes(CatalogueView view, String key) {
    Namespace namespace = Namespace.ofKey(key);
    if (key.startsWith(namespace.keys().alive())) {
      return true;
    }
    for (String directory : List.of(namespace.keys().serving(), namespace.keys().standby())) {
      if (key.startsWith(directory)) {
        return isOfDialect(view, namespace, key.substring(directory.length()));
      }
    }
    return false;
  }

  private static boolean isOfDialect(CatalogueView view, Namespace namespace, String path) {
    int slash = path.indexOf('/');
    if (slash <= 0) {
      return false;
    }
    ServiceName service = new ServiceName(namespace, path.substring(0, slash));
    Instance instance = view.instance(new InstanceName(service, path.substring(slash + 1)));
    return instance != null && !SELF_RENEWING_ORIGINS.contains(instance.origin().via());
  }
}
