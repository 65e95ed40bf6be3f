package io.mooring.net.http;

import io.mooring.base.MemberInfo;
import io.mooring.diagnostics.DebugVariables;
import io.mooring.diagnostics.HealthProbes;
import io.mooring.diagnostics.HealthProbes.Check;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.http.HttpServerResponse;
import io.vertx.core.json.JsonObject;
import io.vertx.ext.web.Router;
import io.vertx.ext.web.RoutingContext;
import java.util.List;
import java.util.Set;

/**
 * The version, health and metrics endpoints, with etcd's exact response bodies, and a root page
 * that lists them. As in etcd, only GET is allowed; even HEAD is rejected. Each event loop has its
 * own instance.
 */
public final class StatusPages {

  private static final String TEXT = "text/plain; charset=utf-8";
  static final String JSON = "application/json";

  /** The path of etcd's debug variables. */
  static final String DEBUG_VARS = "/debug/vars";

  private final MemberInfo member;
  private final HealthProbes probes;
  private final MetricsPage metrics;
  private final DebugVariables variables;

  /** Renders the metrics. */
  @FunctionalInterface
  public interface MetricsPage {
    /**
     * Renders all metrics.
     *
     * @param accept the client's Accept header, or an empty string if there is none
     * @return a future that completes on the client event loop
     */
    Future<Page> render(String accept);
  }

  /** A rendered page. */
  public record Page(String contentType, Buffer body) {}

  public StatusPages(
      MemberInfo member, HealthProbes probes, MetricsPage metrics, DebugVariables variables) {
    this.member = member;
    this.probes = probes;
    this.metrics = metrics;
    this.variables = variables;
  }

  /**
   * Adds all pages, for client URLs.
   *
   * @param console whether the root page mentions the console
   */
  public void addTo(Router router, boolean console) {
    addMonitoringTo(router, new RootPage(member, console));
    VersionPage version = new VersionPage(member);
    addGetRoute(router, VersionPage.PATH, context -> respond(context, 200, JSON, version.body()));
    addGetRoute(
        router, DEBUG_VARS, context -> respond(context, 200, JSON, variables.read().encode()));
  }

  /** Adds the subset of pages that metrics URLs serve, as in etcd. */
  public void addMonitoringTo(Router router) {
    addMonitoringTo(router, new RootPage(member, false));
  }

  private void addMonitoringTo(Router router, RootPage root) {
    addGetRoute(router, "/", context -> serveRootPage(context, root));
    addGetRoute(router, "/health", this::serveHealth);
    addGetRoute(router, "/metrics", this::serveMetrics);
    probe(router, "/livez", false, HealthProbes.LIVENESS_CHECKS);
    probe(router, "/readyz", true, HealthProbes.READINESS_CHECKS);
  }

  static void notFound(RoutingContext context) {
    respond(context, 404, TEXT, "404 page not found\n");
  }

  /** Returns the values of a query parameter, or an empty list if the query is malformed. */
  private static List<String> queryValues(RoutingContext context, String name) {
    try {
      return context.queryParam(name);
    } catch (RuntimeException malformed) {
      return List.of();
    }
  }

  private static void addGetRoute(Router router, String path, Handler<RoutingContext> handler) {
    router
        .route(path)
        .handler(context -> {
          HttpServerRequest request = context.request();
          if (!path.equals(request.path())) {
            context.next();
          } else if (!request.method().equals(HttpMethod.GET)) {
            context.response().putHeader("Allow", "GET");
            respond(context, 405, TEXT, "Method Not Allowed\n");
          } else {
            handler.handle(context);
          }
        });
  }

  /** Serves HTML to browsers, which ask for it, and plain text to tools such as curl. */
  private static void serveRootPage(RoutingContext context, RootPage page) {
    String accept = context.request().getHeader("Accept");
    boolean html = accept != null && accept.contains("text/html");
    context.response().putHeader("Vary", "Accept");
    respond(context, 200, html ? RootPage.HTML : TEXT, html ? page.html() : page.text());
  }

  /** Adds a probe endpoint such as {@code /readyz}, plus a subpath for each of its checks. */
  private void probe(Router router, String path, boolean readiness, List<Check> checks) {
    addGetRoute(router, path, context -> probe(context, readiness, checks));
    for (Check check : checks) {
      addGetRoute(
          router, path + "/" + check.label(), context -> probe(context, readiness, List.of(check)));
    }
  }

  private void probe(RoutingContext context, boolean readiness, List<Check> all) {
    List<String> excluded = queryValues(context, "exclude");
    List<Check> checks = all.stream().filter(c -> !excluded.contains(c.label())).toList();
    List<Future<String>> running = checks.stream().map(probes::run).toList();
    Future.all(running).onSuccess(done -> report(context, readiness, checks, running));
  }

  private void report(
      RoutingContext context, boolean readiness, List<Check> checks, List<Future<String>> done) {
    StringBuilder lines = new StringBuilder();
    boolean failed = false;
    for (int i = 0; i < checks.size(); i++) {
      String failureReason = done.get(i).result();
      String label = checks.get(i).label();
      probes.record(readiness, checks.get(i), failureReason.isEmpty());
      if (failureReason.isEmpty()) {
        lines.append("[+]").append(label).append(" ok\n");
      } else {
        failed = true;
        lines.append("[-]").append(label).append(" failed: ").append(failureReason).append('\n');
      }
    }
    // This check is listed only when it fails, so that a ready member's output matches etcd's.
    if (readiness && !probes.listening()) {
      failed = true;
      lines.append("[-]client_listeners failed: ").append(HealthProbes.NOT_LISTENING).append('\n');
    }
    if (readiness && probes.replicaFull()) {
      failed = true;
      lines.append("[-]space failed: this read replica is out of space\n");
    }
    if (failed) {
      respond(context, 503, TEXT, lines + "\n"); // Go appends a newline to every error.
    } else {
      boolean verbose = !queryValues(context, "verbose").isEmpty();
      respond(context, 200, TEXT, (verbose ? lines.toString() : "") + "ok\n");
    }
  }

  private void serveHealth(RoutingContext context) {
    Set<String> excluded = Set.copyOf(queryValues(context, "exclude"));
    boolean serializable = queryValues(context, "serializable").contains("true");
    probes
        .health(excluded, serializable)
        .onSuccess(reason -> {
          String body =
              new JsonObject()
                  .put("health", String.valueOf(reason.isEmpty()))
                  .put("reason", reason)
                  .encode();
          if (reason.isEmpty()) {
            respond(context, 200, TEXT, body);
          } else {
            respond(context, 503, TEXT, body + "\n");
          }
        });
  }

  private void serveMetrics(RoutingContext context) {
    String accept = context.request().getHeader("Accept");
    metrics
        .render(accept == null ? "" : accept)
        .onSuccess(page -> respond(context, 200, page.contentType(), page.body()))
        .onFailure(cause -> respond(context, 503, TEXT, cause.getMessage() + "\n"));
  }

  static void respond(RoutingContext context, int status, String type, String body) {
    respond(context, status, type, Buffer.buffer(body));
  }

  private static void respond(RoutingContext context, int status, String type, Buffer body) {
    HttpServerResponse response = context.response();
    if (!response.closed()) {
      response
          .setStatusCode(status)
          .putHeader("Content-Type", type)
          .putHeader("X-Content-Type-Options", "nosniff")
          .end(body);
    }
  }
}
