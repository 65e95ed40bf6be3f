package io.mooring.client;

import io.mooring.client.internal.TlsSource;
import java.nio.file.Path;
import java.util.Objects;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;
import org.jspecify.annotations.Nullable;

/**
 * Whom a client trusts, and how it proves itself. Immutable.
 *
 * <p>PEM files are read again for each new connection, so renewed certificates need no restart.
 * While they are unusable, the last good ones serve. A member's certificate must name the host of
 * its endpoint, or {@code localhost} for a Unix socket.
 */
public final class Tls {

  private final TlsSource source;

  private Tls(TlsSource source) {
    this.source = source;
  }

  /** Trusts the CAs that the JVM trusts. */
  public static Tls systemTrust() {
    return new Tls(TlsSource.SYSTEM);
  }

  /** Trusts the CAs in a PEM file, and no others. */
  public static Tls trusting(Path caFile) {
    return new Tls(new TlsSource(null, Objects.requireNonNull(caFile, "caFile"), null, null, true));
  }

  /** Uses the application's context, for both trust and the client's certificate. */
  public static Tls of(SSLContext context) {
    return new Tls(
        new TlsSource(Objects.requireNonNull(context, "context"), null, null, null, true));
  }

  /**
   * Uses the application's managers, as {@link SSLContext#init} does.
   *
   * @param keys null for no client certificate
   * @param trust null for the CAs of the JVM
   */
  public static Tls of(KeyManager @Nullable [] keys, TrustManager @Nullable [] trust) {
    return of(TlsSource.newContext(keys, trust));
  }

  /**
   * Adds a client certificate.
   *
   * @param certFile PEM: the certificate, then its intermediate CAs
   * @param keyFile PEM, unencrypted: an RSA or EC key as PKCS #8, PKCS #1 or SEC 1
   * @throws IllegalStateException if the application's context or managers are in use
   */
  public Tls withCertificate(Path certFile, Path keyFile) {
    if (source.context() != null) {
      throw new IllegalStateException(
          "cannot combine a client certificate with an SSLContext; configure the certificate in the"
              + " SSLContext");
    }
    return new Tls(
        new TlsSource(
            null,
            source.caFile(),
            Objects.requireNonNull(certFile, "certFile"),
            Objects.requireNonNull(keyFile, "keyFile"),
            source.verifyHost()));
  }

  /** Accepts a trusted certificate for any host. Whoever has one can then pose as a member. */
  public Tls withoutHostnameVerification() {
    return new Tls(
        new TlsSource(
            source.context(), source.caFile(), source.certFile(), source.keyFile(), false));
  }

  TlsSource source() {
    return source;
  }
}
