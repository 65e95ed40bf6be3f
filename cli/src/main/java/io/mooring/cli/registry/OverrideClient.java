package io.mooring.cli.registry;

import io.mooring.catalogue.InstanceName;
import io.mooring.member.bootstrap.RemoteCluster;
import io.mooring.net.tls.ClientTls;
import io.vertx.core.json.JsonObject;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Reads one instance and changes its override key. All methods block. Each change returns the
 * response that the catalog API documents for it.
 */
interface OverrideClient {

  /**
   * Returns an implementation that uses the catalog API, unless the API requires credentials and
   * the command has only a client certificate. In that case, returns one that edits the key over
   * gRPC. Mooring's HTTP APIs don't authenticate users by certificate, because every client behind
   * a proxy would get the proxy's identity.
   *
   * @param timeout the timeout for each catalog API call
   */
  static OverrideClient of(
      RemoteCluster cluster, InstanceName name, Instant now, Duration timeout) {
    ClientTls tls = cluster.tls();
    String user =
        tls == null || cluster.authenticateRequest() != null ? null : tls.certificateUser();
    return user != null && CatalogueHttp.requiresCredentials(cluster)
        ? new KvOverrideClient(cluster, name, user, now)
        : new HttpOverrideClient(cluster, name, timeout);
  }

  /** Returns the instance's status, such as {@code UP}, or null if it is not registered. */
  @Nullable String status();

  /**
   * Returns whether the instance still has a drain override. Call this only if {@link #status}
   * returned null.
   */
  boolean hasOrphanedDrain();

  /** Returns the IDs of all instances of the same service. */
  List<String> instanceIds();

  /** Returns the names of all services in the same namespace. */
  List<String> serviceNames();

  /**
   * Drains the instance.
   *
   * @param by the operator's name, which is recorded only if authentication is disabled
   */
  JsonObject drain(String reason, String by);

  JsonObject undrain();

  /** Overrides the weight. 0 restores the registered weight. */
  JsonObject setWeight(int weight);
}
