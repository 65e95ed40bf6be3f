package io.mooring.net.tls;

import java.io.IOException;
import java.security.AlgorithmParameters;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.PublicKey;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.security.interfaces.ECPublicKey;
import java.security.interfaces.RSAPublicKey;
import java.security.spec.MGF1ParameterSpec;
import java.security.spec.PSSParameterSpec;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509TrustManager;
import org.bouncycastle.asn1.ASN1ObjectIdentifier;
import org.bouncycastle.asn1.edec.EdECObjectIdentifiers;
import org.bouncycastle.asn1.pkcs.PKCSObjectIdentifiers;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.KeyPurposeId;
import org.bouncycastle.asn1.x509.SubjectPublicKeyInfo;
import org.bouncycastle.asn1.x9.X9ObjectIdentifiers;
import org.jspecify.annotations.Nullable;

/**
 * Verifies one certificate: finds a path from it to a trusted CA, by the rules of Go, with which
 * the certificates of etcd's users were made and tested.
 *
 * <p>The JDK's validator cannot be configured that way. It demands more of a leaf (key usage,
 * Netscape's type, names that are not empty), and less of a CA: it ignores the extended key usage
 * of all, and the validity, path length and name constraints of a trusted one.
 *
 * <p>A path with anything that these rules do not cover, such as SHA-1, policy constraints or
 * another critical extension, must pass the JDK's validator as well.
 */
final class ChainVerifier {

  /** What the other party is in the handshake. */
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

  static final String UNKNOWN_CA =
      "none of the trusted CAs has signed the certificate of the other side";

  /** Bounds the work for a crafted chain, as in Go. */
  private static final int MAX_SIGNATURES = 100;

  private static final int KEY_CERT_SIGN = 5;
  private static final int MIN_RSA_BITS = 1024;
  private static final Set<Integer> CURVE_BITS = Set.of(256, 384, 521);

  /** The digests of RSASSA-PSS, with the one length of salt that Go accepts for each. */
  private static final Map<String, Integer> SALT_BYTES =
      Map.of("SHA-256", 32, "SHA-384", 48, "SHA-512", 64);

  private static final List<String> SIGNATURES =
      ids(
          PKCSObjectIdentifiers.sha256WithRSAEncryption,
          PKCSObjectIdentifiers.sha384WithRSAEncryption,
          PKCSObjectIdentifiers.sha512WithRSAEncryption,
          X9ObjectIdentifiers.ecdsa_with_SHA256,
          X9ObjectIdentifiers.ecdsa_with_SHA384,
          X9ObjectIdentifiers.ecdsa_with_SHA512,
          EdECObjectIdentifiers.id_Ed25519);

  /** Extensions that may be critical. Policies restrict nothing without policy constraints. */
  private static final List<String> EXTENSIONS =
      ids(
          Extension.basicConstraints,
          Extension.keyUsage,
          Extension.extendedKeyUsage,
          Extension.subjectAlternativeName,
          Extension.nameConstraints,
          Extension.cRLDistributionPoints,
          Extension.certificatePolicies,
          Extension.inhibitAnyPolicy);

  private final List<X509Certificate> trusted;
  private final List<X509Certificate> presented;
  private final Role role;
  private final Instant now;

  /** From the leaf up to the candidate that is being tried. */
  private final List<X509Certificate> path = new ArrayList<>();

  private boolean byCommonName;
  private int signatures;

  /** Why the first path that led anywhere was refused. */
  private @Nullable CertificateException refusal;

  /**
   * Prepares the verification.
   *
   * @param presented the certificate, and then any others in any order
   */
  ChainVerifier(
      List<X509Certificate> trusted, List<X509Certificate> presented, Role role, Instant now) {
    this.trusted = trusted;
    this.presented = presented;
    this.role = role;
    this.now = now;
  }

  /** Notes that the common name stands for the host, which only the JDK's rules cover. */
  void identifiedByCommonName() {
    byCommonName = true;
  }

  /**
   * Verifies the certificate.
   *
   * @throws CertificateException says why it is refused
   */
  void verify() throws CertificateException {
    X509Certificate leaf = presented.get(0);
    checkUsable(leaf);
    path.add(leaf);
    if (trusted.contains(leaf)) {
      checkPath();
    } else if (!extend()) {
      throw refusal == null ? new CertificateException(UNKNOWN_CA) : refusal;
    }
  }

  /** Tries each issuer of the last certificate of the path. Returns whether one completes it. */
  private boolean extend() {
    for (X509Certificate candidate : trusted) {
      if (tryIssuer(candidate, true)) {
        return true;
      }
    }
    for (X509Certificate candidate : presented) {
      if (tryIssuer(candidate, false)) {
        return true;
      }
    }
    return false;
  }

  private boolean tryIssuer(X509Certificate issuer, boolean isTrusted) {
    if (path.contains(issuer) || !hasSigned(issuer, path.get(path.size() - 1))) {
      return false;
    }
    path.add(issuer);
    try {
      checkUsable(issuer);
      checkIssuer(issuer, isTrusted);
      if (!isTrusted) {
        return extend();
      }
      checkPath();
      return true;
    } catch (CertificateException e) {
      refusal = refusal == null ? e : refusal;
      return false;
    } finally {
      path.remove(path.size() - 1);
    }
  }

  private boolean hasSigned(X509Certificate issuer, X509Certificate certificate) {
    if (!issuer.getSubjectX500Principal().equals(certificate.getIssuerX500Principal())
        || ++signatures > MAX_SIGNATURES) {
      return false;
    }
    try {
      certificate.verify(issuer.getPublicKey());
      return true;
    } catch (GeneralSecurityException e) {
      return false;
    }
  }

