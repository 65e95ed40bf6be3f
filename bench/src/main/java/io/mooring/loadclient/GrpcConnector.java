package io.mooring.loadclient;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.MessageLite;
import com.google.protobuf.Parser;
import io.mooring.api.etcdserverpb.AuthenticateRequest;
import io.mooring.api.etcdserverpb.AuthenticateResponse;
import io.mooring.api.os.OperatingSystem;
import io.netty.bootstrap.Bootstrap;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoop;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.epoll.EpollIoHandler;
import io.netty.channel.epoll.EpollSocketChannel;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.handler.ssl.ApplicationProtocolConfig;
import io.netty.handler.ssl.ApplicationProtocolConfig.Protocol;
import io.netty.handler.ssl.ApplicationProtocolConfig.SelectedListenerFailureBehavior;
import io.netty.handler.ssl.ApplicationProtocolConfig.SelectorFailureBehavior;
import io.netty.handler.ssl.OpenSsl;
import io.netty.handler.ssl.OpenSslSessionContext;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslHandler;
import io.netty.handler.ssl.SslProvider;
import io.netty.handler.ssl.util.InsecureTrustManagerFactory;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;

/** Opens connections and makes one-off calls. Blocking methods must not run on an event loop. */
@SuppressWarnings("FutureReturnValueIgnored") // fire-and-forget timers and callbacks
public final class GrpcConnector implements AutoCloseable {

  private static final int CONNECT_TIMEOUT_MS = 5_000;
  private static final int CALL_TIMEOUT_SECONDS = 60;
  private static final String AUTHENTICATE = "/etcdserverpb.Auth/Authenticate";

  /**
   * A client's TLS settings and credentials.
   *
   * @param trusted the CA certificates to trust, or null for the JVM's defaults
   * @param certificate the client certificate, or null
   * @param key its private key, or null
   * @param user {@code name:password}, or null
   * @param verifies whether to verify the server certificate
   */
  public record Credentials(
      @Nullable Path trusted,
      @Nullable Path certificate,
      @Nullable Path key,
      @Nullable String user,
      boolean verifies) {

    public Credentials {
      if ((certificate == null) != (key == null)) {
        throw new IllegalArgumentException("--cert and --key must be used together");
      }
    }

    public Credentials(
        @Nullable Path trusted,
        @Nullable Path certificate,
        @Nullable Path key,
        @Nullable String user) {
      this(trusted, certificate, key, user, /* verifies= */ true);
    }

    /** No certificate and no user. */
    public static final Credentials NONE = new Credentials(null, null, null, null);
  }

  private final MultiThreadIoEventLoopGroup loops;
  private final Credentials credentials;
  private final SslContext tls;
  private volatile @Nullable String token;

  /** Creates a connector with its own event loops. */
  public GrpcConnector(int threads, Credentials credentials) throws SSLException {
    this(newLoops(threads), credentials, tlsContext(credentials));
  }

  private GrpcConnector(
      MultiThreadIoEventLoopGroup loops, Credentials credentials, SslContext tls) {
    this.loops = loops;
    this.credentials = credentials;
    this.tls = tls;
  }

  /**
   * Returns a connector with other credentials. The two connectors share their event loops, so
   * closing either closes both.
   */
  public GrpcConnector with(Credentials otherCredentials) throws SSLException {
    return new GrpcConnector(loops, otherCredentials, tlsContext(otherCredentials));
  }

  /**
   * Returns a connector with the current token and cheap TLS handshakes: it trusts only this server
   * certificate, and uses BoringSSL if available. With BoringSSL, session resumption is disabled,
   * because each connection represents a different client.
   */
  public GrpcConnector withPinnedCertificate(Path certificate) throws SSLException {
    boolean hasBoringSsl = !OperatingSystem.hasMusl() && OpenSsl.isAvailable();
    SslContext pinned =
        withHttp2(
            SslContextBuilder.forClient()
                .sslProvider(hasBoringSsl ? SslProvider.OPENSSL : SslProvider.JDK)
                .trustManager(certificate.toFile()));
    if (pinned.sessionContext() instanceof OpenSslSessionContext sessions) {
      sessions.setSessionCacheEnabled(false);
    }
    GrpcConnector pinning = new GrpcConnector(loops, credentials, pinned);
    pinning.token = token;
    return pinning;
  }

