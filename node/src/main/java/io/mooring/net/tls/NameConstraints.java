package io.mooring.net.tls;

import java.io.IOException;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;
import org.bouncycastle.asn1.ASN1OctetString;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralSubtree;
import org.bouncycastle.asn1.x509.NameConstraintValidatorException;
import org.bouncycastle.asn1.x509.PKIXNameConstraintValidator;
import org.bouncycastle.cert.jcajce.JcaX509ExtensionUtils;
import org.jspecify.annotations.Nullable;

/** The names for which a CA may issue. As in Go, they apply to alternative names alone. */
final class NameConstraints {

  private static final List<Integer> KINDS =
      List.of(
          GeneralName.dNSName,
          GeneralName.iPAddress,
          GeneralName.rfc822Name,
          GeneralName.uniformResourceIdentifier);

  private final List<GeneralSubtree> permitted;
  private final List<GeneralSubtree> excluded;

  private NameConstraints(byte[] extension) throws IOException {
    org.bouncycastle.asn1.x509.NameConstraints parsed =
        org.bouncycastle.asn1.x509.NameConstraints.getInstance(
            JcaX509ExtensionUtils.parseExtensionValue(extension));
    permitted = list(parsed.getPermittedSubtrees());
    excluded = list(parsed.getExcludedSubtrees());
  }

  private static List<GeneralSubtree> list(GeneralSubtree @Nullable [] subtrees) {
    return subtrees == null ? List.of() : Arrays.asList(subtrees);
  }

  /**
   * Checks the certificates below a CA.
   *
   * @return false if the CA has critical constraints of other kinds, which are not checked here
   * @throws CertificateException if a certificate has a name for which the CA must not issue
   */
  static boolean check(X509Certificate ca, List<X509Certificate> below)
      throws CertificateException {
    String id = Extension.nameConstraints.getId();
    byte[] extension = ca.getExtensionValue(id);
    if (extension == null) {
      return true;
    }
    try {
      NameConstraints constraints = new NameConstraints(extension);
      for (X509Certificate certificate : below) {
        for (GeneralName name : SubjectNames.alternativeNames(certificate)) {
          if (KINDS.contains(name.getTagNo()) && !constraints.allow(name)) {
            throw ChainVerifier.refuse(ca, "must not issue for " + SubjectNames.text(name));
          }
        }
      }
      return !ca.getCriticalExtensionOIDs().contains(id)
          || Stream.concat(constraints.permitted.stream(), constraints.excluded.stream())
              .allMatch(subtree -> KINDS.contains(subtree.getBase().getTagNo()));
    } catch (IOException | IllegalArgumentException | IllegalStateException e) {
      throw ChainVerifier.refuse(ca, "has malformed name constraints");
    }
  }

  private boolean allow(GeneralName name) {
    List<GeneralSubtree> allowed = ofKind(permitted, name);
    return (allowed.isEmpty() || allowed.stream().anyMatch(tree -> contains(tree, name)))
        && ofKind(excluded, name).stream()
            .noneMatch(tree -> contains(tree, name) || isCoveredByWildcard(tree, name));
  }

  private static List<GeneralSubtree> ofKind(List<GeneralSubtree> trees, GeneralName name) {
    return trees.stream().filter(tree -> tree.getBase().getTagNo() == name.getTagNo()).toList();
  }

  private static boolean contains(GeneralSubtree tree, GeneralName name) {
    if (name.getTagNo() == GeneralName.dNSName) {
      String domain = lowerCase(tree.getBase());
      String host = lowerCase(name);
      return domain.isEmpty()
          || host.equals(domain)
          || host.endsWith(domain.startsWith(".") ? domain : "." + domain);
    }
    if (name.getTagNo() == GeneralName.iPAddress) {
      return isInNetwork(octets(name), octets(tree.getBase()));
    }
    PKIXNameConstraintValidator validator = new PKIXNameConstraintValidator();
    validator.intersectPermittedSubtree(tree);
    try {
      validator.checkPermitted(name);
      return true;
    } catch (NameConstraintValidatorException outside) {
      return false;
    }
  }

  /** A certificate for {@code *.example.com} would also serve an excluded {@code a.example.com}. */
  private static boolean isCoveredByWildcard(GeneralSubtree tree, GeneralName name) {
    return name.getTagNo() == GeneralName.dNSName
        && SubjectNames.matches(lowerCase(name), lowerCase(tree.getBase()));
  }

  /** The network is an address followed by its mask. */
  private static boolean isInNetwork(byte[] address, byte[] network) {
    boolean inside = network.length == 2 * address.length;
    for (int i = 0; inside && i < address.length; i++) {
      inside = ((address[i] ^ network[i]) & network[address.length + i]) == 0;
    }
    return inside;
  }

  private static String lowerCase(GeneralName name) {
    return SubjectNames.text(name).toLowerCase(Locale.ROOT);
  }

  private static byte[] octets(GeneralName name) {
    return ASN1OctetString.getInstance(name.getName()).getOctets();
  }
}
