package io.mooring.console;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.api.testing.Covers;
import io.mooring.testing.JsonClient;
import io.mooring.testing.TestNode;
import io.vertx.core.json.JsonObject;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * The access table of the console: every route, called by the callers of {@code AccessTableTest}. A
 * route without a row fails the test.
 *
 * <p>ann may read and write the keys from {@code k} ({@code aw==}) to {@code l}, and bob none. The
 * lease 2 has the key {@code k2}, and the lease 9 has {@code z9}.
 */
@Tag("gate")
public class ConsoleAccessTest {

  private static final String EMPTY = "etcdserver: user name is empty";
  private static final String BAD_TOKEN = "etcdserver: invalid auth token";
  private static final String DENIED = "etcdserver: permission denied";

  /** Who gets past: the refusals of nobody, of a bad token, of bob, of ann and of root. */
  private enum Who {
    ANYONE(null, BAD_TOKEN, null, null, null),
    USER(EMPTY, BAD_TOKEN, null, null, null),
    KEYS(EMPTY, BAD_TOKEN, DENIED, null, null),
    ROOT(EMPTY, BAD_TOKEN, DENIED, DENIED, null);

    private final String refusals;

    Who(@Nullable String... refusals) {
      this.refusals = Arrays.toString(refusals);
    }
  }

  /** A request such as {@code GET members}, with its arguments as a query. */
  private record Row(String route, Who who, String query) {
    String line() {
      return route.replace(" ", " /console/api/") + "?" + query;
    }
  }

  private static final List<Row> TABLE =
      List.of(
          // Cluster. The download checks the user of its ticket, see ClusterRoutesIT.
          new Row("GET members", Who.USER, ""),
          new Row("GET members/activity", Who.ROOT, ""),
          new Row("POST clients", Who.ROOT, ""),
          new Row("POST leader", Who.ROOT, "to=1"),
          new Row("POST backup/ticket", Who.ROOT, ""),
          new Row("GET backup", Who.ANYONE, "ticket=none"),
          // Keys and leases. Lists leave out what a user may not read; the tests of the routes show
          // it.
          new Row("POST keys/tree", Who.USER, ""),
          new Row("POST usage", Who.USER, ""),
          new Row("POST quotas", Who.USER, ""),
          new Row("POST keys/summary", Who.USER, ""),
          new Row("POST keys/search", Who.USER, ""),
          new Row("POST keys/changes", Who.USER, ""),
          new Row("POST keys/history", Who.KEYS, "key=azI%3D"),
          new Row("POST keys/history", Who.ROOT, "key=ejk%3D"),
          new Row("POST leases/list", Who.USER, ""),
          new Row("POST leases/one", Who.USER, "id=9"),
          new Row("POST locks/list", Who.USER, ""),
          new Row("POST locks/one", Who.USER, "name=aw%3D%3D"),
          // Services
          new Row("POST instances/create", Who.USER, ""),
          new Row("GET dns", Who.USER, "service=pay"),
          new Row("GET members/traffic", Who.USER, ""),
          new Row("GET watchers", Who.KEYS, "service=pay"),
          new Row("POST documents/check", Who.USER, "format=yaml&text=a"),
          // The shell
          new Row("GET session", Who.ANYONE, ""));

  @TempDir static Path directory;
  private static TestNode node;
  private static JsonClient http;

  @BeforeAll
  static void start() {
    node = TestNode.start(directory, "memory", "--bcrypt-cost=4", "--cors=*");
    http = new JsonClient(node.clientPort());
    Map.of(2, "azI=", 9, "ejk=")
        .forEach((lease, key) -> {
          http.rpc("lease/grant", "{'TTL': 600, 'ID': %s}".formatted(lease));
          http.rpc("kv/put", "{'key': '%s', 'lease': %s}".formatted(key, lease));
        });
    for (String name : List.of("root", "ann", "bob")) {
      http.rpc("auth/user/add", "{'name': '%s', 'password': 'p'}".formatted(name));
      http.rpc("auth/role/add", "{'name': '%s'}".formatted(name));
      http.rpc("auth/user/grant", "{'user': '%s', 'role': '%s'}".formatted(name, name));
    }
    http.rpc(
        "auth/role/grant",
        "{'name': 'ann', 'perm': {'permType': 'READWRITE', 'key': 'aw==', 'range_end': 'bA=='}}");
    for (Row row : TABLE) {
      assertThat(refusal(row, "")).as("authentication is off, %s", row).isNull();
    }
    http.rpc("auth/enable", "{}");
  }

