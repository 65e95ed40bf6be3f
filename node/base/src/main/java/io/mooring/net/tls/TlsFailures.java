package io.mooring.net.tls;

import io.netty.handler.ssl.NotSslRecordException;
import io.netty.handler.ssl.SslClosedEngineException;
import io.netty.handler.ssl.SslHandshakeTimeoutException;
import java.io.IOException;
import java.security.GeneralSecurityException;
import java.security.cert.CertPathBuilderException;
import java.security.cert.CertificateException;
import java.util.Set;
import javax.net.ssl.SSLException;

/** Classifies and describes TLS connection failures. */
public final class TlsFailures {

  /**
   * Suffixes of the JDK's messages for alerts that mean that the remote side rejected our
   * certificate.
   */
  private static final Set<String> CERTIFICATE_ALERTS =
      Set.of(
          "alert: bad_certificate",
          "alert: certificate_expired",
          "alert: certificate_revoked",
          "alert: certificate_unknown",
          "alert: unknown_ca");

  private TlsFailures() {}

  /**
   * Returns why a handshake failed, for the server log. If the remote side rejected our
   * certificate, the text starts with etcd's wording, which operators search for.
   */
  public static String reason(Throwable failure) {
    String text = String.valueOf(failure.getMessage());
    for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
      if (cause instanceof NotSslRecordException) {
        return "the remote side is not using TLS";
      }
      if (cause instanceof CertPathBuilderException) {
        return ChainVerifier.UNKNOWN_CA;
      }
      if (cause instanceof CertificateException && cause.getCause() == null) {
        return String.valueOf(cause.getMessage());
      }
      if (cause instanceof SSLException && cause.getMessage() != null) {
        text = cause.getMessage(); // Vert.x wraps the more specific exception
      }
    }
    text = BoringSsl.translate(text);
    return CERTIFICATE_ALERTS.stream().anyMatch(text::endsWith)
        ? "remote error: tls: bad certificate; the remote side rejected this member's certificate"
        : text;
  }

  /**
   * Returns whether a connection failed because of a TLS problem, such as a bad certificate. A
   * connection that merely closes or stalls during the handshake does not count, because the remote
   * side may be restarting.
   */
  public static boolean isTlsError(Throwable failure) {
    for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
      if (cause instanceof GeneralSecurityException) {
        return true;
      }
      boolean ended =
          cause instanceof SSLException
              ? cause instanceof SslClosedEngineException
                  || String.valueOf(cause.getMessage()).contains("close_notify")
              : cause instanceof IOException;
      if (ended || cause instanceof SslHandshakeTimeoutException) {
        return false;
      }
    }
    return failure instanceof SSLException;
  }
}