  /** Checks what applies to each certificate of a path. */
  private void checkUsable(X509Certificate certificate) throws CertificateException {
    String invalid = CertifiedKey.invalidity(certificate, now);
    if (invalid != null) {
      throw refuse(certificate, invalid);
    }
    if (certificate.getExtensionValue(Extension.extendedKeyUsage.getId()) == null) {
      return;
    }
    List<String> purposes = certificate.getExtendedKeyUsage();
    if (purposes == null
        || !(purposes.contains(role.purpose)
            || purposes.contains(KeyPurposeId.anyExtendedKeyUsage.getId()))) {
      throw refuse(certificate, "lacks the extended key usage " + role.purposeName);
    }
  }

  /** Checks the last certificate of the path. */
  private void checkIssuer(X509Certificate issuer, boolean isTrusted) throws CertificateException {
    if (isTrusted && issuer.getVersion() < 3) {
      return; // it has no extensions that could say so
    }
    boolean[] usage = issuer.getKeyUsage();
    if (issuer.getBasicConstraints() < 0 || (usage != null && !usage[KEY_CERT_SIGN])) {
      throw refuse(issuer, "is not that of a CA");
    }
    if (path.size() - 2 > issuer.getBasicConstraints()) {
      throw refuse(issuer, "allows fewer intermediate CAs");
    }
  }

  /** Checks a path that ends at a trusted certificate. */
  private void checkPath() throws CertificateException {
    boolean covered = !byCommonName;
    for (int i = 0; i < path.size(); i++) {
      X509Certificate certificate = path.get(i);
      covered &= hasCommonKey(certificate) && hasCommonExtensions(certificate);
      if (i > 0) {
        covered &= hasCommonSignature(path.get(i - 1), certificate);
        covered &= NameConstraints.check(certificate, path.subList(0, i));
      }
    }
    if (!covered) {
      checkByJdk();
    }
  }

  private static boolean hasCommonKey(X509Certificate certificate) {
    PublicKey key = certificate.getPublicKey();
    ASN1ObjectIdentifier kind =
        SubjectPublicKeyInfo.getInstance(key.getEncoded()).getAlgorithm().getAlgorithm();
    if (key instanceof RSAPublicKey rsa) {
      return kind.equals(PKCSObjectIdentifiers.rsaEncryption)
          && rsa.getModulus().bitLength() >= MIN_RSA_BITS;
    }
    if (key instanceof ECPublicKey ec) {
      return CURVE_BITS.contains(ec.getParams().getOrder().bitLength());
    }
    return kind.equals(EdECObjectIdentifiers.id_Ed25519);
  }

  private static boolean hasCommonExtensions(X509Certificate certificate) {
    Set<String> critical = certificate.getCriticalExtensionOIDs();
    return (critical == null || EXTENSIONS.containsAll(critical))
        && certificate.getExtensionValue(Extension.policyConstraints.getId()) == null
        && certificate.getExtensionValue(Extension.policyMappings.getId()) == null;
  }

  private static boolean hasCommonSignature(X509Certificate certificate, X509Certificate issuer) {
    byte[] name = certificate.getIssuerX500Principal().getEncoded();
    return Arrays.equals(name, issuer.getSubjectX500Principal().getEncoded())
        && (SIGNATURES.contains(certificate.getSigAlgOID()) || hasCommonPss(certificate));
  }

  private static boolean hasCommonPss(X509Certificate certificate) {
    if (!certificate.getSigAlgOID().equals(PKCSObjectIdentifiers.id_RSASSA_PSS.getId())) {
      return false;
    }
    try {
      AlgorithmParameters encoded = AlgorithmParameters.getInstance("RSASSA-PSS");
      encoded.init(certificate.getSigAlgParams());
      PSSParameterSpec pss = encoded.getParameterSpec(PSSParameterSpec.class);
      return SALT_BYTES.getOrDefault(pss.getDigestAlgorithm(), -1) == pss.getSaltLength()
          && pss.getMGFParameters() instanceof MGF1ParameterSpec mask
          && mask.getDigestAlgorithm().equals(pss.getDigestAlgorithm());
    } catch (GeneralSecurityException | IOException e) {
      return false;
    }
  }

  private void checkByJdk() throws CertificateException {
    X509TrustManager jdk;
    try {
      KeyStore store = KeyStore.getInstance(KeyStore.getDefaultType());
      store.load(null, null);
      store.setCertificateEntry("ca", path.get(path.size() - 1));
      TrustManagerFactory factory = TrustManagerFactory.getInstance("PKIX");
      factory.init(store);
      jdk = (X509TrustManager) factory.getTrustManagers()[0];
    } catch (GeneralSecurityException | IOException e) {
      throw new IllegalStateException("a key store in memory", e);
    }
    X509Certificate[] chain = path.toArray(X509Certificate[]::new);
    String keyExchange = "UNKNOWN"; // the JDK's name for those of TLS 1.3, which all sign
    if (role == Role.CLIENT) {
      jdk.checkClientTrusted(chain, keyExchange);
    } else {
      jdk.checkServerTrusted(chain, keyExchange);
    }
  }

  /** Returns the refusal of a certificate, whose names are the text of a stranger. */
  static CertificateException refuse(X509Certificate certificate, String rule) {
    String text = "certificate \"" + certificate.getSubjectX500Principal() + "\" " + rule;
    return new CertificateException(text.replaceAll("\\p{Cc}+", " "));
  }

  private static List<String> ids(ASN1ObjectIdentifier... identifiers) {
    return Arrays.stream(identifiers).map(ASN1ObjectIdentifier::getId).toList();
  }
}
