package io.mooring.net.tls;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.bouncycastle.asn1.x509.Extension.authorityInfoAccess;
import static org.bouncycastle.asn1.x509.Extension.authorityKeyIdentifier;
import static org.bouncycastle.asn1.x509.Extension.basicConstraints;
import static org.bouncycastle.asn1.x509.Extension.cRLDistributionPoints;
import static org.bouncycastle.asn1.x509.Extension.certificatePolicies;
import static org.bouncycastle.asn1.x509.Extension.extendedKeyUsage;
import static org.bouncycastle.asn1.x509.Extension.inhibitAnyPolicy;
import static org.bouncycastle.asn1.x509.Extension.keyUsage;
import static org.bouncycastle.asn1.x509.Extension.nameConstraints;
import static org.bouncycastle.asn1.x509.Extension.policyConstraints;
import static org.bouncycastle.asn1.x509.Extension.policyMappings;
import static org.bouncycastle.asn1.x509.Extension.subjectKeyIdentifier;

import io.mooring.fuzz.Mutator;
import io.mooring.net.tls.CertificateDraft.Field;
import io.mooring.net.tls.Chains.Chain;
import java.io.IOException;
import java.math.BigInteger;
import java.security.KeyPair;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.bouncycastle.asn1.ASN1Integer;
import org.bouncycastle.asn1.ASN1ObjectIdentifier;
import org.bouncycastle.asn1.DERNull;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.asn1.x509.AccessDescription;
import org.bouncycastle.asn1.x509.AuthorityInformationAccess;
import org.bouncycastle.asn1.x509.AuthorityKeyIdentifier;
import org.bouncycastle.asn1.x509.BasicConstraints;
import org.bouncycastle.asn1.x509.CRLDistPoint;
import org.bouncycastle.asn1.x509.CertPolicyId;
import org.bouncycastle.asn1.x509.CertificatePolicies;
import org.bouncycastle.asn1.x509.DistributionPoint;
import org.bouncycastle.asn1.x509.DistributionPointName;
import org.bouncycastle.asn1.x509.ExtendedKeyUsage;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.asn1.x509.GeneralSubtree;
import org.bouncycastle.asn1.x509.KeyPurposeId;
import org.bouncycastle.asn1.x509.KeyUsage;
import org.bouncycastle.asn1.x509.PolicyConstraints;
import org.bouncycastle.asn1.x509.PolicyInformation;
import org.bouncycastle.asn1.x509.PolicyMappings;
import org.bouncycastle.asn1.x509.SubjectKeyIdentifier;

/**
 * Makes chains from a seed, which decides all but their keys and signatures. {@link Chains} tries
 * one rule at a time; these combine the rules, and have random damage.
 */
final class RandomChains {

  /** From 2020 to 2099, so that damage to a date has the same effect on every day. */
  private static final String VALIDITY = validity("200101000000Z", "20990101000000Z");

  /** RSA is the quickest. */
  private static final List<String> KEY_KINDS =
      List.of("RSA", "RSA", "RSA", "RSA", "EC", "Ed25519");

  private static final Map<String, KeyPair> KEYS = new ConcurrentHashMap<>();

  private static final List<GeneralName> NAMES =
      List.of(
          CertificateDraft.dns("localhost"),
          CertificateDraft.dns("x.a.test"),
          new GeneralName(GeneralName.iPAddress, "10.1.2.3"),
          new GeneralName(GeneralName.rfc822Name, "u@a.test"),
          uri("s://x.a.test/p"));

  /** Together, these permit the {@link #NAMES}. */
  private static final List<GeneralName> PERMITTED =
      List.of(
          CertificateDraft.dns("localhost"),
          CertificateDraft.dns("a.test"),
          new GeneralName(GeneralName.iPAddress, "10.0.0.0/8"),
          new GeneralName(GeneralName.rfc822Name, "a.test"),
          uri(".a.test"));

  /** These contain none of the {@link #NAMES}. */
  private static final List<GeneralName> EXCLUDED =
      List.of(
          CertificateDraft.dns("y.a.test"),
          new GeneralName(GeneralName.iPAddress, "10.1.3.0/24"),
          new GeneralName(GeneralName.rfc822Name, "v@a.test"),
          uri("y.a.test"));

