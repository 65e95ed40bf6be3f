package io.mooring.console;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.testing.JsonClient;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.net.http.HttpResponse;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.stream.Stream;

/** Fills a member and calls the console's routes as one user. Each character of a key is a byte. */
record Store(JsonClient http) {

  /** Turns authentication on, and returns the store of root. */
  static Store withUsers(int port) {
    Store nobody = new Store(new JsonClient(port));
    nobody.addUser("root");
    nobody.rpc("auth/enable", new JsonObject());
    return nobody.login("root");
  }

  /** Adds a user who may read some ranges, each given by its first key and its end. */
  Store reader(String name, String... ranges) {
    addUser(name);
    for (int i = 0; i < ranges.length; i += 2) {
      JsonObject range = JsonObject.of("key", bytes(ranges[i]), "range_end", bytes(ranges[i + 1]));
      rpc("auth/role/grant", JsonObject.of("name", name, "perm", range));
    }
    return login(name);
  }

  private void addUser(String name) {
    rpc("auth/user/add", JsonObject.of("name", name, "password", "p"));
    rpc("auth/role/add", JsonObject.of("name", name));
    rpc("auth/user/grant", JsonObject.of("user", name, "role", name));
  }

  private Store login(String name) {
    return new Store(http.login(name, "p"));
  }

  /** Returns the revision of the put. */
  long put(String key, String value) {
    return put(key, value, 0);
  }

  long put(String key, String value, long lease) {
    JsonObject put = JsonObject.of("key", bytes(key), "value", bytes(value), "lease", "" + lease);
    return revision(rpc("kv/put", put));
  }

  /** Puts at most 128 empty keys in one revision. */
  long putAll(Stream<String> keys) {
    JsonArray puts = new JsonArray();
    keys.forEach(key -> puts.add(JsonObject.of("request_put", JsonObject.of("key", bytes(key)))));
    return revision(rpc("kv/txn", JsonObject.of("success", puts)));
  }

  long delete(String key) {
    return revision(rpc("kv/deleterange", JsonObject.of("key", bytes(key))));
  }

  void grant(long lease, long ttl) {
    rpc("lease/grant", JsonObject.of("ID", "" + lease, "TTL", ttl));
  }

  JsonObject rpc(String path, JsonObject request) {
    return http.rpc(path, request);
  }

  JsonObject call(String route, JsonObject arguments) {
    return ok(send("/console/api/" + route, arguments));
  }

  /** Returns the message of a call that must fail. */
  String refusal(String route, JsonObject arguments) {
    HttpResponse<String> reply = send("/console/api/" + route, arguments);
    assertThat(reply.statusCode()).as(reply.body()).isBetween(400, 499);
    return new JsonObject(reply.body()).getString("message");
  }

  /** Returns the rows of all pages of a route. */
  List<JsonObject> all(String route, JsonObject arguments) {
    List<JsonObject> rows = new ArrayList<>();
    for (JsonObject next = arguments; ; ) {
      JsonObject page = call(route, next);
      rows.addAll(objects(page, "rows"));
      if (!page.containsKey("next")) {
        return rows;
      }
      next = arguments.copy().put("from", page.getString("next"));
    }
  }

  static List<JsonObject> objects(JsonObject parent, String field) {
    return parent.getJsonArray(field).stream().map(JsonObject.class::cast).toList();
  }

  static String bytes(String text) {
    return Base64.getEncoder().encodeToString(text.getBytes(ISO_8859_1));
  }

  static String text(JsonObject row, String field) {
    return new String(Base64.getDecoder().decode(row.getString(field)), ISO_8859_1);
  }

  private HttpResponse<String> send(String path, JsonObject body) {
    return http.send("POST " + path, body.encode());
  }

  private static JsonObject ok(HttpResponse<String> reply) {
    assertThat(reply.statusCode()).as(reply.body()).isEqualTo(200);
    return new JsonObject(reply.body());
  }

  private static long revision(JsonObject reply) {
    return Long.parseLong(reply.getJsonObject("header").getString("revision"));
  }
}
