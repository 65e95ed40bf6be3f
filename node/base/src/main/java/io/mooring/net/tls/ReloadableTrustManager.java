package io.mooring.net.tls;

import io.mooring.net.tls.ChainVerifier.Role;
import io.mooring.net.tls.TlsConfig.Trust;
import io.netty.handler.ssl.ResumableX509ExtendedTrustManager;
import java.net.Socket;
import java.security.cert.CertificateException;
import java.security.cert.X509CRL;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.List;
import java.util.function.Supplier;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSession;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.X509ExtendedTrustManager;
import org.jspecify.annotations.Nullable;

/**
 * Verifies a remote party's certificate. It must chain to a trusted CA (see {@link ChainVerifier}),
 * must not be revoked, and must have one of the allowed names if any are configured. A server's
 * certificate must also match its host, if the connection enables host name verification.
 * Thread-safe.
 *
 * <p>Each handshake uses the latest CAs and CRLs. A resumed session presents no certificate, so
 * Netty asks us to verify the original session's certificate again.
 */
final class ReloadableTrustManager extends X509ExtendedTrustManager
    implements ResumableX509ExtendedTrustManager {

  private final Trust trust;
  private final Supplier<Instant> clock;
  private volatile Trusted current;

  /** The reloadable state. */
  private record Trusted(List<X509Certificate> authorities, List<X509CRL> revocations) {}

  /**
   * Creates a trust manager.
   *
   * @param trust the allowed names
   * @param authorities the trusted CA certificates
   * @param revocations the certificate revocation lists
   * @param clock the clock for checking certificate validity
   */
  ReloadableTrustManager(
      Trust trust,
      List<X509Certificate> authorities,
      List<X509CRL> revocations,
      Supplier<Instant> clock) {
    this.trust = trust;
    this.clock = clock;
    this.current = new Trusted(authorities, revocations);
  }

  /** Replaces the CAs and CRLs. */
  void set(List<X509Certificate> authorities, List<X509CRL> revocations) {
    current = new Trusted(authorities, revocations);
  }

  /**
   * Verifies a remote party's certificate.
   *
   * @param host the host that it must be valid for, or null for any
   */
  private void check(X509Certificate[] chain, Role role, @Nullable String host)
      throws CertificateException {
    Trusted trusted = current;
    X509Certificate certificate = chain[0];
    new ChainVerifier(trusted.authorities, List.of(chain), role, clock.get()).verify();
    if (host != null && !SubjectNames.matchesHost(certificate, host)) {
      throw ChainVerifier.reject(
          certificate,
          "is valid for " + SubjectNames.describeHosts(certificate) + ", not for " + host);
    }
    checkNotRevoked(chain, trusted.revocations);
    checkAllowed(certificate);
  }

  private static void checkNotRevoked(X509Certificate[] chain, List<X509CRL> revocations)
      throws CertificateException {
    for (X509Certificate certificate : chain) {
      for (X509CRL list : revocations) {
        if (list.isRevoked(certificate)) {
          throw new CertificateException(
              "certificate " + certificate.getSerialNumber().toString(16) + " is revoked");
        }
      }
    }
  }

  private void checkAllowed(X509Certificate certificate) throws CertificateException {
    if (!trust.allowedCommonNames().isEmpty()) {
      String name = SubjectNames.commonName(certificate);
      if (name == null || !trust.allowedCommonNames().contains(name)) {
        throw new CertificateException("common name " + name + " is not allowed");
      }
    }
    if (!trust.allowedHosts().isEmpty()
        && trust.allowedHosts().stream()
            .noneMatch(host -> SubjectNames.matchesHost(certificate, host))) {
      throw new CertificateException(
          "client certificate authentication failed: it matches none of the allowed host names");
    }
  }

  /** Returns the host that a connection expects, or null if host name verification is disabled. */
  private static @Nullable String expectedHost(SSLParameters parameters, SSLSession handshake) {
    String algorithm = parameters.getEndpointIdentificationAlgorithm();
    if (algorithm == null || algorithm.isEmpty()) {
      return null;
    }
    String host = handshake.getPeerHost();
    return host == null ? "" : host; // no certificate matches the empty name
  }

  @Override
  public X509Certificate[] getAcceptedIssuers() {
    return current.authorities.toArray(X509Certificate[]::new);
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String exchange, SSLEngine engine)
      throws CertificateException {
    check(chain, Role.CLIENT, null);
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String exchange, Socket socket)
      throws CertificateException {
    check(chain, Role.CLIENT, null);
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String exchange)
      throws CertificateException {
    check(chain, Role.CLIENT, null);
  }

  @Override
  public void resumeClientTrusted(X509Certificate[] chain, SSLEngine engine)
      throws CertificateException {
    check(chain, Role.CLIENT, null);
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String exchange, SSLEngine engine)
      throws CertificateException {
    check(
        chain, Role.SERVER, expectedHost(engine.getSSLParameters(), engine.getHandshakeSession()));
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String exchange, Socket socket)
      throws CertificateException {
    SSLSocket secure = (SSLSocket) socket;
    check(
        chain, Role.SERVER, expectedHost(secure.getSSLParameters(), secure.getHandshakeSession()));
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String exchange)
      throws CertificateException {
    check(chain, Role.SERVER, null);
  }

  /** Skips host name verification, because Java resumes a session only with its original host. */
  @Override
  public void resumeServerTrusted(X509Certificate[] chain, SSLEngine engine)
      throws CertificateException {
    check(chain, Role.SERVER, null);
  }
}
