package io.mooring.registry.web;

import io.mooring.base.Check;
import io.mooring.machine.auth.Access.Need;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Finds the route of a request by its method and path. Confined to one loop.
 *
 * <p>A pattern is a path whose segments may be parameters:
 *
 * <ul>
 *   <li>{@code /apps/{app}/{id}}: each parameter matches one segment that is not empty;
 *   <li>{@code /kv/{key...}}: the last one matches the rest, which may be empty or have slashes.
 * </ul>
 *
 * <p>Where several patterns match, the first segment in which they differ decides: a literal goes
 * before a parameter, and that before a rest. Literals are compared as they were sent, undecoded.
 */
public final class RouteTable {

  /** Stands for every method that has no route of its own with the same pattern. */
  public static final String ANY_METHOD = "*";

  private static final String REST = "...}";

  /** Serves the requests of a route, on their loop. */
  @FunctionalInterface
  public interface Handler {
    /** What it throws or fails with becomes a {@link WebApi#refusal}. */
    Future<HttpReply> serve(Exchange exchange);
  }

  /** A method and a pattern, with what the pipeline does before their handler runs. */
  public static final class Route {
    private final String method;
    private final String pattern;
    private final List<String> segments;
    final Handler handler;
    int maxBodyBytes;
    Need need = Need.NOTHING;
    HttpTraffic.Type type;

    private Route(String method, String pattern, Handler handler) {
      this.method = method;
      this.pattern = pattern;
      this.segments = List.of(pattern.substring(1).split("/", -1));
      this.handler = handler;
      this.type = typeOf(method);
    }

    /**
     * Makes the pipeline read the body; otherwise that is discarded. While users are on, it is read
     * only for a caller who has logged in.
     */
    public Route body(int maxBytes) {
      maxBodyBytes = maxBytes;
      return need == Need.NOTHING ? needs(Need.USER) : this;
    }

    /**
     * States the least that a caller must have while users are on. The handler still checks the
     * permissions for what it reads and writes.
     */
    public Route needs(Need least) {
      need = least;
      return this;
    }

    /** States what its requests count as, where the method does not tell. */
    public Route countsAs(HttpTraffic.Type counted) {
      type = counted;
      return this;
    }

    public String method() {
      return method;
    }

    public String pattern() {
      return pattern;
    }

    /** Returns the undecoded value of a parameter, in a path that matches the pattern. */
    String parameterIn(String path, String name) {
      int start = 1;
      for (String segment : segments) {
        int end = segmentEnd(path, start);
        if (segment.startsWith("{") && segment.startsWith(name, 1)) {
          if (segment.length() == name.length() + "{}".length()) {
            return path.substring(start, end);
          }
          if (segment.startsWith(REST, 1 + name.length())) {
            return path.substring(start);
          }
        }
        start = end + 1;
      }
      throw new IllegalArgumentException(pattern + " has no parameter " + name);
    }
  }

  /** The routes whose patterns begin with the same segments. */
  private static final class Node {
    final Map<String, Node> literals = new HashMap<>();
    @Nullable Node parameter;

    /** By method, the routes whose patterns end here. */
    final Map<String, Route> ending = new HashMap<>();

    /** By method, the routes whose next segment takes the rest. */
    final Map<String, Route> takingRest = new HashMap<>();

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
   * @param method such as {@code GET}, or {@link #ANY_METHOD}
   * @param pattern begins with a slash
   */
  public Route add(String method, String pattern, Handler handler) {
    Check.that(pattern.startsWith("/"), "a pattern must begin with a slash");
    Route route = new Route(method, pattern, handler);
    boolean takesRest = pattern.endsWith(REST);
    Node node = root;
    for (String segment : route.segments.subList(0, route.segments.size() - (takesRest ? 1 : 0))) {
      node = node.child(segment);
    }
    Map<String, Route> byMethod = takesRest ? node.takingRest : node.ending;
    Check.that(byMethod.put(method, route) == null, "a route with two handlers");
    routes.add(route);
    return route;
  }

  /** Returns all routes, in the order in which they were added. */
  public List<Route> all() {
    return Collections.unmodifiableList(routes);
  }

  /** Returns the route of a request; null if it has none. */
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

  /** Matches the segments from an offset on. It recurses no deeper than the longest pattern. */
  private static @Nullable Route find(Node node, String method, String path, int start) {
    if (start > path.length()) {
      return withMethod(node.ending, method);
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
    return found == null ? withMethod(node.takingRest, method) : found;
  }

  private static @Nullable Route withMethod(Map<String, Route> routes, String method) {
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
