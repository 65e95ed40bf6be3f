package io.mooring.net.tls;

import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.security.interfaces.RSAPublicKey;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.bouncycastle.asn1.x509.KeyPurposeId;
import org.jspecify.annotations.Nullable;

/**
 * Verifies one certificate by building a path from it to a trusted CA. It follows Go's rules,
 * because etcd users' certificates were created and tested with Go.
 *
 * <p>The JDK's validator cannot be configured to match. It is stricter about the leaf (key usage,
 * Netscape certificate type, non-empty names) and more lenient about CAs: it ignores the extended
 * key usage of every CA, and the validity, path length and name constraints of a trusted CA.
 *
 * <p>This class must never accept a certificate that Go rejects. {@code GoVerdictsTest} compares it
 * with Go, and {@code JdkVerdictsTest} with the JDK.
 */
final class ChainVerifier {

  /** The remote party's role in the handshake. */
  enum Role {
    CLIENT(KeyPurposeId.id_kp_clientAuth, "clientAuth"),
    SERVER(KeyPurposeId.id_kp_serverAuth, "serverAuth");

    private final String purpose;
    private final String purposeName;

    Role(KeyPurposeId purpose, String purposeName) {
      this.purpose = purpose.getId();
      this.purposeName = purposeName;
    }
  }

  static final String UNKNOWN_CA = "the remote certificate is not signed by a trusted CA";

  /** Bounds the work for a crafted chain, as in Go. */
  private static final int MAX_CANDIDATES = 100;

  private static final int MAX_PRESENTED_RSA_BITS = 8192;

  private final List<X509Certificate> trusted;
  private final List<X509Certificate> presented;
  private final Role role;
  private final Instant now;

  private final List<ParsedCertificate> intermediates = new ArrayList<>();

  /** The current path, from the leaf up to the candidate issuer being tried. */
  private final List<ParsedCertificate> path = new ArrayList<>();

  private int candidateCount;
  private boolean pathFound;

  /** The first reason for which a candidate path was rejected. */
  private @Nullable CertificateException rejection;

  /**
   * Prepares a verification.
   *
   * @param presented the leaf certificate, followed by any others in any order
   */
  ChainVerifier(
      List<X509Certificate> trusted, List<X509Certificate> presented, Role role, Instant now) {
    this.trusted = trusted;
    this.presented = presented;
    this.role = role;
    this.now = now;
  }

  /**
   * Verifies the certificate.
   *
   * @throws CertificateException with the reason, if it is rejected
   */
  void verify() throws CertificateException {
    for (X509Certificate each : new LinkedHashSet<>(presented)) {
      if (each.getPublicKey() instanceof RSAPublicKey rsa
          && rsa.getModulus().bitLength() > MAX_PRESENTED_RSA_BITS) {
        throw reject(each, "has an RSA key of more than " + MAX_PRESENTED_RSA_BITS + " bits");
      }
      intermediates.add(parse(each));
    }
    ParsedCertificate leaf = intermediates.remove(0);
    checkUsable(leaf);
    path.add(leaf);
    if (trusted.contains(leaf.x509)) {
      return;
    }
    extendPath();
    if (candidateCount > MAX_CANDIDATES) {
      throw leaf.reject("has more than " + MAX_CANDIDATES + " possible issuers in its chain");
    }
    if (!pathFound) {
      throw rejection == null ? new CertificateException(UNKNOWN_CA) : rejection;
    }
  }

  private static ParsedCertificate parse(X509Certificate certificate) throws CertificateException {
    ParsedCertificate parsed = ParsedCertificate.of(certificate);
    if (!parsed.key.isAccepted) {
      throw parsed.reject("has an unsupported key type; use " + Algorithms.ACCEPTED_KEY_TYPES);
    }
    return parsed;
  }

