package io.mooring.config;

import io.mooring.base.MemberUrl;
import io.mooring.net.tls.PemFile;
import io.mooring.net.tls.TlsConfig;
import io.mooring.net.tls.TlsConfig.KeyFiles;
import io.mooring.net.tls.TlsConfig.Protocols;
import io.mooring.net.tls.TlsConfig.SelfSigned;
import io.mooring.net.tls.TlsConfig.Trust;
import io.mooring.net.tls.TlsProvider;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A member's TLS settings. As in etcd, there is a client side and a peer side, and the peer side's
 * flags have the prefix {@code peer-}. The files are not read until the member starts.
 *
 * <p>A certificate or a restriction that would have no effect is rejected, because its author
 * believes that the member is protected. Versions and cipher suites are exempt: they promise no
 * protection by themselves, and etcd's sample file sets them without TLS.
 *
 * @param clients the configuration for client and metrics URLs
 * @param peers the configuration for peer URLs and for connections to other members
 */
public record TlsSettings(TlsConfig clients, TlsConfig peers) {

  static final TlsSettings NONE = new TlsSettings(TlsConfig.NONE, TlsConfig.NONE);

  private static final int MAX_YEARS = 100;

  /** The flags that have no effect unless a client URL uses TLS. */
  private static final List<String> CLIENT_FLAGS =
      List.of(
          "cert-file",
          "key-file",
          "auto-tls",
          "trusted-ca-file",
          "client-cert-auth",
          "client-cert-file",
          "client-key-file",
          "client-crl-file",
          "client-cert-allowed-cn",
          "client-cert-allowed-hostname");

  /** The flags that have no effect unless a peer URL uses TLS. */
  private static final List<String> PEER_FLAGS =
      List.of(
          "peer-cert-file",
          "peer-key-file",
          "peer-auto-tls",
          "peer-trusted-ca-file",
          "peer-client-cert-auth",
          "peer-client-cert-file",
          "peer-client-key-file",
          "peer-crl-file",
          "peer-cert-allowed-cn",
          "peer-cert-allowed-hostname");

  /** Maps the cipher suite aliases that etcd accepts to their Java names. */
  private static final Map<String, String> SUITE_ALIASES =
      Map.of(
          "TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305", "TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256",
          "TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305",
              "TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256");

  /**
   * Go's cipher suites that lack forward secrecy or AEAD. They are used only if listed explicitly.
   */
  private static final List<String> WEAK_SUITES =
      List.of(
          "TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA",
          "TLS_ECDHE_ECDSA_WITH_AES_256_CBC_SHA",
          "TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA256",
          "TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA",
          "TLS_ECDHE_RSA_WITH_AES_256_CBC_SHA",
          "TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA256",
          "TLS_RSA_WITH_AES_128_GCM_SHA256",
          "TLS_RSA_WITH_AES_256_GCM_SHA384",
          "TLS_RSA_WITH_AES_128_CBC_SHA",
          "TLS_RSA_WITH_AES_256_CBC_SHA",
          "TLS_RSA_WITH_AES_128_CBC_SHA256");

  /** Go's cipher suites that Java has disabled. */
  private static final List<String> BROKEN_SUITES =
      List.of(
          "TLS_ECDHE_ECDSA_WITH_RC4_128_SHA",
          "TLS_ECDHE_RSA_WITH_RC4_128_SHA",
          "TLS_ECDHE_RSA_WITH_3DES_EDE_CBC_SHA",
          "TLS_RSA_WITH_RC4_128_SHA",
          "TLS_RSA_WITH_3DES_EDE_CBC_SHA");

