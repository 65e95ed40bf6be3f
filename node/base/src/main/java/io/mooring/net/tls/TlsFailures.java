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

/** Classifies and describes the exceptions of failed TLS connections. */
public final class TlsFailures {

  /** Ends of Java's messages about an alert by which the other side refuses the certificate. */
  private static final Set<String> CERTIFICATE_ALERTS =
      Set.of(
          "alert: bad_certificate",
          "alert: certificate_expired",
          "alert: certificate_revoked",
          "alert: certificate_unknown",
          "alert: unknown_ca");

  private TlsFailures() {}

  /**
   * Returns why a handshake has failed, for the log of an operator. When the other side refuses the
   * certificate, the text begins as in the log of etcd, where operators search for it.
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
        text = cause.getMessage(); // Vert.x wraps the exception that says more
      }
    }
    text = BoringSsl.translate(text);
    return CERTIFICATE_ALERTS.stream().anyMatch(text::endsWith)
        ? "remote error: tls: bad certificate; the remote side rejected this member's certificate"
        : text;
  }

  /**
   * Returns whether a connection has failed for a fault of TLS, such as a certificate. One that
   * only ends or stalls during its handshake has not: the other side may be restarting.
   */
  public static boolean isFault(Throwable failure) {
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
