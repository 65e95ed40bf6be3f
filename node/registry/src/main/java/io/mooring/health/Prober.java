package io.mooring.health;

import com.google.protobuf.InvalidProtocolBufferException;
import io.mooring.api.health.HealthCheckRequest;
import io.mooring.api.health.HealthCheckResponse;
import io.mooring.catalogue.Endpoint;
import io.mooring.catalogue.HealthCheck;
import io.mooring.catalogue.Probe;
import io.mooring.eventloop.Loop;
import io.mooring.eventloop.VertxLoop;
import io.mooring.net.dial.ConnectFailure;
import io.mooring.net.dial.HostResolver;
import io.mooring.net.vertx.NettyChannel;
import io.mooring.outage.PauseDetector;
import io.netty.channel.Channel;
import io.netty.channel.ChannelException;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpStatusClass;
import io.netty.handler.ssl.SslHandshakeTimeoutException;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpClientAgent;
import io.vertx.core.http.HttpClientConnection;
import io.vertx.core.http.HttpClientOptions;
import io.vertx.core.http.HttpClientResponse;
import io.vertx.core.http.HttpConnectOptions;
import io.vertx.core.http.HttpConnection;
import io.vertx.core.http.HttpHeaders;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.HttpVersion;
import io.vertx.core.http.RequestOptions;
import io.vertx.core.net.ConnectOptions;
import io.vertx.core.net.NetClient;
import io.vertx.core.net.NetSocket;
import io.vertx.core.net.SocketAddress;
import java.net.BindException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.NoRouteToHostException;
import java.net.SocketException;
import java.net.UnknownHostException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;

/**
 * Runs probes, each on its own connection. While this member is paused it cannot see a response, so
 * pauses do not count toward the timeout (G2); see {@link PauseDetector}. Confined to one event
 * loop.
 */
final class Prober {

  private static final int MAX_REDIRECTS = 5;

  /**
   * The response body is read and discarded, so that the server can finish writing it. Beyond this
   * size, the connection is closed.
   */
  private static final int MAX_BODY_BYTES = 64 << 10;

  /** Cookies and security policies easily exceed Vert.x's default of 8 KiB. */
  private static final int MAX_HEADER_BYTES = 64 << 10;

  private static final int GRPC_PREFIX_BYTES = 5;

  /** A gRPC health response contains only one number. */
  private static final int MAX_GRPC_BYTES = 1 << 10;

  /** After a pause this long, a lost connection may be this member's fault. */
  private static final long PAUSE_THRESHOLD_NS = TimeUnit.MILLISECONDS.toNanos(100);

  private static final long DETECTOR_PERIOD_NS = TimeUnit.MILLISECONDS.toNanos(50);

  /** A combination of options that requires its own Vert.x HTTP client. */
  private record ClientKind(boolean http2, boolean tls, boolean verify) {}

  private final VertxLoop loop;
  private final Vertx vertx;
  private final ProbePolicy policy;
  private final PauseDetector pauses;
  private final Map<ClientKind, HttpClientAgent> clients = new HashMap<>();
  private @Nullable NetClient netClient;

  /** The number of probes in flight. The pause detector runs only while this is positive. */
  private int inFlight;

  /**
   * The clients that the prober creates are closed when the event loop's verticle is undeployed.
   */
  Prober(VertxLoop loop, ProbePolicy policy) {
    this.loop = loop;
    this.vertx = loop.context().owner();
    this.policy = policy;
    this.pauses = new PauseDetector(loop, DETECTOR_PERIOD_NS);
  }

  /** Returns the result within the probe's timeout, or fails with a {@link NotProbedException}. */
  Future<ProbeResult> probe(Probe probe) {
    return new Attempt(probe).start();
  }

  /** One run of a probe, including its redirects. */
  private final class Attempt {
    private final Probe initialProbe;
    private final Promise<ProbeResult> result = loop.promise();
    private @Nullable HttpConnection connection;
    private Loop.@Nullable Timer timeout;
    private ProbeResult resultOnTimeout;
    private int redirects;
    private boolean retried;