  static TlsSettings read(
      Settings settings,
      Path dataDir,
      NodeConfig.Urls urls,
      NodeConfig.Cluster cluster,
      List<DialectSettings> dialects) {
    List<URI> dialectUrls = dialects.stream().map(DialectSettings::listen).toList();
    Protocols protocols = readProtocols(settings);
    Side clients = new Side(settings, "", "client-");
    Side peers = new Side(settings, "peer-", "peer-");
    boolean secureClients =
        Stream.of(urls.listenClient(), urls.listenHttp(), urls.listenMetrics(), dialectUrls)
            .flatMap(List::stream)
            .anyMatch(MemberUrl::isSecure);
    TlsSettings tls =
        new TlsSettings(
            secureClients
                ? clients.read(
                    protocols,
                    dataDir.resolve("fixtures/client"),
                    hosts(urls.listenClient(), urls.listenHttp(), urls.advertiseClient()))
                : TlsConfig.NONE,
            peers.read(
                protocols,
                dataDir.resolve("fixtures/peer"),
                hosts(urls.listenPeer(), urls.advertisePeer())));
    clients.checkUrls("listen-client-urls", urls.listenClient(), tls.clients);
    clients.checkUrls("listen-client-http-urls", urls.listenHttp(), tls.clients);
    clients.checkUrls("listen-metrics-urls", urls.listenMetrics(), tls.clients);
    dialects.forEach(
        dialect -> clients.checkUrls(dialect.flag(), List.of(dialect.listen()), tls.clients));
    peers.checkUrls("listen-peer-urls", urls.listenPeer(), tls.peers);
    boolean securePeers = mayHaveSecurePeers(urls, cluster);
    // A member with data may have peers that its settings don't list, and needs its certificates to
    // reach those that use TLS.
    boolean hasData = !securePeers && Files.isDirectory(dataDir.resolve("member"));
    rejectUnused(settings, secureClients, securePeers || hasData);
    if (hasData) {
      PEER_FLAGS.stream()
          .map(settings::get)
          .filter(TlsSettings::isEnabled)
          .findFirst()
          .ifPresent(it -> it.warn("does not protect this member: none of its peer URLs uses TLS"));
    }
    return tls;
  }

  /**
   * Returns the flags that {@code certs-dir} implies. The client CA is omitted if {@code
   * client-cert-auth} is turned off, because a trusted CA alone makes client certificates
   * mandatory.
   */
  static Map<String, String> impliedBy(Setting certsDir, Setting clientAuth) {
    Map<String, String> flags = new LinkedHashMap<>();
    Path directory = certsDir.path(certsDir.value());
    if (directory == null) {
      return flags;
    }
    flags.put("cert-file", directory.resolve("server.crt").toString());
    flags.put("key-file", directory.resolve("server.key").toString());
    if (clientAuth.source() == Setting.Source.DEFAULT || clientAuth.isTrue()) {
      flags.put("trusted-ca-file", directory.resolve("client-ca.crt").toString());
      flags.put("client-cert-auth", "true");
    }
    flags.put("peer-cert-file", directory.resolve("peer.crt").toString());
    flags.put("peer-key-file", directory.resolve("peer.key").toString());
    flags.put("peer-trusted-ca-file", directory.resolve("peer-ca.crt").toString());
    flags.put("peer-client-cert-auth", "true");
    return flags;
  }

  /** A read replica has no peer URLs, and learns the members' current ones only at run time. */
  private static boolean mayHaveSecurePeers(NodeConfig.Urls urls, NodeConfig.Cluster cluster) {
    return cluster.isReadReplica()
        || Stream.concat(
                Stream.of(urls.listenPeer(), urls.advertisePeer()),
                cluster.members().values().stream())
            .flatMap(List::stream)
            .anyMatch(MemberUrl::isSecure);
  }

