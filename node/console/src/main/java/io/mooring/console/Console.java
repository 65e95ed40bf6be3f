package io.mooring.console;

import io.mooring.base.MemberInfo;
import io.mooring.catalogue.control.CatalogueService;
import io.mooring.eventloop.Loop;
import io.mooring.machine.auth.Access.Need;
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

/** Serves the console on one client loop. Its routes are made when the first request needs them. */
public final class Console {

  /** The path of the first page. */
  public static final String PATH = "/console/";

  /**
   * What the routes of one client loop work with.
   *
   * @param services the services of that loop, which also answer its RPCs
   */
  public record Parts(
      Loop loop,
      MemberInfo member,
      Consensus consensus,
      ServiceFactory.Services services,
      ReaderPool readers,
      Traffic traffic,
      LastContacts contacts,
      ClusterParts cluster,
      CatalogueService catalogue,
      CatalogueRoutes catalogueRoutes,
      DnsRoutes dns) {

    /** The way to the state of the member. */
    AccessControl access() {
      return services.access();
    }
  }

  private final Parts parts;
  private final HttpPipeline.Parts pipeline;
  private final Assets assets;
  private @Nullable ApiRoutes api;

  /**
   * Creates the console of a loop.
   *
   * @param assets shared by the loops of a member
   */
  public Console(Parts parts, HttpPipeline.Parts pipeline, Assets assets) {
    this.parts = parts;
    this.pipeline = pipeline;
    this.assets = assets;
  }

  /** Adds the console, and leads browsers there from the root page, which must be added later. */
  public void addTo(Router router) {
    router.route().order(-1).handler(Console::keepLoginAtProxy);
    router.get("/").handler(Console::leadBrowsers);
    router.route(PATH + "*").useNormalizedPath(false).handler(this::handle);
  }

  private ApiRoutes routes() {
    ApiRoutes routes = new ApiRoutes(pipeline);
    new SessionRoutes(parts).addTo(routes);
    new MemberRoutes(parts).addTo(routes);
    new LeaderRoutes(parts).addTo(routes);
    new BackupRoutes(parts).addTo(routes);
    parts.dns().addTo(routes);
    routes
        .add("POST", "instances/create", call -> parts.catalogueRoutes().create(call.exchange()))
        .body(CatalogueRoutes.MAX_BODY_BYTES)
        .needs(Need.USER);
    parts.cluster().watchers().addTo(routes, parts);
    DocumentRoutes.addTo(routes, parts);
    ReadableKeys.Source keys = new ReadableKeys.Source(parts.access(), parts.readers());
    new KeyRoutes(keys).addTo(routes);
    new LeaseRoutes(keys, parts.cluster().expiries()).addTo(routes);
    return routes;
  }

  private void handle(RoutingContext context) {
    String path = context.request().path();
    HttpServerResponse response = context.response();
    // No other site may read or embed any of this, whatever --cors allows it elsewhere.
    response.headers().remove(HttpHeaders.ACCESS_CONTROL_ALLOW_ORIGIN);
    response
        .putHeader("Cross-Origin-Resource-Policy", "same-origin")
        .putHeader("X-Content-Type-Options", "nosniff");
    if (path.startsWith(ApiRoutes.PREFIX)) {
      if (api == null) {
        api = routes();
      }
      api.handle(context);
    } else if (path.startsWith(PATH)) {
      assets.serve(context, parts.loop(), path.substring(PATH.length()));
    } else if (PATH.equals(path + "/")) {
      redirect(response);
    } else {
      context.next();
    }
  }

  /**
   * At any status 401 a browser forgets its Basic credentials for a proxy. So the pages get 403,
   * from all routes, and read from the body that a login is needed.
   */
  private static void keepLoginAtProxy(RoutingContext context) {
    if (context.request().getHeader(BrowserGuard.CONSOLE_HEADER) != null) {
      context.addHeadersEndHandler(
          ending -> {
            if (context.response().getStatusCode() == 401) {
              context.response().setStatusCode(403);
            }
          });
    }
    context.next();
  }

  private static void leadBrowsers(RoutingContext context) {
    String accept = context.request().getHeader(HttpHeaders.ACCEPT);
    if (context.request().path().equals("/") && accept != null && accept.contains("text/html")) {
      redirect(context.response().putHeader(HttpHeaders.VARY, "Accept"));
    } else {
      context.next();
    }
  }

  /** The location is relative, so that it also holds below a path of a reverse proxy. */
  private static void redirect(HttpServerResponse response) {
    response.setStatusCode(302).putHeader(HttpHeaders.LOCATION, PATH.substring(1)).end();
  }
}
