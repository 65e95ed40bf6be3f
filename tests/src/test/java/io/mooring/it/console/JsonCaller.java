package io.mooring.it.console;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.Base64;

/**
 * Calls the gateway and the console's routes of one member, as one user.
 *
 * @param token empty for none
 */
record JsonCaller(URI member, String token) {

  private static final HttpClient CLIENT =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

  /** Logs in. */
  static JsonCaller of(URI member, String user, String password) {
    JsonObject login = new JsonObject().put("name", user).put("password", password);
    return new JsonCaller(
        member, new JsonCaller(member, "").rpc("auth/authenticate", login).getString("token"));
  }

  /** Sends a request such as {@code GET /console/api/members}. */
  <T> HttpResponse<T> send(String line, String body, HttpResponse.BodyHandler<T> handler) {
    String[] words = line.split(" ", 2);
    HttpRequest.Builder request =
        HttpRequest.newBuilder(member.resolve(words[1]))
            .timeout(Duration.ofSeconds(60))
            .method(words[0], HttpRequest.BodyPublishers.ofString(body));
    if (!token.isEmpty()) {
      request.header("Authorization", token);
    }
    try {
      return CLIENT.send(request.build(), handler);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new AssertionError(e);
    }
  }

  /** Returns the answer to a request without a body, which may be an error. */
  JsonObject call(String line) {
    return new JsonObject(send(line, "", HttpResponse.BodyHandlers.ofString()).body());
  }

  /** Calls the gateway, which must succeed. */
  JsonObject rpc(String path, JsonObject request) {
    HttpResponse<String> reply =
        send("POST /v3/" + path, request.encode(), HttpResponse.BodyHandlers.ofString());
    assertThat(reply.statusCode()).as(reply.body()).isEqualTo(200);
    return new JsonObject(reply.body());
  }

  /** Puts a key; the lease 0 is none. */
  void put(String key, String value, long lease) {
    rpc("kv/put", key(key).put("value", base64(value)).put("lease", lease));
  }

  /** Returns a request with a key. */
  static JsonObject key(String key) {
    return new JsonObject().put("key", base64(key));
  }

  static String base64(String text) {
    return Base64.getEncoder().encodeToString(text.getBytes(UTF_8));
  }

  /** Returns what the route {@code members} says of a member. */
  JsonObject figuresOf(long memberId) {
    return call("GET /console/api/members").getJsonArray("members").stream()
        .map(JsonObject.class::cast)
        .filter(row -> row.getString("id").equals(Long.toHexString(memberId)))
        .findAny()
        .orElseThrow();
  }
}