  /** Rejects the flags of a side that has no TLS URL. {@code certs-dir} may serve just one side. */
  private static void rejectUnused(Settings settings, boolean secureClients, boolean securePeers) {
    Setting certsDir = settings.get("certs-dir");
    if (!secureClients && !securePeers) {
      rejectIfEnabled(certsDir, "has no effect: no URL uses TLS; use https URLs, or remove it");
    }
    if (!secureClients) {
      rejectSide(settings, CLIENT_FLAGS, "client");
      if (isEnabled(certsDir)) {
        certsDir.warn("does not protect client traffic: no client URL uses TLS");
      }
    }
    if (!securePeers) {
      rejectSide(settings, PEER_FLAGS, "peer");
    }
  }

  private static void rejectSide(Settings settings, List<String> flags, String side) {
    String rule =
        "has no effect: no %s URL uses TLS; use https in listen-%s-urls, or remove it"
            .formatted(side, side);
    for (String flag : flags) {
      if (!settings.isFromCertsDirectory(flag)) {
        rejectIfEnabled(settings.get(flag), rule);
      }
    }
  }

  private static void rejectIfEnabled(Setting setting, String rule) {
    if (isEnabled(setting)) {
      throw setting.invalid(rule);
    }
  }

  private static boolean isEnabled(Setting setting) {
    return switch (setting.flag().kind()) {
      case SWITCH -> setting.isTrue();
      case LIST -> !setting.list().isEmpty();
      default -> !setting.text().isEmpty();
    };
  }

  @SafeVarargs
  @SuppressWarnings("varargs") // The array is only read.
  private static List<String> hosts(List<URI>... urls) {
    return Stream.of(urls)
        .flatMap(List::stream)
        // Clients use localhost as the host name of a Unix socket.
        .map(url -> MemberUrl.socketPath(url) == null ? MemberUrl.host(url) : "localhost")
        .distinct()
        .toList();
  }

  private static Protocols readProtocols(Settings settings) {
    Setting min = settings.get("tls-min-version");
    Setting max = settings.get("tls-max-version");
    boolean tls12Disabled = readVersion(min).equals("1.3");
    boolean tls13Disabled = readVersion(max).equals("1.2");
    if (tls12Disabled && tls13Disabled) {
      throw min.invalid("must not be greater than tls-max-version (" + max.value() + ")");
    }
    Setting suites = settings.get("cipher-suites");
    if (tls12Disabled && !suites.list().isEmpty()) {
      throw suites.invalid("cannot be set when TLS1.3 is the only version: its suites are fixed");
    }
    List<String> versions =
        Protocols.VERSIONS.stream()
            .filter(version -> !(version.equals("TLSv1.2") ? tls12Disabled : tls13Disabled))
            .toList();
    String provider = settings.get(TlsProvider.FLAG).oneOf(List.of("auto", "jdk", "boringssl"));
    return new Protocols(
        versions,
        Protocols.concat(Protocols.TLS13_SUITES, readSuites(suites)),
        TlsProvider.valueOf(provider.toUpperCase(Locale.ROOT)));
  }

  /** Returns "1.2", "1.3", or an empty string if the setting has no value. */
  private static String readVersion(Setting setting) {
    if (!setting.text().matches("(?i)(TLSv?1\\.[23])?")) {
      throw setting.invalid("must be one of TLS1.2, TLS1.3");
    }
    return setting.text().replaceAll("[^0-9.]", "");
  }

  private static List<String> readSuites(Setting setting) {
    if (setting.list().isEmpty()) {
      return Protocols.TLS12_SUITES;
    }
    List<String> strong = new ArrayList<>();
    List<String> weak = new ArrayList<>();
    for (String part : setting.list()) {
      String name = part.toUpperCase(Locale.ROOT);
      String suite = SUITE_ALIASES.getOrDefault(name, name);
      if (Protocols.TLS12_SUITES.contains(suite)) {
        strong.add(suite);
      } else if (WEAK_SUITES.contains(suite)) {
        setting.warn(
            suite + " is weak; it is used only as a last resort, and only if the JVM allows it");
        weak.add(suite);
      } else if (BROKEN_SUITES.contains(suite)) {
        setting.warn(suite + " is insecure and is ignored");
      } else if (!Protocols.TLS13_SUITES.contains(suite)) {
        throw setting.invalid(
            ConfigException.quote(part)
                + " is unknown; strong suites are "
                + String.join(", ", Protocols.TLS12_SUITES));
      }
    }
    return Protocols.concat(strong, weak);
  }

