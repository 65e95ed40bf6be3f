package io.mooring.testing;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpHeaders;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandler;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;
import java.util.Base64;
import java.util.HashMap;
import java.util.Map;
import javax.net.ssl.SSLContext;

/**
 * Calls the gateway, the JSON routes and the pages of one member. Without TLS it uses HTTP/1.1, as
 * a browser does. A call without an answer throws {@link UncheckedIOException}.
 *
 * @param headers for each request
 */
public record JsonClient(HttpClient http, URI url, Duration timeout, Map<String, String> headers) {

  private static final HttpClient PLAIN =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  /** An answer in JSON, which may be an error. */
  public record Answer(int status, JsonObject body, HttpHeaders headers) {
    public String header(String name) {
      return headers.firstValue(name).orElse("");
    }
  }

  public JsonClient(URI url) {
    this(PLAIN, url, TIMEOUT, Map.of());
  }

  public JsonClient(int port) {
    this(URI.create("http://127.0.0.1:" + port));
  }

  /** Creates a client that uses TLS, and HTTP/2. */
  public JsonClient(int port, SSLContext tls) {
    this(
        HttpClient.newBuilder().sslContext(tls).build(),
        URI.create("https://127.0.0.1:" + port),
        TIMEOUT,
        Map.of());
  }

  public JsonClient withTimeout(Duration other) {
    return new JsonClient(http, url, other, headers);
  }

  public JsonClient with(String header, String value) {
    Map<String, String> all = new HashMap<>(headers);
    all.put(header, value);
    return new JsonClient(http, url, timeout, all);
  }

  /** Returns a client that has the token of a user. */
  public JsonClient login(String user, String password) {
    JsonObject reply = rpc("auth/authenticate", JsonObject.of("name", user, "password", password));
    return with("Authorization", reply.getString("token"));
  }

  /**
   * Sends a request.
   *
   * @param line such as {@code GET /console/}
   * @param more further headers: names and values in turn
   */
  public <T> HttpResponse<T> send(
      String line, String body, BodyHandler<T> handler, String... more) {
    String[] words = line.split(" ", 2);
    HttpRequest.Builder request =
        HttpRequest.newBuilder(URI.create(url + words[1]))
            .timeout(timeout)
            .method(words[0], HttpRequest.BodyPublishers.ofString(body));
    headers.forEach(request::header);
    if (more.length > 0) {
      request.headers(more);
    }
    try {
      return http.send(request.build(), handler);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException(e);
    }
  }

  public HttpResponse<String> send(String line, String body, String... more) {
    return send(line, body, BodyHandlers.ofString(), more);
  }

  public HttpResponse<String> get(String path) {
    return send("GET " + path, "");
  }

  public Answer answer(String line, String body, String... more) {
    HttpResponse<String> response = send(line, body, more);
    return new Answer(response.statusCode(), new JsonObject(response.body()), response.headers());
  }

  public Answer post(String path, String body, String... more) {
    return answer("POST " + path, body, more);
  }

  /** Returns the answer to a request without a body, which may be an error. */
  public JsonObject call(String line) {
    return answer(line, "").body();
  }

  /** Calls a method of the gateway, such as {@code kv/put}, which must succeed. */
  public JsonObject rpc(String path, JsonObject request) {
    HttpResponse<String> reply = send("POST /v3/" + path, request.encode());
    assertThat(reply.statusCode()).as("%s: %s", path, reply.body()).isEqualTo(200);
    return new JsonObject(reply.body());
  }

  /** Calls a method of the gateway with JSON that may have single quotes. */
  public JsonObject rpc(String path, String json) {
    return rpc(path, new JsonObject(json.replace('\'', '"')));
  }

  /** Puts a key; the lease 0 is none. */
  public void put(String key, String value, long lease) {
    rpc("kv/put", key(key).put("value", base64(value)).put("lease", lease));
  }

  /** Returns a request with a key. */
  public static JsonObject key(String key) {
    return new JsonObject().put("key", base64(key));
  }

  /** Encodes bytes for a request. */
  public static String base64(String text) {
    return Base64.getEncoder().encodeToString(text.getBytes(UTF_8));
  }

  /** Decodes bytes from an answer. */
  public static String text(String base64) {
    return new String(Base64.getDecoder().decode(base64), UTF_8);
  }
}
