package io.mooring.server.config;

import io.mooring.base.MemberUrl;
import io.mooring.tls.PemFile;
import io.mooring.tls.TlsConfig;
import io.mooring.tls.TlsConfig.KeyFiles;
import io.mooring.tls.TlsConfig.Protocols;
import io.mooring.tls.TlsConfig.SelfSigned;
import io.mooring.tls.TlsConfig.Trust;
import java.net.URI;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * TLS of a member. As in etcd, it has two sides, whose flags differ by the prefix {@code peer-}.
 * The files themselves are read when the member starts.
 *
 * @param clients for client URLs and metrics URLs
 * @param peers for peer URLs and for connections to other members
 */
public record TlsSettings(TlsConfig clients, TlsConfig peers) {

  private static final int MAX_YEARS = 100;

  /** Names of etcd that Java does not know. */
  private static final Map<String, String> SHORT_SUITES =
      Map.of(
          "TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305", "TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256",
          "TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305",
              "TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256");

  static TlsSettings read(Settings settings, Path dataDir, NodeConfig.Urls urls) {
    Protocols protocols = protocols(settings);
    Side clients = new Side(settings, "", "client-");
    Side peers = new Side(settings, "peer-", "peer-");
    TlsSettings tls =
        new TlsSettings(
            clients.read(
                protocols,
                dataDir.resolve("fixtures/client"),
                hosts(urls.listenClient(), urls.listenHttp(), urls.advertiseClient())),
            peers.read(
                protocols,
                dataDir.resolve("fixtures/peer"),
                hosts(urls.listenPeer(), urls.advertisePeer())));
    clients.checkUrls("listen-client-urls", urls.listenClient(), tls.clients);
    clients.checkUrls("listen-client-http-urls", urls.listenHttp(), tls.clients);
    clients.checkUrls("listen-metrics-urls", urls.listenMetrics(), tls.clients);
    peers.checkUrls("listen-peer-urls", urls.listenPeer(), tls.peers);
    return tls;
  }

  @SafeVarargs
  private static List<String> hosts(List<URI>... urls) {
    return Stream.of(urls)
        .flatMap(List::stream)
        // Clients take localhost for the name of a Unix socket.
        .map(url -> MemberUrl.socketPath(url) == null ? MemberUrl.host(url) : "localhost")
        .distinct()
        .toList();
  }

  private static Protocols protocols(Settings settings) {
    Setting min = settings.get("tls-min-version");
    Setting max = settings.get("tls-max-version");
    List<String> known = List.of("", "TLS1.2", "TLS1.3");
    boolean without12 = min.oneOf(known).equals("TLS1.3");
    boolean without13 = max.oneOf(known).equals("TLS1.2");
    if (without12 && without13) {
      throw min.refuse("must not be greater than tls-max-version (" + max.value() + ")");
    }
    Setting suites = settings.get("cipher-suites");
    if (without12 && !suites.value().isEmpty()) {
      throw suites.refuse("cannot be set when TLS1.3 is the only version: its suites are fixed");
    }
    List<String> versions =
        Protocols.VERSIONS.stream()
            .filter(version -> !(version.equals("TLSv1.2") ? without12 : without13))
            .toList();
    return new Protocols(versions, Protocols.join(Protocols.SUITES_OF_TLS13, suites(suites)));
  }

  private static List<String> suites(Setting setting) {
    if (setting.value().isEmpty()) {
      return Protocols.SUITES_OF_TLS12;
    }
    List<String> suites = new ArrayList<>();
    for (String part : setting.value().split(",", -1)) {
      String suite = SHORT_SUITES.getOrDefault(part.strip(), part.strip());
      if (Protocols.SUITES_OF_TLS12.contains(suite)) {
        suites.add(suite);
      } else if (!Protocols.SUITES_OF_TLS13.contains(suite)) {
        throw setting.refuse(
            suite
                + " is unknown or weak; strong ones are "
                + String.join(", ", Protocols.SUITES_OF_TLS12));
      }
    }
    return suites;
  }

  /**
   * The flags of one side.
   *
   * @param prefix of flags such as {@code cert-file}
   * @param party prefix of the flags about certificates of others, such as {@code crl-file}
   */
  private record Side(Settings settings, String prefix, String party) {

    TlsConfig read(Protocols protocols, Path fixtures, List<String> hosts) {
      KeyFiles listener = pair(prefix + "cert-file", prefix + "key-file");
      boolean selfSigned = listener == null && settings.get(prefix + "auto-tls").isTrue();
      int years = (int) settings.get("self-signed-cert-validity").number(1, MAX_YEARS);
      return new TlsConfig(
          listener,
          selfSigned ? new SelfSigned(fixtures, hosts, years) : null,
          // The client side makes no connections. Its files are checked, as in etcd.
          pair(prefix + "client-cert-file", prefix + "client-key-file"),
          trust(),
          protocols);
    }

    private Trust trust() {
      Setting clientAuth = settings.get(prefix + "client-cert-auth");
      Setting names = settings.get(party + "cert-allowed-cn");
      Setting hosts = settings.get(party + "cert-allowed-hostname");
      Setting revoked = settings.get(party + "crl-file");
      PemFile authorities = file(settings.get(prefix + "trusted-ca-file"));
      if (authorities == null) {
        // No certificate would be demanded, and the setting would protect nothing.
        for (Setting needy : List.of(clientAuth, names, hosts, revoked)) {
          if (!needy.value().equals(needy.flag().defaultValue())) {
            throw needy.refuse("needs " + prefix + "trusted-ca-file");
          }
        }
      }
      if (!names.value().isEmpty() && !hosts.value().isEmpty()) {
        throw names.refuse("cannot be combined with " + hosts.flag().name());
      }
      return new Trust(
          authorities,
          file(revoked),
          names.list(),
          hosts.list(),
          clientAuth.isTrue() && party.equals("client-"));
    }

    private @Nullable KeyFiles pair(String certificateFlag, String keyFlag) {
      Setting certificate = settings.get(certificateFlag);
      Setting key = settings.get(keyFlag);
      PemFile certificateFile = file(certificate);
      PemFile keyFile = file(key);
      if (certificateFile == null && keyFile == null) {
        return null;
      }
      if (certificateFile == null) {
        throw certificate.refuse("must be set together with " + keyFlag);
      }
      if (keyFile == null) {
        throw key.refuse("must be set together with " + certificateFlag);
      }
      return new KeyFiles(certificateFile, keyFile);
    }

    private void checkUrls(String flag, List<URI> urls, TlsConfig tls) {
      if (!tls.hasCertificate() && urls.stream().anyMatch(MemberUrl::isSecure)) {
        throw settings
            .get(flag)
            .refuse(
                "https needs %scert-file and %skey-file, or %sauto-tls"
                    .formatted(prefix, prefix, prefix));
      }
    }

    private static @Nullable PemFile file(Setting setting) {
      Path path = setting.path(setting.value());
      return path == null ? null : new PemFile(setting.flag().name(), path);
    }
  }
}