    // The event loop's clock and its total pause time when the attempt started.
    private long startNs;
    private long pausedAtStartNs;

    Attempt(Probe probe) {
      initialProbe = probe;
      resultOnTimeout = ProbeResult.timedOut(probe.timeoutMs());
    }

    Future<ProbeResult> start() {
      if (inFlight++ == 0) {
        pauses.start(() -> {});
      }
      begin();
      return result
          .future()
          .andThen(done -> {
            cancelTimeout();
            if (--inFlight == 0) {
              pauses.stop();
            }
            close();
          });
    }

    private void begin() {
      startNs = loop.nowNs();
      pausedAtStartNs = pauses.pausedNs();
      redirects = 0;
      scheduleTimeout();
      send(initialProbe).onComplete(result::tryComplete, this::onFailure);
    }

    private long pausedNs() {
      return pauses.pausedNs() - pausedAtStartNs;
    }

    private void scheduleTimeout() {
      cancelTimeout();
      long unpausedNs = loop.nowNs() - startNs - pausedNs();
      long remainingNs = TimeUnit.MILLISECONDS.toNanos(initialProbe.timeoutMs()) - unpausedNs;
      if (remainingNs > 0) {
        timeout = loop.timer(remainingNs, this::scheduleTimeout);
      } else {
        result.tryComplete(resultOnTimeout);
      }
    }

    private void cancelTimeout() {
      if (timeout != null) {
        timeout.cancel();
      }
    }

    private void close() {
      if (connection != null) {
        var _ = connection.close();
        connection = null;
      }
    }

    /**
     * Handles a failure. Exception messages may quote the server, so they never become part of the
     * result.
     */
    private void onFailure(Throwable cause) {
      if (result.future().isComplete()) {
        return;
      }
      if (cause instanceof NotProbedException && redirects > 0) {
        result.tryComplete(
            ProbeResult.critical("redirected to an address that is not allowed for probes"));
      } else if (cause instanceof NotProbedException) {
        result.tryFail(cause);
      } else if (cause instanceof HostResolver.BusyException
          || cause instanceof ChannelException
          || cause instanceof BindException) {
        result.tryFail(
            new NotProbedException("the member has run out of sockets or DNS lookups for probes"));
      } else if (!retried
          && !ConnectFailure.isConnectionRefused(cause)
          && pausedNs() >= PAUSE_THRESHOLD_NS) {
        // Retry once, because Vert.x's and the server's timeouts don't account for the pause.
        retried = true;
        close();
        begin();
      } else {
        result.tryComplete(resultOf(cause));
      }
    }

    private Future<ProbeResult> send(Probe probe) {
      Endpoint target = probe.target();
      return policy
          .resolveAllowed(loop.context(), target)
          .compose(addresses -> send(probe, target, addresses));
    }

    private Future<ProbeResult> send(Probe probe, Endpoint target, List<InetAddress> addresses) {
      if (result.future().isComplete()) {
        return result.future();
      }
      SocketAddress address =
          SocketAddress.inetSocketAddress(new InetSocketAddress(addresses.get(0), target.port()));
      Future<ProbeResult> outcome =
          switch (target.scheme()) {
            case "tcp" -> probeTcp(address);
            case "grpc", "grpcs" ->
                connect(probe, target, address)
                    .compose(httpConnection -> probeGrpc(httpConnection, probe));
            default ->
                connect(probe, target, address)
                    .compose(httpConnection -> probeHttp(httpConnection, probe));
          };
      return addresses.size() == 1
          ? outcome
          : outcome.recover(cause ->
              cause instanceof SocketException
                  ? send(probe, target, addresses.subList(1, addresses.size()))
                  : Future.failedFuture(cause));
    }

