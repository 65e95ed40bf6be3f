package io.mooring.net.gateway;

import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpHeaders;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Base64;
import javax.net.ssl.SSLContext;

/** A client of the JSON gateway, which sends single calls with the JDK's HTTP client. */
public final class JsonClient {

  private final HttpClient http;
  private final String url;
  private final Duration timeout;

  /** Creates a client; a call without an answer in time fails. */
  public JsonClient(int port, Duration timeout) {
    this.http = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    this.url = "http://127.0.0.1:" + port;
    this.timeout = timeout;
  }

  /** Creates a client that uses TLS, and HTTP/2. */
  public JsonClient(int port, Duration timeout, SSLContext tls) {
    this.http = HttpClient.newBuilder().sslContext(tls).build();
    this.url = "https://127.0.0.1:" + port;
    this.timeout = timeout;
  }

  /** An answer. */
  public record Answer(int status, JsonObject body, HttpHeaders headers) {
    String header(String name) {
      return headers.firstValue(name).orElse("");
    }
  }

  /** Encodes bytes for a request. */
  public static String base64(String text) {
    return Base64.getEncoder().encodeToString(text.getBytes(StandardCharsets.UTF_8));
  }

  /** Decodes bytes from an answer. */
  public static String text(String base64) {
    return new String(Base64.getDecoder().decode(base64), StandardCharsets.UTF_8);
  }

  /**
   * Calls the gateway.
   *
   * @param headers names and values in turn
   */
  public Answer post(String path, String body, String... headers) throws IOException {
    return send("POST", path, body, headers);
  }

  Answer send(String method, String path, String body, String... headers) throws IOException {
    HttpRequest.Builder request =
        HttpRequest.newBuilder(URI.create(url + path))
            .timeout(timeout)
            .method(method, BodyPublishers.ofString(body));
    if (headers.length > 0) {
      request.headers(headers);
    }
    try {
      HttpResponse<String> response = http.send(request.build(), BodyHandlers.ofString());
      return new Answer(response.statusCode(), new JsonObject(response.body()), response.headers());
    } catch (InterruptedException e) {
      throw new IllegalStateException(e);
    }
  }
}