  @AfterAll
  static void stop() {
    node.close();
  }

  /** Sends all rows, as a load for other tests. */
  public static void callEveryRoute(JsonClient member) {
    for (Row row : TABLE) {
      assertThat(member.send(row.line(), "").statusCode()).as("%s", row).isNotIn(500, 504);
    }
  }

  @Test
  @Covers("X1")
  void everyRouteHasARow() {
    assertThat(TABLE.stream().map(Row::route).distinct())
        .containsExactlyInAnyOrderElementsOf(routes());
  }

  @Test
  @Covers("X1")
  void onlyPermittedCallersGetPast() {
    List<String> tokens =
        List.of("", "AAAAAAAAAAAAAAAAAAAAAAAA.1", login("bob"), login("ann"), login("root"));
    for (Row row : TABLE) {
      List<@Nullable String> refusals = new ArrayList<>();
      tokens.forEach(token -> refusals.add(refusal(row, token)));
      assertThat(refusals).as("%s", row).hasToString(row.who().refusals);
    }
  }

  @Test
  void otherSitesGetNothingThoughCorsAllowsAll() {
    String root = login("root");
    for (Row row : TABLE) {
      for (List<String> site :
          List.of(
              List.of("Origin", "http://other.example"), List.of("Sec-Fetch-Site", "same-site"))) {
        HttpResponse<String> reply =
            http.send(row.line(), "", "Authorization", root, site.get(0), site.get(1));
        assertThat(reply.statusCode()).as("%s", row).isEqualTo(403);
        assertThat(reply.body()).contains("cross-origin requests to the console are not allowed");
        assertThat(reply.headers().firstValue("Access-Control-Allow-Origin")).isEmpty();
      }
    }
  }

  @Test
  void theSessionNamesItsMemberOnlyToUsers() {
    assertThat(http.send("GET /console/api/session", "").body())
        .isEqualTo("{\"authEnabled\":true,\"user\":\"\"}");
    assertThat(session("ann").getMap()).containsEntry("user", "ann").containsEntry("root", false);
    assertThat(session("root").getBoolean("root")).isTrue();
    assertThat(session("bob").getJsonObject("member").getString("name")).isEqualTo("default");
  }

  /** The member lists its routes in the answer to a path that is none of them. */
  private static List<String> routes() {
    HttpResponse<String> reply = http.send("GET /console/api/", "");
    assertThat(reply.statusCode()).isEqualTo(404);
    String message = new JsonObject(reply.body()).getString("message");
    return List.of(message.substring(message.indexOf(" are ") + 5).split(", "));
  }

  private static JsonObject session(String user) {
    return new JsonObject(
        http.send("GET /console/api/session", "", "Authorization", login(user)).body());
  }

  private static String login(String user) {
    return http.rpc("auth/authenticate", "{'name': '%s', 'password': 'p'}".formatted(user))
        .getString("token");
  }

  /** Returns the text with which a call is denied; null if it gets past, whatever happens then. */
  private static @Nullable String refusal(Row row, String token) {
    HttpResponse<String> reply =
        token.isEmpty()
            ? http.send(row.line(), "")
            : http.send(row.line(), "", "Authorization", "Bearer " + token);
    assertThat(reply.statusCode()).as("%s: %s", row, reply.body()).isNotIn(500, 504);
    return Stream.of(EMPTY, BAD_TOKEN, DENIED)
        .filter(reply.body()::contains)
        .findFirst()
        .orElse(null);
  }
}
