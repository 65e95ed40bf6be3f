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
 * Reads one instance and changes its control key. The methods block, and a change returns the
 * answer that the catalogue's API documents for it.
 */
interface InstanceControl {

  /**
   * Uses the catalogue's API, unless the login is a certificate. No API over HTTP takes one for a
   * user, since a proxy's certificate would give its name to all of the proxy's clients.
   *
   * @param timeout for each call of the catalogue's API
   */
  static InstanceControl of(
      RemoteCluster cluster, InstanceName name, Instant now, Duration timeout) {
    ClientTls tls = cluster.tls();
    String user = tls == null || cluster.login() != null ? null : tls.certificateUser();
    return user != null && CatalogueHttp.refusesLogin(cluster)
        ? new KeyControl(cluster, name, user, now)
        : new ApiControl(cluster, name, timeout);
  }

  /** Returns the instance's status, such as {@code UP}; null if it is not registered. */
  @Nullable String status();

  /** Returns whether a control key drains the instance, which is not registered. */
  boolean hasOrphanedDrain();

  /** Returns the ids of all instances of its service. */
  List<String> instanceIds();

  /** Returns the names of all services of its namespace. */
  List<String> serviceNames();

  /**
   * Drains the instance.
   *
   * @param by is recorded only while users are off
   */
  JsonObject drain(String reason, String by);

  JsonObject undrain();

  /** Sets a weight, or with 0 returns to the registered one. */
  JsonObject weight(int weight);
}
