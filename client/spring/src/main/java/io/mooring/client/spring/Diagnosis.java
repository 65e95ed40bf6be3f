package io.mooring.client.spring;

import io.mooring.client.MooringException;
import java.util.Locale;
import java.util.Objects;
import java.util.stream.Stream;

/** Explains why a call to Mooring failed, and which starter property to change. */
final class Diagnosis {

  private static final String UNAVAILABLE_MESSAGE = "Mooring is unavailable";

  private Diagnosis() {}

  /**
   * Returns the cause and the remedy, without a trailing period.
   *
   * @param access the permission that the call needs, such as "read /config/shop/"
   */
  static String of(MooringException error, MooringProperties settings, String access) {
    return switch (error.reason()) {
      case PERMISSION_DENIED -> explainPermissionDenied(settings, access);
      case UNAUTHENTICATED -> explainAuthenticationFailure(settings);
      case UNAVAILABLE, OUTCOME_UNKNOWN -> explainConnectionFailure(error, settings);
      default -> messageOf(error);
    };
  }

  /**
   * Returns whether the error means that no member is responding, in which case the same settings
   * may work later.
   */
  static boolean isUnavailable(MooringException error, MooringProperties settings) {
    return of(error, settings, "").startsWith(UNAVAILABLE_MESSAGE);
  }

  private static String explainPermissionDenied(MooringProperties settings, String access) {
    String user =
        settings.username() == null
            ? "the user named in the client certificate"
            : "user " + settings.username();
    return "permission denied: %s needs permission to %s".formatted(user, access)
        + ". Check mooring.namespace, or grant it with `mooring auth service` or `mooring role"
        + " grant-permission`";
  }

  private static String explainAuthenticationFailure(MooringProperties settings) {
    if (settings.username() == null) {
      return "authentication is enabled in Mooring. Set mooring.username and mooring.password";
    }
    if (settings.password() != null && settings.password().startsWith("ENC(")) {
      return "mooring.password is encrypted with Jasypt, which is not initialized until after the"
          + " config import. Pass the password in an environment variable or as a {cipher}"
          + " value";
    }
    return "authentication failed for user %s: invalid username or password"
            .formatted(settings.username())
        + ". Check mooring.username and mooring.password";
  }

  /**
   * Diagnoses a connection failure from its message, because the exception's reason does not
   * distinguish between the causes.
   */
  private static String explainConnectionFailure(
      MooringException error, MooringProperties settings) {
    String message = messageOf(error);
    String detail = " (" + message + "). ";
    boolean closed = mentions(message, "connection was closed", "connection reset", "broken pipe");
    boolean tls = usesTls(settings);

    if (mentions(message, "port does not use TLS", "TLS failed: StacklessClosedChannel")) {
      return "the member did not respond to the TLS handshake, so it probably does not use TLS"
          + detail
          + "Use http:// in mooring.endpoints, and remove mooring.tls.*";
    }
    if (!tls && (closed || mentions(message, "may need TLS"))) {
      return "the member closed the plaintext connection, so it probably requires TLS"
          + detail
          + "Use https:// in mooring.endpoints, and set mooring.tls.ca-file";
    }
    if (mentions(message, "subject alternative", "no name matching")) {
      return "the member's certificate does not match the host name"
          + detail
          + "Use a host name from that certificate in mooring.endpoints";
    }
    if (mentions(message, "PKIX", "certification path", "trust anchor")) {
      return "the member's certificate is not trusted"
          + detail
          + "Set mooring.tls.ca-file to the CA that signed it, and check that it has not expired";
    }
    if (tls && (closed || mentions(message, "certificate_", "bad_certificate", "unknown_ca"))) {
      return settings.tls().certFile() == null
          ? "the member aborted the TLS handshake, so it probably requires a client certificate"
              + detail
              + "Set mooring.tls.cert-file and mooring.tls.key-file"
          : "the member aborted the TLS handshake, so it probably rejected the client certificate"
              + detail
              + "Check that mooring.tls.cert-file has not expired and is signed by a CA that the"
              + " member trusts";
    }
    if (mentions(message, "TLS failed")) {
      return "the TLS handshake failed" + detail + "Check mooring.tls.*";
    }
    return UNAVAILABLE_MESSAGE
        + detail
        + "Check mooring.endpoints, and that the members are running";
  }

  /** An endpoint without a scheme uses TLS if a PEM file is configured. */
  private static boolean usesTls(MooringProperties settings) {
    boolean hasFiles = settings.tls().caFile() != null || settings.tls().certFile() != null;
    return settings.endpoints().stream()
        .anyMatch(url -> url.startsWith("https://") || (hasFiles && !url.startsWith("http://")));
  }

  private static boolean mentions(String message, String... phrases) {
    String text = message.toLowerCase(Locale.ROOT);
    return Stream.of(phrases).anyMatch(phrase -> text.contains(phrase.toLowerCase(Locale.ROOT)));
  }

  private static String messageOf(MooringException error) {
    return Objects.requireNonNullElse(error.getMessage(), error.reason().name());
  }
}
