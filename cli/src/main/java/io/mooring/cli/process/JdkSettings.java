package io.mooring.cli.process;

import io.mooring.net.tls.CertificateParser;
import java.security.Security;
import java.util.Locale;

/** JDK settings for number formatting, DNS caching and TLS, which can only be set process-wide. */
public final class JdkSettings {

  private static final String DISABLED_TLS_EXTENSIONS = "jdk.tls.server.disableExtensions";

  private JdkSettings() {}

  /**
   * Applies the settings. Must be called early, because the JDK reads them only once, on the first
   * DNS lookup and the first use of TLS.
   */
  public static void apply() {
    // Otherwise Log4j's timestamps and picocli's completion script would use locale-specific
    // digits.
    Locale.setDefault(Locale.Category.FORMAT, Locale.ROOT);

    // By default, the JDK caches addresses for 30 s and failures for 10 s, ignoring DNS TTLs.
    Security.setProperty("networkaddress.cache.ttl", "0");
    Security.setProperty("networkaddress.cache.negative.ttl", "0");

    // The JDK aborts a handshake if the SNI name contains an underscore. A listener uses one
    // certificate for all names, so it can ignore SNI.
    String disabled = System.getProperty(DISABLED_TLS_EXTENSIONS, "");
    System.setProperty(
        DISABLED_TLS_EXTENSIONS, disabled.isEmpty() ? "server_name" : disabled + ",server_name");
    CertificateParser.setBeforeParseHook(TolerantCertificateFactory::install);
  }
}
