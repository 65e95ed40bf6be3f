package io.mooring.dialect.eureka;

import io.mooring.dialect.RegistryAccess;
import io.mooring.registry.web.Exchange;
import io.mooring.registry.web.HttpReply;
import io.mooring.registry.web.RouteTable;
import io.vertx.core.Future;
import io.vertx.core.json.JsonObject;
import java.util.List;

/**
 * What balancers, compose files and init containers ask of an Eureka server's port. A member is up
 * while it knows a leader and has loaded its catalogue: its lists are current then, and it takes
 * heartbeats. No login is needed. Confined to one client loop.
 */
final class HealthRoutes {

  private final RegistryAccess registry;

  HealthRoutes(RegistryAccess registry) {
    this.registry = registry;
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
    return registry.leaderId() != 0 && registry.view().loaded() ? 200 : 503;
  }
}
