package io.mooring.net.catalogue;

import io.mooring.api.error.Code;
import io.mooring.api.error.EtcdError;
import io.mooring.api.error.WireError;
import io.mooring.eventloop.Loop;
import io.mooring.machine.auth.Access;
import io.mooring.net.gateway.JsonErrors;
import io.mooring.net.web.ApiCall;
import io.mooring.net.web.Arguments;
import io.mooring.net.web.WebApi;
import io.mooring.service.call.AccessControl;
import io.mooring.service.call.CallContext;
import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpHeaders;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.http.HttpServerResponse;
import io.vertx.ext.web.Router;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The routes of the catalogue's API, their arguments and their statuses. One for each loop. */
public final class CatalogueRoutes extends WebApi {

  private static final String PREFIX = "/catalogue/v1/";
  private static final int MAX_BODY_BYTES = 8 << 10;

  private static final WireError TOO_LARGE =
      error(Code.INVALID_ARGUMENT, "the body has more than " + MAX_BODY_BYTES + " bytes");
  private static final WireError NOT_JSON =
      error(Code.INVALID_ARGUMENT, "a POST needs Content-Type: application/json");

  /** Every route, with the names of its arguments. */
  enum Route {
    SERVICES("GET", "services", "search meta limit page"),
    INSTANCES("GET", "instances", "service id search status meta held ttl limit page"),
    CHANGES("GET", "changes", "service meta limit"),
    WATCH("GET", "watch", "service meta revision cluster"),
    CONTROLS("GET", "controls", "service orphaned limit page"),
    SKIPPED("GET", "skipped", "limit page"),
    PREFIXES("GET", "prefixes", ""),
    DRAIN("POST", "drain", "service id reason by"),
    UNDRAIN("POST", "undrain", "service id"),
    DELETE_CONTROL("DELETE", "controls", "service id");

    final String method;
    final String path;
    private final String arguments;

    Route(String method, String name, String arguments) {
      this.method = method;
      this.path = PREFIX + name;
      this.arguments = arguments;
    }

    static Stream<Route> at(String path) {
      return Stream.of(values()).filter(route -> route.path.equals(path));
    }
  }

  private final boolean enabled;
  private final Supplier<CatalogueApi> newApi;
  private @Nullable CatalogueApi api;

  /**
   * Creates the routes of a loop.
   *
   * @param enabled if not, each request gets an error that says so
   * @param newApi called at the first request, so that a start loads none of it
   */
  public CatalogueRoutes(
      Loop loop, AccessControl access, boolean enabled, Supplier<CatalogueApi> newApi) {
    super("catalogue", loop, access, MAX_BODY_BYTES, TOO_LARGE);
    this.enabled = enabled;
    this.newApi = newApi;
  }

  /** Adds all paths below {@code /catalogue/v1/}. */
  public void addTo(Router router) {
    if (enabled) {
      for (Route route : Route.values()) {
        add(route.method + " " + route.path, Access.Need.USER, call -> serve(route, call));
      }
    }
    router
        .route(PREFIX + "*")
        .useNormalizedPath(false)
        .handler(routing -> handle(routing, routing.request().path()));
  }

  private Future<@Nullable Buffer> serve(Route route, ApiCall call) {
    if (api == null) {
      api = newApi.get();
    }
    CallContext context = call.context();
    Arguments arguments = call.arguments();
    return switch (route) {
      case SERVICES -> api.list(context, arguments, Lists::services);
      case INSTANCES -> api.instances(context, arguments);
      case CHANGES -> api.list(context, arguments, Lists::changes);
      case WATCH -> api.watch(context, arguments, call.routing()).mapEmpty();
      case CONTROLS -> api.list(context, arguments, Lists::controls);
      case SKIPPED -> api.list(context, arguments, Lists::skipped);
      case PREFIXES -> api.prefixes(context);
      case DRAIN -> api.drain(context, arguments);
      case UNDRAIN -> api.undrain(context, arguments);
      case DELETE_CONTROL -> api.deleteControl(context, arguments);
    };
  }

  @Override
  protected Arguments arguments(HttpServerRequest request, Buffer body) {
    String method = request.method().name();
    Route route =
        Route.at(request.path()).filter(it -> it.method.equals(method)).findAny().orElseThrow();
    List<String> known = List.of(route.arguments.split(" "));
    if (!method.equals("POST")) {
      return Arguments.ofQuery(request.uri(), known);
    }
    // No form can send this type, whatever headers an old browser leaves out.
    String type = request.getHeader(HttpHeaders.CONTENT_TYPE);
    if (type == null || !type.split(";", 2)[0].strip().equalsIgnoreCase("application/json")) {
      throw NOT_JSON.exception();
    }
    return Arguments.ofBody(body, known);
  }

  @Override
  protected void refuseUnknown(HttpServerRequest request) {
    HttpServerResponse response = request.response();
    String allowed = String.join(", ", Route.at(request.path()).map(it -> it.method).toList());
    if (!enabled) {
      refuse(response, error(Code.NOT_FOUND, "the catalogue is off; see --catalogue"));
    } else if (allowed.isEmpty()) {
      List<String> paths = Stream.of(Route.values()).map(it -> it.path).distinct().toList();
      refuse(response, error(Code.NOT_FOUND, "the paths are " + String.join(", ", paths)));
    } else {
      response.putHeader(HttpHeaders.ALLOW, allowed);
      respond(
          response,
          405,
          JsonErrors.ofUnary(error(Code.UNIMPLEMENTED, "this path takes " + allowed)));
    }
  }

  @Override
  public void refuse(HttpServerResponse response, WireError error) {
    respond(response, statusOf(error), JsonErrors.ofUnary(error));
  }

  private static int statusOf(WireError error) {
    if (error == EtcdError.USER_EMPTY || error == EtcdError.OLD_AUTH_REVISION) {
      return 401; // etcd calls these two invalid arguments, but a client must know to log in
    }
    if (error.equals(TOO_LARGE)) {
      return 413;
    }
    return error.equals(NOT_JSON) ? 415 : JsonErrors.httpStatus(error.code());
  }

  @Override
  protected void respond(HttpServerResponse response, int status, Buffer json) {
    super.respond(response, status, json.appendByte((byte) '\n'));
  }
}
