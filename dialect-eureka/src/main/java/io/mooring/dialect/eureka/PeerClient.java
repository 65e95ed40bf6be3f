package io.mooring.dialect.eureka;

import static java.nio.charset.StandardCharsets.UTF_8;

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
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import io.vertx.core.net.SocketAddress;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.Base64;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Posts batches to one Eureka server over HTTP. Confined to its loop. */
final class PeerClient implements Peer.Server {

  /** For connecting, and for a response that makes no progress. */
  private static final long IDLE_TIMEOUT_MS = 10_000;

  private static final long BATCH_TIMEOUT_MS = 2 * IDLE_TIMEOUT_MS;

  /**
   * Where a server is.
   *
   * @param url that of its batches, without a user
   * @param authorization the value of that header; empty for none
   */
  record Address(String url, String authorization) {

    private static final Pattern URL =
        Pattern.compile("(?<scheme>https?://)(?:(?<login>.*)@)?(?<base>.*?)/*");

    /** Reads a URL that {@link EurekaFlags} has accepted. */
    static Address parse(String text) {
      Matcher parts = URL.matcher(text);
      if (!parts.matches()) {
        throw new IllegalArgumentException("not the URL of an Eureka server");
      }
      String url = parts.group("scheme") + parts.group("base") + "/peerreplication/batch/";
      if (parts.group("login") == null) {
        return new Address(url, "");
      }
      byte[] login = Exchange.decode(parts.group("login")).getBytes(UTF_8);
      return new Address(url, "Basic " + Base64.getEncoder().encodeToString(login));
    }

    /** Leaves the password out. */
    @Override
    public String toString() {
      return url;
    }
  }

  private final DialectLoop loop;
  private final Address address;
  private final HttpClient http;

  /** After each failure the next address of the host is tried. */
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
    Endpoint server = Objects.requireNonNull(Endpoint.parse(address.url), "a URL without a host");
    return loop.resolve(server.host())
        .compose(found -> http.request(options(found, server.port())))
        .compose(request -> send(request, items))
        .timeout(BATCH_TIMEOUT_MS, TimeUnit.MILLISECONDS)
        .onFailure(cause -> failures++);
  }

  private RequestOptions options(List<InetAddress> found, int port) {
    InetAddress host = found.get(Math.floorMod(failures, found.size()));
    RequestOptions options =
        new RequestOptions()
            .setMethod(HttpMethod.POST)
            .setAbsoluteURI(address.url)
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