  private static final List<GeneralName> BASES =
      Stream.concat(PERMITTED.stream(), EXCLUDED.stream()).toList();

  /** The last one is anyPolicy. */
  private static final List<ASN1ObjectIdentifier> POLICIES =
      Stream.of("1.2.3", "1.2.4", "2.5.29.32.0").map(ASN1ObjectIdentifier::new).toList();

  private static final List<KeyPurposeId> PURPOSES =
      List.of(
          KeyPurposeId.id_kp_clientAuth,
          KeyPurposeId.id_kp_serverAuth,
          KeyPurposeId.id_kp_codeSigning,
          KeyPurposeId.anyExtendedKeyUsage);

  private RandomChains() {}

  /** Returns a chain of well-formed certificates, with up to five random changes. */
  static Chain generated(Mutator mutator) {
    CertificateDraft leaf = plain(mutator, mutator.random().nextInt(4));
    for (int i = mutator.random().nextInt(6); i > 0; i--) {
      change(mutator.pick(leaf.chain()), mutator);
    }
    return new Chain(List.of(leaf.top()), leaf.presented());
  }

  /**
   * Returns a valid chain with all known extensions, of which one certificate is damaged before it
   * is signed. Otherwise the signature alone would refuse it.
   */
  static Chain mutated(Mutator mutator) throws IOException {
    CertificateDraft leaf = complete(mutator);
    CertificateDraft victim = mutator.pick(leaf.chain());
    if (mutator.random().nextInt(8) == 0) {
      // This also changes the issuer in the certificate below it.
      byte[] name = new X500Name("C=DE,O=tenant,CN=damaged+UID=a").getEncoded();
      victim.raw(Field.SUBJECT, HexFormat.of().formatHex(DerMutator.damage(name, mutator)));
    } else {
      victim.edited(signed -> DerMutator.damage(signed, mutator));
    }
    return new Chain(List.of(leaf.top()), leaf.presented());
  }

  /** Returns the leaf of a valid chain with one intermediate CA, and all known extensions. */
  static CertificateDraft complete(Mutator mutator) {
    CertificateDraft leaf = plain(mutator, 1);
    List<CertificateDraft> chain = leaf.chain();
    DistributionPointName list = new DistributionPointName(new GeneralNames(uri("s://a.test/crl")));
    for (int level = 0; level < chain.size(); level++) {
      byte issuer = (byte) Math.min(level + 1, chain.size() - 1);
      chain
          .get(level)
          .with(subjectKeyIdentifier, new SubjectKeyIdentifier(new byte[] {(byte) level}))
          .with(authorityKeyIdentifier, new AuthorityKeyIdentifier(new byte[] {issuer}))
          .with(extendedKeyUsage, purposes(PURPOSES.subList(0, 2)))
          .with(certificatePolicies, policies(POLICIES.subList(0, 2)))
          .with(
              cRLDistributionPoints,
              new CRLDistPoint(new DistributionPoint[] {new DistributionPoint(list, null, null)}))
          .with(
              authorityInfoAccess,
              new AuthorityInformationAccess(AccessDescription.id_ad_ocsp, uri("s://a.test")));
    }
    for (CertificateDraft ca : chain.subList(1, chain.size())) {
      ca.critical(basicConstraints, new BasicConstraints(1))
          .critical(keyUsage, new KeyUsage(KeyUsage.keyCertSign));
    }
    constrain(chain.get(1), PERMITTED, EXCLUDED)
        .critical(policyConstraints, new PolicyConstraints(BigInteger.ZERO, BigInteger.ONE))
        .critical(policyMappings, mapping(POLICIES.get(0), POLICIES.get(1)))
        .critical(inhibitAnyPolicy, new ASN1Integer(0));
    return leaf.critical(keyUsage, new KeyUsage(KeyUsage.digitalSignature));
  }

