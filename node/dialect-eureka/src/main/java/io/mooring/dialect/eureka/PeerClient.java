package io.mooring.dialect.eureka;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.core.JsonProcessingException;
import io.mooring.catalogue.Endpoint;
import io.mooring.dialect.DialectLoop;
import io.mooring.registry.web.Exchange;
import io.mooring.registry.web.HttpReply;
import io.vertx.core.Future;
import io.vertx.core.http.HttpClient;
import io.vertx.core.http.HttpClientRequest;
import io.vertx.core.http.HttpClientResponse;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.HttpResponseExpectation;
import io.vertx.core.http.RequestOptions;
import io.vertx.core.json.DecodeException;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import io.vertx.core.net.SocketAddress;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.Base64;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** HTTP client for one Eureka server. Confined to its event loop. */
final class PeerClient implements PeerReplicator.Server {

  /** Timeout for connecting, and for a response that makes no progress. */
  private static final long IDLE_TIMEOUT_MS = 10_000;

  private static final long CALL_TIMEOUT_MS = 2 * IDLE_TIMEOUT_MS;
  private static final long LIST_TIMEOUT_MS = 6 * IDLE_TIMEOUT_MS;

  /**
   * A server's URL and credentials.
   *
   * @param url the base URL, with a trailing slash and without credentials
   * @param authorization the {@code Authorization} header value, or empty if there are no
   *     credentials
   */
  record Address(String url, String authorization) {

    private static final Pattern URL =
        Pattern.compile("(?<scheme>https?://)(?:(?<login>.*)@)?(?<base>.*?)/*");

    /** Parses a URL that {@link EurekaFlags} has validated. */
    static Address parse(String text) {
      Matcher parts = URL.matcher(text);
      if (!parts.matches()) {
        throw new IllegalArgumentException("invalid Eureka server URL");
      }
      String url = parts.group("scheme") + parts.group("base") + "/";
      if (parts.group("login") == null) {
        return new Address(url, "");
      }
      byte[] credentials = Exchange.decode(parts.group("login")).getBytes(UTF_8);
      return new Address(url, "Basic " + Base64.getEncoder().encodeToString(credentials));
    }

    /** Omits the credentials. */
    @Override
    public String toString() {
      return url;
    }
  }

  private final DialectLoop loop;
  private final Address address;
  private final HttpClient http;

  /** The failure count selects the host's IP address, so each failure rotates to the next one. */
  private int failures;

  PeerClient(DialectLoop loop, Address address) {
    this.loop = loop;
    this.address = address;
    this.http = loop.newHttpClient();
  }

  @Override
  public String name() {
    return address.url;
  }

  @Override
  public Future<JsonArray> post(JsonArray items) {
    return request(HttpMethod.POST, "peerreplication/batch/")
        .compose(request -> send(request, items))
        .recover(PeerClient::redactParseError)
        .timeout(CALL_TIMEOUT_MS, TimeUnit.MILLISECONDS)
        .onFailure(cause -> failures++);
  }

  /** Fetches the full list or the delta. */
  Future<List<PeerList.Entry>> fetchList(String path, PeerRejectionLog rejections) {
    return request(HttpMethod.GET, path)
        .compose(request ->
            fetch(request)
                .expecting(HttpResponseExpectation.SC_OK)
                .compose(response -> PeerList.read(response, rejections))
                .recover(PeerClient::redactParseError)
                .timeout(LIST_TIMEOUT_MS, TimeUnit.MILLISECONDS)
                .onFailure(cause -> request.reset()))
        .onFailure(cause -> failures++);
  }

  /**
   * Fetches an instance's document. The application name and ID must not need any escaping, except
   * for spaces.
   */
  Future<Optional<JsonObject>> fetchInstance(String app, String id) {
    String path = "apps/" + app + "/" + id;
    return request(HttpMethod.GET, path.replace(" ", "%20"))
        .compose(request ->
            fetch(request)
                .compose(PeerClient::documentOf)
                .recover(PeerClient::redactParseError)
                .timeout(CALL_TIMEOUT_MS, TimeUnit.MILLISECONDS)
                .onFailure(cause -> request.reset()));
  }

  /**
   * Replaces JSON parse errors, whose messages quote the response and would leak it into the server
   * log.
   */
  private static <T> Future<T> redactParseError(Throwable cause) {
    return cause instanceof DecodeException || cause instanceof JsonProcessingException
        ? Future.failedFuture("invalid JSON in the response")
        : Future.failedFuture(cause);
  }

  /**
   * Sends the request with a no-op exception handler on the response. A failed fetch is reset, and
   * Vert.x would otherwise log that as an error.
   */
  private static Future<HttpClientResponse> fetch(HttpClientRequest request) {
    return request.send().map(response -> response.exceptionHandler(reset -> {}));
  }

  private static Future<Optional<JsonObject>> documentOf(HttpClientResponse response) {
    return switch (response.statusCode()) {
      case 200 ->
          response.body().map(body -> Optional.of(body.toJsonObject().getJsonObject("instance")));
      case 404 -> response.end().map(Optional.empty());
      default -> Future.failedFuture("unexpected HTTP status " + response.statusCode());
    };
  }

  private Future<HttpClientRequest> request(HttpMethod method, String path) {
    Endpoint server = Objects.requireNonNull(Endpoint.parse(address.url), "a URL without a host");
    return loop.resolve(server.host())
        .compose(addresses ->
            http.request(
                options(addresses, server.port())
                    .setMethod(method)
                    .setAbsoluteURI(address.url + path)));
  }

  private RequestOptions options(List<InetAddress> addresses, int port) {
    InetAddress host = addresses.get(Math.floorMod(failures, addresses.size()));
    RequestOptions options =
        new RequestOptions()
            .setServer(SocketAddress.inetSocketAddress(new InetSocketAddress(host, port)))
            .setTimeout(IDLE_TIMEOUT_MS)
            .putHeader("Content-Type", HttpReply.JSON)
            .putHeader("Accept", HttpReply.JSON)
            .putHeader(Sender.REPLICATION_HEADER, "true");
    if (!address.authorization.isEmpty()) {
      options.putHeader("Authorization", address.authorization);
    }
    return options;
  }

  private static Future<JsonArray> send(HttpClientRequest request, JsonArray items) {
    return request
        .send(JsonObject.of("replicationList", items).toBuffer())
        .expecting(HttpResponseExpectation.SC_OK)
        .compose(HttpClientResponse::body)
        .map(body -> body.toJsonObject().getJsonArray("responseList"))
        .map(results -> Objects.requireNonNull(results, "the response has no responseList"));
  }
}
