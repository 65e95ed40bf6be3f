package io.mooring.net.tls;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.math.BigInteger;
import java.security.GeneralSecurityException;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Set;
import java.util.function.BiPredicate;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.bouncycastle.asn1.ASN1ObjectIdentifier;
import org.bouncycastle.asn1.misc.MiscObjectIdentifiers;
import org.bouncycastle.asn1.x509.Extension;
import org.jspecify.annotations.Nullable;

/**
 * All that Mooring accepts, as Go does, and the JDK refuses. An entry explains a refusal only if
 * the JDK gives its reason, and the chain has its trait. So it cannot hide another fault.
 */
enum JdkDifference {
  LEAF_USAGE(
      "a leaf's key usage and Netscape certificate type",
      "KeyUsage does not allow|incorrect KeyUsage|Netscape cert type",
      chain ->
          lacksDigitalSignature(chain.get(0))
              || has(chain.get(0), MiscObjectIdentifiers.netscapeCertType)),

  EMPTY_USAGE(
      "an empty key usage or extended key usage",
      "KeyUsage|key usage",
      any(JdkDifference::hasEmptyUsage)),

  EMPTY_NAME(
      "an empty subject or issuer",
      "Empty issuer DN|subject field is empty",
      any(JdkDifference::hasEmptyName)),

  KEY_IDENTIFIER(
      "an authority key identifier that does not match the issuer",
      "does not chain with any of the trust anchors",
      anyPair(JdkDifference::keyIdentifiersDiffer)),

  CRITICAL_DISTRIBUTION_POINTS(
      "critical CRL distribution points",
      "unrecognized critical extension",
      any(it -> isCritical(it, Extension.cRLDistributionPoints))),

  MAPPED_ANY_POLICY(
      "a mapping of `anyPolicy` that has no effect",
      "DomainPolicy of ANY_POLICY",
      any(it -> has(it, Extension.policyMappings))),

  CONSTRAINED_SUBJECT(
      "a subject outside the name constraints",
      "name constraints check failed",
      anyPair(JdkDifference::constrainsSubject)),

  SUBDOMAIN(
      "a subdomain of a permitted host in a URI or email address",
      "name constraints check failed",
      anyPair(JdkDifference::constrainsSubdomain)),

  BASE_DISTANCE(
      "a minimum or maximum distance in a name constraint",
      "BaseDistance",
      any(JdkDifference::hasBaseDistance)),

  IRREGULAR_CONSTRAINT(
      "irregular name constraints, and irregular names under them",
      // The JDK also throws runtime exceptions for these.
      "name constraint|RFC822Name|IndexOutOfBounds|NullPointer",
      anyPair(JdkDifference::hasIrregularNames)),

  SKIPPED_PART(
      "a malformed part of an extension that Go skips",
      "CertificateParsingException|IOException|name constraints|policy tree|not a CA",
      any(JdkDifference::hasUnreadableExtension));

  /** The words of its row in docs/internals/testing.md. */
  final String title;

  private final Pattern reason;
  private final Predicate<List<X509Certificate>> trait;

  JdkDifference(String title, String reason, Predicate<List<X509Certificate>> trait) {
    this.title = title;
    this.reason = Pattern.compile(reason);
    this.trait = trait;
  }

  /**
   * Returns the entry that explains a refusal of the JDK; null if there is none.
   *
   * @param chain the presented certificates, and then the trusted ones
   */
  static @Nullable JdkDifference explaining(String refusal, List<X509Certificate> chain) {
    return Stream.of(values())
        .filter(entry -> entry.reason.matcher(refusal).find() && entry.trait.test(chain))
        .findFirst()
        .orElse(null);
  }

  private static Predicate<List<X509Certificate>> any(Predicate<X509Certificate> trait) {
    return chain -> chain.stream().anyMatch(trait);
  }

  /** Tests each certificate with each CA above it. */
  private static Predicate<List<X509Certificate>> anyPair(
      BiPredicate<X509Certificate, X509Certificate> trait) {
    return chain ->
        IntStream.range(1, chain.size())
            .anyMatch(ca -> chain.stream().limit(ca).anyMatch(it -> trait.test(it, chain.get(ca))));
  }

