package io.mooring.net.tls;

import io.netty.util.NetUtil;
import java.io.IOException;
import java.math.BigInteger;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.SecureRandom;
import java.security.cert.X509Certificate;
import java.security.spec.ECGenParameterSpec;
import java.time.Duration;
import java.time.Instant;
import java.util.Date;
import java.util.List;
import org.bouncycastle.asn1.ASN1ObjectIdentifier;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.asn1.x500.X500NameBuilder;
import org.bouncycastle.asn1.x500.style.BCStyle;
import org.bouncycastle.asn1.x509.BasicConstraints;
import org.bouncycastle.asn1.x509.ExtendedKeyUsage;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.asn1.x509.KeyPurposeId;
import org.bouncycastle.asn1.x509.KeyUsage;
import org.bouncycastle.cert.X509CertificateHolder;
import org.bouncycastle.cert.X509v3CertificateBuilder;
import org.bouncycastle.cert.jcajce.JcaX509CertificateConverter;
import org.bouncycastle.cert.jcajce.JcaX509CertificateHolder;
import org.bouncycastle.cert.jcajce.JcaX509ExtensionUtils;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.operator.OperatorCreationException;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;
import org.jspecify.annotations.Nullable;

/**
 * Issues certificates. All keys are ECDSA P-256, which makes handshakes fast.
 *
 * @param key the signing key, with the certificate that other parties must trust
 */
public record CertificateAuthority(CertifiedKey key) {

  /** Certificates are backdated by this much, because other machines' clocks may be behind. */
  private static final Duration CLOCK_TOLERANCE = Duration.ofMinutes(10);

  private static final int SERIAL_NUMBER_BITS = 127;

  /** What a certificate can be used for. */
  public enum Use {
    /** Authenticates a server to its clients. */
    SERVER(false, KeyPurposeId.id_kp_serverAuth),
    /** Authenticates a client. */
    CLIENT(false, KeyPurposeId.id_kp_clientAuth),
    /** Authenticates a member to its peers, as both server and client. */
    PEER(false, KeyPurposeId.id_kp_serverAuth, KeyPurposeId.id_kp_clientAuth),
    /** Signs other certificates. */
    AUTHORITY(true),
    /** Authenticates a server to clients that trust this exact certificate. */
    SELF_SIGNED(true, KeyPurposeId.id_kp_serverAuth, KeyPurposeId.id_kp_clientAuth);

    private final boolean isCa;
    private final KeyPurposeId[] purposes;

    Use(boolean isCa, KeyPurposeId... purposes) {
      this.isCa = isCa;
      this.purposes = purposes;
    }
  }

  /**
   * Creates a new CA.
   *
   * @param now the start of the validity period
   */
  public static CertificateAuthority create(String name, Instant now, Duration validity) {
    return new CertificateAuthority(generate(null, name, List.of(), Use.AUTHORITY, now, validity));
  }

  /** Creates a key with a self-signed certificate. */
  static CertifiedKey selfSigned(String name, List<String> hosts, Instant now, Duration validity) {
    return generate(null, name, hosts, Use.SELF_SIGNED, now, validity);
  }

  /**
   * Creates a key with a certificate signed by this CA.
   *
   * @param name the common name, which for a client is its user name
   * @param hosts a server's host names and IP addresses
   * @param now the start of the validity period
   */
  public CertifiedKey issue(
      String name, List<String> hosts, Use use, Instant now, Duration validity) {
    return generate(key, name, hosts, use, now, validity);
  }

  /** Returns whether this CA signed the certificate. */
  public boolean hasSigned(X509Certificate certificate) {
    try {
      certificate.verify(key.certificate().getPublicKey());
      return true;
    } catch (GeneralSecurityException e) {
      return false;
    }
  }

  /**
   * Reissues a certificate with the same key, names and usages.
   *
   * @param certificate a certificate signed by this CA, or the CA's own
   * @param now the start of the new validity period
   */
  public X509Certificate renew(X509Certificate certificate, Instant now, Duration validity) {
    try {
      X509CertificateHolder old = new JcaX509CertificateHolder(certificate);
      X509v3CertificateBuilder renewed =
          newBuilder(old.getIssuer(), old.getSubject(), certificate.getPublicKey(), now, validity);
      if (old.hasExtensions()) {
        for (ASN1ObjectIdentifier id : old.getExtensions().getExtensionOIDs()) {
          renewed.addExtension(old.getExtension(id));
        }
      }
      return sign(renewed, key.key());
    } catch (GeneralSecurityException | OperatorCreationException | IOException e) {
      throw new IllegalStateException("cannot renew " + certificate.getSubjectX500Principal(), e);
    }
  }

