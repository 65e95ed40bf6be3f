package io.mooring.net.tls;

import static io.mooring.net.tls.Der.require;

import java.io.IOException;
import java.math.BigInteger;
import java.security.AlgorithmParameters;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.security.PublicKey;
import java.security.Signature;
import java.security.cert.X509Certificate;
import java.security.spec.MGF1ParameterSpec;
import java.security.spec.PSSParameterSpec;
import java.util.List;
import java.util.Map;
import org.bouncycastle.asn1.ASN1ObjectIdentifier;
import org.bouncycastle.asn1.DERNull;
import org.bouncycastle.asn1.edec.EdECObjectIdentifiers;
import org.bouncycastle.asn1.nist.NISTObjectIdentifiers;
import org.bouncycastle.asn1.pkcs.PKCSObjectIdentifiers;
import org.bouncycastle.asn1.sec.SECObjectIdentifiers;
import org.bouncycastle.asn1.x509.AlgorithmIdentifier;
import org.bouncycastle.asn1.x509.DigestInfo;
import org.bouncycastle.asn1.x9.X9ObjectIdentifiers;
import org.bouncycastle.crypto.ec.CustomNamedCurves;
import org.jspecify.annotations.Nullable;

/** The key and signature algorithms that Go accepts in certificates. */
final class Algorithms {

  static final String ACCEPTED_KEY_TYPES =
      "RSA (1024 bits or more), P-256, P-384, P-521 or Ed25519";

  private static final int MIN_RSA_BITS = 1024;
  private static final int ED25519_KEY_BYTES = 32;
  private static final int UNCOMPRESSED_POINT = 4;
  private static final int NULL = 0x05;

  private static final List<ASN1ObjectIdentifier> CURVES =
      List.of(
          SECObjectIdentifiers.secp256r1,
          SECObjectIdentifiers.secp384r1,
          SECObjectIdentifiers.secp521r1);

  /** Maps each PKCS #1 v1.5 signature algorithm to its digest. */
  private static final Map<ASN1ObjectIdentifier, ASN1ObjectIdentifier> RSA_DIGESTS =
      Map.of(
          PKCSObjectIdentifiers.sha256WithRSAEncryption, NISTObjectIdentifiers.id_sha256,
          PKCSObjectIdentifiers.sha384WithRSAEncryption, NISTObjectIdentifiers.id_sha384,
          PKCSObjectIdentifiers.sha512WithRSAEncryption, NISTObjectIdentifiers.id_sha512);

  private static final List<ASN1ObjectIdentifier> ECDSA =
      List.of(
          X9ObjectIdentifiers.ecdsa_with_SHA256,
          X9ObjectIdentifiers.ecdsa_with_SHA384,
          X9ObjectIdentifiers.ecdsa_with_SHA512);

  /** Maps each RSASSA-PSS digest to the only salt length accepted for it. */
  private static final Map<String, Integer> SALT_BYTES =
      Map.of("SHA-256", 32, "SHA-384", 48, "SHA-512", 64);

  private Algorithms() {}

  /** A certificate's public key. */
  static final class Key {
    final byte[] encoded;

    /** Whether it is one of {@link #ACCEPTED_KEY_TYPES}. */
    final boolean isAccepted;

    /**
     * Parses a key.
     *
     * @throws IllegalArgumentException if it is malformed
     */
    Key(Der info) {
      encoded = info.content();
      Der algorithm = info.next(Der.SEQUENCE);
      ASN1ObjectIdentifier kind = algorithm.nextOid();
      byte[] key = info.next(Der.BITS).asBytes();
      if (kind.equals(PKCSObjectIdentifiers.rsaEncryption)) {
        require(
            algorithm.hasNext() && !algorithm.next(NULL).hasNext(),
            "its RSA key is missing the NULL parameter");
        isAccepted = isAcceptedRsa(new Der(key).next(Der.SEQUENCE));
      } else if (kind.equals(X9ObjectIdentifiers.id_ecPublicKey)) {
        isAccepted = isAcceptedPoint(algorithm.nextOid(), key);
      } else {
        isAccepted =
            kind.equals(EdECObjectIdentifiers.id_Ed25519)
                && !algorithm.hasNext()
                && key.length == ED25519_KEY_BYTES;
      }
    }
  }

