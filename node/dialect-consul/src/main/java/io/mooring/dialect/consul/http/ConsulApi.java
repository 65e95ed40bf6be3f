package io.mooring.dialect.consul.http;

import io.mooring.api.error.Code;
import io.mooring.api.error.EtcdError;
import io.mooring.api.error.TransportError;
import io.mooring.api.error.WireError;
import io.mooring.catalogue.control.Ownership;
import io.mooring.dialect.RegistryAccess;
import io.mooring.registry.web.Exchange;
import io.mooring.registry.web.HttpReply;
import io.mooring.registry.web.HttpTraffic;
import io.mooring.registry.web.Login;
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

/** Consul's routes on one client loop, with its tokens and its wording of errors. */
public final class ConsulApi implements WebApi {

  /** Consul gives up on a missing leader after this time. */
  public static final long TIMEOUT_NS = TimeUnit.SECONDS.toNanos(7);

  private static final String ROOT = "/v1/";
  private static final String BEARER = "Bearer ";

  /** Serves the requests of a route. It may throw an {@code EtcdException}. */
  public interface Handler {
    Future<HttpReply> serve(Call call);
  }

  /** The paths that depend on the caller's node begin with one of these. */
  private static final List<String> NODE_PATHS =
      List.of(
          "agent/",
          "catalog/node/",
          "catalog/node-services/",
          "catalog/register",
          "health/node/",
          "session/create");

  private final RegistryAccess registry;
  private final Function<Call, Future<String>> callerNode;
  private final ConsulSettings settings;
  private final RouteTable routes = new RouteTable();
  private final Map<String, Set<String>> methodsByPattern = new HashMap<>();

  /**
   * Creates an API that serves only the root page.
   *
   * @param callerNode names the node of a caller after its host
   */
  public ConsulApi(
      RegistryAccess registry, ConsulSettings settings, Function<Call, Future<String>> callerNode) {
    this.callerNode = callerNode;
    this.registry = registry;
    this.settings = settings;
    // Load balancers use this page as their health check, and some match its text.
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
   * @param path below {@code /v1/}. One that ends with a slash takes any {@link Call#rest}
   */
  public RouteTable.Route add(String method, String path, Handler handler) {
    boolean takesRest = path.endsWith("/");
    String pattern = ROOT + path + (takesRest ? "{rest...}" : "");
    boolean shared = settings.sharesNode();
    boolean needsHostName =
        settings.nodes() == ConsulSettings.Nodes.HOST
            && NODE_PATHS.stream().anyMatch(path::startsWith);
    methodsByPattern.computeIfAbsent(pattern, this::claim).add(method);
    return routes.add(
        method,
        pattern,
        exchange -> {
          String node = shared ? ConsulSettings.SHARED_NODE : exchange.caller();
          Call call = new Call(exchange, settings, takesRest ? exchange.path("rest") : "", node);
          call.checkCommonParameters();
          return needsHostName
              ? callerNode.apply(call).map(call::onNode).compose(handler::serve)
              : handler.serve(call);
        });
  }

  /**
   * Refuses the methods that a pattern does not get. As in Consul, the longest path decides first:
   * {@code GET agent/service/register} is no read of a service with that id.
   */
  private Set<String> claim(String pattern) {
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

  /** A token is {@code USER:PASSWORD}, since Consul's clients cannot renew one. */
  @Override
  public Login login(HttpServerRequest request) {
    Login login = ofToken(request.getHeader("X-Consul-Token"));
    if (login.isNone()) {
      login = ofAuthorization(request.getHeader(HttpHeaders.AUTHORIZATION));
    }
    if (login.isNone() && request.query() != null) {
      try {
        login = ofToken(request.getParam("token"));
      } catch (IllegalArgumentException e) {
        throw Exchange.invalid("invalid percent-encoding in the query string");
      }
    }
    return login;
  }

  private static Login ofAuthorization(@Nullable String header) {
    if (header != null && header.startsWith(BEARER)) {
      return ofToken(header.substring(BEARER.length()).strip());
    }
    return Login.basic(header);
  }

  private static Login ofToken(@Nullable String token) {
    return token == null || token.isEmpty() ? Login.NONE : Login.password(token);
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

  /** Consul redirects these paths. A 404 would tell a client that there are no keys. */
  @Override
  public String routedPath(String rawPath) {
    String path = rawPath.startsWith(ROOT + "/") ? rawPath.replaceFirst("^/v1/+", ROOT) : rawPath;
    return path.equals(ROOT + "kv") ? path + "/" : path;
  }

  /** It has the words of older and of newer servers. OpenTofu looks for the latter. */
  @Override
  public WireError tooLarge(int maxBytes) {
    return new TransportError(
        Code.OUT_OF_RANGE, "Value exceeds " + maxBytes + " byte limit: request body too large");
  }

  /** Clients match some of these texts, and repeat a request after 429 and 500. */
  @Override
  public HttpReply refusal(WireError error) {
    if (error == EtcdError.AUTH_FAILED) {
      return HttpReply.text(403, "ACL not found");
    }
    if (error == EtcdError.USER_EMPTY || error.code() == Code.PERMISSION_DENIED) {
      return HttpReply.text(403, "Permission denied");
    }
    if (error == EtcdError.TOO_MANY_REQUESTS) {
      return HttpReply.text(429, error.text());
    }
    if (error.equals(Ownership.KEPT_BY_PROGRAM)) {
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
