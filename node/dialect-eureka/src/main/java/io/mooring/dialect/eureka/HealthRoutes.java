package io.mooring.dialect.eureka;

import io.mooring.dialect.RegistryAccess;
import io.mooring.registry.web.Exchange;
import io.mooring.registry.web.HttpReply;
import io.mooring.registry.web.RouteTable;
import io.vertx.core.Future;
import io.vertx.core.json.JsonObject;
import java.util.List;

/**
 * The health endpoints that load balancers, Compose files and init containers probe on a Eureka
 * server's port. They require no credentials.
 *
 * <p>A member is up if it has a leader, its catalog is loaded, and its {@link InitialSync} is not
 * in progress. Its lists are then current, and it accepts heartbeats. The member does not wait for
 * unreachable peers, because they may in turn be waiting for it. Confined to one client event loop.
 */
final class HealthRoutes {

  private final RegistryAccess registry;
  private final InitialSync initialSync;

  HealthRoutes(RegistryAccess registry, InitialSync initialSync) {
    this.registry = registry;
    this.initialSync = initialSync;
  }

  void addTo(RouteTable routes) {
    for (String path : List.of("/", "/actuator/health")) {
      routes.add("GET", path, this::health);
      routes.add("HEAD", path, this::healthWithoutBody);
    }
    routes.add("HEAD", "/eureka/apps", this::healthWithoutBody);
  }

  private Future<HttpReply> health(Exchange exchange) {
    int status = statusCode();
    JsonObject body = JsonObject.of("status", status == 200 ? "UP" : "DOWN");
    return Future.succeededFuture(HttpReply.json(status, body));
  }

  private Future<HttpReply> healthWithoutBody(Exchange exchange) {
    return Future.succeededFuture(HttpReply.empty(statusCode()));
  }

  private int statusCode() {
    boolean syncing = initialSync.state() == InitialSync.State.UNDER_WAY;
    return registry.leaderId() != 0 && registry.view().loaded() && !syncing ? 200 : 503;
  }
}
