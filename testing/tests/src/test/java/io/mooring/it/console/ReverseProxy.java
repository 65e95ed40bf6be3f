package io.mooring.it.console;

import io.vertx.core.Vertx;
import io.vertx.core.http.HttpClient;
import io.vertx.core.http.HttpClientRequest;
import io.vertx.core.http.HttpServerOptions;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.net.HostAndPort;
import java.net.URI;
import java.util.function.Predicate;

/** A reverse proxy before one member. Like nginx with {@code $host}, it drops the port of Host. */
final class ReverseProxy implements AutoCloseable {

  private final Vertx vertx = Vertx.vertx();
  private final HttpClient client = vertx.createHttpClient();
  private final URI member;
  private final int port;

  /**
   * Starts the proxy.
   *
   * @param filter may change a request; returns false if it has answered it
   */
  ReverseProxy(String memberUrl, Predicate<HttpServerRequest> filter) {
    this(memberUrl, new HttpServerOptions(), filter);
  }

  /** Starts a proxy with other listener options, such as TLS. */
  ReverseProxy(String memberUrl, HttpServerOptions options, Predicate<HttpServerRequest> filter) {
    member = URI.create(memberUrl);
    port =
        vertx
            .createHttpServer(options.setHttp2ClearTextEnabled(false))
            .requestHandler(request -> {
              if (filter.test(request)) {
                forward(request.pause());
              }
            })
            .listen(0, "127.0.0.1")
            .await()
            .actualPort();
  }

  /** The host and port for the browser. */
  String address() {
    return Browser.SITE + ":" + port;
  }

  private void forward(HttpServerRequest request) {
    client
        .request(request.method(), member.getPort(), member.getHost(), request.uri())
        .compose(out -> request.resume().body().compose(copyHeaders(request, out)::send))
        .compose(answer -> {
          request.response().closeHandler(closed -> answer.request().reset());
          request.response().setStatusCode(answer.statusCode()).headers().setAll(answer.headers());
          return request.response().send(answer);
        })
        .onFailure(cause -> request.connection().close());
  }

  private static HttpClientRequest copyHeaders(HttpServerRequest from, HttpClientRequest to) {
    to.headers().setAll(from.headers()).remove("Host");
    return to.authority(HostAndPort.authority(Browser.SITE));
  }

  @Override
  public void close() {
    vertx.close().await();
  }
}
