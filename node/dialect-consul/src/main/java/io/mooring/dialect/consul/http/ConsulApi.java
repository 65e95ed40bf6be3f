package io.mooring.dialect.consul.http;

import io.mooring.api.error.Code;
import io.mooring.api.error.EtcdError;
import io.mooring.api.error.MooringError;
import io.mooring.api.error.TransportError;
import io.mooring.api.error.WireError;
import io.mooring.catalogue.control.InstanceOwnership;
import io.mooring.dialect.RegistryAccess;
import io.mooring.registry.web.Exchange;
import io.mooring.registry.web.HttpReply;
import io.mooring.registry.web.HttpTraffic;
import io.mooring.registry.web.PresentedCredentials;
import io.mooring.registry.web.RouteTable;
import io.mooring.registry.web.WebApi;
import io.vertx.core.Future;
import io.vertx.core.http.HttpHeaders;
import io.vertx.core.http.HttpServerRequest;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The Consul route table of one client event loop. Also parses Consul tokens and translates errors
 * to Consul's statuses and messages.
 */
public final class ConsulApi implements WebApi {

  /** The request timeout, which matches how long Consul waits for a leader. */
  public static final long TIMEOUT_NS = TimeUnit.SECONDS.toNanos(7);

  private static final String ROOT = "/v1/";
  private static final String BEARER = "Bearer ";

  /** Handles requests for one route. May throw an {@code EtcdException}. */
  public interface Handler {
    Future<HttpReply> serve(ConsulRequest call);
  }

  /** Prefixes of the paths whose behavior depends on the caller's node. */
  private static final List<String> NODE_PATHS =
      List.of(
          "agent/",
          "catalog/node/",
          "catalog/node-services/",
          "catalog/register",
          "health/node/",
          "session/create");

  private final RegistryAccess registry;
  private final Function<ConsulRequest, Future<String>> callerNode;
  private final ConsulSettings settings;
  private final RouteTable routes = new RouteTable();
  private final Map<String, Set<String>> methodsByPattern = new HashMap<>();

  /**
   * Creates an API that initially serves only the root page.
   *
   * @param callerNode derives a caller's node name from its host name
   */
  public ConsulApi(
      RegistryAccess registry,
      ConsulSettings settings,
      Function<ConsulRequest, Future<String>> callerNode) {
    this.callerNode = callerNode;
    this.registry = registry;
    this.settings = settings;
    // Load balancers use this page as a health check, and some match its text.
    routes
        .add(
            RouteTable.ANY_METHOD,
            "/",
            exchange -> Future.succeededFuture(HttpReply.text(200, "Consul Agent")))
        .countsAs(HttpTraffic.Type.LIST);
  }

  /**
   * Adds a route.
   *
   * @param path relative to {@code /v1/}. If it ends with a slash, it matches any suffix, which
   *     becomes {@link ConsulRequest#pathSuffix}
   */
  public RouteTable.Route add(String method, String path, Handler handler) {
    boolean hasWildcard = path.endsWith("/");
    String pattern = ROOT + path + (hasWildcard ? "{rest...}" : "");
    boolean shared = settings.sharesNode();
    boolean needsHostName =
        settings.nodes() == ConsulSettings.Nodes.HOST
            && NODE_PATHS.stream().anyMatch(path::startsWith);
    methodsByPattern.computeIfAbsent(pattern, this::addMethodNotAllowedRoute).add(method);
    return routes.add(
        method,
        pattern,
        exchange -> {
          String node = shared ? ConsulSettings.SHARED_NODE : exchange.callerAddress();
          String suffix = hasWildcard ? exchange.path("rest") : "";
          ConsulRequest call =
              new ConsulRequest(exchange, settings, suffix, node, registry.stateAgeNs());
          call.checkCommonParameters();
          return needsHostName
              ? callerNode.apply(call).map(call::withNode).compose(handler::serve)
              : handler.serve(call);
        });
  }

