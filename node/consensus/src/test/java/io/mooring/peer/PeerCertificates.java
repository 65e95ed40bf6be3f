package io.mooring.peer;

import io.mooring.net.tls.CertificateAuthority;
import io.mooring.net.tls.CertificateAuthority.Use;
import io.mooring.net.tls.CertifiedKey;
import io.mooring.net.tls.PemFile;
import io.mooring.net.tls.TlsConfig;
import io.mooring.net.tls.TlsSupport;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;

/** A CA for the members of a {@link PeerCluster}. */
final class PeerCertificates {

  private static final Duration VALIDITY = Duration.ofDays(30);

  private final CertificateAuthority ca =
      CertificateAuthority.create("peers", Instant.now(), VALIDITY);
  private final Path directory;

  PeerCertificates(Path directory) {
    this.directory = directory;
  }

  /** Returns the TLS of a member that has a certificate for a host, and trusts only this CA. */
  TlsSupport verifying(String host) {
    try {
      Path own = Files.createTempDirectory(directory, "member");
      PemFile certificate = new PemFile("peer-cert-file", own.resolve("peer.crt"));
      PemFile key = new PemFile("peer-key-file", own.resolve("peer.key"));
      PemFile trusted = new PemFile("peer-trusted-ca-file", own.resolve("ca.crt"));
      ca.issue("member", List.of(host), Use.PEER, Instant.now(), VALIDITY)
          .write(certificate.path(), key.path());
      Files.writeString(trusted.path(), CertifiedKey.toPem(ca.key().certificate()));
      return new TlsSupport(
          new TlsConfig(
              new TlsConfig.KeyFiles(certificate, key),
              null,
              null,
              new TlsConfig.Trust(trusted, null, List.of(), List.of(), false),
              TlsConfig.NONE.protocols()),
          Instant::now);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