  private static MultiThreadIoEventLoopGroup newLoops(int threads) {
    return new MultiThreadIoEventLoopGroup(
        threads, Epoll.isAvailable() ? EpollIoHandler.newFactory() : NioIoHandler.newFactory());
  }

  private static SslContext tlsContext(Credentials credentials) throws SSLException {
    // Netty would default to BoringSSL, which accepts fewer kinds of certificates.
    SslContextBuilder builder = SslContextBuilder.forClient().sslProvider(SslProvider.JDK);
    if (!credentials.verifies()) {
      builder.trustManager(InsecureTrustManagerFactory.INSTANCE);
    } else if (credentials.trusted() != null) {
      builder.trustManager(credentials.trusted().toFile());
    }
    if (credentials.certificate() != null && credentials.key() != null) {
      File certificate = credentials.certificate().toFile();
      builder.keyManager(certificate, credentials.key().toFile());
    }
    return withHttp2(builder);
  }

  private static SslContext withHttp2(SslContextBuilder builder) throws SSLException {
    return builder
        .applicationProtocolConfig(
            new ApplicationProtocolConfig(
                Protocol.ALPN,
                SelectorFailureBehavior.NO_ADVERTISE,
                SelectedListenerFailureBehavior.ACCEPT,
                "h2"))
        .build();
  }

  public int threads() {
    return loops.executorCount();
  }

  /** Returns the next event loop, round-robin. */
  public EventLoop nextLoop() {
    return (EventLoop) loops.next();
  }

  /**
   * Gets a token, if the credentials have a user. Connections opened afterward send it with each
   * call. The old token is neither sent nor kept, because etcd 3.4 would wait forever for the log
   * index in a token that an earlier cluster issued.
   *
   * @return false if the server has authentication disabled, and so needs no token
   * @throws IOException if the server rejects the credentials
   */
  public boolean logIn(Endpoint server) throws IOException {
    @Nullable String user = credentials.user();
    try {
      if (user != null) {
        token =
            call(server, AUTHENTICATE, authenticateRequest(user), AuthenticateResponse.parser())
                .getToken();
      }
      return true;
    } catch (IOException e) {
      if (String.valueOf(e.getMessage()).contains("authentication is not enabled")) {
        token = null;
        return false;
      }
      throw e;
    }
  }

  /**
   * Gets a token for one connection only, if the credentials have a user. Must be called on the
   * connection's event loop.
   */
  public CompletableFuture<Void> logIn(GrpcConnection connection) {
    @Nullable String user = credentials.user();
    if (user == null) {
      return CompletableFuture.completedFuture(null);
    }
    CompletableFuture<ByteString> reply = new CompletableFuture<>();
    connection.setToken(null);
    connection.call(
        AUTHENTICATE,
        Unpooled.wrappedBuffer(authenticateRequest(user).toByteArray()),
        new LastResponse(reply));
    connection.flush();
    return reply.thenAccept(response -> {
      try {
        connection.setToken(AuthenticateResponse.parseFrom(response).getToken());
      } catch (InvalidProtocolBufferException e) {
        throw new UncheckedIOException(e);
      }
    });
  }

  private static AuthenticateRequest authenticateRequest(String user) {
    int colon = user.indexOf(':');
    return AuthenticateRequest.newBuilder()
        .setName(user.substring(0, colon))
        .setPassword(user.substring(colon + 1))
        .build();
  }

