package io.mooring.registry.api;

import io.mooring.api.error.Code;
import io.mooring.api.error.WireError;
import io.mooring.catalogue.Namespace;
import io.mooring.catalogue.ServiceName;
import io.mooring.machine.auth.Access;
import io.mooring.net.gateway.JsonErrors;
import io.mooring.net.http.BrowserGuard;
import io.mooring.registry.web.Arguments;
import io.mooring.registry.web.Exchange;
import io.mooring.registry.web.HttpErrors;
import io.mooring.registry.web.HttpPipeline;
import io.mooring.registry.web.HttpReply;
import io.mooring.registry.web.HttpTraffic;
import io.mooring.registry.web.JsonApi;
import io.mooring.registry.web.PresentedCredentials;
import io.mooring.registry.web.RouteTable;
import io.mooring.service.call.CallContext;
import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpHeaders;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.ext.web.Router;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Defines the catalog API's routes, their arguments and their status codes. One instance per event
 * loop.
 */
public final class CatalogueRoutes extends JsonApi {

  public static final String PREFIX = "/catalogue/v1/";

  public static final int MAX_BODY_BYTES = 8 << 10;

  private static final WireError TOO_LARGE =
      HttpErrors.of(Code.INVALID_ARGUMENT, "the request body exceeds " + MAX_BODY_BYTES + " bytes");
  public static final WireError DISABLED =
      HttpErrors.of(Code.NOT_FOUND, "the catalog is disabled; see --catalogue");
  private static final WireError NOT_JSON =
      HttpErrors.of(Code.INVALID_ARGUMENT, "POST requires Content-Type: application/json");

  private static final Set<String> NON_STRING_FIELDS =
      Set.of("endpoints", "weight", "metadata", "checks");

  /** The route handlers of one event loop. */
  public record Handlers(
      CatalogueApi lists, OverrideHandlers overrides, RegistrationHandlers registrations) {}

  /** Every route, with the names of its arguments. */
  enum Route {
    NAMESPACES("GET", "namespaces", ""),
    SERVICES("GET", "services", "namespace search meta limit page"),
    INSTANCES("GET", "instances", "namespace service id search status meta held ttl limit page"),
    PROBLEMS("GET", "problems", "namespace limit"),
    CHANGES("GET", "changes", "namespace service meta departed limit"),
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

    @SuppressWarnings("ImmutableEnumChecker") // List.of is immutable
    final List<String> arguments;

    Route(String method, String name, String arguments) {
      this.method = method;
      this.path = PREFIX + name;
      this.arguments = arguments.isEmpty() ? List.of() : List.of(arguments.split(" "));
    }
  }

  private final boolean enabled;
  private final Supplier<Handlers> newHandlers;
  private @Nullable Handlers handlers;

  /**
   * Creates the routes for one event loop.
   *
   * @param enabled if false, {@link #create} fails with {@link #DISABLED}
   * @param newHandlers called on the first request, so that startup does not load the handlers
   */
  public CatalogueRoutes(
      HttpPipeline.Components pipeline, boolean enabled, Supplier<Handlers> newHandlers) {
    super("catalogue", pipeline);
    this.enabled = enabled;
    this.newHandlers = newHandlers;
  }

  /** Adds all paths under {@code /catalogue/v1/}. */
  public void addTo(Router router) {
    Stream.of(Route.values()).forEach(this::add);
    router.route(PREFIX + "*").useNormalizedPath(false).handler(this::handle);
  }

  private void add(Route route) {
    RouteTable.Route added =
        routes().add(route.method, route.path, exchange -> serve(route, exchange));
    added.needs(Access.Privilege.USER);
    if (route == Route.RENEW) {
      added.countsAs(HttpTraffic.Type.RENEWAL);
    }
    if (route.method.equals("POST")) {
      added.body(MAX_BODY_BYTES);
    }
  }

  private static Arguments argumentsOf(Route route, Exchange exchange) {
    if (!route.method.equals("POST")) {
      return Arguments.ofQuery(queryOf(exchange), route.arguments);
    }
    // An HTML form cannot send this content type, which prevents CSRF even if an old browser omits
    // its origin headers.
    String type = exchange.header("Content-Type").split(";", 2)[0].strip();
    if (!type.equalsIgnoreCase(HttpReply.JSON)) {
      throw NOT_JSON.exception();
    }
    return Arguments.ofJson(bodyOf(exchange), route.arguments, NON_STRING_FIELDS);
  }

  private Handlers handlers() {
    if (handlers == null) {
      handlers = newHandlers.get();
    }
    return handlers;
  }

