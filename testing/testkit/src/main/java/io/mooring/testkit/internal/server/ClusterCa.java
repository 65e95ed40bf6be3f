package io.mooring.testkit.internal.server;

import io.mooring.net.tls.CertificateAuthority;
import io.mooring.net.tls.CertificateAuthority.Use;
import io.mooring.net.tls.CertifiedKey;
import io.mooring.testkit.internal.bridge.ClientCredentials;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** The CA of one cluster, and the PEM files of what it has issued. Belongs to the driver. */
final class ClusterCa {

  private static final Duration VALIDITY = Duration.ofDays(365);

  private final Path directory;
  private final CertificateAuthority ca;
  private final Map<String, ClientCredentials> clients = new HashMap<>();

  /** Makes the CA and the certificate of the members, in a new directory. */
  ClusterCa(Path directory) {
    this.directory = directory;
    this.ca = CertificateAuthority.create("Mooring test CA", Instant.now(), VALIDITY);
    try {
      Files.createDirectory(directory);
      CertifiedKey.write(caFile(), CertifiedKey.pem(ca.key().certificate()));
      List<String> hosts = List.of(ReservedPort.HOST, "localhost");
      ca.issue("Mooring test member", hosts, Use.SERVER, Instant.now(), VALIDITY)
          .write(certificateFile("server"), keyFile("server"));
    } catch (IOException e) {
      throw new IllegalStateException("cannot write the certificates: " + e, e);
    }
  }

  /** Returns the flags of a member that serves TLS. */
  Map<String, String> flags(boolean mutual) {
    Map<String, String> flags = new HashMap<>();
    flags.put("cert-file", certificateFile("server").toString());
    flags.put("key-file", keyFile("server").toString());
    if (mutual) {
      flags.put("trusted-ca-file", caFile().toString());
      flags.put("client-cert-auth", "true");
    }
    return flags;
  }

  /** Returns the certificate of a client; the same one for the same name. */
  ClientCredentials client(String commonName) {
    // A user's name may be any text, so it does not name the file.
    String file = "client-" + clients.size();
    return clients.computeIfAbsent(commonName, name -> issue(name, file));
  }

  private ClientCredentials issue(String commonName, String file) {
    CertifiedKey client = ca.issue(commonName, List.of(), Use.CLIENT, Instant.now(), VALIDITY);
    try {
      client.write(certificateFile(file), keyFile(file));
    } catch (IOException e) {
      throw new IllegalStateException("cannot write a client certificate: " + e, e);
    }
    return new ClientCredentials(
        caFile().toString(), certificateFile(file).toString(), keyFile(file).toString());
  }

  private Path caFile() {
    return certificateFile("ca");
  }

  private Path certificateFile(String name) {
    return directory.resolve(name + ".pem");
  }

  private Path keyFile(String name) {
    return directory.resolve(name + "-key.pem");
  }
}
