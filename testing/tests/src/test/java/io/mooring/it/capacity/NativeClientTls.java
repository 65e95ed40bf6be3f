package io.mooring.it.capacity;

import io.netty.buffer.ByteBufAllocator;
import io.netty.handler.ssl.ApplicationProtocolConfig;
import io.netty.handler.ssl.ApplicationProtocolConfig.Protocol;
import io.netty.handler.ssl.ApplicationProtocolConfig.SelectedListenerFailureBehavior;
import io.netty.handler.ssl.ApplicationProtocolConfig.SelectorFailureBehavior;
import io.netty.handler.ssl.OpenSslSessionContext;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.security.Security;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLContextSpi;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLServerSocketFactory;
import javax.net.ssl.SSLSessionContext;
import javax.net.ssl.SSLSocketFactory;
import javax.net.ssl.TrustManager;

/** BoringSSL as the context of a client. It resumes no session, so members do all their work. */
final class NativeClientTls extends SSLContextSpi {

  private final SslContext engines;

  private NativeClientTls(Path trusted) throws SSLException {
    engines =
        SslContextBuilder.forClient()
            .sslProvider(SslProvider.OPENSSL)
            .trustManager(trusted.toFile())
            .applicationProtocolConfig(
                new ApplicationProtocolConfig(
                    Protocol.ALPN,
                    SelectorFailureBehavior.NO_ADVERTISE,
                    SelectedListenerFailureBehavior.ACCEPT,
                    "h2"))
            .build();
    ((OpenSslSessionContext) engines.sessionContext()).setSessionCacheEnabled(false);
  }

  static SSLContext trusting(Path certificate) {
    try {
      return new SSLContext(
          new NativeClientTls(certificate), Security.getProvider("SunJSSE"), "TLS") {};
    } catch (SSLException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  protected SSLEngine engineCreateSSLEngine() {
    return engines.newEngine(ByteBufAllocator.DEFAULT);
  }

  @Override
  protected SSLEngine engineCreateSSLEngine(String host, int port) {
    return engines.newEngine(ByteBufAllocator.DEFAULT, host, port);
  }

  @Override
  protected SSLSessionContext engineGetClientSessionContext() {
    return engines.sessionContext();
  }

  @Override
  protected void engineInit(KeyManager[] keys, TrustManager[] trust, SecureRandom random) {
    throw new UnsupportedOperationException("the client asks only for engines");
  }

  @Override
  protected SSLSocketFactory engineGetSocketFactory() {
    throw new UnsupportedOperationException("the client asks only for engines");
  }

  @Override
  protected SSLServerSocketFactory engineGetServerSocketFactory() {
    throw new UnsupportedOperationException("the client asks only for engines");
  }

  @Override
  protected SSLSessionContext engineGetServerSessionContext() {
    throw new UnsupportedOperationException("the client asks only for engines");
  }
}
