package io.mooring.cli;

import static io.mooring.cli.CertDirectory.AUTHORITY;
import static io.mooring.cli.CertDirectory.CLIENT_CA;
import static io.mooring.cli.CertDirectory.PEER_CA;

import io.mooring.base.OwnerOnly;
import io.mooring.base.StartException;
import io.mooring.config.ConfigException;
import io.mooring.net.tls.CertificateAuthority;
import io.mooring.net.tls.CertificateAuthority.Use;
import io.mooring.net.tls.CertifiedKey;
import io.mooring.net.tls.TlsException;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;

/** The command {@code mooring cert}, which makes the certificates of a {@link CertDirectory}. */
public final class CertCommand {

  /** The text of {@code mooring cert --help}. */
  public static final String HELP =
      """
      Usage: mooring cert member NAME=HOST[,HOST...] ... [options]
             mooring cert client NAME ... [options]
             mooring cert renew [NAME ...] [options]

      Makes certificates for members and clients, and prints the flags that use them. The first call
      for members also makes the CAs that sign them. Only renew overwrites files.

        member     certificates for client URLs and peer URLs. HOST is a name or an IP address by
                   which clients or other members reach the member
        client     certificates for clients. With --client-cert-auth, NAME is the user
        renew      extends the certificates of these members and clients, or of all. Their keys stay

      Options:
        --dir DIRECTORY        where everything is kept [certs]
        --ca-dir DIRECTORY     where the keys of the CAs are kept [DIRECTORY/authority]
        --days N               how long the certificates are valid, 1 to 3650 [365]
        --new-ca               lets "client" make the CA, before there is any member
      """;

  private static final int DEFAULT_DAYS = 365;
  private static final int MAX_DAYS = 3_650;

  /** A member also serves the clients on its own machine. */
  private static final List<String> LOCAL_HOSTS = List.of("localhost", "127.0.0.1", "::1");

  private final PrintStream out;
  private final Instant now;

  /** Names, with the hosts of members. */
  private final Map<String, List<String>> subjects = new LinkedHashMap<>();

  private final CertDirectory directory;
  private final int days;

  private CertCommand(CommandWords given, PrintStream out, Instant now) {
    this.out = out;
    this.now = now;
    Path root = Path.of(given.flags().getOrDefault("dir", "certs"));
    String cas = given.flags().get("ca-dir");
    this.directory = new CertDirectory(root, cas == null ? root.resolve(AUTHORITY) : Path.of(cas));
    this.days = given.number("days", 1, MAX_DAYS, DEFAULT_DAYS);
  }

  /**
   * Runs the command.
   *
   * @param words the arguments after {@code cert}
   * @param now begin of the validity of all certificates
   * @return the exit code
   * @throws ConfigException for invalid arguments
   * @throws StartException if a file exists already or cannot be written
   */
  public static int run(List<String> words, Instant now, PrintStream out) {
    String kind = words.isEmpty() ? "" : words.get(0);
    if (!List.of("member", "client", "renew").contains(kind)) {
      throw ConfigException.usage("cert: say member, client or renew (see mooring cert --help)");
    }
    CommandWords given =
        CommandWords.parse(
            "cert",
            words.subList(1, words.size()),
            Set.of("dir", "ca-dir", "days"),
            kind.equals("client") ? Set.of("new-ca") : Set.of());
    CertCommand command = new CertCommand(given, out, now);
    given.arguments().forEach(word -> command.subject(word, kind.equals("member")));
    if (given.arguments().isEmpty() && !kind.equals("renew")) {
      throw ConfigException.usage("cert: give at least one name (see mooring cert --help)");
    }
    try {
      switch (kind) {
        case "member" -> command.members();
        case "client" -> command.clients(given.isOn("new-ca"));
        default -> command.renew();
      }
    } catch (IOException e) {
      throw new StartException("cert: " + e);
    } catch (TlsException e) {
      throw new StartException("cert: " + e.value() + ": " + e.rule());
    }
    return 0;
  }

  private void subject(String word, boolean member) {
    int equals = word.indexOf('=');
    String name = equals < 0 ? word : word.substring(0, equals);
    if (!name.matches("[\\w.@-]*\\w[\\w.@-]*")
        || name.equals(AUTHORITY)
        || name.equals(CertDirectory.CLIENTS)) {
      throw ConfigException.rule(
          "cert", name, "must have only letters, digits and -_.@, and not be authority or clients");
    }
    if (member == equals < 0) {
      throw ConfigException.rule(
          "cert", word, member ? "must be NAME=HOST[,HOST...]" : "must be a name alone");
    }
    List<String> hosts = member ? List.of(word.substring(equals + 1).split(",", -1)) : List.of();
    for (String host : hosts) {
      if (!host.matches("[\\w.-]+|[0-9a-fA-F:.]+")) {
        throw ConfigException.rule("cert", host, "must be a host name or an IP address");
      }
    }
    if (subjects.put(name, hosts) != null) {
      throw ConfigException.rule("cert", name, "is given twice");
    }
  }

