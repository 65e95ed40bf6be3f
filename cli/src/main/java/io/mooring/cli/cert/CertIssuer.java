package io.mooring.cli.cert;

import static io.mooring.cli.cert.CertDirectory.CLIENT_CA;
import static io.mooring.cli.cert.CertDirectory.PEER_CA;

import io.mooring.api.os.FileModes;
import io.mooring.base.StartupException;
import io.mooring.cli.command.Hints;
import io.mooring.net.tls.CertificateAuthority;
import io.mooring.net.tls.CertificateAuthority.Use;
import io.mooring.net.tls.CertifiedKey;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Stream;

/** Issues new certificates in a {@link CertDirectory}, and prints the flags needed to use them. */
final class CertIssuer {

  /** Added to server certificates, because a member also serves clients on its own machine. */
  private static final List<String> LOCAL_HOSTS = List.of("localhost", "127.0.0.1", "::1");

  private final CertDirectory directory;
  private final Map<String, List<String>> subjects;
  private final Instant now;
  private final Duration validity;
  private final PrintStream out;

  /**
   * Creates an issuer.
   *
   * @param subjects maps each name to its hosts, which only members have
   * @param now the start of the validity period
   */
  CertIssuer(
      CertDirectory directory,
      Map<String, List<String>> subjects,
      Instant now,
      Duration validity,
      PrintStream out) {
    this.directory = directory;
    this.subjects = subjects;
    this.now = now;
    this.validity = validity;
    this.out = out;
  }

  void issueMemberCertificates() throws IOException {
    List<Path> directories = newDirectories(directory::member);
    directory.checkCreatable(CLIENT_CA);
    directory.checkCreatable(PEER_CA);
    CertificateAuthority clientCa = loadOrCreateCa(CLIENT_CA, true);
    CertificateAuthority peerCa = loadOrCreateCa(PEER_CA, true);
    for (Map.Entry<String, List<String>> member : subjects.entrySet()) {
      String name = member.getKey();
      List<String> hosts = member.getValue();
      Path target = directory.member(name);
      Files.createDirectories(target, FileModes.privateDirectory());
      List<String> clientHosts =
          Stream.concat(hosts.stream(), LOCAL_HOSTS.stream()).distinct().toList();
      clientCa
          .issue(name, clientHosts, Use.SERVER, now, validity)
          .write(target.resolve("server.crt"), target.resolve("server.key"));
      peerCa
          .issue(name, hosts, Use.PEER, now, validity)
          .write(target.resolve("peer.crt"), target.resolve("peer.key"));
      writeCaCertificate(clientCa, target, CLIENT_CA);
      writeCaCertificate(peerCa, target, PEER_CA);
    }
    print(directories, "member");
    out.println("Start each member with https URLs and its own certificate directory:");
    out.println();
    directories.forEach(target -> out.println("  " + certsDirFlag(target)));
    out.println();
    out.println("Clients then need certificates too. To create one, run: mooring cert client NAME");
    out.println("To allow passwords and browsers instead, add --client-cert-auth=false");
  }

  private static String certsDirFlag(Path target) {
    return "--certs-dir " + Hints.quote(target.toString());
  }

  /**
   * Issues client certificates. A missing CA is created only if {@code newCa} is set, because no
   * existing member would trust it.
   */
  void issueClientCertificates(boolean newCa) throws IOException {
    List<Path> directories = newDirectories(directory::client);
    directory.checkCreatable(CLIENT_CA);
    CertificateAuthority clientCa = loadOrCreateCa(CLIENT_CA, newCa);
    for (String name : subjects.keySet()) {
      Path target = directory.client(name);
      Files.createDirectories(target, FileModes.privateDirectory());
      clientCa
          .issue(name, List.of(), Use.CLIENT, now, validity)
          .write(target.resolve("client.crt"), target.resolve("client.key"));
      writeCaCertificate(clientCa, target, CLIENT_CA);
    }
    print(directories, "client");
    out.println("Pass the directory to any command, or set ETCDCTL_CERTS_DIR:");
    out.println();
    directories.forEach(target -> out.println("  mooring status " + certsDirFlag(target)));
  }

  private void print(List<Path> directories, String kind) {
    for (Path target : directories) {
      out.println(
          "created %s for %s %s, valid for %s days"
              .formatted(target, kind, target.getFileName(), validity.toDays()));
    }
    out.println(
        "keep %s in a safe place: it contains the CA private keys"
            .formatted(directory.caDirectory()));
    out.println();
  }

  /** Returns each subject's directory, and fails if any of them already exists. */
  private List<Path> newDirectories(Function<String, Path> directoryOf) {
    List<Path> targets = subjects.keySet().stream().map(directoryOf).toList();
    for (Path target : targets) {
      if (Files.exists(target)) {
        throw new StartupException(
            ("cert: %s already exists; run \"mooring cert renew\", or move it away to create new"
                    + " keys")
                .formatted(target));
      }
    }
    return targets;
  }

  private CertificateAuthority loadOrCreateCa(String name, boolean mayCreate) throws IOException {
    if (mayCreate && !directory.hasCa(name)) {
      CertificateAuthority created = directory.createCa(name, now);
      out.println(
          "created a new CA, %s: existing clusters will not trust its certificates"
              .formatted(directory.caCertificate(name).toAbsolutePath()));
      return created;
    }
    CertificateAuthority ca = directory.readCa(name);
    Instant notAfter = ca.key().certificate().getNotAfter().toInstant();
    if (now.isAfter(notAfter)) {
      throw new StartupException(
          "cert: %s expired at %s; run \"mooring cert renew\" first"
              .formatted(directory.caCertificate(name), notAfter));
    }
    return ca;
  }

  private static void writeCaCertificate(CertificateAuthority authority, Path target, String name)
      throws IOException {
    CertifiedKey.write(
        target.resolve(name + ".crt"), CertifiedKey.toPem(authority.key().certificate()));
  }
}
