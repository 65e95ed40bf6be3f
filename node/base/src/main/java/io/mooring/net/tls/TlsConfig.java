package io.mooring.net.tls;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The TLS settings of one side of a member: of its client URLs, or of its peer URLs and its
 * connections to other members. Collections are immutable.
 *
 * @param listener certificate and key of the URLs; null without TLS, or with a self-signed one
 * @param selfSigned the certificate that the member makes itself; null if it has another one
 * @param connection certificate and key for connections to other members; null to use those of the
 *     URLs
 * @param trust which certificates of others are accepted
 * @param protocols versions and cipher suites
 */
public record TlsConfig(
    @Nullable KeyFiles listener,
    @Nullable SelfSigned selfSigned,
    @Nullable KeyFiles connection,
    Trust trust,
    Protocols protocols) {

  /** No certificate. Connections accept the certificates that the JVM trusts. */
  public static final TlsConfig NONE =
      new TlsConfig(
          null,
          null,
          null,
          new Trust(null, null, List.of(), List.of(), false),
          new Protocols(Protocols.VERSIONS, Protocols.CIPHER_SUITES, TlsProvider.JDK));

  /** Whether URLs with TLS are possible. */
  public boolean hasCertificate() {
    return listener != null || selfSigned != null;
  }

  /** Returns the provider that the settings ask for; never {@code AUTO}. */
  public TlsProvider provider() {
    if (protocols.provider != TlsProvider.AUTO) {
      return protocols.provider;
    }
    return trust.authorities == null ? TlsProvider.BORINGSSL : TlsProvider.JDK;
  }

  /** Returns every file that the settings name. */
  List<PemFile> files() {
    List<PemFile> files = new ArrayList<>();
    for (KeyFiles pair : new KeyFiles[] {listener, connection}) {
      if (pair != null) {
        files.add(pair.certificate);
        files.add(pair.key);
      }
    }
    for (PemFile file : new PemFile[] {trust.authorities, trust.revoked}) {
      if (file != null) {
        files.add(file);
      }
    }
    return files;
  }

  /** A certificate, which may have its chain behind it, and its private key. */
  public record KeyFiles(PemFile certificate, PemFile key) {}

  /**
   * A certificate that the member makes at its first start, and keeps. It encrypts connections but
   * proves nothing, so connections to other members accept any certificate.
   *
   * @param directory where certificate and key are kept
   * @param hosts names and IP addresses of the member
   * @param years how long the certificate is valid
   */
  public record SelfSigned(Path directory, List<String> hosts, int years) {}

  /**
   * Which certificates of others are accepted.
   *
   * @param authorities the authorities that must have signed them. With null, listeners demand no
   *     certificate, and connections accept what the JVM trusts
   * @param revoked lists of revoked certificates
   * @param names common names, one of which a certificate must have; empty for any
   * @param hosts names or IP addresses, one of which a certificate must be for; empty for any
   * @param userNames whether the common name of a client's certificate is its user
   */
  public record Trust(
      @Nullable PemFile authorities,
      @Nullable PemFile revoked,
      List<String> names,
      List<String> hosts,
      boolean userNames) {}

  /**
   * Versions and cipher suites, the preferred ones first, as Java names them.
   *
   * @param versions {@code TLSv1.3}, {@code TLSv1.2} or both
   * @param cipherSuites suites of both versions
   * @param provider implements them for listeners
   */
  public record Protocols(List<String> versions, List<String> cipherSuites, TlsProvider provider) {

    /** All versions that are safe. */
    public static final List<String> VERSIONS = List.of("TLSv1.3", "TLSv1.2");

    /** The suites of TLS 1.3, which cannot be configured. */
    public static final List<String> SUITES_OF_TLS13 =
        List.of("TLS_AES_128_GCM_SHA256", "TLS_AES_256_GCM_SHA384", "TLS_CHACHA20_POLY1305_SHA256");

    /** The suites of TLS 1.2 with forward secrecy and authenticated encryption. */
    public static final List<String> SUITES_OF_TLS12 =
        List.of(
            "TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256",
            "TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256",
            "TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384",
            "TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384",
            "TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256",
            "TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256");

    /** All suites that are safe. */
    public static final List<String> CIPHER_SUITES = join(SUITES_OF_TLS13, SUITES_OF_TLS12);

    /** Returns the elements of both lists. */
    public static List<String> join(List<String> some, List<String> more) {
      List<String> all = new ArrayList<>(some);
      all.addAll(more);
      return List.copyOf(all);
    }
  }
}
