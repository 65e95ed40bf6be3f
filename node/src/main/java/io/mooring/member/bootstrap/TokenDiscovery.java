package io.mooring.member.bootstrap;

import io.mooring.base.MemberUrl;
import io.mooring.base.StartException;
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
 * Finds the members of a new cluster in another cluster, of Mooring or etcd, as {@code
 * discovery-token} asks for. The keys are those of etcd:
 *
 * <pre>
 *   /_etcd/registry/TOKEN/_config/size      3                      written by the operator
 *   /_etcd/registry/TOKEN/members/ID        a=http://10.0.0.1:2380  written by each member
 * </pre>
 *
 * <p>The first members to register form the cluster. Each of them waits until all have come, so
 * this blocks for as long as that takes; only a first start needs it.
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
    long id = MemberIds.member(PeerUrls.texts(config.urls().advertisePeer()), discovery.token());
    this.ownKey = prefix + "members/" + Long.toHexString(id);
  }

  /**
   * Returns the settings with the members that have registered. Settings without a token are
   * returned as they are.
   *
   * @param aborted ends the wait for the others
   * @throws StartException when the size of the cluster is not set there, or others have filled it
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

  /** Repeats the whole until it succeeds: it changes nothing but the key of this member. */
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
    int size = size();
    List<KeyValue> members = members();
    if (!isIn(members)) {
      if (members.size() >= size) {
        throw full(size);
      }
      register();
      members = members();
    }
    int known = 0;
    while (members.size() < size) {
      if (members.size() != known) {
        known = members.size();
        LOG.info(
            "discovery: {} of {} members have registered, waiting for the others", known, size);
      }
      pause(POLL_MS);
      members = members();
    }
    List<KeyValue> first = members.subList(0, size);
    if (!isIn(first)) {
      throw full(size);
    }
    return parse(first);
  }

  private void pause(long ms) {
    for (long left = ms; left > 0; left -= POLL_MS) {
      if (aborted.getAsBoolean()) {
        throw new StartException("discovery: stopped before all members had registered");
      }
      connection.pause(POLL_MS);
    }
  }

  private int size() {
    Optional<KeyValue> row = connection.await(connection.client().get(prefix + "_config/size"));
    if (row.isEmpty()) {
      throw new StartException("discovery: size key not found: set " + ROOT + "TOKEN/_config/size");
    }
    String value = row.get().value().toString().strip();
    if (!value.matches("[1-9][0-9]{0,3}")) {
      throw new StartException("discovery: size key is bad: \"" + value + "\" is not a number");
    }
    return Integer.parseInt(value);
  }

  /** Returns the rows of the registered members, in the order of their registration. */
  private List<KeyValue> members() {
    Get rows = Get.prefix(prefix + "members/").ascending(Get.Sort.CREATE_REVISION);
    return connection.await(connection.client().execute(rows)).keyValues();
  }

  private boolean isIn(List<KeyValue> members) {
    return members.stream().anyMatch(row -> row.key().toString().equals(ownKey));
  }

  private void register() {
    List<String> urls = PeerUrls.texts(config.urls().advertisePeer());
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
        URI url = equals <= 0 ? null : url(part.substring(equals + 1));
        if (url == null) {
          throw new StartException("discovery: invalid peer URL: \"" + value + "\"");
        }
        member.computeIfAbsent(part.substring(0, equals), name -> new ArrayList<>()).add(url);
      }
      member.forEach(
          (name, urls) -> {
            if (members.put(name, List.copyOf(urls)) != null) {
              throw new StartException("discovery: two members have the name \"" + name + "\"");
            }
          });
    }
    return members;
  }

  private static @Nullable URI url(String text) {
    try {
      URI url = URI.create(text);
      return MemberUrl.fault(url) == null ? url : null;
    } catch (IllegalArgumentException e) {
      return null;
    }
  }

  private static StartException full(int size) {
    return new StartException(
        "discovery: cluster is full: " + size + " other members have registered before this one");
  }
}