  /**
   * Opens a connection. The future completes on its event loop once calls can be made, or fails
   * with an {@link IOException}.
   */
  public CompletableFuture<GrpcConnection> connect(EventLoop loop, Endpoint server) {
    CompletableFuture<GrpcConnection> result = new CompletableFuture<>();
    GrpcConnection[] self = new GrpcConnection[1];
    GrpcConnection connection = new GrpcConnection(server, token, () -> result.complete(self[0]));
    self[0] = connection;
    new Bootstrap()
        .group(loop)
        .channel(Epoll.isAvailable() ? EpollSocketChannel.class : NioSocketChannel.class)
        .option(ChannelOption.TCP_NODELAY, true)
        .option(ChannelOption.CONNECT_TIMEOUT_MILLIS, CONNECT_TIMEOUT_MS)
        .handler(
            new ChannelInitializer<Channel>() {
              @Override
              protected void initChannel(Channel channel) {
                if (server.tls()) {
                  addTls(channel, server, connection, result);
                }
                channel.pipeline().addLast(connection);
              }
            })
        .connect(server.host(), server.port())
        .addListener(connected -> {
          if (!connected.isSuccess()) {
            result.completeExceptionally(
                new IOException(server + ": " + connected.cause().getMessage()));
          }
        });
    return result;
  }

  /** Adds TLS, and starts the connection once the server certificate has been verified. */
  private void addTls(
      Channel channel, Endpoint server, GrpcConnection connection, CompletableFuture<?> result) {
    String host = server.host();
    SslHandler handler = tls.newHandler(channel.alloc(), host, server.port());
    channel.pipeline().addLast(UnderscoreHostVerifier.prepare(handler, host));
    var handshake = handler.handshakeFuture();
    handshake.addListener(ended -> {
      if (!ended.isSuccess()) {
        result.completeExceptionally(
            new IOException("TLS: " + ended.cause().getMessage(), ended.cause()));
      } else if (UnderscoreHostVerifier.matches(handler, host)) {
        connection.start(channel.pipeline().context(connection));
      } else {
        result.completeExceptionally(
            new IOException("TLS: the certificate is not valid for " + host));
        channel.close();
      }
    });
  }

  /**
   * Makes one call on a new connection, and waits for its last response.
   *
   * @throws IOException if the call fails; the message includes the server's reason
   */
  public <T extends MessageLite> T call(
      Endpoint server, String path, MessageLite request, Parser<T> parser) throws IOException {
    CompletableFuture<ByteString> reply = send(server, path, request);
    try {
      return parser.parseFrom(Waits.await(reply, CALL_TIMEOUT_SECONDS));
    } catch (InvalidProtocolBufferException e) {
      throw new IOException(server + " sent a malformed response", e);
    } finally {
      reply.cancel(false);
    }
  }

  /**
   * Makes one call on a new connection, which closes when the future completes or is canceled.
   *
   * @return a future of the last response, which fails with an {@link IOException}
   */
  public CompletableFuture<ByteString> send(Endpoint server, String path, MessageLite request) {
    EventLoop loop = nextLoop();
    CompletableFuture<ByteString> reply = new CompletableFuture<>();
    connect(loop, server)
        .whenCompleteAsync(
            (connection, failure) -> {
              if (connection == null) {
                reply.completeExceptionally(failure);
                return;
              }
              if (path.equals(AUTHENTICATE)) {
                connection.setToken(null);
              }
              connection.call(
                  path, Unpooled.wrappedBuffer(request.toByteArray()), new LastResponse(reply));
              connection.flush();
              reply.whenCompleteAsync((response, cause) -> connection.close(), loop);
            },
            loop);
    return reply;
  }

  /** Completes a future with a call's last message when the call ends. */
  private static final class LastResponse implements ResponseListener {
    private final CompletableFuture<ByteString> result;
    private ByteString last = ByteString.EMPTY;

    LastResponse(CompletableFuture<ByteString> result) {
      this.result = result;
    }

    @Override
    public void onMessage(ByteBuf message) {
      last = ByteString.copyFrom(message.nioBuffer());
    }

    @Override
    public void onEnd(int status, String reason) {
      if (status == OK) {
        result.complete(last);
      } else {
        result.completeExceptionally(new IOException(reason + " (gRPC status " + status + ")"));
      }
    }
  }

  /** Closes all connections. */
  @Override
  public void close() {
    loops.shutdownGracefully(0, 1, TimeUnit.SECONDS).awaitUninterruptibly(2, TimeUnit.SECONDS);
  }
}
