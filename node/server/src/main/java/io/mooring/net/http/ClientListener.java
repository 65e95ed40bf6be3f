package io.mooring.net.http;

import io.mooring.api.util.DirectConnection;
import io.mooring.base.Limits;
import io.mooring.base.Resources;
import io.mooring.net.tls.TlsSupport;
import io.mooring.net.vertx.WebSocketFragmenter;
import io.vertx.core.http.Http2Settings;
import io.vertx.core.http.HttpServerOptions;
import io.vertx.core.net.SocketAddress;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * An address that clients connect to, and its per-connection limits.
 *
 * @param address the listen address; port 0 selects any free port
 * @param traffic the kinds of requests served
 * @param maxConcurrentStreams the maximum number of open calls per connection
 * @param streamWindowBytes see {@link Resources#streamWindowBytes}
 * @param tls null for plaintext
 * @param acceptsPlaintext whether plaintext connections are accepted in addition to TLS; see {@link
 *     OptionalTls}
 * @param dialect the name of the compatibility API that is served instead of etcd's; empty if none
 */
public record ClientListener(
    SocketAddress address,
    Traffic traffic,
    int maxConcurrentStreams,
    int streamWindowBytes,
    @Nullable TlsSupport tls,
    boolean acceptsPlaintext,
    String dialect) {

  /** The kinds of requests that a listener serves. It rejects all others. */
  public enum Traffic {
    ALL,
    GRPC,
    HTTP
  }

  private static final int CONNECTION_WINDOW_BYTES = 16 << 20;

  /**
   * Disables Netty's limit of 200 canceled calls in 30 s, because {@link Http2Guard} has its own.
   */
  private static final int NO_RESET_LIMIT = 0;

  /** Returns the options of the listener's HTTP server. */
  HttpServerOptions options() {
    HttpServerOptions options = new HttpServerOptions();
    options
        .setMaxInitialLineLength(Limits.HEADERS_BYTES)
        .setMaxHeaderSize(Limits.HEADERS_BYTES)
        .setMaxWebSocketFrameSize(WebSocketFragmenter.FRAGMENT_BYTES)
        .setPerMessageWebSocketCompressionSupported(false)
        .setPerFrameWebSocketCompressionSupported(false)
        // A browser that sends its token as a subprotocol expects this one in the response.
        .setWebSocketSubProtocols(List.of("Bearer"))
        .setInitialSettings(
            new Http2Settings()
                .setMaxConcurrentStreams(maxConcurrentStreams)
                .setInitialWindowSize(streamWindowBytes)
                .setMaxHeaderListSize(Limits.HEADERS_BYTES)
                .set(DirectConnection.SETTING, 1))
        .setHttp2ConnectionWindowSize(CONNECTION_WINDOW_BYTES)
        .setHttp2RstFloodMaxRstFramePerWindow(NO_RESET_LIMIT);
    return tls == null || acceptsPlaintext ? options : tls.enableTls(options);
  }
}
