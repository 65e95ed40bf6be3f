package io.mooring.client;

import io.mooring.client.internal.TlsSource;
import java.nio.file.Path;
import java.util.Objects;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;
import org.jspecify.annotations.Nullable;

/**
 * A client's TLS settings: the CAs that it trusts and the certificate that it presents. Immutable.
 *
 * <p>PEM files are reloaded for each new connection, so renewing a certificate needs no restart.
 * While the files are unusable, the client keeps using the last good ones. A member's certificate
 * must be valid for the host of its endpoint, or for {@code localhost} in the case of a Unix
 * socket.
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

  /** Uses the application's SSL context for both trust and the client certificate. */
  public static Tls of(SSLContext context) {
    return new Tls(
        new TlsSource(Objects.requireNonNull(context, "context"), null, null, null, true));
  }

  /**
   * Uses the application's key and trust managers, as in {@link SSLContext#init}.
   *
   * @param keys the key managers, or null for no client certificate
   * @param trust the trust managers, or null for the JVM's default CAs
   */
  public static Tls of(KeyManager @Nullable [] keys, TrustManager @Nullable [] trust) {
    return of(TlsSource.newContext(keys, trust));
  }

  /**
   * Adds a client certificate.
   *
   * @param certFile a PEM file with the certificate, followed by its intermediate CAs
   * @param keyFile an unencrypted PEM file with an RSA or EC key in PKCS #8, PKCS #1 or SEC 1
   *     format
   * @throws IllegalStateException if these settings use the application's SSL context or managers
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

  /**
   * Accepts a trusted certificate for any host. Anyone who has such a certificate can then
   * impersonate a member.
   */
  public Tls withoutHostnameVerification() {
    return new Tls(
        new TlsSource(
            source.context(), source.caFile(), source.certFile(), source.keyFile(), false));
  }

  TlsSource source() {
    return source;
  }
}