  /**
   * Adds a fallback route that returns 405 for the pattern, and returns its mutable set of allowed
   * methods. As in Consul, the longest path is matched before the method, so {@code GET
   * agent/service/register} does not read a service with the ID {@code register}.
   */
  private Set<String> addMethodNotAllowedRoute(String pattern) {
    Set<String> methods = new TreeSet<>();
    routes.add(
        RouteTable.ANY_METHOD,
        pattern,
        exchange ->
            Future.succeededFuture(
                HttpReply.text(405, "method " + exchange.method() + " not allowed")
                    .with("Allow", String.join(",", methods))));
    return methods;
  }

  @Override
  public RouteTable routes() {
    return routes;
  }

  /**
   * Extracts the credentials. A token has the form {@code USER:PASSWORD}, because Consul clients
   * cannot renew tokens.
   */
  @Override
  public PresentedCredentials credentialsOf(HttpServerRequest request) {
    PresentedCredentials credentials = ofToken(request.getHeader("X-Consul-Token"));
    if (credentials.isNone()) {
      credentials = ofAuthorization(request.getHeader(HttpHeaders.AUTHORIZATION));
    }
    if (credentials.isNone() && request.query() != null) {
      try {
        credentials = ofToken(request.getParam("token"));
      } catch (IllegalArgumentException e) {
        throw Exchange.invalid("invalid percent-encoding in the query string");
      }
    }
    return credentials;
  }

  private static PresentedCredentials ofAuthorization(@Nullable String header) {
    if (header != null && header.startsWith(BEARER)) {
      return ofToken(header.substring(BEARER.length()).strip());
    }
    return PresentedCredentials.basic(header);
  }

  private static PresentedCredentials ofToken(@Nullable String token) {
    return token == null || token.isEmpty()
        ? PresentedCredentials.NONE
        : PresentedCredentials.password(token);
  }

  @Override
  public long timeoutNs() {
    return TIMEOUT_NS;
  }

  @Override
  public HttpReply unknownRoute(Exchange exchange, List<String> allowedMethods) {
    if (exchange.rawPath().startsWith(ROOT + "acl/")) {
      return HttpReply.text(401, "ACL support disabled: use a Mooring USER:PASSWORD as the token");
    }
    return HttpReply.text(404, "Mooring does not support this Consul API endpoint");
  }

  /**
   * Normalizes the paths that Consul redirects. Responding to them with 404 would make the client
   * conclude that there are no keys.
   */
  @Override
  public String routedPath(String rawPath) {
    String path = rawPath.startsWith(ROOT + "/") ? rawPath.replaceFirst("^/v1/+", ROOT) : rawPath;
    return path.equals(ROOT + "kv") ? path + "/" : path;
  }

  /**
   * The message combines the wording of older and newer Consul servers. OpenTofu matches the newer
   * one.
   */
  @Override
  public WireError bodyTooLargeError(int maxBytes) {
    return new TransportError(
        Code.OUT_OF_RANGE, "Value exceeds " + maxBytes + " byte limit: request body too large");
  }

  /**
   * Maps an error to Consul's status and message. Clients match some of these messages, and retry
   * after 429 and 500.
   */
  @Override
  public HttpReply errorReply(WireError error) {
    if (error == EtcdError.AUTH_FAILED) {
      return HttpReply.text(403, "ACL not found");
    }
    if (error == EtcdError.USER_EMPTY || error.code() == Code.PERMISSION_DENIED) {
      return HttpReply.text(403, "Permission denied");
    }
    if (error == EtcdError.TOO_MANY_REQUESTS || MooringError.WRITE_RATE_EXCEEDED.is(error)) {
      return HttpReply.text(429, error.text());
    }
    if (error.equals(InstanceOwnership.OWNED_BY_APPLICATION)) {
      return HttpReply.text(409, error.text());
    }
    if (error instanceof TransportError) {
      return HttpReply.text(statusOf(error.code()), error.text());
    }
    return HttpReply.text(500, registry.leaderId() == 0 ? "No cluster leader" : error.text());
  }

  private static int statusOf(Code code) {
    return switch (code) {
      case INVALID_ARGUMENT, FAILED_PRECONDITION -> 400;
      case NOT_FOUND -> 404;
      case OUT_OF_RANGE -> 413;
      default -> 500;
    };
  }
}
