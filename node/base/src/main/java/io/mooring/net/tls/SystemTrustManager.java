package io.mooring.net.tls;

import java.net.Socket;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509ExtendedTrustManager;
import org.jspecify.annotations.Nullable;

/**
 * Trusts the JDK's default CAs, but does not load the trust store until the first certificate
 * check. That check runs on a worker thread, whereas the JDK's default would read the file on the
 * event loop that opens a connection (J1). A member that never checks a certificate does not depend
 * on the file.
 */
final class SystemTrustManager extends X509ExtendedTrustManager {

  /** Concurrent handshakes may each load it, which is harmless. */
  private volatile @Nullable X509ExtendedTrustManager loaded;

  private X509ExtendedTrustManager load() throws CertificateException {
    if (loaded == null) {
      try {
        TrustManagerFactory factory =
            TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
        factory.init((KeyStore) null);
        loaded = (X509ExtendedTrustManager) factory.getTrustManagers()[0];
      } catch (GeneralSecurityException e) {
        throw new CertificateException("cannot read the JDK's trust store: " + e.getMessage());
      }
    }
    return loaded;
  }

  /** Empty, because only a listener with its own CAs requests client certificates. */
  @Override
  public X509Certificate[] getAcceptedIssuers() {
    return new X509Certificate[0];
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String exchange, SSLEngine engine)
      throws CertificateException {
    load().checkServerTrusted(chain, exchange, engine);
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String exchange, Socket socket)
      throws CertificateException {
    load().checkServerTrusted(chain, exchange, socket);
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String exchange)
      throws CertificateException {
    load().checkServerTrusted(chain, exchange);
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String exchange, SSLEngine engine)
      throws CertificateException {
    load().checkClientTrusted(chain, exchange, engine);
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String exchange, Socket socket)
      throws CertificateException {
    load().checkClientTrusted(chain, exchange, socket);
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String exchange)
      throws CertificateException {
    load().checkClientTrusted(chain, exchange);
  }
}
