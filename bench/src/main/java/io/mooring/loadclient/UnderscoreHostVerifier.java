package io.mooring.loadclient;

import io.netty.handler.ssl.SslHandler;
import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.util.Collection;
import java.util.List;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLPeerUnverifiedException;

/**
 * Verifies host names that contain an underscore, which the JDK will not match against a
 * certificate.
 */
final class UnderscoreHostVerifier {

  /** The dNSName type in {@link X509Certificate#getSubjectAlternativeNames}. */
  private static final Integer DNS_NAME = 2;

  private UnderscoreHostVerifier() {}

  /**
   * Disables the JDK's host name check for such a name, leaving it to {@link #matches}. The JDK
   * still verifies the chain.
   */
  static SslHandler prepare(SslHandler tls, String host) {
    if (hasUnderscore(host)) {
      SSLParameters parameters = tls.engine().getSSLParameters();
      parameters.setEndpointIdentificationAlgorithm("");
      tls.engine().setSSLParameters(parameters);
    }
    return tls;
  }

  /** Whether the certificate from a completed handshake is valid for the host. */
  static boolean matches(SslHandler tls, String host) {
    if (!hasUnderscore(host)) {
      return true; // already verified by the JDK
    }
    String wildcard = host.contains(".") ? "*" + host.substring(host.indexOf('.')) : host;
    try {
      X509Certificate leaf = (X509Certificate) tls.engine().getSession().getPeerCertificates()[0];
      Collection<List<?>> names = leaf.getSubjectAlternativeNames();
      return names != null
          && names.stream()
              .filter(name -> DNS_NAME.equals(name.get(0)))
              .map(name -> (String) name.get(1))
              .anyMatch(name -> name.equalsIgnoreCase(host) || name.equalsIgnoreCase(wildcard));
    } catch (SSLPeerUnverifiedException | CertificateParsingException e) {
      return false;
    }
  }

  private static boolean hasUnderscore(String host) {
    return host.contains("_");
  }
}
