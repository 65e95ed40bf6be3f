package io.mooring.registry.api;

import io.mooring.api.error.Code;
import io.mooring.api.error.EtcdError;
import io.mooring.api.error.WireError;
import io.mooring.eventloop.Loop;
import io.mooring.machine.auth.Access;
import io.mooring.net.gateway.JsonErrors;
import io.mooring.net.grpc.CallMetadata;
import io.mooring.net.http.BrowserGuard;
import io.mooring.registry.web.ApiCall;
import io.mooring.registry.web.Arguments;
import io.mooring.registry.web.WebApi;
import io.mooring.service.call.AccessControl;
import io.mooring.service.call.CallContext;
import io.mooring.service.call.Credentials;
import io.mooring.service.call.PasswordLogins;
import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpHeaders;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.http.HttpServerResponse;
import io.vertx.ext.web.Router;
import java.util.List;
import java.util.Set;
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

  private static final Set<String> NO_STRINGS = Set.of("endpoints", "weight", "metadata", "checks");

  /** What serves the routes of a loop. */
  public record Handlers(CatalogueApi lists, Controls controls, Registrations registrations) {}

  /** Every route, with the names of its arguments. */
  enum Route {
    NAMESPACES("GET", "namespaces", ""),
    SERVICES("GET", "services", "namespace search meta limit page"),
    INSTANCES("GET", "instances", "namespace service id search status meta held ttl limit page"),
    PROBLEMS("GET", "problems", "namespace limit"),
    CHANGES("GET", "changes", "namespace service meta limit"),
    WATCH("GET", "watch", "namespace service meta revision cluster"),
    CONTROLS("GET", "controls", "namespace service orphaned limit page"),
    SKIPPED("GET", "skipped", "namespace limit page"),
    PREFIXES("GET", "prefixes", ""),
    PROMETHEUS("GET", "prometheus", "namespace service status meta"),
    REGISTER(
        "POST", "register", "namespace service id endpoints version weight metadata lease checks"),
    RENEW("POST", "renew", "namespace service id check status reason"),
    DEREGISTER("POST", "deregister", "namespace service id"),
    DRAIN("POST", "drain", "namespace service id reason by"),
    UNDRAIN("POST", "undrain", "namespace service id"),
    WEIGHT("POST", "weight", "namespace service id weight"),
    DELETE_CONTROL("DELETE", "controls", "namespace service id");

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
  private final Loop loop;
  private final PasswordLogins logins;
  private final Supplier<Handlers> newHandlers;
  private @Nullable Handlers handlers;

  /**
   * Creates the routes of a loop.
   *
   * @param enabled if not, each request gets an error that says so
   * @param newHandlers called at the first request, so that a start loads none of it
   */
  public CatalogueRoutes(
      Loop loop,
      AccessControl access,
      PasswordLogins logins,
      boolean enabled,
      Supplier<Handlers> newHandlers) {
    super("catalogue", loop, access, MAX_BODY_BYTES, TOO_LARGE);
    this.enabled = enabled;
    this.loop = loop;
    this.logins = logins;
    this.newHandlers = newHandlers;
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
    if (handlers == null) {
      handlers = newHandlers.get();
    }
    CatalogueApi api = handlers.lists;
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
      case NAMESPACES -> api.namespaces(context, arguments);
      case PROBLEMS -> api.problems(context, arguments);
      case PROMETHEUS -> api.prometheus(context, arguments);
      case REGISTER -> handlers.registrations.register(context, arguments);
      case RENEW -> handlers.registrations.renew(context, arguments);
      case DEREGISTER -> handlers.registrations.deregister(context, arguments);
      case DRAIN -> handlers.controls.drain(context, arguments);
      case UNDRAIN -> handlers.controls.undrain(context, arguments);
      case WEIGHT -> handlers.controls.weight(context, arguments);
      case DELETE_CONTROL -> handlers.controls.deleteControl(context, arguments);
    };
  }

  /** Behind a proxy, the password in a request of the console is the proxy's. */
  @Override
  protected Future<Credentials> credentials(HttpServerRequest request, long deadlineNs) {
    String login = PasswordLogins.ofBasic(request.getHeader(HttpHeaders.AUTHORIZATION));
    return login == null
            || request.getHeader(BrowserGuard.CONSOLE_HEADER) != null
            || CallMetadata.of(request::getHeader).token() != null
        ? super.credentials(request, deadlineNs)
        : logins.check(loop, deadlineNs, login);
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
    return Arguments.ofBody(body, known, NO_STRINGS);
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
    if (error == EtcdError.USER_EMPTY
        || error == EtcdError.AUTH_FAILED
        || error == EtcdError.OLD_AUTH_REVISION) {
      return 401; // etcd calls these invalid arguments, but a client must know to log in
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
