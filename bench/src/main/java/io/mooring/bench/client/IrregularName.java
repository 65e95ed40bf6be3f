package io.mooring.bench.client;

import io.netty.handler.ssl.SslHandler;
import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.util.Collection;
import java.util.List;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLPeerUnverifiedException;

/** Verifies a host name with an underscore, which the JDK refuses to compare with a certificate. */
final class IrregularName {

  /** The kind of an alternative name in {@link X509Certificate#getSubjectAlternativeNames}. */
  private static final Integer DNS_NAME = 2;

  private IrregularName() {}

  /** Leaves such a name to {@link #matches}. The JDK still verifies the chain. */
  static SslHandler prepare(SslHandler tls, String host) {
    if (isIrregular(host)) {
      SSLParameters parameters = tls.engine().getSSLParameters();
      parameters.setEndpointIdentificationAlgorithm("");
      tls.engine().setSSLParameters(parameters);
    }
    return tls;
  }

  /** Whether the certificate of a finished handshake is for the host. */
  static boolean matches(SslHandler tls, String host) {
    if (!isIrregular(host)) {
      return true; // the JDK has compared it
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

  private static boolean isIrregular(String host) {
    return host.contains("_");
  }
}