  private static X509v3CertificateBuilder newBuilder(
      X500Name issuer, X500Name subject, PublicKey key, Instant now, Duration validity) {
    return new JcaX509v3CertificateBuilder(
        issuer,
        new BigInteger(SERIAL_NUMBER_BITS, new SecureRandom()).add(BigInteger.ONE),
        Date.from(now.minus(CLOCK_TOLERANCE)),
        Date.from(now.plus(validity)),
        subject,
        key);
  }

  private static X509Certificate sign(X509v3CertificateBuilder certificate, PrivateKey key)
      throws GeneralSecurityException, OperatorCreationException {
    return new JcaX509CertificateConverter()
        .getCertificate(
            certificate.build(new JcaContentSignerBuilder("SHA256withECDSA").build(key)));
  }

  private static CertifiedKey generate(
      @Nullable CertifiedKey issuer,
      String name,
      List<String> hosts,
      Use use,
      Instant now,
      Duration validity) {
    try {
      KeyPairGenerator generator = KeyPairGenerator.getInstance("EC");
      generator.initialize(new ECGenParameterSpec("secp256r1"), new SecureRandom());
      KeyPair pair = generator.generateKeyPair();
      X500Name subject = new X500NameBuilder(BCStyle.INSTANCE).addRDN(BCStyle.CN, name).build();
      X500Name issuerName = issuer == null ? subject : subjectOf(issuer.certificate());
      X509v3CertificateBuilder certificate =
          newBuilder(issuerName, subject, pair.getPublic(), now, validity);
      addExtensions(certificate, pair, issuer, hosts, use);
      X509Certificate signed = sign(certificate, issuer == null ? pair.getPrivate() : issuer.key());
      return new CertifiedKey(pair.getPrivate(), List.of(signed));
    } catch (GeneralSecurityException | OperatorCreationException | IOException e) {
      throw new IllegalStateException("cannot create a certificate for " + name, e);
    }
  }

  private static void addExtensions(
      X509v3CertificateBuilder certificate,
      KeyPair pair,
      @Nullable CertifiedKey issuer,
      List<String> hosts,
      Use use)
      throws GeneralSecurityException, IOException {
    JcaX509ExtensionUtils ids = new JcaX509ExtensionUtils();
    certificate
        .addExtension(Extension.basicConstraints, true, new BasicConstraints(use.isCa))
        .addExtension(
            Extension.subjectKeyIdentifier, false, ids.createSubjectKeyIdentifier(pair.getPublic()))
        .addExtension(
            Extension.authorityKeyIdentifier,
            false,
            ids.createAuthorityKeyIdentifier(
                issuer == null ? pair.getPublic() : issuer.certificate().getPublicKey()));
    int usage = use.isCa ? KeyUsage.keyCertSign | KeyUsage.cRLSign : 0;
    if (use.purposes.length > 0) {
      usage |= KeyUsage.digitalSignature;
      certificate.addExtension(
          Extension.extendedKeyUsage, false, new ExtendedKeyUsage(use.purposes));
    }
    certificate.addExtension(Extension.keyUsage, true, new KeyUsage(usage));
    if (!hosts.isEmpty()) {
      GeneralName[] names =
          hosts.stream().map(CertificateAuthority::toGeneralName).toArray(GeneralName[]::new);
      certificate.addExtension(Extension.subjectAlternativeName, false, new GeneralNames(names));
    }
  }

  private static GeneralName toGeneralName(String host) {
    boolean isIpAddress = NetUtil.isValidIpV4Address(host) || NetUtil.isValidIpV6Address(host);
    return new GeneralName(isIpAddress ? GeneralName.iPAddress : GeneralName.dNSName, host);
  }

  /**
   * Returns the subject in its exact encoding, because the issuer field of an issued certificate
   * must match it byte for byte.
   */
  private static X500Name subjectOf(X509Certificate certificate) {
    return X500Name.getInstance(certificate.getSubjectX500Principal().getEncoded());
  }
}
