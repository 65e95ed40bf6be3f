package io.mooring.testkit;

import io.mooring.testkit.internal.bridge.ClientCredentials;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.cert.Certificate;
import java.security.cert.CertificateFactory;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.Base64;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;

/**
 * The files that a client needs to connect to a TLS cluster: the CA that signed the members'
 * certificate, and a client certificate with its key. The files are deleted along with the cluster.
 * Immutable.
 */
public final class ClientCertificates {

  /** The key store API requires a password, although this store never leaves the heap. */
  private static final String STORE_PASSWORD = "mooring";

  private final ClientCredentials credentials;

  ClientCertificates(ClientCredentials credentials) {
    this.credentials = credentials;
  }

  /** Returns the PEM file that contains the CA certificate. */
  public Path caFile() {
    return Path.of(credentials.caFile());
  }

  /** Returns the PEM file that contains the client certificate. */
  public Path certificateFile() {
    return Path.of(credentials.certificateFile());
  }

  /** Returns the PEM file that contains the client's private key, in unencrypted PKCS #8 format. */
  public Path keyFile() {
    return Path.of(credentials.keyFile());
  }

  /**
   * Returns a new context that trusts only this CA and presents the client certificate.
   *
   * @throws IllegalStateException if the cluster is closed
   */
  public SSLContext sslContext() {
    try {
      KeyStore store = KeyStore.getInstance("PKCS12");
      store.load(null, null);
      store.setCertificateEntry("ca", readCertificate(caFile()));
      TrustManagerFactory trust =
          TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
      trust.init(store);

      char[] password = STORE_PASSWORD.toCharArray();
      Certificate[] chain = {readCertificate(certificateFile())};
      store.setKeyEntry("client", readKey(keyFile()), password, chain);
      KeyManagerFactory keys =
          KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
      keys.init(store, password);

      SSLContext context = SSLContext.getInstance("TLS");
      context.init(keys.getKeyManagers(), trust.getTrustManagers(), null);
      return context;
    } catch (GeneralSecurityException | IOException e) {
      throw new IllegalStateException("cannot create a TLS context: " + e, e);
    }
  }

  private static Certificate readCertificate(Path file)
      throws GeneralSecurityException, IOException {
    try (InputStream pem = Files.newInputStream(file)) {
      return CertificateFactory.getInstance("X.509").generateCertificate(pem);
    }
  }

  private static PrivateKey readKey(Path file) throws GeneralSecurityException, IOException {
    String base64 = Files.readString(file).replaceAll("-----[A-Z ]+-----", "");
    return KeyFactory.getInstance("EC")
        .generatePrivate(new PKCS8EncodedKeySpec(Base64.getMimeDecoder().decode(base64)));
  }
}