    private Future<ProbeResult> probeTcp(SocketAddress address) {
      if (netClient == null) {
        netClient = vertx.createNetClient();
      }
      return netClient
          .connect(
              new ConnectOptions()
                  .setRemoteAddress(address)
                  .setTimeout((int) initialProbe.timeoutMs()))
          .onSuccess(NetSocket::close)
          .map(ProbeResult.PASSING);
    }

    private Future<HttpClientConnection> connect(
        Probe probe, Endpoint target, SocketAddress address) {
      Probe.Options options = probe.options();
      boolean tls = target.scheme().endsWith("s");
      String host = tls && !options.serverName().isEmpty() ? options.serverName() : target.host();
      return clients
          .computeIfAbsent(
              new ClientKind(target.scheme().startsWith("grpc"), tls, options.verifyCertificate()),
              this::newClient)
          .connect(
              new HttpConnectOptions()
                  .setServer(address)
                  .setHost(host.contains(":") ? "[" + host + "]" : host)
                  .setPort(target.port())
                  .setConnectTimeout(probe.timeoutMs()))
          .onSuccess(httpConnection -> {
            connection =
                httpConnection.exceptionHandler(lost -> {}); // reported through the request
            Channel channel = NettyChannel.of(httpConnection);
            if (channel != null && channel.isOpen()) {
              NettyChannel.addBeforeVertx(channel, new InterimResponses());
            }
            if (result.future().isComplete()) {
              close();
            }
          });
    }

    private HttpClientAgent newClient(ClientKind kind) {
      return vertx.createHttpClient(
          new HttpClientOptions()
              .setProtocolVersion(kind.http2 ? HttpVersion.HTTP_2 : HttpVersion.HTTP_1_1)
              .setHttp2ClearTextUpgrade(false)
              .setKeepAlive(false)
              .setMaxHeaderSize(MAX_HEADER_BYTES)
              .setSsl(kind.tls)
              .setUseAlpn(kind.tls && kind.http2)
              .setForceSni(kind.tls)
              .setTrustAll(!kind.verify)
              .setVerifyHost(kind.verify));
    }

    private Future<ProbeResult> probeHttp(HttpClientConnection httpConnection, Probe probe) {
      Probe.Options options = probe.options();
      RequestOptions request =
          new RequestOptions()
              .setMethod(HttpMethod.valueOf(options.method()))
              .setURI(probe.path())
              .putHeader(HttpHeaders.USER_AGENT, "Mooring Health Check")
              .putHeader(HttpHeaders.ACCEPT, "*/*");
      options.headers().forEach(request::putHeader);
      return httpConnection
          .request(request)
          .compose(sent -> options.body().isEmpty() ? sent.send() : sent.send(options.body()))
          .compose(response -> evaluateHttpResponse(probe, response));
    }

    private Future<ProbeResult> evaluateHttpResponse(Probe probe, HttpClientResponse response) {
      int status = response.statusCode();
      String location = response.getHeader(HttpHeaders.LOCATION);
      response.exceptionHandler(lost -> {});
      if (status / 100 == 3 && location != null && probe.options().followRedirects()) {
        close();
        Probe next = Redirects.follow(probe, location);
        return next == null || ++redirects > MAX_REDIRECTS
            ? Future.succeededFuture(ProbeResult.critical("cannot follow the redirects"))
            : send(next);
      }
      resultOnTimeout =
          status / 100 == 2
              ? ProbeResult.PASSING
              : new ProbeResult(
                  status == 429 ? HealthCheck.State.WARNING : HealthCheck.State.CRITICAL,
                  "HTTP " + status);
      return readBody(response, 0).map(resultOnTimeout).otherwise(resultOnTimeout);
    }

