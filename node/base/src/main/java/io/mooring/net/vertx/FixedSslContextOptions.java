package io.mooring.net.vertx;

import io.netty.handler.ssl.SslContext;
import io.vertx.core.net.JdkSSLEngineOptions;
import io.vertx.core.spi.tls.SslContextFactory;

/**
 * Makes Vert.x use the given SSL context, from any provider, instead of building one from its
 * options.
 */
public final class FixedSslContextOptions extends JdkSSLEngineOptions {

  private final SslContext context;

  public FixedSslContextOptions(SslContext context) {
    this.context = context;
  }

  @Override
  public JdkSSLEngineOptions copy() {
    return new FixedSslContextOptions(context);
  }

  @Override
  public SslContextFactory sslContextFactory() {
    return () -> context;
  }
}