  /** Serves the console's variant of {@code register}, which never replaces an instance. */
  public Future<HttpReply> create(Exchange exchange) {
    if (!enabled) {
      throw DISABLED.exception();
    }
    Arguments arguments = argumentsOf(Route.REGISTER, exchange);
    return ok(handlers().registrations.create(exchange.context(), arguments));
  }

  private Future<HttpReply> serve(Route route, Exchange exchange) {
    Arguments arguments = argumentsOf(route, exchange);
    Handlers handlers = handlers();
    CatalogueApi api = handlers.lists;
    CallContext context = exchange.context();
    return switch (route) {
      case SERVICES -> ok(api.list(context, arguments, ListBuilder::services));
      case INSTANCES -> ok(api.instances(context, arguments));
      case CHANGES -> ok(api.changes(context, arguments));
      case WATCH ->
          api.watch(context, arguments, exchange.routing())
              .map(open -> startWatchStream(exchange, arguments));
      case CONTROLS -> ok(api.list(context, arguments, ListBuilder::overrides));
      case SKIPPED -> ok(api.list(context, arguments, ListBuilder::skipped));
      case PREFIXES -> ok(api.prefixes(context));
      case NAMESPACES -> ok(api.namespaces(context, arguments));
      case PROBLEMS -> ok(api.problems(context, arguments));
      case PROMETHEUS -> api.prometheus(context, arguments);
      case REGISTER -> ok(handlers.registrations.register(context, arguments));
      case RENEW -> ok(handlers.registrations.renew(context, arguments));
      case DEREGISTER -> ok(handlers.registrations.deregister(context, arguments));
      case DRAIN -> ok(handlers.overrides.drain(context, arguments));
      case UNDRAIN -> ok(handlers.overrides.undrain(context, arguments));
      case WEIGHT -> ok(handlers.overrides.weight(context, arguments));
      case DELETE_CONTROL -> ok(handlers.overrides.deleteOverride(context, arguments));
    };
  }

  private static HttpReply startWatchStream(Exchange exchange, Arguments arguments) {
    Namespace namespace = arguments.namespace();
    String name = arguments.optional("service");
    if (name != null) {
      exchange.setWatchedServices(
          new HttpTraffic.Interest(new ServiceName(namespace, name)::equals, /* byName= */ true));
    } else if (exchange.header(BrowserGuard.CONSOLE_HEADER).isEmpty()) {
      // The console watches all services but calls none, so it is not listed as their watcher.
      exchange.setWatchedServices(
          new HttpTraffic.Interest(
              service -> service.namespace().equals(namespace), /* byName= */ false));
    }
    return exchange.startStreaming();
  }

  private Future<HttpReply> ok(Future<Buffer> json) {
    return json.map(body -> reply(200, body));
  }

  /**
   * Also accepts Basic credentials, except in console requests, where Basic credentials are meant
   * for a reverse proxy.
   */
  @Override
  public PresentedCredentials credentialsOf(HttpServerRequest request) {
    PresentedCredentials token = super.credentialsOf(request);
    return token.isNone() && request.getHeader(BrowserGuard.CONSOLE_HEADER) == null
        ? PresentedCredentials.basic(request.getHeader(HttpHeaders.AUTHORIZATION))
        : token;
  }

  @Override
  public HttpReply unknownRoute(Exchange exchange, List<String> allowedMethods) {
    if (allowedMethods.isEmpty()) {
      List<String> paths = Stream.of(Route.values()).map(it -> it.path).distinct().toList();
      return errorReply(
          HttpErrors.of(
              Code.NOT_FOUND, "unknown path; the available paths are " + String.join(", ", paths)));
    }
    String allowed = String.join(", ", allowedMethods);
    WireError wrongMethod = HttpErrors.of(Code.UNIMPLEMENTED, "method not allowed; use " + allowed);
    return reply(405, JsonErrors.ofUnary(wrongMethod)).with("Allow", allowed);
  }

  @Override
  public WireError bodyTooLargeError(int maxBytes) {
    return TOO_LARGE;
  }

  @Override
  protected int statusOf(WireError error) {
    if (error.equals(TOO_LARGE)) {
      return 413;
    }
    return error.equals(NOT_JSON) ? 415 : HttpErrors.status(error);
  }

  /** Appends a newline, for readability in a terminal. */
  @Override
  protected HttpReply reply(int status, Buffer json) {
    return super.reply(status, json.appendByte((byte) '\n'));
  }
}
