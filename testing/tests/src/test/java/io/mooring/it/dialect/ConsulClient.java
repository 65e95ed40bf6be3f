package io.mooring.it.dialect;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.testing.JsonClient;
import io.mooring.testkit.ClusterMember;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.net.URI;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** Calls Consul's routes of one member. Bodies may have single quotes. */
record ConsulClient(JsonClient http) {

  static ConsulClient of(ClusterMember member) {
    return new ConsulClient(new JsonClient(member.consulUrl().resolve("/v1/")));
  }

  ConsulClient as(String token) {
    return new ConsulClient(http.with("X-Consul-Token", token));
  }

  HttpResponse<String> send(String line, String body) {
    return http.send(line, body.replace('\'', '"'));
  }

  int code(String line) {
    return send(line, "").statusCode();
  }

  String ok(String line, String body) {
    HttpResponse<String> reply = send(line, body);
    assertThat(reply.statusCode()).as("%s: %s", line, reply.body()).isEqualTo(200);
    return reply.body();
  }

  String put(String path, String body) {
    return ok("PUT " + path, body);
  }

  String get(String path) {
    return ok("GET " + path, "");
  }

  List<JsonObject> list(String path) {
    return new JsonArray(get(path)).stream().map(JsonObject.class::cast).toList();
  }

  List<String> ids(String path) {
    return list(path).stream()
        .map(entry -> entry.getJsonObject("Service").getString("ID"))
        .toList();
  }

  /** Creates a session, and returns its id. */
  String session(String fields) {
    return new JsonObject(put("session/create", fields)).getString("ID");
  }

  long index(String path) {
    return indexOf(http.get(path));
  }

  static long indexOf(HttpResponse<?> reply) {
    return reply.headers().firstValueAsLong("X-Consul-Index").orElseThrow();
  }

  /** Sends a query that waits for a change of its present result. */
  CompletableFuture<HttpResponse<String>> block(String path) {
    return block(path, index(path));
  }

  CompletableFuture<HttpResponse<String>> block(String path, long index) {
    String query = (path.contains("?") ? "&" : "?") + "wait=50s&index=" + index;
    HttpRequest.Builder request = HttpRequest.newBuilder(URI.create(http.url() + path + query));
    http.headers().forEach(request::header);
    return http.http().sendAsync(request.build(), BodyHandlers.ofString());
  }
}