  private static boolean lacksDigitalSignature(X509Certificate certificate) {
    boolean[] bits = certificate.getKeyUsage();
    return bits != null && !bits[0];
  }

  private static boolean hasEmptyUsage(X509Certificate certificate) {
    boolean[] bits = certificate.getKeyUsage();
    Der purposes = extension(certificate, Extension.extendedKeyUsage);
    return (bits != null && IntStream.range(0, 9).noneMatch(bit -> bits[bit]))
        || (purposes != null && !purposes.hasNext());
  }

  private static boolean hasEmptyName(X509Certificate certificate) {
    return certificate.getSubjectX500Principal().getName().isEmpty()
        || certificate.getIssuerX500Principal().getName().isEmpty();
  }

  private static boolean keyIdentifiersDiffer(X509Certificate certificate, X509Certificate ca) {
    Der wanted = extension(certificate, Extension.authorityKeyIdentifier);
    byte[] given = ca.getExtensionValue(Extension.subjectKeyIdentifier.getId());
    if (wanted == null
        || given == null
        || !certificate.getIssuerX500Principal().equals(ca.getSubjectX500Principal())) {
      return false;
    }
    Der id = wanted.nextOptional(Der.PRIMITIVE);
    return id == null
        || wanted.hasNext() // with a name or a serial number
        || !Arrays.equals(
            DerMutator.encode(Der.OCTETS, id.content()), new Der(given).next().content());
  }

  /** The JDK takes a common name for a DNS name, unless the certificate has one. */
  private static boolean constrainsSubject(X509Certificate certificate, X509Certificate ca) {
    NameConstraints constraints = parse(ca).constraints;
    String commonName = Objects.toString(SubjectNames.commonName(certificate), "");
    return constraints != null
        && (constraints.hasUnsupportedTypes()
            || (parse(certificate).names.domains.isEmpty() && commonName.matches("[\\w.-]+")));
  }

  private static boolean constrainsSubdomain(X509Certificate certificate, X509Certificate ca) {
    AlternativeNames names = parse(certificate).names;
    AlternativeNames bases = bases(ca, Der.CONSTRUCTED);
    return hasSubdomain(names.mailboxes, bases.mailboxes) || hasSubdomain(names.uris, bases.uris);
  }

  private static boolean hasSubdomain(List<String> names, List<String> bases) {
    return anyOf(names, bases, (name, base) -> name.toLowerCase(Locale.ROOT).contains("." + base));
  }

  private static boolean hasBaseDistance(X509Certificate ca) {
    return Stream.concat(
            subtrees(ca, Der.CONSTRUCTED).stream(), subtrees(ca, Der.CONSTRUCTED + 1).stream())
        .anyMatch(subtree -> {
          subtree.next(); // the base
          return subtree.hasNext();
        });
  }

  private static boolean hasIrregularNames(X509Certificate certificate, X509Certificate ca) {
    AlternativeNames names = parse(certificate).names;
    return Stream.of(bases(ca, Der.CONSTRUCTED), bases(ca, Der.CONSTRUCTED + 1))
        .anyMatch(bases ->
            anyOf(names.domains, bases.domains, JdkDifference::areIrregularDomains)
                || anyOf(names.mailboxes, bases.mailboxes, JdkDifference::areIrregularMailboxes)
                || anyOf(names.uris, bases.uris, JdkDifference::areIrregularUris)
                || anyOf(names.addresses, bases.addresses, JdkDifference::areIrregularAddresses));
  }

  private static boolean areIrregularDomains(String name, String base) {
    return name.isEmpty() || base.isEmpty();
  }

  private static boolean areIrregularMailboxes(String name, String base) {
    boolean spelledOtherwise = !name.equals(base) && name.equalsIgnoreCase(base);
    return base.isEmpty() || spelledOtherwise || (name + base).matches(".*[\"\\\\].*");
  }