  /** Returns whether a key is one of {@link #ACCEPTED_KEY_TYPES}. */
  static boolean isAccepted(PublicKey key) {
    try {
      return new Key(new Der(key.getEncoded()).next(Der.SEQUENCE)).isAccepted;
    } catch (IllegalArgumentException malformed) {
      return false;
    }
  }

  private static boolean isAcceptedRsa(Der key) {
    BigInteger modulus = key.next(Der.INTEGER).asInteger();
    long exponent = key.next(Der.INTEGER).asLong();
    return modulus.signum() > 0
        && modulus.testBit(0)
        && modulus.bitLength() >= MIN_RSA_BITS
        && exponent > 1
        && exponent <= Integer.MAX_VALUE
        && exponent % 2 == 1;
  }

  private static boolean isAcceptedPoint(ASN1ObjectIdentifier curve, byte[] point) {
    return CURVES.contains(curve)
        && point.length > 0
        && point[0] == UNCOMPRESSED_POINT
        && CustomNamedCurves.getByOIDLazy(curve).getCurve().decodePoint(point).isValid();
  }

  /**
   * Returns whether a certificate's signature algorithm is accepted. Does not verify the signature.
   */
  static boolean hasAcceptedSignature(ParsedCertificate certificate) {
    try {
      Der algorithm = new Der(certificate.signatureAlgorithm);
      ASN1ObjectIdentifier id = algorithm.nextOid();
      if (id.equals(PKCSObjectIdentifiers.id_RSASSA_PSS)) {
        return isAcceptedPss(certificate.x509.getSigAlgParams());
      }
      return id.equals(EdECObjectIdentifiers.id_Ed25519)
          ? !algorithm.hasNext()
          : RSA_DIGESTS.containsKey(id) || ECDSA.contains(id);
    } catch (GeneralSecurityException | IOException | IllegalArgumentException malformed) {
      return false;
    }
  }

  private static boolean isAcceptedPss(byte @Nullable [] parameters)
      throws GeneralSecurityException, IOException {
    if (parameters == null) {
      return false;
    }
    AlgorithmParameters encoded = AlgorithmParameters.getInstance("RSASSA-PSS");
    encoded.init(parameters);
    PSSParameterSpec pss = encoded.getParameterSpec(PSSParameterSpec.class);
    return SALT_BYTES.getOrDefault(pss.getDigestAlgorithm(), -1) == pss.getSaltLength()
        && pss.getMGFParameters() instanceof MGF1ParameterSpec mask
        && mask.getDigestAlgorithm().equals(pss.getDigestAlgorithm());
  }

  static boolean hasSigned(X509Certificate issuer, X509Certificate certificate) {
    try {
      certificate.verify(issuer.getPublicKey());
      ASN1ObjectIdentifier algorithm = new ASN1ObjectIdentifier(certificate.getSigAlgOID());
      ASN1ObjectIdentifier digest = RSA_DIGESTS.get(algorithm);
      if (digest != null) {
        return hasStrictDigestInfo(issuer, certificate, digest);
      }
      return !ECDSA.contains(algorithm)
          || isValidEcdsaEncoding(new Der(certificate.getSignature()));
    } catch (GeneralSecurityException | IOException | IllegalArgumentException e) {
      return false;
    }
  }

  /**
   * Verifies an RSA signature strictly. The JDK's own check also accepts a signature whose digest
   * algorithm omits the NULL parameter.
   */
  private static boolean hasStrictDigestInfo(
      X509Certificate issuer, X509Certificate certificate, ASN1ObjectIdentifier digest)
      throws GeneralSecurityException, IOException {
    byte[] hash = MessageDigest.getInstance(digest.getId()).digest(certificate.getTBSCertificate());
    Signature rsa = Signature.getInstance("NONEwithRSA");
    rsa.initVerify(issuer.getPublicKey());
    rsa.update(
        new DigestInfo(new AlgorithmIdentifier(digest, DERNull.INSTANCE), hash).getEncoded());
    return rsa.verify(certificate.getSignature());
  }

  /**
   * Checks that an ECDSA signature is a DER pair of positive integers. Providers differ in how
   * strictly they check this.
   */
  private static boolean isValidEcdsaEncoding(Der signature) {
    List<Der> numbers = signature.next(Der.SEQUENCE).readAll(Der.INTEGER);
    return !signature.hasNext()
        && numbers.size() == 2
        && numbers.stream().allMatch(number -> number.asInteger().signum() > 0);
  }
}
