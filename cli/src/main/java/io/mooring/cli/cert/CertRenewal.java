package io.mooring.cli.cert;

import io.mooring.api.os.FileOps;
import io.mooring.base.StartupException;
import io.mooring.net.tls.CertificateAuthority;
import io.mooring.net.tls.CertifiedKey;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/**
 * Implements {@code mooring cert renew}. Keys and names are unchanged, so each certificate can be
 * replaced independently while its member is running. A CA that would expire before the new
 * certificates is renewed in the same way, and the certificates that it has signed remain valid.
 */
final class CertRenewal {

  /** Maps each certificate file name to the CA that signs it. */
  private static final Map<String, String> ISSUERS =
      new TreeMap<>(
          Map.of(
              "server.crt", CertDirectory.CLIENT_CA,
              "client.crt", CertDirectory.CLIENT_CA,
              "peer.crt", CertDirectory.PEER_CA));

  private final CertDirectory directory;
  private final Instant now;
  private final Duration validity;
  private final Map<String, CertificateAuthority> cas = new HashMap<>();

  /** The new contents of each file. Nothing is written until all of them have been computed. */
  private final Map<Path, String> changes = new LinkedHashMap<>();

  CertRenewal(CertDirectory directory, Instant now, Duration validity) {
    this.directory = directory;
    this.now = now;
    this.validity = validity;
  }

  /**
   * Renews certificates.
   *
   * @param names the members and clients to renew, or empty for all
   */
  void run(Set<String> names, PrintStream out) throws IOException {
    for (Path subject : select(names)) {
      for (Map.Entry<String, String> file : ISSUERS.entrySet()) {
        if (Files.exists(subject.resolve(file.getKey()))) {
          renew(subject.resolve(file.getKey()), file.getValue());
        }
      }
    }
    for (Map.Entry<Path, String> change : changes.entrySet()) {
      replace(change.getKey(), change.getValue());
      Instant notAfter = CertifiedKey.readCertificate(change.getKey()).getNotAfter().toInstant();
      out.println("renewed " + change.getKey() + ", valid until " + notAfter);
    }
    out.println();
    out.println(
        "Copy these files to the hosts that use them. Members reload them without a restart.");
  }

  private List<Path> select(Set<String> names) throws IOException {
    List<Path> all = directory.subjects();
    for (String name : names) {
      if (all.stream().noneMatch(subject -> subject.endsWith(name))) {
        throw notFound("member or client " + name);
      }
    }
    if (all.isEmpty()) {
      throw notFound("certificate");
    }
    return all.stream()
        .filter(subject -> names.isEmpty() || names.stream().anyMatch(subject::endsWith))
        .toList();
  }

  private StartupException notFound(String what) {
    return new StartupException(
        "cert: no %s found in %s (see --dir)".formatted(what, directory.root().toAbsolutePath()));
  }

  private void renew(Path file, String caName) throws IOException {
    CertificateAuthority ca = cas.computeIfAbsent(caName, this::readOrRenewCa);
    X509Certificate old = CertifiedKey.readCertificate(file);
    if (!ca.hasSigned(old)) {
      throw new StartupException(
          "cert: %s was not signed by %s; specify its CA with --ca-dir"
              .formatted(file, directory.caCertificate(caName)));
    }
    changes.put(file, CertifiedKey.toPem(ca.renew(old, now, validity)));
    Path copy = file.resolveSibling(caName + ".crt");
    if (Files.exists(copy)) {
      X509Certificate trusted = CertifiedKey.readCertificate(copy);
      X509Certificate current = ca.key().certificate();
      if (trusted.getPublicKey().equals(current.getPublicKey()) && !trusted.equals(current)) {
        // Replace only this certificate, because the file may also contain other CAs.
        String text = Files.readString(copy);
        changes.put(copy, text.replace(CertifiedKey.toPem(trusted), CertifiedKey.toPem(current)));
      }
    }
  }

  private CertificateAuthority readOrRenewCa(String name) {
    CertificateAuthority ca = directory.readCa(name);
    X509Certificate old = ca.key().certificate();
    if (old.getNotAfter().toInstant().isAfter(now.plus(validity))) {
      return ca;
    }
    X509Certificate renewed = ca.renew(old, now, CertDirectory.CA_VALIDITY);
    changes.put(directory.caCertificate(name), CertifiedKey.toPem(renewed));
    return new CertificateAuthority(new CertifiedKey(ca.key().key(), List.of(renewed)));
  }

  /**
   * Replaces a file atomically and preserves its permissions, because a member may read it at any
   * time.
   */
  private static void replace(Path file, String text) throws IOException {
    Path real = file.toRealPath();
    Path next = real.resolveSibling(real.getFileName() + ".new");
    Files.copy(real, next, StandardCopyOption.COPY_ATTRIBUTES, StandardCopyOption.REPLACE_EXISTING);
    Files.writeString(
        next,
        text,
        StandardOpenOption.WRITE,
        StandardOpenOption.TRUNCATE_EXISTING,
        StandardOpenOption.SYNC);
    FileOps.rename(next, real);
  }
}
