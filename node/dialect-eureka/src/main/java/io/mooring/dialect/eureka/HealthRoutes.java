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
 * while it knows a leader, has loaded its catalogue and is not making its {@link FirstCopy}: its
 * lists are current then, and it takes heartbeats. It does not wait for peers that are away, since
 * these may wait for it. No login is needed. Confined to one client loop.
 */
final class HealthRoutes {

  private final RegistryAccess registry;
  private final FirstCopy firstCopy;

  HealthRoutes(RegistryAccess registry, FirstCopy firstCopy) {
    this.registry = registry;
    this.firstCopy = firstCopy;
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
    boolean copying = firstCopy.state() == FirstCopy.State.UNDER_WAY;
    return registry.leaderId() != 0 && registry.view().loaded() && !copying ? 200 : 503;
  }
}
