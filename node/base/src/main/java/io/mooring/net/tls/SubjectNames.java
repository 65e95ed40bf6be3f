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

/** Extracts and matches the names in a certificate. */
public final class SubjectNames {

  private static final Pattern HOST = Pattern.compile("\\w[\\w-]*+(?:\\.\\w[\\w-]*+)*+");

  private SubjectNames() {}

  /**
   * Returns the common name. A certificate with several is ambiguous, so it is treated as having
   * none.
   *
   * @return null if the common name is missing, empty or repeated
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
   * Returns whether a certificate is valid for a host. Only subject alternative names are checked.
   * A name that starts with {@code *.} matches any single first label.
   *
   * @param host a DNS name or an IP address
   */
  public static boolean matchesHost(X509Certificate certificate, String host) {
    byte[] literal = NetUtil.createByteArrayFromIpAddressString(host);
    InetAddress address = literal == null ? null : toInetAddress(literal);
    AlternativeNames names = alternativeNames(certificate);
    return address == null
        ? names.domains.stream().anyMatch(pattern -> matches(pattern, host))
        : names.addresses.stream().map(SubjectNames::toInetAddress).anyMatch(address::equals);
  }

  /** Lists a certificate's hosts, for use in a message. */
  static String describeHosts(X509Certificate certificate) {
    AlternativeNames names = alternativeNames(certificate);
    List<String> hosts = new ArrayList<>(names.domains);
    names.addresses.forEach(address -> hosts.add(NetUtil.bytesToIpAddress(address)));
    return hosts.isEmpty()
        ? "no host (only subject alternative names are checked, not the common name)"
        : String.join(", ", hosts);
  }

  /**
   * Parses the subject alternative names. The JDK's method returns none at all if it rejects any
   * one of them, such as a URI without a scheme.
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
   * Returns whether a certificate's DNS name matches a host. A host that is not a well-formed name
   * requires an exact match, without wildcards.
   */
  private static boolean matches(String pattern, String host) {
    String lowerPattern = Strings.toLowerCase(pattern);
    String lowerHost = Strings.toLowerCase(host);
    String name =
        lowerHost.endsWith(".") ? lowerHost.substring(0, lowerHost.length() - 1) : lowerHost;
    if (!HOST.matcher(name).matches()) {
      return !name.isEmpty() && lowerPattern.equals(lowerHost);
    }
    int dot = name.indexOf('.');
    return lowerPattern.equals(name)
        || lowerPattern.equals(lowerHost)
        || (dot > 0 && lowerPattern.equals("*" + name.substring(dot)));
  }

  /**
   * Converts to an {@link InetAddress}, so that an IPv4 address equals its IPv4-mapped IPv6 form.
   */
  private static InetAddress toInetAddress(byte[] octets) {
    try {
      return InetAddress.getByAddress(octets);
    } catch (UnknownHostException e) {
      throw new AssertionError("an address has 4 or 16 bytes", e);
    }
  }
}
