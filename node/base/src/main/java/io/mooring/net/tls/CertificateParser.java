package io.mooring.net.tls;

import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;

/**
 * Provides the JVM's default certificate parser, since that is the one that handshakes use. The
 * standalone server installs a more lenient parser; an embedded member uses whichever is installed.
 */
public final class CertificateParser {

  private static volatile Runnable beforeParseHook = () -> {};

  private CertificateParser() {}

  /**
   * Sets a hook that runs before each file is parsed. Changing the security providers is slow, so
   * the hook defers that work, and a member that starts without TLS never does it.
   */
  public static void setBeforeParseHook(Runnable hook) {
    beforeParseHook = hook;
  }

  static CertificateFactory get() throws CertificateException {
    beforeParseHook.run();
    return CertificateFactory.getInstance("X.509");
  }
}
