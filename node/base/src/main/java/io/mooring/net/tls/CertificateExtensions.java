package io.mooring.net.tls;

import static io.mooring.net.tls.Der.require;

import java.util.HashSet;
import java.util.Set;
import org.bouncycastle.asn1.ASN1ObjectIdentifier;
import org.bouncycastle.asn1.x509.GeneralName;
import org.jspecify.annotations.Nullable;

/**
 * A certificate's parsed extensions. Any extension that Go recognizes must be well-formed, even if
 * it does not affect verification. The fields do not change after {@link #read}.
 */
final class CertificateExtensions {

  private static final int KEY_CERT_SIGN = 0x04;
  private static final int DECIPHER_ONLY = 0x80;
  private static final int URI = Der.PRIMITIVE + GeneralName.uniformResourceIdentifier;

  /** The extended key usages. Empty means that any usage is allowed. */
  final Set<String> extendedKeyUsages = new HashSet<>();

  final Policies policies = new Policies();
  AlternativeNames names = new AlternativeNames();
  byte[] encodedNames = {};
  @Nullable NameConstraints constraints;
  boolean isCa;
  boolean maySignCertificates = true;
  long maxIntermediates = Long.MAX_VALUE;

  /** Describes a critical extension that is not enforced, or null if there is none. */
  @Nullable String unhandledCritical;

  /**
   * Parses the list of extensions.
   *
   * @throws IllegalArgumentException if any is malformed
   */
  void read(Der list) {
    Set<ASN1ObjectIdentifier> seen = new HashSet<>();
    for (Der extension : list.readAll(Der.SEQUENCE)) {
      ASN1ObjectIdentifier id = extension.nextOid();
      try {
        require(seen.add(id), "it occurs twice");
        read(id, extension.nextFlag(), extension.next(Der.OCTETS));
      } catch (IllegalArgumentException e) {
        throw new IllegalArgumentException("extension " + id + ": " + e.getMessage(), e);
      }
    }
  }

  private void read(ASN1ObjectIdentifier id, boolean critical, Der value) {
    String unchecked = null;
    switch (id.getId()) {
      case "2.5.29.14" -> { // subjectKeyIdentifier
        require(!critical, "it must not be critical");
        value.next(Der.OCTETS);
      }
      case "2.5.29.15" -> readKeyUsage(value.next(Der.BITS).asBits());
      case "2.5.29.17" -> {
        encodedNames = value.content();
        names = AlternativeNames.parse(value);
        unchecked = names.isEmpty() ? "subject alternative names of an unsupported type" : null;
      }
      case "2.5.29.19" -> readBasicConstraints(value.next(Der.SEQUENCE));
      case "2.5.29.30" -> {
        constraints = new NameConstraints(value);
        if (constraints.hasUnsupportedTypes()) {
          unchecked =
              "name constraints on types other than DNS names, IP addresses, URIs and email"
                  + " addresses";
        }
      }
      case "2.5.29.31" -> checkDistributionPoints(value.next(Der.SEQUENCE));
      case "2.5.29.32" -> policies.readPolicies(value);
      case "2.5.29.33" -> policies.readMappings(value);
      case "2.5.29.35" -> { // authorityKeyIdentifier
        require(!critical, "it must not be critical");
        value.next(Der.SEQUENCE).nextOptional(Der.PRIMITIVE);
      }
      case "2.5.29.36" -> policies.readConstraints(value);
      case "2.5.29.37" -> readPurposes(value.next(Der.SEQUENCE));
      case "2.5.29.54" -> policies.readInhibitAny(value);
      case "1.3.6.1.5.5.7.1.1" -> { // authorityInfoAccess
        require(!critical, "it must not be critical");
        for (Der access : value.next(Der.SEQUENCE).readAll(Der.SEQUENCE)) {
          access.nextOid();
          access.nextOptional(URI);
        }
      }
      default -> unchecked = id.getId();
    }
    if (critical && unchecked != null) {
      unhandledCritical = unchecked;
    }
  }

  /** A key usage with none of the nine known bits set imposes no restriction. */
  private void readKeyUsage(byte[] bits) {
    int first = bits.length > 0 ? bits[0] : 0;
    boolean restricts = first != 0 || (bits.length > 1 && (bits[1] & DECIPHER_ONLY) != 0);
    maySignCertificates = !restricts || (first & KEY_CERT_SIGN) != 0;
  }

  private void readBasicConstraints(Der fields) {
    isCa = fields.nextFlag();
    Der length = fields.nextOptional(Der.INTEGER);
    if (length != null) {
      maxIntermediates = length.asLong();
      require(maxIntermediates >= 0, "the path length is negative");
    }
  }

  private void readPurposes(Der list) {
    while (list.hasNext()) {
      extendedKeyUsages.add(list.nextOid().getId());
    }
  }

  private static void checkDistributionPoints(Der list) {
    for (Der point : list.readAll(Der.SEQUENCE)) {
      Der name = point.nextOptional(Der.CONSTRUCTED);
      if (name != null) {
        for (Der fullName = name.next(Der.CONSTRUCTED); fullName.hasNext(); ) {
          fullName.next();
        }
      }
    }
  }
}
