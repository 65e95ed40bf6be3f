package io.mooring.member.bootstrap;

import io.mooring.base.MemberUrl;
import io.mooring.base.StartupException;
import io.mooring.client.Get;
import io.mooring.client.KeyValue;
import io.mooring.config.NodeConfig;
import io.mooring.config.NodeConfig.Discovery;
import io.mooring.machine.cluster.MemberIds;
import io.mooring.member.bootstrap.RemoteCluster.UnavailableException;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Implements {@code discovery-token}, which finds a new cluster's members through another Mooring
 * or etcd cluster. The keys are the same as etcd's:
 *
 * <pre>
 *   /_etcd/registry/TOKEN/_config/size      3                      written by the operator
 *   /_etcd/registry/TOKEN/members/ID        a=http://10.0.0.1:2380  written by each member
 * </pre>
 *
 * <p>The first members to register form the cluster. Each blocks, with no timeout, until all of
 * them have registered. Only the first startup needs discovery.
 */
public final class TokenDiscovery {

  private static final Logger LOG = LoggerFactory.getLogger(TokenDiscovery.class);

  private static final String ROOT = "/_etcd/registry/";

  private static final long POLL_MS = 500;
  private static final long MAX_PAUSE_MS = 30_000;

  private final NodeConfig config;
  private final RemoteCluster connection;
  private final BooleanSupplier aborted;
  private final String prefix;
  private final String ownKey;

  private TokenDiscovery(
      NodeConfig config, Discovery discovery, RemoteCluster connection, BooleanSupplier aborted) {
    this.config = config;
    this.aborted = aborted;
    this.connection = connection;
    this.prefix = ROOT + discovery.token() + "/";
    long id =
        MemberIds.member(PeerUrls.sortedStrings(config.urls().advertisePeer()), discovery.token());
    this.ownKey = prefix + "members/" + Long.toHexString(id);
  }

  /**
   * Returns the settings with the registered members, or unchanged if there is no discovery token.
   *
   * @param aborted whether to stop waiting for the other members
   * @throws StartupException if the cluster size is not set, or the cluster is already full
   */
  public static NodeConfig resolve(NodeConfig config, BooleanSupplier aborted) {
    Discovery discovery = config.cluster().discovery();
    if (discovery == null) {
      return config;
    }
    try (RemoteCluster connection =
        new RemoteCluster(discovery.options(), Duration.ofNanos(discovery.timeoutNs()))) {
      return config.withMembers(new TokenDiscovery(config, discovery, connection, aborted).join());
    }
  }

  /**
   * Retries the whole procedure until it succeeds. That is safe, as it only writes this member's
   * key.
   */
  private Map<String, List<URI>> join() {
    for (long pauseMs = POLL_MS; ; pauseMs = Math.min(2 * pauseMs, MAX_PAUSE_MS)) {
      try {
        return waitForAll();
      } catch (UnavailableException e) {
        LOG.warn("discovery: {}; retrying in {} ms", e.getMessage(), pauseMs);
        pause(pauseMs);
      }
    }
  }

  private Map<String, List<URI>> waitForAll() {
    int size = fetchClusterSize();
    List<KeyValue> members = fetchMembers();
    if (!containsSelf(members)) {
      if (members.size() >= size) {
        throw clusterFullError(size);
      }
      register();
      members = fetchMembers();
    }
    int loggedCount = 0;
    while (members.size() < size) {
      if (members.size() != loggedCount) {
        loggedCount = members.size();
        LOG.info(
            "discovery: {} of {} members have registered, waiting for the others",
            loggedCount,
            size);
      }
      pause(POLL_MS);
      members = fetchMembers();
    }
    List<KeyValue> first = members.subList(0, size);
    if (!containsSelf(first)) {
      throw clusterFullError(size);
    }
    return parse(first);
  }

  private void pause(long ms) {
    for (long remainingMs = ms; remainingMs > 0; remainingMs -= POLL_MS) {
      if (aborted.getAsBoolean()) {
        throw new StartupException("discovery: stopped before all members had registered");
      }
      connection.pause(POLL_MS);
    }
  }

  private int fetchClusterSize() {
    Optional<KeyValue> row = connection.await(connection.client().get(prefix + "_config/size"));
    if (row.isEmpty()) {
      throw new StartupException(
          "discovery: size key not found: set " + ROOT + "TOKEN/_config/size");
    }
    String value = row.get().value().toString().strip();
    if (!value.matches("[1-9][0-9]{0,3}")) {
      throw new StartupException("discovery: size key is bad: \"" + value + "\" is not a number");
    }
    return Integer.parseInt(value);
  }

  /** Returns the registered members' key-value pairs, in registration order. */
  private List<KeyValue> fetchMembers() {
    Get rows = Get.prefix(prefix + "members/").ascending(Get.Sort.CREATE_REVISION);
    return connection.await(connection.client().execute(rows)).keyValues();
  }

  private boolean containsSelf(List<KeyValue> members) {
    return members.stream().anyMatch(row -> row.key().toString().equals(ownKey));
  }

  private void register() {
    List<String> urls = PeerUrls.sortedStrings(config.urls().advertisePeer());
    String value = String.join(",", urls.stream().map(url -> config.name() + "=" + url).toList());
    connection.await(connection.client().put(ownKey, value));
  }

  private Map<String, List<URI>> parse(List<KeyValue> rows) {
    Map<String, List<URI>> members = new LinkedHashMap<>();
    for (KeyValue row : rows) {
      String value = row.value().toString().strip();
      Map<String, List<URI>> member = new LinkedHashMap<>();
      for (String part : value.split(",", -1)) {
        int equals = part.indexOf('=');
        URI url = equals <= 0 ? null : parseUrl(part.substring(equals + 1));
        if (url == null) {
          throw new StartupException("discovery: invalid peer URL: \"" + value + "\"");
        }
        member.computeIfAbsent(part.substring(0, equals), name -> new ArrayList<>()).add(url);
      }
      member.forEach((name, urls) -> {
        if (members.put(name, List.copyOf(urls)) != null) {
          throw new StartupException("discovery: two members have the name \"" + name + "\"");
        }
      });
    }
    return members;
  }

  private static @Nullable URI parseUrl(String text) {
    try {
      URI url = URI.create(text);
      return MemberUrl.validationError(url) == null ? url : null;
    } catch (IllegalArgumentException e) {
      return null;
    }
  }

  private static StartupException clusterFullError(int size) {
    return new StartupException(
        "discovery: cluster is full: " + size + " other members have registered before this one");
  }
}
