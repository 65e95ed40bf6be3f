package io.mooring.tls;

import io.netty.util.NetUtil;
import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import org.bouncycastle.asn1.ASN1String;
import org.bouncycastle.asn1.x500.AttributeTypeAndValue;
import org.bouncycastle.asn1.x500.RDN;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.asn1.x500.style.BCStyle;
import org.jspecify.annotations.Nullable;

/** Reads from a certificate whom it is for. */
public final class SubjectNames {

  /** Kinds of alternative names, as {@link X509Certificate#getSubjectAlternativeNames} has them. */
  private static final int DNS_NAME = 2;

  private static final int IP_ADDRESS = 7;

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
    byte[] address = NetUtil.createByteArrayFromIpAddressString(host);
    for (List<?> name : alternativeNames(certificate)) {
      int kind = (Integer) name.get(0);
      if (address != null && kind == IP_ADDRESS) {
        String other = (String) name.get(1);
        if (Arrays.equals(address, NetUtil.createByteArrayFromIpAddressString(other))) {
          return true;
        }
      } else if (address == null && kind == DNS_NAME && matches((String) name.get(1), host)) {
        return true;
      }
    }
    return false;
  }

  private static Collection<List<?>> alternativeNames(X509Certificate certificate) {
    try {
      Collection<List<?>> names = certificate.getSubjectAlternativeNames();
      return names == null ? List.of() : names;
    } catch (CertificateParsingException e) {
      return List.of();
    }
  }

  private static boolean matches(String pattern, String host) {
    String wanted = pattern.toLowerCase(Locale.ROOT);
    String name = host.toLowerCase(Locale.ROOT);
    int dot = name.indexOf('.');
    return wanted.equals(name)
        || (wanted.startsWith("*.") && dot > 0 && wanted.substring(1).equals(name.substring(dot)));
  }
}
