package io.mooring.net.tls;

import io.mooring.net.tls.CertificateAuthority.Use;
import io.mooring.net.tls.TlsConfig.Trust;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;

/** An authority for tests, which writes its certificates into a directory. */
public final class TestAuthority {

  private static final Duration VALIDITY = Duration.ofDays(30);

  private final Path directory;
  private final CertificateAuthority authority;

  public TestAuthority(Path directory, String name) {
    this.directory = directory;
    this.authority = CertificateAuthority.create(name, Instant.now(), VALIDITY);
  }

  /** The certificate of the authority, as the text of a PEM file. */
  public String pem() {
    return CertifiedKey.toPem(authority.key().certificate());
  }

  /** Writes the certificate of the authority, in place of an existing file. */
  public Path write(String file) {
    return write(directory.resolve(file), pem());
  }

  /** Makes a certificate for the hosts of this machine. */
  public CertifiedKey issue(String name, Use use) {
    return issue(name, use, Instant.now());
  }

  CertifiedKey issue(String name, Use use, Instant from) {
    return authority.issue(name, List.of("localhost", "127.0.0.1"), use, from, VALIDITY);
  }

  /**
   * Writes a certificate and its key in place of existing files, {@code a.crt} and {@code a.key}.
   */
  public CertifiedKey write(String files, CertifiedKey key) {
    Path certificateFile = directory.resolve(files + ".crt");
    Path keyFile = directory.resolve(files + ".key");
    try {
      Files.deleteIfExists(certificateFile);
      Files.deleteIfExists(keyFile);
      key.write(certificateFile, keyFile);
      return key;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Replaces the text of a file. */
  public static Path write(Path file, String text) {
    try {
      return Files.writeString(file, text);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /**
   * Returns the TLS of a client that trusts this authority.
   *
   * @param keys the certificate of the client; none for a client without one
   */
  public SSLContext client(CertifiedKey... keys) {
    try {
      KeyManager[] own = new KeyManager[keys.length];
      for (int i = 0; i < keys.length; i++) {
        own[i] = new ReloadableKeyManager(keys[i]);
      }
      Trust any = new Trust(null, null, List.of(), List.of(), false);
      TrustManager[] trusted = {
        new ReloadableTrustManager(
            any, List.of(authority.key().certificate()), List.of(), Instant::now)
      };
      SSLContext context = SSLContext.getInstance("TLS");
      context.init(own, trusted, null);
      return context;
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException(e);
    }
  }
}
