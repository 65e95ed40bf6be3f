package io.mooring.net.tls;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The TLS settings for one side of a member: either its client URLs, or its peer URLs and outgoing
 * peer connections. All collections are immutable.
 *
 * @param listener the listeners' certificate and key; null if TLS is off or the certificate is
 *     self-signed
 * @param selfSigned the settings for a self-signed certificate; null if the member does not
 *     generate one
 * @param connection the certificate and key for outgoing peer connections; null to use the
 *     listeners'
 * @param trust which remote certificates are accepted
 * @param protocols the TLS versions and cipher suites
 */
public record TlsConfig(
    @Nullable KeyFiles listener,
    @Nullable SelfSigned selfSigned,
    @Nullable KeyFiles connection,
    Trust trust,
    Protocols protocols) {

  /** No certificate. Outgoing connections use the JVM's default trust store. */
  public static final TlsConfig NONE =
      new TlsConfig(
          null,
          null,
          null,
          new Trust(null, null, List.of(), List.of(), false),
          new Protocols(Protocols.VERSIONS, Protocols.CIPHER_SUITES, TlsProvider.JDK));

  /** Returns whether there is a certificate with which to serve TLS URLs. */
  public boolean hasCertificate() {
    return listener != null || selfSigned != null;
  }

  /** Returns the provider that the settings select, which is never {@code AUTO}. */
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
    for (PemFile file : new PemFile[] {trust.authorities, trust.crlFile}) {
      if (file != null) {
        files.add(file);
      }
    }
    return files;
  }

  /** A certificate file, which may include the chain, and its private key file. */
  public record KeyFiles(PemFile certificate, PemFile key) {}

  /**
   * A certificate that the member generates on first startup and then reuses. It provides
   * encryption but no authentication, so outgoing peer connections accept any certificate.
   *
   * @param directory where the certificate and key are stored
   * @param hosts the member's host names and IP addresses
   * @param years the certificate's validity period
   */
  public record SelfSigned(Path directory, List<String> hosts, int years) {}

  /**
   * Determines which remote certificates are accepted.
   *
   * @param authorities the trusted CAs. If null, listeners require no client certificate, and
   *     outgoing connections use the JVM's default trust store
   * @param crlFile the certificate revocation lists
   * @param allowedCommonNames the allowed common names; empty to allow any
   * @param allowedHosts host names or IP addresses, at least one of which a certificate must be
   *     valid for; empty to allow any
   * @param identifiesUsers whether a client certificate's common name identifies its user
   */
  public record Trust(
      @Nullable PemFile authorities,
      @Nullable PemFile crlFile,
      List<String> allowedCommonNames,
      List<String> allowedHosts,
      boolean identifiesUsers) {}

  /**
   * TLS versions and cipher suites, by their Java names, in order of preference.
   *
   * @param versions {@code TLSv1.3}, {@code TLSv1.2} or both
   * @param cipherSuites the suites for both versions
   * @param provider the TLS provider for listeners
   */
  public record Protocols(List<String> versions, List<String> cipherSuites, TlsProvider provider) {

    /** All secure versions. */
    public static final List<String> VERSIONS = List.of("TLSv1.3", "TLSv1.2");

    /** The TLS 1.3 suites, which are not configurable. */
    public static final List<String> TLS13_SUITES =
        List.of("TLS_AES_128_GCM_SHA256", "TLS_AES_256_GCM_SHA384", "TLS_CHACHA20_POLY1305_SHA256");

    /** The TLS 1.2 suites that provide forward secrecy and authenticated encryption. */
    public static final List<String> TLS12_SUITES =
        List.of(
            "TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256",
            "TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256",
            "TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384",
            "TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384",
            "TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256",
            "TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256");

    /** All secure suites. */
    public static final List<String> CIPHER_SUITES = concat(TLS13_SUITES, TLS12_SUITES);

    /** Concatenates two lists. */
    public static List<String> concat(List<String> some, List<String> more) {
      List<String> all = new ArrayList<>(some);
      all.addAll(more);
      return List.copyOf(all);
    }
  }
}