    private Future<ProbeResult> probeGrpc(HttpClientConnection httpConnection, Probe probe) {
      byte[] message =
          HealthCheckRequest.newBuilder()
              .setService(probe.path().substring(1))
              .build()
              .toByteArray();
      RequestOptions request =
          new RequestOptions()
              .setMethod(HttpMethod.POST)
              .setURI("/grpc.health.v1.Health/Check")
              .putHeader(HttpHeaders.CONTENT_TYPE, "application/grpc")
              .putHeader("te", "trailers");
      return httpConnection
          .request(request)
          .compose(sent ->
              sent.send(
                  Buffer.buffer()
                      .appendByte((byte) 0)
                      .appendInt(message.length)
                      .appendBytes(message)))
          .compose(response ->
              readBody(response, MAX_GRPC_BYTES).map(body -> evaluateGrpcResponse(response, body)));
    }
  }

  /**
   * Rewrites interim responses to 103, because Vert.x skips only 100 and 103, and would treat a 102
   * as the final response.
   */
  private static final class InterimResponses extends ChannelInboundHandlerAdapter {
    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
      if (message instanceof HttpResponse response
          && response.status().codeClass() == HttpStatusClass.INFORMATIONAL
          && response.status().code() > HttpResponseStatus.SWITCHING_PROTOCOLS.code()) {
        response.setStatus(HttpResponseStatus.EARLY_HINTS);
      }
      context.fireChannelRead(message);
    }
  }

  /** Consumes the response body, and returns at most its first {@code maxKeptBytes} bytes. */
  private static Future<Buffer> readBody(HttpClientResponse response, int maxKeptBytes) {
    Buffer kept = Buffer.buffer(0);
    AtomicInteger receivedBytes = new AtomicInteger();
    Promise<Buffer> read = Promise.promise();
    response.handler(chunk -> {
      kept.appendBuffer(chunk, 0, Math.min(chunk.length(), maxKeptBytes - kept.length()));
      if (receivedBytes.addAndGet(chunk.length()) > MAX_BODY_BYTES) {
        read.tryComplete(kept);
      }
    });
    response.end().onComplete(end -> read.tryComplete(kept), read::tryFail);
    return read.future();
  }

  private static ProbeResult evaluateGrpcResponse(HttpClientResponse response, Buffer body) {
    String code =
        Objects.requireNonNullElse(
            response.getTrailer("grpc-status"), String.valueOf(response.getHeader("grpc-status")));
    if (!code.equals("0")) {
      return ProbeResult.critical(
          code.matches("[0-9]{1,2}") ? "gRPC status " + code : "not a gRPC response");
    }
    try {
      HealthCheckResponse.ServingStatus status =
          HealthCheckResponse.parseFrom(
                  body.getBytes(Math.min(GRPC_PREFIX_BYTES, body.length()), body.length()))
              .getStatus();
      return status == HealthCheckResponse.ServingStatus.SERVING
          ? ProbeResult.PASSING
          : ProbeResult.critical("gRPC health " + status);
    } catch (InvalidProtocolBufferException e) {
      return ProbeResult.critical("not a gRPC response");
    }
  }

  private static ProbeResult resultOf(Throwable cause) {
    if (cause instanceof UnknownHostException) {
      return ProbeResult.UNRESOLVED;
    }
    if (ConnectFailure.isConnectionRefused(cause)) {
      return ProbeResult.critical("connection refused");
    }
    if (isUnreachable(cause) || isUnreachable(cause.getCause())) {
      return ProbeResult.UNREACHABLE;
    }
    return ProbeResult.critical(
        cause instanceof SSLException
            ? "the TLS handshake failed"
            : "the connection closed without a valid response");
  }

  private static boolean isUnreachable(@Nullable Throwable cause) {
    return cause instanceof ConnectException
        || cause instanceof NoRouteToHostException
        || cause instanceof TimeoutException
        || cause instanceof SslHandshakeTimeoutException
        // The JDK has no exception class for "network is unreachable".
        || (cause instanceof SocketException
            && String.valueOf(cause.getMessage()).contains("unreachable"));
  }
}
