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
 * Trusts the JDK's CAs, and reads their file when it checks its first certificate. That happens on
 * a worker, whereas the JDK's default would read it on the event loop that opens a connection (J1).
 * A member that checks no certificate does not depend on that file.
 */
final class SystemTrustManager extends X509ExtendedTrustManager {

  /** Handshakes that come at once may each load it. */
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

  /** Only a listener with CAs of its own asks for certificates. */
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