  private static CertificateDraft plain(Mutator mutator, int intermediates) {
    CertificateDraft issuer = CertificateDraft.root("ca");
    for (int i = 0; i < intermediates; i++) {
      issuer = issuer.intermediate();
    }
    CertificateDraft leaf = issuer.leaf().names(NAMES.toArray(GeneralName[]::new));
    for (CertificateDraft each : leaf.chain()) {
      String kind = mutator.pick(KEY_KINDS);
      each.raw(Field.VALIDITY, VALIDITY)
          .key(
              KEYS.computeIfAbsent(
                  kind + each.chain().size(), absent -> CertificateDraft.generate(kind)));
    }
    return leaf;
  }

  private static void change(CertificateDraft certificate, Mutator mutator) {
    Random random = mutator.random();
    BigInteger few = BigInteger.valueOf(random.nextInt(3));
    switch (random.nextInt(18)) {
      case 0 -> certificate.critical(basicConstraints, new BasicConstraints(few.intValue()));
      case 1 -> certificate.critical(basicConstraints, new BasicConstraints(random.nextBoolean()));
      case 2 -> certificate.without(basicConstraints);
      case 3 -> certificate.critical(keyUsage, new KeyUsage(1 + random.nextInt(255)));
      case 4 -> certificate.with(extendedKeyUsage, purposes(some(PURPOSES, mutator)));
      case 5 -> certificate.names(some(NAMES, mutator).toArray(GeneralName[]::new));
      case 6 -> constrain(certificate, some(BASES, mutator), List.of());
      case 7 -> constrain(certificate, List.of(), some(BASES, mutator));
      case 8, 9 -> certificate.with(certificatePolicies, policies(some(POLICIES, mutator)));
      case 10 -> certificate.critical(policyConstraints, new PolicyConstraints(few, null));
      case 11 ->
          certificate.critical(
              policyMappings, mapping(mutator.pick(POLICIES), mutator.pick(POLICIES)));
      case 12 -> certificate.critical(inhibitAnyPolicy, new ASN1Integer(few));
      case 13 -> certificate.critical(new ASN1ObjectIdentifier("1.2.3.4"), DERNull.INSTANCE);
      case 14 -> certificate.subject(mutator.pick(List.of("CN=ca", "CN=intermediate 1", "")));
      case 15 -> certificate.raw(Field.VALIDITY, validity("200101000000Z", "20210101000000Z"));
      case 16 -> certificate.raw(Field.VALIDITY, validity("490101000000Z", "20990101000000Z"));
      default -> certificate.forged();
    }
  }

  /** Returns one to three different values. */
  private static <T> List<T> some(List<T> values, Mutator mutator) {
    return Stream.generate(() -> mutator.pick(values))
        .limit(1 + mutator.random().nextInt(3))
        .distinct()
        .toList();
  }

  private static CertificateDraft constrain(
      CertificateDraft ca, List<GeneralName> permitted, List<GeneralName> excluded) {
    return ca.critical(
        nameConstraints,
        new org.bouncycastle.asn1.x509.NameConstraints(
            permitted.isEmpty() ? null : subtrees(permitted),
            excluded.isEmpty() ? null : subtrees(excluded)));
  }

  private static GeneralSubtree[] subtrees(List<GeneralName> bases) {
    return bases.stream().map(GeneralSubtree::new).toArray(GeneralSubtree[]::new);
  }

  private static ExtendedKeyUsage purposes(List<KeyPurposeId> ids) {
    return new ExtendedKeyUsage(ids.toArray(KeyPurposeId[]::new));
  }

  private static CertificatePolicies policies(List<ASN1ObjectIdentifier> ids) {
    return new CertificatePolicies(
        ids.stream().map(PolicyInformation::new).toArray(PolicyInformation[]::new));
  }

  private static PolicyMappings mapping(ASN1ObjectIdentifier from, ASN1ObjectIdentifier to) {
    return new PolicyMappings(CertPolicyId.getInstance(from), CertPolicyId.getInstance(to));
  }

  private static GeneralName uri(String uri) {
    return new GeneralName(GeneralName.uniformResourceIdentifier, uri);
  }

  /** Returns DER in hex digits, of a start as UTCTime and an end as GeneralizedTime. */
  private static String validity(String start, String end) {
    HexFormat hex = HexFormat.of();
    return "3020170d"
        + hex.formatHex(start.getBytes(US_ASCII))
        + "180f"
        + hex.formatHex(end.getBytes(US_ASCII));
  }
}
