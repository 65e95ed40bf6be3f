package io.mooring.config;

import io.mooring.config.NodeConfig.Cluster;
import io.mooring.config.NodeConfig.Cluster.State;
import io.mooring.config.NodeConfig.Discovery;
import io.mooring.config.NodeConfig.Srv;
import io.mooring.config.NodeConfig.Urls;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Reads how a member finds the initial members at first startup: from a static list, DNS or a
 * discovery token.
 */
final class ClusterSettings {

  /**
   * etcd's default for {@code initial-cluster}. etcd treats this value as unset even if the user
   * sets it explicitly.
   */
  private static final String ETCD_DEFAULT_INITIAL_CLUSTER = "default=http://localhost:2380";

  private final Settings settings;
  private final String name;
  private final Path dataDir;
  private final Setting initialCluster;

  ClusterSettings(Settings settings, String name, Path dataDir) {
    this.settings = settings;
    this.name = name;
    this.dataDir = dataDir;
    this.initialCluster = settings.get("initial-cluster");
  }

  /** Returns the URLs with the effective peer URLs. A read replica has none. */
  Urls withPeerUrls(Urls urls) {
    return isReadReplica()
        ? new Urls(
            urls.listenClient(),
            urls.listenHttp(),
            urls.advertiseClient(),
            List.of(),
            List.of(),
            urls.listenMetrics())
        : withAdvertisedPeers(urls);
  }

  private boolean isReadReplica() {
    return settings.get("read-replica").isTrue();
  }

  /**
   * Replaces the default advertised peer URL (localhost) if the member listens on a wildcard
   * address and has peers. etcd advertises the {@link DefaultHost} in that case.
   */
  private Urls withAdvertisedPeers(Urls urls) {
    URI listen = urls.listenPeer().get(0);
    String advertiseUrlsText = settings.get("initial-advertise-peer-urls").text();
    if (!DefaultHost.isWildcard(listen)
        || !ETCD_DEFAULT_INITIAL_CLUSTER.equals("default=" + advertiseUrlsText)) {
      return urls;
    }
    List<URI> advertised;
    try {
      advertised =
          usesDiscovery()
              ? List.of(DefaultHost.replaceWildcard(listen))
              : readMembers(urls).getOrDefault(name, urls.advertisePeer());
    } catch (ConfigException e) {
      return urls; // read() decides whether this fails startup.
    }
    return new Urls(
        urls.listenClient(),
        urls.listenHttp(),
        urls.advertiseClient(),
        urls.listenPeer(),
        advertised,
        urls.listenMetrics());
  }

  private Cluster readForReplica(Urls urls) {
    Setting replica = settings.get("read-replica");
    if (usesDiscovery() || !hasStaticMembers()) {
      throw replica.invalid(
          "requires the members' peer URLs in initial-cluster, and cannot be combined with"
              + " discovery");
    }
    if (settings.get("force-new-cluster").isTrue()) {
      throw replica.invalid("cannot be combined with force-new-cluster");
    }
    String token = settings.get("initial-cluster-token").value();
    return new Cluster(readMembers(urls), token, State.READ_REPLICA, null, null);
  }

  Cluster read(Urls urls) {
    if (isReadReplica()) {
      return readForReplica(urls);
    }
    Setting state = settings.get("initial-cluster-state");
    // An empty value indicates a broken template, and defaulting to "new" would be unsafe.
    if (state.value().isBlank()) {
      throw state.invalid("must be one of new, existing, auto, join");
    }
    State clusterState =
        State.valueOf(
            state.oneOf(List.of("new", "existing", "auto", "join")).toUpperCase(Locale.ROOT));
    if ((clusterState == State.AUTO || clusterState == State.JOIN) && usesDiscovery()) {
      throw state.invalid(
          "requires the initial members in initial-cluster, and cannot be combined with discovery");
    }
    String token = settings.get("initial-cluster-token").value();
    try {
      Discovery discovery = readDiscovery();
      return new Cluster(
          readMembers(urls),
          discovery == null ? token : discovery.token(),
          clusterState,
          readSrv(),
          discovery);
    } catch (ConfigException e) {
      if (!Files.isDirectory(dataDir.resolve("member"))) {
        throw e;
      }
      settings.warn(e.getMessage() + "; ignored because it is only used at bootstrap");
      // An empty member list prevents bootstrapping if the directory turns out to have no data.
      return new Cluster(Map.of(), token, clusterState, null, null);
    }
  }

