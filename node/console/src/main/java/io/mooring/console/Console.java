package io.mooring.console;

import io.mooring.base.MemberInfo;
import io.mooring.catalogue.control.CatalogueService;
import io.mooring.eventloop.Loop;
import io.mooring.machine.auth.Access.Privilege;
import io.mooring.net.http.BrowserGuard;
import io.mooring.raft.Consensus;
import io.mooring.read.ReaderPool;
import io.mooring.registry.api.CatalogueRoutes;
import io.mooring.registry.web.HttpPipeline;
import io.mooring.service.ServiceFactory;
import io.mooring.service.call.AccessControl;
import io.vertx.core.http.HttpHeaders;
import io.vertx.core.http.HttpServerResponse;
import io.vertx.ext.web.Router;
import io.vertx.ext.web.RoutingContext;
import org.jspecify.annotations.Nullable;

/** Serves the console on one client event loop. The API routes are created on first use. */
public final class Console {

  /** The path of the index page. */
  public static final String PATH = "/console/";

  /**
   * The dependencies of the routes on one client event loop.
   *
   * @param services the same service instances that handle that event loop's RPCs
   */
  public record Dependencies(
      Loop loop,
      MemberInfo member,
      Consensus consensus,
      ServiceFactory.Services services,
      ReaderPool readers,
      TrafficSampler traffic,
      LastContactTracker contacts,
      SharedClusterState cluster,
      CatalogueService catalogue,
      CatalogueRoutes catalogueRoutes,
      DnsRoutes dns,
      Diagnostics diagnostics) {

    AccessControl access() {
      return services.access();
    }
  }

  private final Dependencies dependencies;
  private final HttpPipeline.Components pipeline;
  private final Assets assets;
  private @Nullable ApiRoutes api;

  /**
   * Creates the console for one event loop.
   *
   * @param assets shared by all event loops of the member
   */
  public Console(Dependencies dependencies, HttpPipeline.Components pipeline, Assets assets) {
    this.dependencies = dependencies;
    this.pipeline = pipeline;
    this.assets = assets;
  }

  /**
   * Adds the console's routes, including a redirect from {@code /} for browsers. Any other handler
   * for {@code /} must be added afterward.
   */
  public void addTo(Router router) {
    router.route().order(-1).handler(Console::rewriteUnauthorizedForConsole);
    router.get("/").handler(Console::redirectBrowsers);
    router.route(PATH + "*").useNormalizedPath(false).handler(this::handle);
  }

  private ApiRoutes createRoutes() {
    ApiRoutes routes = new ApiRoutes("console", ApiRoutes.PREFIX, pipeline);
    dependencies.diagnostics().addTo(routes);
    new ConsoleSessionRoutes(dependencies).addTo(routes);
    new MemberRoutes(dependencies).addTo(routes);
    new LeaderRoutes(dependencies).addTo(routes);
    new BackupRoutes(dependencies).addTo(routes);
    dependencies.dns().addTo(routes);
    routes
        .add(
            "POST",
            "instances/create",
            call -> dependencies.catalogueRoutes().create(call.exchange()))
        .body(CatalogueRoutes.MAX_BODY_BYTES)
        .needs(Privilege.USER);
    routes.get("watchers", Privilege.USER, dependencies.diagnostics()::watchers);
    DocumentRoutes.addTo(routes, dependencies);
    ReadableKeys.Factory keys =
        new ReadableKeys.Factory(dependencies.access(), dependencies.readers());
    new KeyRoutes(keys).addTo(routes);
    new LeaseRoutes(keys, dependencies.cluster().expiries()).addTo(routes);
    return routes;
  }

  private void handle(RoutingContext context) {
    String path = context.request().path();
    HttpServerResponse response = context.response();
    // Other origins must not read or embed console resources, regardless of --cors.
    response.headers().remove(HttpHeaders.ACCESS_CONTROL_ALLOW_ORIGIN);
    response
        .putHeader("Cross-Origin-Resource-Policy", "same-origin")
        .putHeader("X-Content-Type-Options", "nosniff");
    if (path.startsWith(ApiRoutes.PREFIX)) {
      if (api == null) {
        api = createRoutes();
      }
      api.handle(context);
    } else if (path.startsWith(PATH)) {
      assets.serve(context, dependencies.loop(), path.substring(PATH.length()));
    } else if (PATH.equals(path + "/")) {
      redirect(response);
    } else {
      context.next();
    }
  }

  /**
   * Rewrites 401 to 403 for console requests on all routes, because any 401 makes a browser discard
   * its Basic credentials for a reverse proxy. The pages learn from the response body that a login
   * is required.
   */
  private static void rewriteUnauthorizedForConsole(RoutingContext context) {
    if (context.request().getHeader(BrowserGuard.CONSOLE_HEADER) != null) {
      context.addHeadersEndHandler(ending -> {
        if (context.response().getStatusCode() == 401) {
          context.response().setStatusCode(403);
        }
      });
    }
    context.next();
  }

  private static void redirectBrowsers(RoutingContext context) {
    String accept = context.request().getHeader(HttpHeaders.ACCEPT);
    if (context.request().path().equals("/") && accept != null && accept.contains("text/html")) {
      redirect(context.response().putHeader(HttpHeaders.VARY, "Accept"));
    } else {
      context.next();
    }
  }

  /**
   * Uses a relative location, so that the redirect also works under a reverse proxy's path prefix.
   */
  private static void redirect(HttpServerResponse response) {
    response.setStatusCode(302).putHeader(HttpHeaders.LOCATION, PATH.substring(1)).end();
  }
}
