package io.mooring.net.tls;

import java.net.Socket;
import java.security.Principal;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.util.Arrays;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.X509ExtendedKeyManager;
import org.jspecify.annotations.Nullable;

/**
 * Presents the latest certificate in each handshake. Thread-safe.
 *
 * <p>Java first chooses an alias, and then requests its key and certificate chain separately. If
 * the certificate is replaced in between, both calls must still return the old one. Each
 * certificate therefore has its own alias, and the previous one is retained.
 */
final class ReloadableKeyManager extends X509ExtendedKeyManager {

  private volatile Entry newest;

  /** A certificate and its alias. Only the current and previous entries are retained. */
  private record Entry(String alias, CertifiedKey key, @Nullable Entry previous) {}

  ReloadableKeyManager(CertifiedKey key) {
    newest = new Entry("0", key, null);
  }

  /** Replaces the certificate. Must be called from a single thread. */
  void set(CertifiedKey key) {
    Entry previous = newest;
    if (!key.equals(previous.key)) {
      String alias = Integer.toString(Integer.parseInt(previous.alias) + 1);
      newest = new Entry(alias, key, new Entry(previous.alias, previous.key, null));
    }
  }

  /** Returns the key and certificate used for new handshakes. */
  CertifiedKey current() {
    return newest.key;
  }

  private @Nullable CertifiedKey find(String alias) {
    for (Entry entry = newest; entry != null; entry = entry.previous) {
      if (entry.alias.equals(alias)) {
        return entry.key;
      }
    }
    return null;
  }

  private @Nullable String choose(String... keyTypes) {
    Entry entry = newest;
    return Arrays.asList(keyTypes).contains(entry.key.key().getAlgorithm()) ? entry.alias : null;
  }

  @Override
  public @Nullable String chooseEngineServerAlias(
      String keyType, Principal @Nullable [] issuers, SSLEngine engine) {
    return choose(keyType);
  }

  /**
   * Presents the certificate even if the server does not list its issuer, so that a failure is
   * reported as a rejected certificate rather than a missing one.
   */
  @Override
  public @Nullable String chooseEngineClientAlias(
      String[] keyTypes, Principal @Nullable [] issuers, SSLEngine engine) {
    return choose(keyTypes);
  }

  @Override
  public X509Certificate @Nullable [] getCertificateChain(String alias) {
    CertifiedKey key = find(alias);
    return key == null ? null : key.chain().toArray(new X509Certificate[0]);
  }

  @Override
  public @Nullable PrivateKey getPrivateKey(String alias) {
    CertifiedKey key = find(alias);
    return key == null ? null : key.key();
  }

  // The variants for blocking sockets.

  @Override
  public @Nullable String chooseServerAlias(
      String keyType, Principal @Nullable [] issuers, Socket socket) {
    return choose(keyType);
  }

  @Override
  public @Nullable String chooseClientAlias(
      String[] keyTypes, Principal @Nullable [] issuers, Socket socket) {
    return choose(keyTypes);
  }

  @Override
  public String @Nullable [] getServerAliases(String keyType, Principal @Nullable [] issuers) {
    return aliases(keyType);
  }

  @Override
  public String @Nullable [] getClientAliases(String keyType, Principal @Nullable [] issuers) {
    return aliases(keyType);
  }

  private String @Nullable [] aliases(String keyType) {
    String alias = choose(keyType);
    return alias == null ? null : new String[] {alias};
  }
}
