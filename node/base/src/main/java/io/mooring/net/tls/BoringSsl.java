package io.mooring.net.tls;

import io.mooring.api.os.OperatingSystem;
import io.mooring.net.tls.TlsConfig.Protocols;
import io.netty.handler.ssl.OpenSsl;
import java.io.FileNotFoundException;
import java.security.PublicKey;
import java.security.interfaces.ECPublicKey;
import java.security.interfaces.RSAPublicKey;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Handles the differences between Netty's BoringSSL and the JDK's TLS, whose handshakes are several
 * times more expensive.
 *
 * <p>BoringSSL signs a TLS 1.2 handshake with SHA-1 if the client offers nothing else. Netty has no
 * option to prevent this.
 */
final class BoringSsl {

  private static final int DIGITAL_SIGNATURE = 0;
  private static final int MAX_CAUSES = 100;

  private static final Pattern ERROR =
      Pattern.compile("OPENSSL_internal:((?:SSLV3|TLSV1)_ALERT_)?(\\w+)");

  private BoringSsl() {}

  /**
   * Returns why a listener must use the JDK provider, or null if it can use BoringSSL. May load the
   * native library.
   */
  static @Nullable String jdkFallbackReason(TlsConfig config, CertifiedKey key) {
    Protocols protocols = config.protocols();
    if (protocols.provider() == TlsProvider.JDK) {
      return TlsProvider.FLAG + " is jdk";
    }
    if (config.provider() == TlsProvider.JDK) {
      return "client certificates are required, and BoringSSL supports fewer certificate types";
    }
    if (!Protocols.CIPHER_SUITES.containsAll(protocols.cipherSuites())
        || Protocols.TLS12_SUITES.stream().noneMatch(protocols.cipherSuites()::contains)) {
      return "cipher-suites includes a weak suite, or no TLS 1.2 suite";
    }
    if (OperatingSystem.hasMusl()) {
      return "BoringSSL requires glibc"; // may crash under a shim such as gcompat
    }
    if (!OpenSsl.isAvailable()) {
      return "BoringSSL failed to load: " + rootCause(OpenSsl.unavailabilityCause());
    }
    boolean[] usage = key.certificate().getKeyUsage();
    if (usage != null && !usage[DIGITAL_SIGNATURE]) {
      return "the certificate is missing the digitalSignature key usage";
    }
    return signsQuickly(key.certificate().getPublicKey())
        ? null
        : "BoringSSL is used only with ECDSA P-256 keys, and RSA keys of up to 2048 bits";
  }

  /**
   * BoringSSL signs on the event loop, while the JDK uses the handshake pool. Larger keys take
   * milliseconds per signature, so a burst of new clients would stall the existing ones.
   */
  private static boolean signsQuickly(PublicKey key) {
    return (key instanceof ECPublicKey ec && ec.getParams().getOrder().bitLength() <= 256)
        || (key instanceof RSAPublicKey rsa && rsa.getModulus().bitLength() <= 2048);
  }

  /**
   * Describes the innermost cause of a failure. Netty tries several library names and attaches each
   * attempt as a suppressed exception; the one that found a library has the actual reason.
   */
  static String rootCause(Throwable failure) {
    List<Throwable> all = new ArrayList<>(List.of(failure));
    Throwable root = failure;
    for (int i = 0; i < all.size() && i < MAX_CAUSES; i++) {
      Throwable next = all.get(i);
      all.addAll(List.of(next.getSuppressed()));
      if (next.getCause() != null) {
        all.add(next.getCause());
      } else if (!isNotFound(next)) {
        root = next;
      }
    }
    return root.toString();
  }

  private static boolean isNotFound(Throwable failure) {
    return failure instanceof FileNotFoundException
        || String.valueOf(failure.getMessage()).contains("java.library.path");
  }

  /**
   * Translates a BoringSSL error message to the JDK's wording. Returns other messages unchanged.
   */
  static String translate(String message) {
    Matcher error = ERROR.matcher(message);
    if (!error.find()) {
      return message;
    }
    String reason = error.group(2).toLowerCase(Locale.ROOT);
    if (error.group(1) != null) {
      return "Received fatal alert: " + reason;
    }
    return switch (reason) {
      case "no_shared_cipher" -> "no cipher suites in common";
      case "peer_did_not_return_a_certificate" -> "Empty client certificate chain";
      default -> reason.replace('_', ' ');
    };
  }
}
