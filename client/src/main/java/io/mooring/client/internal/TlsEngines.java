package io.mooring.client.internal;

import io.netty.buffer.ByteBufAllocator;
import io.netty.handler.ssl.ApplicationProtocolConfig;
import io.netty.handler.ssl.ClientAuth;
import io.netty.handler.ssl.IdentityCipherSuiteFilter;
import io.netty.handler.ssl.JdkSslContext;
import io.netty.handler.ssl.SslContext;
import io.netty.util.NetUtil;
import io.vertx.core.Vertx;
import io.vertx.core.net.JdkSSLEngineOptions;
import io.vertx.core.spi.tls.SslContextFactory;
import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.util.Collection;
import java.util.List;
import javax.net.ssl.SNIHostName;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;
import javax.net.ssl.SSLSessionContext;

/** Creates the TLS engine for each new connection from the latest usable certificates. */
final class TlsEngines extends SslContext {

  private static final System.Logger LOG = System.getLogger(TlsEngines.class.getName());
  private static final int DNS_NAME = 2;

  private final Vertx vertx;
  private final TlsSource source;
  private volatile TlsSource.Loaded loaded;
  private volatile SslContext current;
  private volatile String lastProblem = "";

  /** Reads the files, and throws {@link IllegalArgumentException} if they are unusable. */
  TlsEngines(Vertx vertx, TlsSource source) {
    this.vertx = vertx;
    this.source = source;
    loaded = source.load(vertx, null);
    current = withHttp2(loaded);
  }

  /** Returns whether there are any files for {@link #reload} to read. */
  boolean hasFiles() {
    return source.caFile() != null || source.certFile() != null;
  }

  /**
   * Reloads the files. Blocks. If they are unusable, as when they are being replaced, the last good
   * ones stay in use.
   */
  void reload() {
    try {
      TlsSource.Loaded read = source.load(vertx, loaded);
      if (!read.equals(loaded)) {
        current = withHttp2(read);
        loaded = read;
      }
      lastProblem = "";
    } catch (IllegalArgumentException e) {
      String problem = String.valueOf(e.getMessage());
      if (!problem.equals(lastProblem)) {
        LOG.log(
            System.Logger.Level.WARNING, problem + "; continuing to use the previous certificates");
      }
      lastProblem = problem;
    }
  }

  private static SslContext withHttp2(TlsSource.Loaded loaded) {
    ApplicationProtocolConfig alpn =
        new ApplicationProtocolConfig(
            ApplicationProtocolConfig.Protocol.ALPN,
            ApplicationProtocolConfig.SelectorFailureBehavior.NO_ADVERTISE,
            ApplicationProtocolConfig.SelectedListenerFailureBehavior.ACCEPT,
            "h2");
    return new JdkSslContext(
        loaded.context(),
        true,
        null,
        IdentityCipherSuiteFilter.INSTANCE,
        alpn,
        ClientAuth.NONE,
        null,
        false);
  }

  /** Returns the options that make Vert.x use these engines. */
  JdkSSLEngineOptions options() {
    return new JdkSSLEngineOptions() {
      @Override
      public SslContextFactory sslContextFactory() {
        return () -> TlsEngines.this;
      }

      @Override
      public JdkSSLEngineOptions copy() {
        return this;
      }
    };
  }

  /**
   * Verifies the host name after the handshake if it is one that the JDK cannot check, such as
   * {@code kv_1}. The JDK has already verified the chain.
   */
  void verifyNonStandardHostName(String host, SSLSession session)
      throws SSLPeerUnverifiedException {
    if (!source.verifyHost() || isStandardHostName(host)) {
      return;
    }
    String wildcard = "*" + host.substring(Math.max(0, host.indexOf('.')));
    try {
      Collection<List<?>> names =
          ((X509Certificate) session.getPeerCertificates()[0]).getSubjectAlternativeNames();
      for (List<?> name : names == null ? List.<List<?>>of() : names) {
        if (name.get(0).equals(DNS_NAME)
            && name.get(1) instanceof String dns
            && (dns.equalsIgnoreCase(host)
                || (host.contains(".") && dns.equalsIgnoreCase(wildcard)))) {
          return;
        }
      }
    } catch (CertificateParsingException e) {
      throw new SSLPeerUnverifiedException("the member's certificate is malformed");
    }
    throw new SSLPeerUnverifiedException("the member's certificate is not valid for " + host);
  }

  private static boolean isAddress(String host) {
    return NetUtil.isValidIpV4Address(host) || NetUtil.isValidIpV6Address(host);
  }

  private static boolean isStandardHostName(String host) {
    try {
      return isAddress(host) || !new SNIHostName(host).getAsciiName().isEmpty();
    } catch (IllegalArgumentException e) {
      return false;
    }
  }

  @Override
  public SSLEngine newEngine(ByteBufAllocator allocator, String host, int port) {
    SSLEngine engine = current.newEngine(allocator, host, port);
    SSLParameters parameters = engine.getSSLParameters();
    boolean standardName = isStandardHostName(host);
    parameters.setEndpointIdentificationAlgorithm(
        source.verifyHost() && standardName ? "HTTPS" : "");
    if (standardName && !isAddress(host)) {
      parameters.setServerNames(List.of(new SNIHostName(host)));
    }
    engine.setSSLParameters(parameters);
    return engine;
  }

  /** Vert.x passes no host for a Unix socket. */
  @Override
  public SSLEngine newEngine(ByteBufAllocator allocator) {
    return newEngine(allocator, "localhost", -1);
  }

  @Override
  public boolean isClient() {
    return true;
  }

  @Override
  public List<String> cipherSuites() {
    return current.cipherSuites();
  }

  @Override
  @SuppressWarnings("deprecation") // the method is abstract
  public io.netty.handler.ssl.ApplicationProtocolNegotiator applicationProtocolNegotiator() {
    return current.applicationProtocolNegotiator();
  }

  @Override
  public SSLSessionContext sessionContext() {
    return current.sessionContext();
  }
}