  /**
   * Tries each possible issuer of the path's last certificate. The search continues after a
   * success, because Go may try the candidates in a different order and reach its limit first.
   */
  private void extendPath() {
    ParsedCertificate last = path.getLast();
    for (X509Certificate ca : trusted) {
      if (ca.getSubjectX500Principal().equals(last.x509.getIssuerX500Principal())) {
        try {
          tryIssuer(parse(ca), last, true);
        } catch (CertificateException e) {
          recordFirstFailure(e);
        }
      }
    }
    for (ParsedCertificate ca : intermediates) {
      tryIssuer(ca, last, false);
    }
  }

  private void tryIssuer(ParsedCertificate issuer, ParsedCertificate last, boolean isTrusted) {
    if (!last.isIssuedBy(issuer)
        || ++candidateCount > MAX_CANDIDATES
        || path.stream().anyMatch(issuer::hasIdentityOf)) {
      return;
    }
    if (!Algorithms.hasAcceptedSignature(last)) {
      recordFirstFailure(
          last.reject("is signed with " + last.x509.getSigAlgName() + "; use SHA-256"));
      return;
    }
    // Once a path is found, the remaining candidates only need to be counted.
    if (!pathFound && !Algorithms.hasSigned(issuer.x509, last.x509)) {
      return;
    }
    path.add(issuer);
    if (isTrusted) {
      checkPath();
    } else {
      extendPath();
    }
    path.removeLast();
  }

  /** Checks a path that has valid signatures and ends at a trusted certificate. */
  private void checkPath() {
    try {
      for (int i = 1; i < path.size(); i++) {
        checkUsable(path.get(i));
        checkIssuer(path.get(i), path.subList(0, i));
      }
      if (!Policies.areValid(path)) {
        throw path.get(0).reject("does not meet the policy constraints of its chain");
      }
      pathFound = true;
    } catch (CertificateException e) {
      recordFirstFailure(e);
    }
  }

  /** Performs the checks that apply to every certificate in a path. */
  private void checkUsable(ParsedCertificate certificate) throws CertificateException {
    String invalid = CertifiedKey.validityError(certificate.x509, now);
    if (invalid != null) {
      throw certificate.reject(invalid);
    }
    String unhandled = certificate.extensions.unhandledCritical;
    if (unhandled != null) {
      throw certificate.reject("has a critical extension that is not supported: " + unhandled);
    }
    Set<String> purposes = certificate.extensions.extendedKeyUsages;
    if (!purposes.isEmpty()
        && !purposes.contains(role.purpose)
        && !purposes.contains(KeyPurposeId.anyExtendedKeyUsage.getId())) {
      throw certificate.reject("is missing the extended key usage " + role.purposeName);
    }
  }

  private void checkIssuer(ParsedCertificate issuer, List<ParsedCertificate> below)
      throws CertificateException {
    CertificateExtensions issuerExtensions = issuer.extensions;
    boolean isLegacyRoot = below.size() == path.size() - 1 && issuer.predatesExtensions();
    if (!(issuerExtensions.isCa || isLegacyRoot) || !issuerExtensions.maySignCertificates) {
      throw issuer.reject("is not a CA certificate");
    }
    if (below.size() - 1 > issuerExtensions.maxIntermediates) {
      throw issuer.reject("has a path length constraint that the chain exceeds");
    }
    NameConstraints constraints = issuerExtensions.constraints;
    if (constraints == null) {
      return;
    }
    for (ParsedCertificate certificate : below) {
      try {
        String name = constraints.findViolation(certificate.extensions.names);
        if (name != null) {
          throw issuer.reject("is not permitted to issue certificates for " + name);
        }
      } catch (IllegalArgumentException e) {
        throw certificate.reject("cannot meet name constraints: " + e.getMessage());
      }
    }
  }

  private void recordFirstFailure(CertificateException reason) {
    rejection = rejection == null ? reason : rejection;
  }

  /**
   * Creates the exception for a rejected certificate. Replaces control characters, because the
   * certificate's names are untrusted input.
   */
  static CertificateException reject(X509Certificate certificate, String problem) {
    String text = "certificate \"" + certificate.getSubjectX500Principal() + "\" " + problem;
    return new CertificateException(text.replaceAll("\\p{Cc}+", " "));
  }
}
