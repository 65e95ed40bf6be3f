package io.mooring.net.tls;

import io.netty.buffer.ByteBufAllocator;
import io.netty.handler.ssl.ApplicationProtocolConfig;
import io.netty.handler.ssl.ApplicationProtocolConfig.Protocol;
import io.netty.handler.ssl.ApplicationProtocolConfig.SelectedListenerFailureBehavior;
import io.netty.handler.ssl.ApplicationProtocolConfig.SelectorFailureBehavior;
import io.netty.handler.ssl.ApplicationProtocolNames;
import io.netty.handler.ssl.ClientAuth;
import io.netty.handler.ssl.OpenSslCertificateCompressionConfig;
import io.netty.handler.ssl.OpenSslContextOption;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslHandler;
import io.netty.handler.ssl.SslProvider;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.concurrent.Executor;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLSessionContext;
import org.jspecify.annotations.Nullable;

/**
 * Provides TLS for accepted connections, using BoringSSL or the JDK. Thread-safe.
 *
 * <p>The underlying context is replaced whenever the files change, because BoringSSL copies the key
 * and the CA names, and because a new key may require the other provider.
 */
final class ListenerContext extends SslContext {

  private static final ApplicationProtocolConfig ALPN =
      new ApplicationProtocolConfig(
          Protocol.ALPN,
          SelectorFailureBehavior.NO_ADVERTISE,
          SelectedListenerFailureBehavior.ACCEPT,
          ApplicationProtocolNames.HTTP_2,
          ApplicationProtocolNames.HTTP_1_1);

  private final TlsConfig config;
  private final ReloadableKeyManager keys;
  private final @Nullable ReloadableTrustManager trust;
  private final Executor handshakeExecutor;
  private volatile Choice current;

  private record Choice(SslContext context, String description) {}

  /**
   * Creates a context for the current files. Blocks.
   *
   * @param trust null if client certificates are not required
   */
  ListenerContext(
      TlsConfig config,
      ReloadableKeyManager keys,
      @Nullable ReloadableTrustManager trust,
      Executor handshakeExecutor) {
    this.config = config;
    this.keys = keys;
    this.trust = trust;
    this.handshakeExecutor = handshakeExecutor;
    current = choose();
  }

  /** Rebuilds the context after the key or the CAs have changed. Blocks. */
  void reload() {
    current = choose();
  }

  /** Returns the provider's name and, for the JDK, why it was chosen. */
  String description() {
    return current.description;
  }

  private Choice choose() {
    CertifiedKey key = keys.current();
    String fallbackReason = BoringSsl.jdkFallbackReason(config, key);
    if (fallbackReason != null) {
      return useJdk(fallbackReason);
    }
    try {
      SslContextBuilder builder =
          SslContextBuilder.forServer(key.key(), key.chain())
              .sslProvider(SslProvider.OPENSSL)
              // Disable certificate compression, or Netty would recompress the same chain for each
              // handshake.
              .option(
                  OpenSslContextOption.CERTIFICATE_COMPRESSION_ALGORITHMS,
                  OpenSslCertificateCompressionConfig.newBuilder().build())
              .option(OpenSslContextOption.MAX_CERTIFICATE_LIST_BYTES, TlsSupport.MAX_CHAIN_BYTES);
      return new Choice(build(builder), "BoringSSL");
    } catch (SSLException e) {
      return useJdk("BoringSSL rejected the certificates: " + BoringSsl.rootCause(e));
    }
  }

  private Choice useJdk(String reason) {
    try {
      return new Choice(
          build(SslContextBuilder.forServer(keys).sslProvider(SslProvider.JDK)),
          "the JDK, since " + reason);
    } catch (SSLException e) {
      throw new UncheckedIOException(e);
    }
  }

  private SslContext build(SslContextBuilder builder) throws SSLException {
    return builder
        .protocols(config.protocols().versions())
        .ciphers(config.protocols().cipherSuites())
        .applicationProtocolConfig(ALPN)
        .trustManager(trust == null ? new SystemTrustManager() : trust)
        .clientAuth(trust == null ? ClientAuth.NONE : ClientAuth.REQUIRE)
        .build();
  }

  /**
   * Delegates handler creation, because only a handler created by the underlying context rechecks
   * the certificate of a resumed session.
   */
  @Override
  protected SslHandler newHandler(
      ByteBufAllocator allocator, boolean startTls, Executor vertxExecutor) {
    return current.context.newHandler(allocator, handshakeExecutor);
  }

  @Override
  protected SslHandler newHandler(
      ByteBufAllocator allocator, String host, int port, boolean startTls, Executor vertxExecutor) {
    return current.context.newHandler(allocator, host, port, handshakeExecutor);
  }

  @Override
  public SSLEngine newEngine(ByteBufAllocator allocator) {
    return current.context.newEngine(allocator);
  }

  @Override
  public SSLEngine newEngine(ByteBufAllocator allocator, String host, int port) {
    return current.context.newEngine(allocator, host, port);
  }

  @Override
  public boolean isClient() {
    return false;
  }

  @Override
  public List<String> cipherSuites() {
    return current.context.cipherSuites();
  }

  @Override
  @SuppressWarnings("deprecation") // abstract, so it must be implemented
  public io.netty.handler.ssl.ApplicationProtocolNegotiator applicationProtocolNegotiator() {
    return current.context.applicationProtocolNegotiator();
  }

  @Override
  public SSLSessionContext sessionContext() {
    return current.context.sessionContext();
  }
}