  /**
   * The TLS flags of either the client side or the peer side.
   *
   * @param prefix the prefix of flags such as {@code cert-file}
   * @param remotePrefix the prefix of flags that concern the remote party's certificate, such as
   *     {@code crl-file}
   */
  private record Side(Settings settings, String prefix, String remotePrefix) {

    TlsConfig read(Protocols protocols, Path fixtures, List<String> hosts) {
      KeyFiles listener = keyFiles(prefix + "cert-file", prefix + "key-file");
      boolean selfSigned = listener == null && settings.get(prefix + "auto-tls").isTrue();
      return new TlsConfig(
          listener,
          selfSigned ? new SelfSigned(fixtures, hosts, validityYears()) : null,
          // The client side makes no connections, but its files are validated, as in etcd.
          keyFiles(prefix + "client-cert-file", prefix + "client-key-file"),
          readTrust(listener != null, selfSigned),
          protocols);
    }

    private int validityYears() {
      return (int) Math.max(1, settings.get("self-signed-cert-validity").capped(0, MAX_YEARS));
    }

    private Trust readTrust(boolean hasKeyFiles, boolean selfSigned) {
      Setting clientAuth = settings.get(prefix + "client-cert-auth");
      Setting names = settings.get(remotePrefix + "cert-allowed-cn");
      Setting hosts = settings.get(remotePrefix + "cert-allowed-hostname");
      Setting revoked = settings.get(remotePrefix + "crl-file");
      Setting caFile = settings.get(prefix + "trusted-ca-file");
      PemFile authorities = file(caFile);
      if (authorities == null) {
        // etcd ignores these flags, or accepts a certificate from any CA that the system trusts.
        for (Setting restriction : List.of(clientAuth, names, hosts, revoked)) {
          rejectIfEnabled(
              restriction, "requires " + caFile.flag().name() + " to verify certificates");
        }
        return TlsConfig.NONE.trust();
      }
      if (selfSigned) {
        caFile.warn(
            "unlike in etcd, certificates signed by this CA are required even with "
                + prefix
                + "auto-tls");
      }
      if (hasKeyFiles && !names.list().isEmpty() && !hosts.list().isEmpty()) {
        throw names.invalid("cannot be combined with " + hosts.flag().name());
      }
      return new Trust(
          authorities,
          file(revoked),
          names.list(),
          hosts.list(),
          clientAuth.isTrue() && remotePrefix.equals("client-"));
    }

    private @Nullable KeyFiles keyFiles(String certificateFlag, String keyFlag) {
      Setting certificate = settings.get(certificateFlag);
      Setting key = settings.get(keyFlag);
      PemFile certificateFile = file(certificate);
      PemFile keyFile = file(key);
      if (certificateFile == null && keyFile == null) {
        return null;
      }
      if (certificateFile == null) {
        throw certificate.invalid("must be set together with " + keyFlag);
      }
      if (keyFile == null) {
        throw key.invalid("must be set together with " + certificateFlag);
      }
      return new KeyFiles(certificateFile, keyFile);
    }

    private void checkUrls(String flag, List<URI> urls, TlsConfig tls) {
      if (!tls.hasCertificate() && urls.stream().anyMatch(MemberUrl::isSecure)) {
        throw settings
            .get(flag)
            .invalid(
                "https requires %scert-file and %skey-file, or %sauto-tls"
                    .formatted(prefix, prefix, prefix));
      }
    }

    private static @Nullable PemFile file(Setting setting) {
      Path path = setting.path(setting.value());
      return path == null ? null : new PemFile(setting.flag().name(), path);
    }
  }
}
