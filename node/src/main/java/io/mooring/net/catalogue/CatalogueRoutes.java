package io.mooring.net.catalogue;

import io.mooring.api.error.Code;
import io.mooring.api.error.EtcdError;
import io.mooring.api.error.TransportError;
import io.mooring.api.error.WireError;
import io.mooring.eventloop.Loop;
import io.mooring.net.gateway.JsonErrors;
import io.mooring.net.grpc.CallMetadata;
import io.mooring.net.grpc.StatusMapper;
import io.mooring.net.http.BrowserGuard;
import io.mooring.service.call.CallContext;
import io.mooring.service.call.Credentials;
import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpHeaders;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.http.HttpServerResponse;
import io.vertx.ext.web.Router;
import io.vertx.ext.web.RoutingContext;
import io.vertx.ext.web.handler.BodyHandler;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The HTTP of the catalogue's API: routes, checks of a request, errors. One for each loop. */
public final class CatalogueRoutes {

  private static final String PREFIX = "/catalogue/v1/";
  private static final long TIMEOUT_NS = TimeUnit.SECONDS.toNanos(15);
  private static final int MAX_BODY_BYTES = 8 << 10;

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
  }

  private final Loop loop;
  private final boolean enabled;
  private final Supplier<CatalogueApi> newApi;
  private @Nullable CatalogueApi api;

  /**
   * Creates the routes of a loop.
   *
   * @param enabled if not, each request gets an error that says so
   * @param newApi called at the first request, so that a start loads none of it
   */
  public CatalogueRoutes(Loop loop, boolean enabled, Supplier<CatalogueApi> newApi) {
    this.loop = loop;
    this.enabled = enabled;
    this.newApi = newApi;
  }

  /** Adds all paths below {@code /catalogue/v1/}. */
  public void addTo(Router router) {
    router.route(PREFIX + "*").useNormalizedPath(false).handler(this::admit);
    router
        .route(HttpMethod.POST, PREFIX + "*")
        .useNormalizedPath(false)
        .handler(BodyHandler.create(false).setBodyLimit(MAX_BODY_BYTES))
        .handler(routing -> run(routing, routing.get(PREFIX)))
        .failureHandler(CatalogueRoutes::refuseBody);
  }

  private void admit(RoutingContext routing) {
    HttpServerRequest request = routing.request();
    HttpServerResponse response = routing.response();
    response
        .putHeader(HttpHeaders.CACHE_CONTROL, "no-store")
        .putHeader("X-Content-Type-Options", "nosniff");
    List<Route> atPath =
        Stream.of(Route.values()).filter(it -> it.path.equals(request.path())).toList();
    Route route =
        atPath.stream()
            .filter(it -> it.method.equals(request.method().name()))
            .findAny()
            .orElse(null);
    if (BrowserGuard.isFromOtherSite(request)) {
      refuse(response, 403, Code.PERMISSION_DENIED, "other sites may not call the catalogue");
    } else if (!enabled) {
      refuse(response, 404, Code.NOT_FOUND, "the catalogue is off; see --catalogue");
    } else if (atPath.isEmpty()) {
      List<String> paths = Stream.of(Route.values()).map(it -> it.path).distinct().toList();
      refuse(response, 404, Code.NOT_FOUND, "the paths are " + String.join(", ", paths));
    } else if (route == null) {
      String allowed = String.join(", ", atPath.stream().map(it -> it.method).toList());
      response.putHeader(HttpHeaders.ALLOW, allowed);
      refuse(response, 405, Code.UNIMPLEMENTED, "this path takes " + allowed);
    } else if (!request.method().equals(HttpMethod.POST)) {
      run(routing, route);
    } else if (isJson(request.getHeader(HttpHeaders.CONTENT_TYPE))) {
      routing.put(PREFIX, route).next();
    } else {
      // No form can send this type, whatever headers an old browser leaves out.
      refuse(response, 415, Code.INVALID_ARGUMENT, "a POST needs Content-Type: application/json");
    }
  }

  private static boolean isJson(@Nullable String type) {
    return type != null
        && type.split(";", 2)[0].strip().toLowerCase(Locale.ROOT).equals("application/json");
  }

  private static void refuseBody(RoutingContext routing) {
    boolean large = routing.statusCode() == 413;
    String text = large ? "the body has more than " + MAX_BODY_BYTES + " bytes" : "bad request";
    refuse(routing.response(), large ? 413 : 400, Code.INVALID_ARGUMENT, text);
  }

  private void run(RoutingContext routing, Route route) {
    HttpServerRequest request = routing.request();
    HttpServerResponse response = routing.response();
    // As in the gateway, a certificate is no user: a browser sends it for the pages of any site.
    Credentials credentials = Credentials.of(CallMetadata.of(request::getHeader).token(), null);
    CallContext context = new CallContext(loop, loop.nowNs() + TIMEOUT_NS, credentials, false);
    Loop.Timer deadline =
        loop.timer(
            TIMEOUT_NS,
            () -> {
              context.abandon();
              refuse(response, EtcdError.DEADLINE_EXCEEDED);
            });
    routing.addEndHandler(
        end -> {
          if (end.failed()) {
            context.abandon();
          }
        });
    Future.succeededFuture()
        .compose(started -> serve(routing, route, context))
        .onComplete(done -> deadline.cancel())
        .onFailure(cause -> refuse(response, StatusMapper.errorOf(cause, route.path)));
  }

  private Future<?> serve(RoutingContext routing, Route route, CallContext context) {
    List<String> known = List.of(route.arguments.split(" "));
    Arguments arguments =
        route.method.equals("POST")
            ? Arguments.ofBody(routing.body().buffer(), known)
            : Arguments.ofQuery(routing.request().uri(), known);
    if (api == null) {
      api = newApi.get();
    }
    return switch (route) {
      case SERVICES -> answer(routing, api.list(context, arguments, Lists::services));
      case INSTANCES -> answer(routing, api.instances(context, arguments));
      case CHANGES -> answer(routing, api.list(context, arguments, Lists::changes));
      case WATCH -> api.watch(context, arguments, routing);
      case CONTROLS -> answer(routing, api.list(context, arguments, Lists::controls));
      case SKIPPED -> answer(routing, api.list(context, arguments, Lists::skipped));
      case PREFIXES -> answer(routing, api.prefixes(context));
      case DRAIN -> answer(routing, api.drain(context, arguments));
      case UNDRAIN -> answer(routing, api.undrain(context, arguments));
      case DELETE_CONTROL -> answer(routing, api.deleteControl(context, arguments));
    };
  }

  private static Future<Buffer> answer(RoutingContext routing, Future<Buffer> body) {
    return body.onSuccess(json -> respond(routing.response(), 200, json));
  }

  private static void refuse(HttpServerResponse response, int status, Code code, String text) {
    respond(response, status, JsonErrors.ofUnary(new TransportError(code, "mooring: " + text)));
  }

  private static void refuse(HttpServerResponse response, WireError error) {
    // etcd calls these two invalid arguments. Over HTTP a client must know to log in.
    boolean logIn = error == EtcdError.USER_EMPTY || error == EtcdError.OLD_AUTH_REVISION;
    int status = logIn ? 401 : JsonErrors.httpStatus(error.code());
    respond(response, status, JsonErrors.ofUnary(error));
  }

  private static void respond(HttpServerResponse response, int status, Buffer json) {
    if (response.closed() || response.headWritten()) {
      return;
    }
    if (status == 401) {
      response.putHeader("WWW-Authenticate", "Bearer");
    }
    response
        .setStatusCode(status)
        .putHeader(HttpHeaders.CONTENT_TYPE, "application/json")
        .end(json.appendByte((byte) '\n'));
  }
}