  private void members() throws IOException {
    List<Path> made = newDirectories(directory::member);
    directory.checkCreatable(CLIENT_CA);
    directory.checkCreatable(PEER_CA);
    CertificateAuthority clients = ca(CLIENT_CA, true);
    CertificateAuthority peers = ca(PEER_CA, true);
    Duration validity = Duration.ofDays(days);
    for (Map.Entry<String, List<String>> member : subjects.entrySet()) {
      String name = member.getKey();
      List<String> hosts = member.getValue();
      Path target = directory.member(name);
      Files.createDirectories(target, OwnerOnly.DIRECTORY);
      List<String> clientHosts =
          Stream.concat(hosts.stream(), LOCAL_HOSTS.stream()).distinct().toList();
      clients
          .issue(name, clientHosts, Use.SERVER, now, validity)
          .write(target.resolve("server.crt"), target.resolve("server.key"));
      peers
          .issue(name, hosts, Use.PEER, now, validity)
          .write(target.resolve("peer.crt"), target.resolve("peer.key"));
      writeAuthority(clients, target, CLIENT_CA);
      writeAuthority(peers, target, PEER_CA);
    }
    print(made, "member");
    out.println(
        "Start each member with https in all its URLs, and with the files of its directory:");
    for (Path target : made) {
      out.println();
      out.print(memberFlags(target));
    }
    out.println();
    out.println("Clients need certificates, too: mooring cert client NAME");
  }

  private static String memberFlags(Path target) {
    return """
      --cert-file %1$s/server.crt --key-file %1$s/server.key \\
      --trusted-ca-file %1$s/client-ca.crt --client-cert-auth \\
      --peer-cert-file %1$s/peer.crt --peer-key-file %1$s/peer.key \\
      --peer-trusted-ca-file %1$s/peer-ca.crt --peer-client-cert-auth
    """
        .formatted(target);
  }

  private void renew() throws IOException {
    new CertRenewal(directory, now, Duration.ofDays(days)).run(subjects.keySet(), out);
  }

  /** No existing member would accept a client of a new CA, so that must be asked for. */
  private void clients(boolean newCa) throws IOException {
    List<Path> made = newDirectories(directory::client);
    directory.checkCreatable(CLIENT_CA);
    CertificateAuthority clients = ca(CLIENT_CA, newCa);
    for (String name : subjects.keySet()) {
      Path target = directory.client(name);
      Files.createDirectories(target, OwnerOnly.DIRECTORY);
      clients
          .issue(name, List.of(), Use.CLIENT, now, Duration.ofDays(days))
          .write(target.resolve("client.crt"), target.resolve("client.key"));
      writeAuthority(clients, target, CLIENT_CA);
    }
    print(made, "client");
    out.println("Use them with https in the endpoints:");
    for (Path target : made) {
      out.println();
      out.print(
          """
            etcdctl --cacert %1$s/client-ca.crt --cert %1$s/client.crt --key %1$s/client.key
          """
              .formatted(target));
    }
  }

  private void print(List<Path> made, String kind) {
    for (Path target : made) {
      out.println(
          "made %s for %s %s, valid for %d days"
              .formatted(target, kind, target.getFileName(), days));
    }
    out.println(
        "keep %s in a safe place: its keys sign more certificates".formatted(directory.cas()));
    out.println();
  }

  /** Returns the directories of all names, which must not exist yet. */
  private List<Path> newDirectories(Function<String, Path> place) {
    List<Path> targets = subjects.keySet().stream().map(place).toList();
    for (Path target : targets) {
      if (Files.exists(target)) {
        throw new StartException(
            "cert: %s exists already; use \"mooring cert renew\", or move it away for new keys"
                .formatted(target));
      }
    }
    return targets;
  }

  private CertificateAuthority ca(String name, boolean mayCreate) throws IOException {
    if (mayCreate && !directory.hasCa(name)) {
      CertificateAuthority created = directory.createCa(name, now);
      out.println(
          "made a new CA, %s: no existing cluster accepts what it signs"
              .formatted(directory.caCertificate(name).toAbsolutePath()));
      return created;
    }
    CertificateAuthority ca = directory.readCa(name);
    Instant end = ca.key().certificate().getNotAfter().toInstant();
    if (now.isAfter(end)) {
      throw new StartException(
          "cert: %s has expired at %s; use \"mooring cert renew\" first"
              .formatted(directory.caCertificate(name), end));
    }
    return ca;
  }

  private static void writeAuthority(CertificateAuthority authority, Path target, String name)
      throws IOException {
    CertifiedKey.write(
        target.resolve(name + ".crt"), CertifiedKey.pem(authority.key().certificate()));
  }
}
