package io.mooring.cli.registry;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.mooring.base.StartException;
import io.mooring.catalogue.Namespace;
import io.mooring.cli.command.MemberHttp;
import io.mooring.cli.command.MemberHttp.Answer;
import io.mooring.cli.command.SafeText;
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

/** Calls the JSON API of a member's catalogue, for what etcd's API cannot do. */
final class CatalogueHttp {

  /** For what a member knows by itself. */
  private static final Duration LOCAL_TIMEOUT = Duration.ofSeconds(3);

  /** The default for what needs a leader. A member answers within 15 s, if only with an error. */
  static final Duration QUORUM_TIMEOUT = Duration.ofSeconds(20);

  private CatalogueHttp() {}

  /**
   * Returns the {@code catalogue-prefixes} of the first endpoint that answers. A server without a
   * catalogue has none.
   *
   * @return empty if they cannot be known, as over a Unix socket or for the user of a certificate
   */
  static Optional<List<String>> prefixes(RemoteCluster cluster) {
    try {
      Answer answer = askPrefixes(cluster);
      if (answer.body().getValue("prefixes") instanceof JsonArray entries) {
        return Optional.of(entries.stream().map(String::valueOf).toList());
      }
      return answer.status() == HttpURLConnection.HTTP_NOT_FOUND
          ? Optional.of(List.of())
          : Optional.empty();
    } catch (IOException e) {
      return Optional.empty(); // the calls that follow report a cluster that does not answer
    }
  }

  /** Returns whether the API asks for a token or a password, and the command has none. */
  static boolean refusesLogin(RemoteCluster cluster) {
    try {
      return askPrefixes(cluster).status() == HttpURLConnection.HTTP_UNAUTHORIZED;
    } catch (IOException e) {
      return false; // the calls that follow report a cluster that does not answer
    }
  }

  private static Answer askPrefixes(RemoteCluster cluster) throws IOException {
    Duration timeout = Collections.min(List.of(LOCAL_TIMEOUT, cluster.transport().timeout()));
    return call(cluster, "prefixes", null, timeout);
  }

  /**
   * Returns the items on all pages of a list.
   *
   * @param route also the name of the items in an answer, such as {@code instances}
   * @throws StartException as {@link #post} does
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
      JsonObject page = require(cluster, route, query, null, timeout);
      page.getJsonArray(route).forEach(item -> items.add((JsonObject) item));
      if (!(page.getValue("nextPage") instanceof String next)) {
        return items;
      }
      query = first + parameter("page", next);
    }
  }

  /** Returns the first response of a list; see {@link #list}. */
  static JsonObject firstPage(
      RemoteCluster cluster,
      String route,
      Namespace namespace,
      Map<String, String> filter,
      Duration timeout) {
    return require(cluster, route, query(namespace, filter), null, timeout);
  }

  private static String query(Namespace namespace, Map<String, String> filter) {
    StringBuilder query = new StringBuilder("?limit=1000&namespace=" + namespace.name());
    filter.forEach((name, value) -> query.append(parameter(name, value)));
    return query.toString();
  }

  private static String parameter(String name, String value) {
    return "&" + name + "=" + URLEncoder.encode(value, UTF_8).replace("+", "%20");
  }

  /**
   * Sends a request that may be repeated to the first endpoint that answers.
   *
   * @throws StartException with the member's reason if it refuses, or if none answers
   */
  static JsonObject post(RemoteCluster cluster, String route, JsonObject body, Duration timeout) {
    return require(cluster, route, "", body, timeout);
  }

  private static JsonObject require(
      RemoteCluster cluster,
      String route,
      String query,
      @Nullable JsonObject body,
      Duration timeout) {
    String subject = body == null ? "" : route + ": ";
    try {
      Answer answer = call(cluster, route + query, body, timeout);
      if (answer.status() != HttpURLConnection.HTTP_OK) {
        throw new StartException(subject + SafeText.message(reason(answer, cluster)));
      }
      return answer.body();
    } catch (IOException e) {
      String endpoints = String.join(", ", cluster.endpoints());
      throw new StartException(
          subject + "no member is reachable at " + endpoints + ": " + e.getMessage());
    }
  }

  private static String reason(Answer refusal, RemoteCluster cluster) {
    if (refusal.status() == HttpURLConnection.HTTP_UNAUTHORIZED && cluster.login() == null) {
      return "this command requires --user and a password; the catalog API does not accept client"
          + " certificates as credentials";
    }
    if (refusal.body().getValue("message") instanceof String text
        && (refusal.status() != HttpURLConnection.HTTP_NOT_FOUND || text.startsWith("mooring: "))) {
      return text.replaceFirst("^(mooring|etcdserver): ", "");
    }
    return "the server has no catalog API: it is etcd, or its catalog is disabled";
  }

  private static Answer call(
      RemoteCluster cluster, String route, @Nullable JsonObject body, Duration timeout)
      throws IOException {
    return MemberHttp.read(
        MemberHttp.call(cluster, "/catalogue/v1/" + route, body, timeout, skipped -> {}));
  }
}
