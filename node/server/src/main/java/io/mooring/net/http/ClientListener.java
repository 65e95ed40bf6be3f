package io.mooring.net.http;

import io.mooring.base.Limits;
import io.mooring.base.Resources;
import io.mooring.net.tls.Tls;
import io.mooring.net.vertx.WebSocketFragmenter;
import io.vertx.core.http.Http2Settings;
import io.vertx.core.http.HttpServerOptions;
import io.vertx.core.net.SocketAddress;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * An address that clients connect to, with the limits of one connection.
 *
 * @param address port 0 stands for any free port
 * @param traffic what is served there
 * @param maxConcurrentStreams the calls that one connection may have open
 * @param streamWindowBytes see {@link Resources#streamWindowBytes}
 * @param tls null for plain connections
 * @param alsoPlain whether plain connections are served beside TLS; see {@link OptionalTls}
 * @param dialect the name of the protocol that is served instead of etcd's; empty for none
 */
public record ClientListener(
    SocketAddress address,
    Traffic traffic,
    int maxConcurrentStreams,
    int streamWindowBytes,
    @Nullable Tls tls,
    boolean alsoPlain,
    String dialect) {

  /** Kinds of requests. The others are refused. */
  public enum Traffic {
    ALL,
    GRPC,
    HTTP
  }

  private static final int CONNECTION_WINDOW_BYTES = 16 << 20;

  /** Switches off Netty's limit on canceled calls, 200 in 30 s; {@link Http2Guard} has its own. */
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
        // A browser that sends its token as a subprotocol expects this one in the answer.
        .setWebSocketSubProtocols(List.of("Bearer"))
        .setInitialSettings(
            new Http2Settings()
                .setMaxConcurrentStreams(maxConcurrentStreams)
                .setInitialWindowSize(streamWindowBytes)
                .setMaxHeaderListSize(Limits.HEADERS_BYTES))
        .setHttp2ConnectionWindowSize(CONNECTION_WINDOW_BYTES)
        .setHttp2RstFloodMaxRstFramePerWindow(NO_RESET_LIMIT);
    return tls == null || alsoPlain ? options : tls.secure(options);
  }
}
