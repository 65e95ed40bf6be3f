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

/** One cluster's CA, and the PEM files that it has issued. Confined to the driver. */
final class ClusterCa {

  private static final Duration VALIDITY = Duration.ofDays(365);

  private final Path directory;
  private final CertificateAuthority ca;
  private final Map<String, ClientCredentials> clients = new HashMap<>();

  /** Creates the CA and the members' certificate in a new directory. */
  ClusterCa(Path directory) {
    this.directory = directory;
    this.ca = CertificateAuthority.create("Mooring test CA", Instant.now(), VALIDITY);
    try {
      Files.createDirectory(directory);
      CertifiedKey.write(caFile(), CertifiedKey.toPem(ca.key().certificate()));
      List<String> hosts = List.of(ReservedPort.HOST, "localhost");
      ca.issue("Mooring test member", hosts, Use.SERVER, Instant.now(), VALIDITY)
          .write(certificateFile("server"), keyFile("server"));
    } catch (IOException e) {
      throw new IllegalStateException("cannot write the certificates: " + e, e);
    }
  }

  /** Returns the flags that enable TLS on a member. */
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

  /** Returns the client certificate for a common name, issuing it on first use. */
  ClientCredentials client(String commonName) {
    // A user name can be any text, so it cannot be used as the file name.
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
