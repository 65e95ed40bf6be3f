package io.mooring.cli.cert;

import io.mooring.api.os.FileModes;
import io.mooring.api.os.FileOps;
import io.mooring.base.StartupException;
import io.mooring.net.tls.CertificateAuthority;
import io.mooring.net.tls.CertifiedKey;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.stream.Stream;

/**
 * The directory layout of {@code mooring cert}. There are two CAs: one for clients and client URLs,
 * and one for peer connections. A client certificate is therefore not accepted on a peer URL.
 *
 * <pre>
 *   certs/authority/     the keys of both CAs, unless they are kept elsewhere
 *   certs/m1/            the files for member m1
 *   certs/clients/ann/   the files for client ann
 * </pre>
 *
 * @param root the {@code certs} directory
 * @param caDirectory the directory that contains the CAs
 */
record CertDirectory(Path root, Path caDirectory) {

  static final String AUTHORITY = "authority";
  static final String CLIENTS = "clients";
  static final String CLIENT_CA = "client-ca";
  static final String PEER_CA = "peer-ca";
  static final Duration CA_VALIDITY = Duration.ofDays(3_650);

  Path member(String name) {
    return root.resolve(name);
  }

  Path client(String name) {
    return root.resolve(CLIENTS).resolve(name);
  }

  /** Returns the directories of all members and clients. */
  List<Path> subjects() throws IOException {
    return Stream.concat(list(root).stream(), list(root.resolve(CLIENTS)).stream())
        .filter(directory -> Files.exists(directory.resolve(CLIENT_CA + ".crt")))
        .filter(directory -> !Files.exists(directory.resolve(CLIENT_CA + ".key")))
        .toList();
  }

  private static List<Path> list(Path directory) throws IOException {
    if (!Files.isDirectory(directory)) {
      return List.of();
    }
    return FileOps.list(directory).stream().sorted().toList();
  }

  Path caCertificate(String ca) {
    return caDirectory.resolve(ca + ".crt");
  }

  private Path caKey(String ca) {
    return caDirectory.resolve(ca + ".key");
  }

  boolean hasCa(String ca) {
    return Files.exists(caCertificate(ca)) || Files.exists(caKey(ca));
  }

  /**
   * Reads a CA, even if it has expired.
   *
   * @throws StartupException if the CA does not exist
   */
  CertificateAuthority readCa(String ca) {
    if (!hasCa(ca)) {
      throw new StartupException(
          ("cert: no CA found in %s; run this command where \"mooring cert member\" was run,"
                  + " or specify the location with --dir or --ca-dir")
              .formatted(caDirectory.toAbsolutePath()));
    }
    Instant notBefore = CertifiedKey.readCertificate(caCertificate(ca)).getNotBefore().toInstant();
    return new CertificateAuthority(CertifiedKey.read(caCertificate(ca), caKey(ca), notBefore));
  }

  /**
   * Fails if the CA is missing but appears to have signed existing certificates, which a new CA
   * would not match.
   */
  void checkCreatable(String ca) throws IOException {
    boolean hasIssuedCertificates =
        subjects().stream().anyMatch(subject -> Files.exists(subject.resolve(ca + ".crt")))
            || (!Files.exists(caDirectory) && !list(root).isEmpty());
    if (!hasCa(ca) && hasIssuedCertificates) {
      throw new StartupException(
          ("cert: %s is missing, but its keys signed the certificates in %s; restore it, or"
                  + " use --ca-dir or --dir")
              .formatted(Files.exists(caDirectory) ? caKey(ca) : caDirectory, root));
    }
  }

  CertificateAuthority createCa(String ca, Instant now) throws IOException {
    Files.createDirectories(caDirectory, FileModes.privateDirectory());
    CertificateAuthority created = CertificateAuthority.create("mooring " + ca, now, CA_VALIDITY);
    created.key().write(caCertificate(ca), caKey(ca));
    return created;
  }
}
