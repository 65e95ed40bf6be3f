package io.mooring.net.tls;

import io.mooring.net.tls.TlsConfig.KeyFiles;
import io.netty.handler.ssl.util.InsecureTrustManagerFactory;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocketFactory;
import javax.net.ssl.TrustManager;
import org.jspecify.annotations.Nullable;

/**
 * TLS settings for a CLI command that calls a member. It accepts the same files as a member does.
 */
public final class ClientTls {

  /** No client certificate, and the JVM's default trust store. */
  public static final ClientTls DEFAULT = new ClientTls(null, null, true, Instant::now);

  /** The option that disables verification of the server's certificate when set to {@code true}. */
  public static final String SKIP_VERIFY = "insecure-skip-tls-verify";

  private final @Nullable CertifiedKey key;
  private final @Nullable TrustManager trust;
  private final boolean verifiesServer;
  private final Supplier<Instant> clock;

  private ClientTls(
      @Nullable CertifiedKey key,
      @Nullable TrustManager trust,
      boolean verifiesServer,
      Supplier<Instant> clock) {
    this.clock = clock;
    this.key = key;
    this.trust = trust;
    this.verifiesServer = verifiesServer;
  }

  /**
   * Reads the files named by etcdctl-style options. Blocks.
   *
   * @param options only {@code cacert}, {@code cert}, {@code key} and {@link #SKIP_VERIFY} are used
   * @param clock the clock for checking certificate validity
   * @throws TlsException if a file is unusable; the message names the option
   */
  public static ClientTls read(Map<String, String> options, Supplier<Instant> clock) {
    CertifiedKey key = key(file(options, "cert"), file(options, "key"));
    if ("true".equals(options.get(SKIP_VERIFY))) {
      return new ClientTls(
          key, InsecureTrustManagerFactory.INSTANCE.getTrustManagers()[0], false, clock);
    }
    PemFile caFile = file(options, "cacert");
    TrustManager trust =
        caFile == null
            ? null
            : new ReloadableTrustManager(
                TlsConfig.NONE.trust(),
                caFile.parseAuthorities(Map.of(caFile, caFile.read())),
                List.of(),
                clock);
    return new ClientTls(key, trust, true, clock);
  }

  private static @Nullable PemFile file(Map<String, String> options, String name) {
    String path = options.getOrDefault(name, "");
    return path.isEmpty() ? null : new PemFile(name, Path.of(path));
  }

  private static @Nullable CertifiedKey key(@Nullable PemFile certificate, @Nullable PemFile key) {
    if (certificate != null && key != null) {
      return CertifiedKey.parse(
          new KeyFiles(certificate, key), Map.of(certificate, certificate.read(), key, key.read()));
    }
    if (certificate != null) {
      throw certificate.reject("must be given together with key");
    }
    if (key != null) {
      throw key.reject("must be given together with cert");
    }
    return null;
  }

  /** Returns whether the server's certificate is verified. */
  public boolean verifiesServer() {
    return verifiesServer;
  }

  /** Returns the user identified by this client's certificate, or null if there is none. */
  public @Nullable String certificateUser() {
    return key == null ? null : SubjectNames.commonName(key.certificate());
  }

  /** Returns an SSL context for the client library. */
  public SSLContext context() {
    return context(key == null ? null : new ReloadableKeyManager(key));
  }

  /** Returns a socket factory for plain JDK connections. */
  public SSLSocketFactory socketFactory() {
    return context().getSocketFactory();
  }

  SSLContext context(@Nullable KeyManager keys) {
    try {
      SSLContext context = SSLContext.getInstance("TLS");
      context.init(
          keys == null ? null : new KeyManager[] {keys},
          trust == null ? null : new TrustManager[] {trust},
          null);
      return context;
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("cannot create a TLS context", e);
    }
  }

  /** Returns this client's key and certificate, or null if it has none. */
  @Nullable CertifiedKey key() {
    return key;
  }

  /**
   * Returns why this client's certificate is not currently valid, or null if it is valid or absent.
   */
  @Nullable String validityError() {
    return key == null ? null : CertifiedKey.validityError(key.certificate(), clock.get());
  }
}