  private static boolean areIrregularUris(String name, String base) {
    return !name.matches("\\w+://\\w.*") || !base.matches("[\\w.-]+");
  }

  /** The network is of the other family, or its base has host bits. */
  private static boolean areIrregularAddresses(byte[] address, byte[] network) {
    int length = network.length / 2;
    BigInteger base = new BigInteger(1, network, 0, length);
    BigInteger mask = new BigInteger(1, network, length, length);
    return address.length != length || base.andNot(mask).signum() != 0;
  }

  private static <T> boolean anyOf(List<T> names, List<T> bases, BiPredicate<T, T> test) {
    return names.stream().anyMatch(name -> bases.stream().anyMatch(base -> test.test(name, base)));
  }

  /** The JDK hides such an extension, or refuses the certificate if it is critical. */
  private static boolean hasUnreadableExtension(X509Certificate certificate) {
    try {
      byte[] der = certificate.getEncoded();
      X509Certificate ofJdk = parseWithJdk(der);
      return ofJdk == null
          ? parseWithJdk(withoutExtensions(der)) != null
          : ofJdk.toString().contains("Unparseable certificate extensions");
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException(e);
    }
  }

  private static @Nullable X509Certificate parseWithJdk(byte[] der)
      throws GeneralSecurityException {
    CertificateFactory jdk = CertificateFactory.getInstance("X.509", "SUN");
    try {
      return (X509Certificate) jdk.generateCertificate(new ByteArrayInputStream(der));
    } catch (CertificateException malformed) {
      return null;
    }
  }

  private static byte[] withoutExtensions(byte[] certificate) {
    Der outer = new Der(certificate).next();
    byte[] signed = DerMutator.encode(Der.SEQUENCE, withoutTag(outer.next(), Der.CONSTRUCTED + 3));
    byte[] signature = withoutTag(outer, Der.CONSTRUCTED + 3);
    return DerMutator.encode(
        Der.SEQUENCE, org.bouncycastle.util.Arrays.concatenate(signed, signature));
  }

  /** Encodes the remaining elements of a list, except those with a tag. */
  private static byte[] withoutTag(Der list, int tag) {
    ByteArrayOutputStream kept = new ByteArrayOutputStream();
    while (list.hasNext()) {
      Der element = list.next();
      if (element.tag() != tag) {
        kept.writeBytes(DerMutator.encode(element.tag(), element.content()));
      }
    }
    return kept.toByteArray();
  }

  private static AlternativeNames bases(X509Certificate ca, int tag) {
    AlternativeNames bases = new AlternativeNames();
    subtrees(ca, tag).forEach(subtree -> bases.add(subtree.next()));
    return bases;
  }

  /** Returns the permitted or the excluded subtrees, by the tag of their list. */
  private static List<Der> subtrees(X509Certificate ca, int tag) {
    Der lists = extension(ca, Extension.nameConstraints);
    while (lists != null && lists.hasNext()) {
      Der list = lists.next();
      if (list.tag() == tag) {
        return list.readAll(Der.SEQUENCE);
      }
    }
    return List.of();
  }

  private static CertificateExtensions parse(X509Certificate certificate) {
    try {
      return ParsedCertificate.of(certificate).extensions;
    } catch (CertificateException e) {
      throw new IllegalStateException("a certificate that Mooring has accepted", e);
    }
  }

  private static boolean has(X509Certificate certificate, ASN1ObjectIdentifier id) {
    return extension(certificate, id) != null;
  }

  private static boolean isCritical(X509Certificate certificate, ASN1ObjectIdentifier id) {
    Set<String> critical = certificate.getCriticalExtensionOIDs();
    return critical != null && critical.contains(id.getId());
  }

  /** Returns the first element in the value of an extension; null if it is absent. */
  private static @Nullable Der extension(X509Certificate certificate, ASN1ObjectIdentifier id) {
    byte[] value = certificate.getExtensionValue(id.getId());
    return value == null ? null : new Der(value).next(Der.OCTETS).next();
  }
}
