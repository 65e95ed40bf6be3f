package io.mooring.net.tls;

import io.mooring.eventloop.FatalHandler;
import io.mooring.net.vertx.FixedSslContextOptions;
import io.mooring.net.vertx.PooledHandshakes;
import io.netty.buffer.ByteBufAllocator;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.vertx.core.http.HttpClientOptions;
import io.vertx.core.http.HttpConnection;
import io.vertx.core.http.HttpServerOptions;
import io.vertx.core.net.KeyCertOptions;
import io.vertx.core.net.TCPSSLOptions;
import io.vertx.core.net.TrustOptions;
import java.io.IOException;
import java.time.Instant;
import java.util.LinkedHashSet;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * TLS for one side of a member: either its client URLs, or its peer URLs and outgoing peer
 * connections. Converts the settings to Vert.x options backed by the reloadable {@link TlsFiles}.
 */
public final class TlsSupport implements AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(TlsSupport.class);

  /** The handshake timeout, as in etcd. */
  private static final int HANDSHAKE_TIMEOUT_SECONDS = 10;

  static final int HANDSHAKE_THREADS = 2;

  /**
   * Go's size limit for a certificate message. The JDK's 32 KiB is too small for certificates with
   * many names.
   */
  public static final int MAX_CHAIN_BYTES = 256 << 10;

  private final TlsConfig config;
  final TlsFiles files;
  private final TrustOptions trustOptions;
  private final @Nullable ListenerContext listenerContext;
  private final ExecutorService handshakeExecutor =
      Executors.newFixedThreadPool(HANDSHAKE_THREADS, new DefaultThreadFactory("handshake", true));

  /**
   * Reads the files. Blocks.
   *
   * @param clock the clock for checking certificate validity
   * @throws TlsException if a file is unusable; the message names the setting
   */
  public TlsSupport(TlsConfig config, Supplier<Instant> clock) {
    this.config = config;
    this.files = new TlsFiles(config, clock, this::reloadListeners);
    ReloadableTrustManager trustManager = files.trustManager;
    this.trustOptions =
        TrustOptions.wrap(trustManager == null ? new SystemTrustManager() : trustManager);
    this.listenerContext =
        files.listenerKey == null
            ? null
            : new ListenerContext(config, files.listenerKey, trustManager, handshakeExecutor);
  }

  /** See {@link TlsFiles#start}. */
  public void start(FatalHandler fatal) throws IOException {
    files.start(fatal);
  }

  @Override
  public void close() {
    handshakeExecutor.shutdown();
    files.close();
  }

  /**
   * Returns the thread pool for this side's handshakes. Each handshake takes a few milliseconds, so
   * a thousand simultaneous connections would otherwise stall an event loop or another member for
   * seconds. {@link HandshakeLimit} bounds the queue.
   */
  Executor handshakeExecutor() {
    return handshakeExecutor;
  }

  /**
   * Returns whether this is mutual TLS: both listeners and outgoing connections present a
   * certificate and verify the remote one.
   */
  public boolean isMutual() {
    return config.listener() != null && files.trustManager != null;
  }

  /** Enables TLS in a listener's options. Requires a certificate. */
  public HttpServerOptions enableTls(HttpServerOptions options) {
    enableTls(options, files.listenerKey);
    return options.setSslEngineOptions(new FixedSslContextOptions(listenerContext()));
  }

  /** Returns a TLS handler for a connection on a listener that also serves plaintext. */
  public SslHandler newHandler(ByteBufAllocator allocator) {
    SslHandler handler = listenerContext().newHandler(allocator, handshakeExecutor);
    handler.setHandshakeTimeout(HANDSHAKE_TIMEOUT_SECONDS, TimeUnit.SECONDS);
    return handler;
  }

  /** Describes the listeners' TLS provider, for the server log. Requires a certificate. */
  public String describeProvider() {
    return listenerContext().description();
  }

  private ListenerContext listenerContext() {
    if (listenerContext == null) {
      throw new IllegalStateException("no certificate for a listener");
    }
    return listenerContext;
  }

  /** Enables TLS in the options for outgoing peer connections. */
  public HttpClientOptions enableTls(HttpClientOptions options) {
    enableTls(options, files.connectionKey);
    boolean verify = config.selfSigned() == null;
    return options
        .setSslEngineOptions(new PooledHandshakes(handshakeExecutor))
        .setVerifyHost(verify)
        .setTrustAll(!verify);
  }

  private void enableTls(TCPSSLOptions options, @Nullable ReloadableKeyManager key) {
    options
        .setSsl(true)
        .setUseAlpn(true)
        .setSslHandshakeTimeout(HANDSHAKE_TIMEOUT_SECONDS)
        .setSslHandshakeTimeoutUnit(TimeUnit.SECONDS)
        .setEnabledSecureTransportProtocols(new LinkedHashSet<>(config.protocols().versions()));
    config.protocols().cipherSuites().forEach(options::addEnabledCipherSuite);
    if (key != null) {
      options.setKeyCertOptions(KeyCertOptions.wrap(key));
    }
    options.setTrustOptions(trustOptions);
  }

  /**
   * Determines a new connection's user from its certificate, if client certificate authentication
   * is enabled. Called on the connection's event loop.
   */
  public void onAccepted(HttpConnection connection) {
    if (config.trust().identifiesUsers()) {
      CertificateUser.readAndCache(connection);
    }
  }

  /** Returns when the listener certificate expires, or null if there is none. Thread-safe. */
  public @Nullable Instant expiry() {
    return files.listenerKey == null
        ? null
        : files.listenerKey.current().certificate().getNotAfter().toInstant();
  }

  private void reloadListeners() {
    if (listenerContext != null) {
      String before = describeProvider();
      listenerContext.reload();
      if (!describeProvider().equals(before)) {
        LOG.info("with the new files, TLS is provided by {}", describeProvider());
      }
    }
  }
}
