package io.mooring.console;

import io.mooring.api.error.Code;
import io.mooring.api.error.WireError;
import io.mooring.machine.auth.Access.Privilege;
import io.mooring.registry.web.ApiCall;
import io.mooring.registry.web.Arguments;
import io.mooring.registry.web.Exchange;
import io.mooring.registry.web.HttpErrors;
import io.mooring.registry.web.HttpPipeline;
import io.mooring.registry.web.HttpReply;
import io.mooring.registry.web.JsonApi;
import io.mooring.registry.web.RouteTable;
import io.vertx.core.Future;
import io.vertx.core.json.JsonObject;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Collectors;

/** Internal JSON routes under a path, such as {@code /console/api/}. One per client loop. */
class ApiRoutes extends JsonApi {

  static final String PREFIX = Console.PATH + "api/";

  /** Fits two base64-encoded keys of the default maximum size. */
  static final int MAX_BODY_BYTES = 4 << 20;

  private final String prefix;

  ApiRoutes(String name, String prefix, HttpPipeline.Components pipeline) {
    super(name, pipeline.uncounted());
    this.prefix = prefix;
  }

  /**
   * Adds a read-only route.
   *
   * @param privilege the minimum access that the caller needs when authentication is enabled
   */
  void get(String path, Privilege privilege, Function<ApiCall, Future<JsonObject>> handler) {
    add("GET", path, call -> handler.apply(call).map(this::ok)).needs(privilege);
  }

  /**
   * Like {@link #get}, for a route that modifies state or takes its arguments in the request body.
   */
  void post(String path, Privilege privilege, Function<ApiCall, Future<JsonObject>> handler) {
    add("POST", path, call -> handler.apply(call).map(this::ok))
        .body(MAX_BODY_BYTES)
        .needs(privilege);
  }

  /**
   * Adds a route that requires no authentication by default, and whose response need not be JSON.
   */
  RouteTable.Route add(String method, String path, Function<ApiCall, Future<HttpReply>> handler) {
    return routes().add(method, prefix + path, exchange -> handler.apply(callOf(exchange)));
  }

  private static ApiCall callOf(Exchange exchange) {
    JsonObject body = exchange.body().length() == 0 ? new JsonObject() : bodyOf(exchange);
    return new ApiCall(exchange, Arguments.lenient(body, queryOf(exchange)));
  }

  private HttpReply ok(JsonObject json) {
    return reply(200, json.toBuffer());
  }

  @Override
  public HttpReply unknownRoute(Exchange exchange, List<String> allowedMethods) {
    String availableRoutes =
        routes().all().stream()
            .map(route -> route.method() + " " + route.pattern().substring(prefix.length()))
            .sorted()
            .collect(Collectors.joining(", "));
    return errorReply(
        HttpErrors.of(
            Code.NOT_FOUND, "unknown route; the available routes are " + availableRoutes));
  }

  @Override
  public WireError bodyTooLargeError(int maxBytes) {
    return HttpErrors.of(Code.INVALID_ARGUMENT, "the request is too large");
  }
}
