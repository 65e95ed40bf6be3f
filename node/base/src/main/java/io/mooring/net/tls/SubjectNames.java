package io.mooring.net.tls;

import io.netty.util.NetUtil;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import org.bouncycastle.asn1.ASN1String;
import org.bouncycastle.asn1.x500.AttributeTypeAndValue;
import org.bouncycastle.asn1.x500.RDN;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.asn1.x500.style.BCStyle;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.util.Strings;
import org.jspecify.annotations.Nullable;

/** Reads from a certificate whom it is for. */
public final class SubjectNames {

  private static final Pattern HOST = Pattern.compile("\\w[\\w-]*+(?:\\.\\w[\\w-]*+)*+");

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
    AlternativeNames names = alternativeNames(certificate);
    return address == null
        ? names.domains.stream().anyMatch(pattern -> matches(pattern, host))
        : names.addresses.stream().map(SubjectNames::address).anyMatch(address::equals);
  }

  /** Lists the hosts of a certificate for a message. */
  static String hosts(X509Certificate certificate) {
    AlternativeNames names = alternativeNames(certificate);
    List<String> hosts = new ArrayList<>(names.domains);
    names.addresses.forEach(address -> hosts.add(NetUtil.bytesToIpAddress(address)));
    return hosts.isEmpty()
        ? "no host (only subject alternative names are checked, not the common name)"
        : String.join(", ", hosts);
  }

  /**
   * Returns the alternative names. The JDK's method returns none if it dislikes one of them, such
   * as a URI without a scheme.
   */
  private static AlternativeNames alternativeNames(X509Certificate certificate) {
    byte[] extension = certificate.getExtensionValue(Extension.subjectAlternativeName.getId());
    try {
      return extension == null
          ? new AlternativeNames()
          : AlternativeNames.parse(new Der(extension).next(Der.OCTETS));
    } catch (IllegalArgumentException malformed) {
      return new AlternativeNames();
    }
  }

  /**
   * Returns whether a DNS name of a certificate stands for a host. An irregular one must be equal.
   */
  private static boolean matches(String pattern, String host) {
    String wanted = Strings.toLowerCase(pattern);
    String given = Strings.toLowerCase(host);
    String name = given.endsWith(".") ? given.substring(0, given.length() - 1) : given;
    if (!HOST.matcher(name).matches()) {
      return !name.isEmpty() && wanted.equals(given);
    }
    int dot = name.indexOf('.');
    return wanted.equals(name)
        || wanted.equals(given)
        || (dot > 0 && wanted.equals("*" + name.substring(dot)));
  }

  /** An IPv4 address is equal to its form in IPv6. */
  private static InetAddress address(byte[] octets) {
    try {
      return InetAddress.getByAddress(octets);
    } catch (UnknownHostException e) {
      throw new AssertionError("an address has 4 or 16 bytes", e);
    }
  }
}
