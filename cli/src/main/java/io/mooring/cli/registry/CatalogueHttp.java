package io.mooring.cli.registry;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.mooring.base.StartupException;
import io.mooring.catalogue.Namespace;
import io.mooring.cli.command.MemberHttp;
import io.mooring.cli.command.MemberHttp.Response;
import io.mooring.member.bootstrap.RemoteCluster;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.URLEncoder;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Calls a member's JSON catalog API, for operations that etcd's API does not support. */
final class CatalogueHttp {

  private static final String PATH = "/catalogue/v1/";

  private static final String UNSUPPORTED =
      "the server has no catalog API: it is etcd, or its catalog is disabled";

  /** The timeout for requests that a member serves from its local state. */
  private static final Duration LOCAL_TIMEOUT = Duration.ofSeconds(3);

  /**
   * The default timeout for requests that need a leader. A member responds within 15 s, even if
   * only with an error.
   */
  static final Duration QUORUM_TIMEOUT = Duration.ofSeconds(20);

  private CatalogueHttp() {}

  /**
   * Returns the {@code catalogue-prefixes} of the first endpoint that responds. The list is empty
   * for a server without a catalog.
   *
   * @return an empty {@code Optional} if the prefixes cannot be determined, such as over a Unix
   *     socket or when the only credential is a client certificate
   */
  static Optional<List<String>> fetchPrefixes(RemoteCluster cluster) {
    try {
      Response response = requestPrefixes(cluster);
      if (response.json().getValue("prefixes") instanceof JsonArray entries) {
        return Optional.of(entries.stream().map(String::valueOf).toList());
      }
      return response.status() == HttpURLConnection.HTTP_NOT_FOUND
          ? Optional.of(List.of())
          : Optional.empty();
    } catch (IOException e) {
      return Optional.empty(); // later calls will report that the cluster is unreachable
    }
  }

  /**
   * Returns whether the catalog API requires a token or password that the command does not have.
   */
  static boolean requiresCredentials(RemoteCluster cluster) {
    try {
      return requestPrefixes(cluster).status() == HttpURLConnection.HTTP_UNAUTHORIZED;
    } catch (IOException e) {
      return false; // later calls will report that the cluster is unreachable
    }
  }

  /** Returns whether the first endpoint that responds was started with {@code --region}. */
  static boolean hasRegion(RemoteCluster cluster) {
    try {
      return requestPrefixes(cluster).json().containsKey("region");
    } catch (IOException e) {
      return false; // as for etcd, or over a Unix socket
    }
  }

  private static Response requestPrefixes(RemoteCluster cluster) throws IOException {
    Duration timeout = Collections.min(List.of(LOCAL_TIMEOUT, cluster.transport().timeout()));
    return MemberHttp.get(cluster, PATH + "prefixes", timeout);
  }

  /**
   * Fetches all pages of a list and returns their items.
   *
   * @param route the route, such as {@code instances}, which is also the name of the array in the
   *     response
   * @throws StartupException in the same cases as {@link #post}
   */
  static List<JsonObject> list(
      RemoteCluster cluster,
      String route,
      Namespace namespace,
      Map<String, String> filter,
      Duration timeout) {
    String first = query(namespace, filter);
    List<JsonObject> items = new ArrayList<>();
    String query = first;
    while (true) {
      JsonObject page = call(cluster, route + query, null, timeout);
      page.getJsonArray(route).forEach(item -> items.add((JsonObject) item));
      if (!(page.getValue("nextPage") instanceof String next)) {
        return items;
      }
      query = first + parameter("page", next);
    }
  }

  /** Like {@link #list}, but returns only the response for the first page. */
  static JsonObject firstPage(
      RemoteCluster cluster,
      String route,
      Namespace namespace,
      Map<String, String> filter,
      Duration timeout) {
    return call(cluster, route + query(namespace, filter), null, timeout);
  }

  private static String query(Namespace namespace, Map<String, String> filter) {
    StringBuilder query = new StringBuilder("?namespace=" + namespace.name());
    query.append(filter.containsKey("limit") ? "" : "&limit=1000");
    filter.forEach((name, value) -> query.append(parameter(name, value)));
    return query.toString();
  }

  private static String parameter(String name, String value) {
    return "&" + name + "=" + URLEncoder.encode(value, UTF_8).replace("+", "%20");
  }

  /**
   * Sends a POST to the first endpoint that responds. The request must be safe to retry.
   *
   * @throws StartupException if no member responds, or with the member's reason if it rejects the
   *     request
   */
  static JsonObject post(RemoteCluster cluster, String route, JsonObject body, Duration timeout) {
    try {
      return call(cluster, route, body, timeout);
    } catch (StartupException e) {
      throw new StartupException(route + ": " + e.getMessage());
    }
  }

  private static JsonObject call(
      RemoteCluster cluster, String route, @Nullable JsonObject body, Duration timeout) {
    return MemberHttp.call(
        cluster, PATH + route, body, timeout, UNSUPPORTED, skipped -> {}, progress -> {});
  }
}
