package io.mooring.registry.web;

import io.mooring.base.Check;
import io.mooring.machine.auth.Access.Privilege;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Finds a request's route by method and path. Confined to one event loop.
 *
 * <p>A pattern is a path whose segments may be parameters:
 *
 * <ul>
 *   <li>{@code /apps/{app}/{id}}: each parameter matches one non-empty segment.
 *   <li>{@code /kv/{key...}}: a trailing wildcard matches the rest of the path, which may be empty
 *       or contain slashes.
 * </ul>
 *
 * <p>If several patterns match, the first segment in which they differ decides: a literal takes
 * precedence over a parameter, and a parameter over a wildcard. Literals are compared with the
 * undecoded path.
 */
public final class RouteTable {

  /** Matches any method for which the pattern has no specific route. */
  public static final String ANY_METHOD = "*";

  private static final String WILDCARD_SUFFIX = "...}";

  /** Serves a route's requests on their event loop. */
  @FunctionalInterface
  public interface Handler {
    /** An exception or a failed future is turned into a response by {@link WebApi#errorReply}. */
    Future<HttpReply> serve(Exchange exchange);
  }

  /**
   * A method, a pattern and a handler, with the options that the pipeline applies before the
   * handler runs.
   */
  public static final class Route {
    private final String method;
    private final String pattern;
    private final List<String> segments;
    final Handler handler;
    int maxBodyBytes;
    Privilege requiredPrivilege = Privilege.NOTHING;
    HttpTraffic.Type type;

    private Route(String method, String pattern, Handler handler) {
      this.method = method;
      this.pattern = pattern;
      this.segments = List.of(pattern.substring(1).split("/", -1));
      this.handler = handler;
      this.type = typeOf(method);
    }

    /**
     * Makes the pipeline read the request body, which is otherwise discarded. If authentication is
     * enabled, the body is read only for an authenticated caller.
     */
    public Route body(int maxBytes) {
      maxBodyBytes = maxBytes;
      return requiredPrivilege == Privilege.NOTHING ? needs(Privilege.USER) : this;
    }

    /**
     * Sets the minimum access that a caller needs when authentication is enabled. The handler must
     * still check permissions on the keys that it reads and writes.
     */
    public Route needs(Privilege privilege) {
      requiredPrivilege = privilege;
      return this;
    }

    /** Sets the request type for metrics, if the HTTP method does not imply it. */
    public Route countsAs(HttpTraffic.Type trafficType) {
      type = trafficType;
      return this;
    }

    public String method() {
      return method;
    }

    public String pattern() {
      return pattern;
    }

    /** Returns the undecoded value of a parameter. The path must match the pattern. */
    String rawParameter(String path, String name) {
      int start = 1;
      for (String segment : segments) {
        int end = segmentEnd(path, start);
        if (segment.startsWith("{") && segment.startsWith(name, 1)) {
          if (segment.length() == name.length() + "{}".length()) {
            return path.substring(start, end);
          }
          if (segment.startsWith(WILDCARD_SUFFIX, 1 + name.length())) {
            return path.substring(start);
          }
        }
        start = end + 1;
      }
      throw new IllegalArgumentException(pattern + " has no parameter " + name);
    }
  }

  /** A trie node for the routes whose patterns start with the same segments. */
  private static final class Node {
    final Map<String, Node> literals = new HashMap<>();
    @Nullable Node parameter;

    /** The routes whose patterns end here, by method. */
    final Map<String, Route> exactRoutes = new HashMap<>();

    /** The routes whose next segment is a trailing wildcard, by method. */
    final Map<String, Route> wildcardRoutes = new HashMap<>();

    Node child(String segment) {
      if (!segment.startsWith("{")) {
        return literals.computeIfAbsent(segment, any -> new Node());
      }
      if (parameter == null) {
        parameter = new Node();
      }
      return parameter;
    }
  }

  private final Node root = new Node();
  private final List<Route> routes = new ArrayList<>();

  /**
   * Adds a route.
   *
   * @param method an HTTP method such as {@code GET}, or {@link #ANY_METHOD}
   * @param pattern must start with a slash
   */
  public Route add(String method, String pattern, Handler handler) {
    Check.that(pattern.startsWith("/"), "a pattern must begin with a slash");
    Route route = new Route(method, pattern, handler);
    boolean hasWildcard = pattern.endsWith(WILDCARD_SUFFIX);
    Node node = root;
    for (String segment :
        route.segments.subList(0, route.segments.size() - (hasWildcard ? 1 : 0))) {
      node = node.child(segment);
    }
    Map<String, Route> byMethod = hasWildcard ? node.wildcardRoutes : node.exactRoutes;
    Check.that(byMethod.put(method, route) == null, "duplicate route");
    routes.add(route);
    return route;
  }

  /** Returns all routes, in the order in which they were added. */
  public List<Route> all() {
    return Collections.unmodifiableList(routes);
  }

  /** Returns the matching route, or null. */
  @Nullable Route find(String method, String path) {
    return path.startsWith("/") ? find(root, method, path, 1) : null;
  }

  /** Returns the methods that have a route for a path. */
  List<String> methodsOf(String path) {
    return routes.stream()
        .filter(route -> route.equals(find(route.method, path)))
        .map(Route::method)
        .toList();
  }

  /**
   * Matches the path's segments from offset {@code start}. The recursion depth is bounded by the
   * longest pattern.
   */
  private static @Nullable Route find(Node node, String method, String path, int start) {
    if (start > path.length()) {
      return findByMethod(node.exactRoutes, method);
    }
    int end = segmentEnd(path, start);
    Route found = null;
    if (!node.literals.isEmpty()) {
      Node literal = node.literals.get(path.substring(start, end));
      found = literal == null ? null : find(literal, method, path, end + 1);
    }
    if (found == null && node.parameter != null && end > start) {
      found = find(node.parameter, method, path, end + 1);
    }
    return found == null ? findByMethod(node.wildcardRoutes, method) : found;
  }

  private static @Nullable Route findByMethod(Map<String, Route> routes, String method) {
    Route route = routes.get(method);
    return route == null ? routes.get(ANY_METHOD) : route;
  }

  static HttpTraffic.Type typeOf(String method) {
    return method.equals("GET") ? HttpTraffic.Type.LIST : HttpTraffic.Type.WRITE;
  }

  private static int segmentEnd(String path, int start) {
    int slash = path.indexOf('/', start);
    return slash < 0 ? path.length() : slash;
  }
}
