package io.mooring.net.tls;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.charset.StandardCharsets;
import java.security.Principal;
import java.security.PrivateKey;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.X509ExtendedKeyManager;
import org.jspecify.annotations.Nullable;

/**
 * Determines whether TLS caused a CLI command's call to fail, by performing an extra handshake that
 * sends no request. The failed call rarely reveals the cause: a TLS port simply closes a plaintext
 * connection, and in TLS 1.3 the server rejects a client certificate only after the client has
 * completed its handshake.
 */
public final class TlsDiagnosis {

  private static final int TIMEOUT_MS = 5_000;

  /** The certificate counts as accepted if the server has not rejected it within this time. */
  private static final int REJECTION_TIMEOUT_MS = 2_000;

  private final String host;
  private final int port;
  private final ClientTls tls;
  private boolean certificateRequested;

  private TlsDiagnosis(String host, int port, ClientTls tls) {
    this.host = host;
    this.port = port;
    this.tls = tls;
  }

  /**
   * Returns the cause and the remedy, or null if TLS is not at fault. Blocks for at most a few
   * seconds.
   *
   * @param tls the settings that the call used, or null if it used plaintext
   */
  public static @Nullable String explain(String host, int port, @Nullable ClientTls tls) {
    TlsDiagnosis diagnosis = new TlsDiagnosis(host, port, tls == null ? ClientTls.DEFAULT : tls);
    try (Socket socket = diagnosis.connect()) {
      return tls == null ? diagnosis.explainPlaintext(socket) : diagnosis.explainTls(socket);
    } catch (IOException unreachable) {
      return null;
    }
  }

  private @Nullable String explainPlaintext(Socket socket) {
    try {
      handshake(socket).close();
    } catch (IOException e) {
      if (!certificateRequested && !isCertificateFailure(e) && !isAlert(e)) {
        return null;
      }
    }
    return "this port requires TLS; use https:// and --cacert";
  }

  private @Nullable String explainTls(Socket socket) {
    try (SSLSocket secure = handshake(socket)) {
      secure.setSoTimeout(REJECTION_TIMEOUT_MS);
      return certificateRequested && secure.getInputStream().read() < 0 ? explainRejection() : null;
    } catch (SocketTimeoutException accepted) {
      return null;
    } catch (IOException e) {
      if (isCertificateFailure(e)) {
        String reason = TlsFailures.reason(e);
        return reason.equals(ChainVerifier.UNKNOWN_CA)
            ? "the server's certificate is not signed by a trusted CA; specify its CA with --cacert"
            : "the server's certificate was rejected: " + reason;
      }
      if (certificateRequested) {
        return explainRejection();
      }
      if (isAlert(e)) {
        return "TLS handshake failed: " + TlsFailures.reason(e);
      }
      return speaksPlaintext() ? "this port does not use TLS; use http:// without --cacert" : null;
    }
  }

  private String explainRejection() {
    if (tls.key() == null) {
      return "the server requires a client certificate; specify --cert and --key";
    }
    String invalid = tls.validityError();
    return invalid == null
        ? "the server rejected the client certificate in --cert; see the server log for the reason"
        : "the client certificate in --cert " + invalid;
  }

  private Socket connect() throws IOException {
    Socket socket = new Socket();
    try {
      socket.connect(new InetSocketAddress(host, port), TIMEOUT_MS);
      socket.setSoTimeout(TIMEOUT_MS);
      return socket;
    } catch (IOException e) {
      socket.close();
      throw e;
    }
  }

  private SSLSocket handshake(Socket socket) throws IOException {
    SSLSocket secure =
        (SSLSocket)
            tls.context(new RecordingKeyManager())
                .getSocketFactory()
                .createSocket(socket, host, port, true);
    SSLParameters parameters = secure.getSSLParameters();
    parameters.setEndpointIdentificationAlgorithm("HTTPS");
    secure.setSSLParameters(parameters);
    secure.startHandshake();
    return secure;
  }

  private boolean speaksPlaintext() {
    String protocol = "HTTP/";
    try (Socket socket = connect()) {
      String request = "GET /version HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n";
      socket.getOutputStream().write(request.getBytes(StandardCharsets.US_ASCII));
      byte[] response = socket.getInputStream().readNBytes(protocol.length());
      return new String(response, StandardCharsets.US_ASCII).equals(protocol);
    } catch (IOException e) {
      return false;
    }
  }

  private static boolean isCertificateFailure(Throwable failure) {
    for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
      if (cause instanceof CertificateException) {
        return true;
      }
    }
    return false;
  }

  /** The JDK has no exception class for alerts, but this message is not localized. */
  private static boolean isAlert(IOException failure) {
    return String.valueOf(failure.getMessage()).contains("Received fatal alert");
  }

  /** Presents the command's certificate, if any, and records whether the server requested one. */
  private final class RecordingKeyManager extends X509ExtendedKeyManager {

    @Override
    public @Nullable String chooseClientAlias(
        String[] keyTypes, Principal @Nullable [] issuers, Socket socket) {
      certificateRequested = true;
      CertifiedKey key = tls.key();
      return key == null
          ? null
          : new ReloadableKeyManager(key).chooseClientAlias(keyTypes, issuers, socket);
    }

    @Override
    public X509Certificate @Nullable [] getCertificateChain(String alias) {
      CertifiedKey key = tls.key();
      return key == null ? null : key.chain().toArray(X509Certificate[]::new);
    }

    @Override
    public @Nullable PrivateKey getPrivateKey(String alias) {
      CertifiedKey key = tls.key();
      return key == null ? null : key.key();
    }

    // A client's handshake uses none of these.

    @Override
    public String @Nullable [] getClientAliases(String keyType, Principal @Nullable [] issuers) {
      return null;
    }

    @Override
    public String @Nullable [] getServerAliases(String keyType, Principal @Nullable [] issuers) {
      return null;
    }

    @Override
    public @Nullable String chooseServerAlias(
        String keyType, Principal @Nullable [] issuers, Socket socket) {
      return null;
    }
  }
}
