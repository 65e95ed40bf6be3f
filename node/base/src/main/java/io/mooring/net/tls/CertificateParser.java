package io.mooring.net.tls;

import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;

/**
 * The parser of certificates: that of the process, since handshakes use no other. The server puts a
 * more tolerant one there; a member inside another program takes what it finds.
 */
public final class CertificateParser {

  private static volatile Runnable preparation = () -> {};

  private CertificateParser() {}

  /**
   * Sets what runs before each file is parsed. Changing the security providers takes long enough
   * that a start without TLS should not do it.
   */
  public static void prepareWith(Runnable step) {
    preparation = step;
  }

  static CertificateFactory get() throws CertificateException {
    preparation.run();
    return CertificateFactory.getInstance("X.509");
  }
}