  private boolean usesDiscovery() {
    return !settings.get("discovery-srv").text().isEmpty()
        || !settings.get("discovery-endpoints").list().isEmpty();
  }

  private boolean hasStaticMembers() {
    boolean leftAtDefault =
        initialCluster.text().equals(ETCD_DEFAULT_INITIAL_CLUSTER)
            && (usesDiscovery() || !name.equals("default"));
    return !initialCluster.value().isBlank() && !leftAtDefault;
  }

  private Map<String, List<URI>> readMembers(Urls urls) {
    if (!hasStaticMembers()) {
      return Map.of(name, urls.advertisePeer());
    }
    Map<String, List<URI>> members = new LinkedHashMap<>();
    Set<URI> seen = new HashSet<>();
    for (String part : initialCluster.value().split(",", -1)) {
      if (part.isBlank()) {
        continue; // Templates often leave a trailing comma.
      }
      int equals = part.indexOf('=');
      if (equals < 0) {
        throw initialCluster.invalid("must be name=url[,name=url...]");
      }
      URI url = UrlSettings.parseUrl(initialCluster, part.substring(equals + 1).strip());
      if (!seen.add(url)) {
        throw initialCluster.invalid("contains the duplicate URL " + url);
      }
      String member = part.substring(0, equals).strip();
      // A member with several URLs is listed once per URL.
      members
          .computeIfAbsent(member.isEmpty() ? "default" : member, n -> new ArrayList<>())
          .add(url);
    }
    members.replaceAll((member, peerUrls) -> List.copyOf(peerUrls));
    return Map.copyOf(members);
  }

  private @Nullable Srv readSrv() {
    Setting domain = settings.get("discovery-srv");
    if (domain.text().isEmpty()) {
      return null;
    }
    if (hasStaticMembers()) {
      throw domain.invalid("cannot be set together with initial-cluster");
    }
    if (!domain.text().matches("[A-Za-z0-9_.-]+")) {
      throw domain.invalid("must be a domain such as example.com");
    }
    return new Srv(domain.text(), settings.get("discovery-srv-name").text());
  }

  private @Nullable Discovery readDiscovery() {
    Setting endpoints = settings.get("discovery-endpoints");
    Setting token = settings.get("discovery-token");
    if (endpoints.list().isEmpty() && token.value().isEmpty()) {
      return null;
    }
    if (endpoints.list().isEmpty()) {
      throw token.invalid("requires discovery-endpoints");
    }
    if (token.value().isEmpty()) {
      throw endpoints.invalid("requires discovery-token");
    }
    if (hasStaticMembers()) {
      throw endpoints.invalid("cannot be set together with initial-cluster");
    }
    if (!settings.get("discovery-srv").text().isEmpty()) {
      throw endpoints.invalid("cannot be set together with discovery-srv");
    }
    if (endpoints.value().contains("@")) {
      throw endpoints.invalid("must not contain credentials; use discovery-user");
    }
    Map<String, String> options = new HashMap<>();
    for (String option :
        List.of(
            "endpoints", "cacert", "cert", "key", "insecure-skip-tls-verify", "user", "password")) {
      String value = canonicalValue(settings.get("discovery-" + option));
      if (!value.isEmpty()) {
        options.put(option, value);
      }
    }
    return new Discovery(
        token.value(),
        Map.copyOf(options),
        settings.get("discovery-request-timeout").durationOrDefaultNs());
  }

  /** Returns a value in the canonical form that connection options expect. */
  private static String canonicalValue(Setting setting) {
    return switch (setting.flag().kind()) {
      case SWITCH -> Boolean.toString(setting.isTrue());
      case LIST -> String.join(",", setting.list());
      default -> setting.value();
    };
  }
}
