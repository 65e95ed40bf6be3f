package io.mooring.cli.process;

import io.mooring.net.tls.CertificateParser;
import java.security.Security;
import java.util.Locale;

/** Settings of the JDK about digits, host names and TLS. They exist only for the whole process. */
public final class JdkSettings {

  private static final String DISABLED_TLS_EXTENSIONS = "jdk.tls.server.disableExtensions";

  private JdkSettings() {}

  /** To be called first: the JDK reads them once, at its first lookup and its first use of TLS. */
  public static void apply() {
    // Log4j's times and picocli's completion script would have the digits of the locale.
    Locale.setDefault(Locale.Category.FORMAT, Locale.ROOT);

    // The JDK would keep an address for 30 s and a failure for 10 s, whatever DNS says.
    Security.setProperty("networkaddress.cache.ttl", "0");
    Security.setProperty("networkaddress.cache.negative.ttl", "0");

    // The JDK aborts a handshake whose server name has an underscore. A listener has one
    // certificate for all names, so it need not read the name.
    String disabled = System.getProperty(DISABLED_TLS_EXTENSIONS, "");
    System.setProperty(
        DISABLED_TLS_EXTENSIONS, disabled.isEmpty() ? "server_name" : disabled + ",server_name");
    CertificateParser.prepareWith(TolerantCertificateFactory::install);
  }
}
