package io.mooring.net.tls;

import io.netty.util.NetUtil;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Locale;
import org.bouncycastle.asn1.ASN1OctetString;
import org.bouncycastle.asn1.ASN1String;
import org.bouncycastle.asn1.x500.AttributeTypeAndValue;
import org.bouncycastle.asn1.x500.RDN;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.asn1.x500.style.BCStyle;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.jspecify.annotations.Nullable;

/** Reads from a certificate whom it is for. */
public final class SubjectNames {

  private SubjectNames() {}

  /**
   * Returns the common name. A certificate with several could stand for any of them, so it counts
   * as one without a name.
   *
   * @return null if there is none, an empty one or several
   */
  static @Nullable String commonName(X509Certificate certificate) {
    String name = null;
    X500Name subject = X500Name.getInstance(certificate.getSubjectX500Principal().getEncoded());
    for (RDN part : subject.getRDNs()) {
      for (AttributeTypeAndValue value : part.getTypesAndValues()) {
        if (value.getType().equals(BCStyle.CN)) {
          if (name != null) {
            return null;
          }
          name = value.getValue() instanceof ASN1String text ? text.getString() : "";
        }
      }
    }
    return name == null || name.isEmpty() ? null : name;
  }

  /**
   * Returns whether a certificate is for a host. Only alternative names count. One that begins with
   * {@code *.} stands for every name with another first part.
   *
   * @param host a DNS name or an IP address
   */
  public static boolean isFor(X509Certificate certificate, String host) {
    byte[] literal = NetUtil.createByteArrayFromIpAddressString(host);
    InetAddress address = literal == null ? null : address(literal);
    for (GeneralName name : alternativeNames(certificate)) {
      boolean found =
          address == null
              ? name.getTagNo() == GeneralName.dNSName && matches(text(name), host)
              : name.getTagNo() == GeneralName.iPAddress && address.equals(address(name));
      if (found) {
        return true;
      }
    }
    return false;
  }

  /** Returns whether a certificate without any DNS name has a host as its common name. */
  static boolean isCommonNameFor(X509Certificate certificate, String host) {
    String name = commonName(certificate);
    return name != null
        && NetUtil.createByteArrayFromIpAddressString(host) == null
        && alternativeNames(certificate).stream()
            .noneMatch(n -> n.getTagNo() == GeneralName.dNSName)
        && matches(name, host);
  }

  /** Lists the hosts of a certificate for a message. */
  static String hosts(X509Certificate certificate) {
    List<String> hosts =
        alternativeNames(certificate).stream()
            .filter(
                n -> n.getTagNo() == GeneralName.dNSName || n.getTagNo() == GeneralName.iPAddress)
            .map(SubjectNames::text)
            .toList();
    return hosts.isEmpty() ? "no host" : String.join(", ", hosts);
  }

  /**
   * Returns the alternative names. The JDK's method returns none if it dislikes one of them, such
   * as a URI without a scheme.
   */
  static List<GeneralName> alternativeNames(X509Certificate certificate) {
    byte[] extension = certificate.getExtensionValue(Extension.subjectAlternativeName.getId());
    if (extension == null) {
      return List.of();
    }
    try {
      byte[] names = ASN1OctetString.getInstance(extension).getOctets();
      return List.of(GeneralNames.getInstance(names).getNames());
    } catch (IllegalArgumentException | IllegalStateException malformed) {
      return List.of();
    }
  }

  /** Returns a name as people write it. */
  static String text(GeneralName name) {
    InetAddress address = name.getTagNo() == GeneralName.iPAddress ? address(name) : null;
    return address == null ? name.getName().toString() : NetUtil.toAddressString(address);
  }

  /** Returns whether a DNS name of a certificate stands for a host. */
  static boolean matches(String pattern, String host) {
    String wanted = pattern.toLowerCase(Locale.ROOT);
    String absolute = host.toLowerCase(Locale.ROOT);
    String name = absolute.endsWith(".") ? absolute.substring(0, absolute.length() - 1) : absolute;
    int dot = name.indexOf('.');
    return !name.isEmpty()
        && (wanted.equals(name)
            || (wanted.startsWith("*.")
                && dot > 0
                && wanted.substring(1).equals(name.substring(dot))));
  }

  private static @Nullable InetAddress address(GeneralName name) {
    return address(ASN1OctetString.getInstance(name.getName()).getOctets());
  }

  /** An IPv4 address is equal to its form in IPv6. Returns null for a wrong length. */
  private static @Nullable InetAddress address(byte[] octets) {
    try {
      return InetAddress.getByAddress(octets);
    } catch (UnknownHostException wrongLength) {
      return null;
    }
  }
}
