package io.mooring.member.bootstrap;

import io.mooring.base.StartupException;
import io.mooring.config.NodeConfig;
import io.mooring.net.dial.SrvResolver;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.URISyntaxException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Implements {@code discovery-srv}, which finds a new cluster's members in DNS. The records are the
 * same as etcd's:
 *
 * <pre>
 *   _etcd-server-ssl._tcp.example.com  SRV 0 0 2380 a.example.com.    https://a.example.com:2380
 *   _etcd-server._tcp.example.com      SRV 0 0 2380 b.example.com.    http://b.example.com:2380
 * </pre>
 *
 * <p>With {@code discovery-srv-name x}, the services are {@code _etcd-server-ssl-x} and {@code
 * _etcd-server-x}. A host and port listed under both services counts as one member, which is
 * assumed to use the same scheme as this one. Lookups block for at most a few seconds, and only the
 * first startup needs them.
 */
public final class SrvDiscovery {

  private static final Logger LOG = LoggerFactory.getLogger(SrvDiscovery.class);

  private final SrvResolver dns;

  public SrvDiscovery(SrvResolver dns) {
    this.dns = dns;
  }

  /**
   * Returns the settings with the members found in DNS, or unchanged if discovery-srv is not set.
   *
   * @throws StartupException if there are no records, or none matches this member
   */
  public NodeConfig resolve(NodeConfig config) {
    NodeConfig.Srv srv = config.cluster().srv();
    if (srv == null) {
      return config;
    }
    String suffix = srv.name().isEmpty() ? "" : "-" + srv.name();
    List<URI> found = new ArrayList<>();
    List<String> failures = new ArrayList<>();
    found.addAll(lookUp("https", "_etcd-server-ssl" + suffix + "._tcp." + srv.domain(), failures));
    found.addAll(lookUp("http", "_etcd-server" + suffix + "._tcp." + srv.domain(), failures));
    if (found.isEmpty() && !failures.isEmpty()) {
      throw new StartupException("discovery-srv: " + String.join("; ", failures));
    }
    // As in etcd, one service is enough, because some DNS servers return an error for an unknown
    // name.
    failures.forEach(failure -> LOG.warn("discovery-srv: {}", failure));
    if (found.isEmpty()) {
      throw configError(
          srv, "no DNS SRV records found for _etcd-server-ssl" + suffix + "._tcp or _etcd-server");
    }
    Map<String, List<URI>> members = new LinkedHashMap<>();
    int nextPeerNumber = 0;
    List<URI> own = found.stream().filter(url -> isAdvertised(url, config)).toList();
    if (own.isEmpty()) {
      throw configError(
          srv,
          "none of the SRV records (%s) matches initial-advertise-peer-urls (%s)"
              .formatted(found, config.urls().advertisePeer()));
    }
    for (URI url : found) {
      if (!own.contains(url) && isDuplicate(url, found, own)) {
        continue;
      }
      // Peers are numbered until they publish their names. Skip a number that is this member's
      // name.
      if (config.name().equals(String.valueOf(nextPeerNumber))) {
        nextPeerNumber++;
      }
      String name = own.contains(url) ? config.name() : String.valueOf(nextPeerNumber++);
      members.computeIfAbsent(name, n -> new ArrayList<>()).add(url);
    }
    members.replaceAll((name, urls) -> List.copyOf(urls));
    return config.withMembers(members);
  }

  private static boolean isAdvertised(URI url, NodeConfig config) {
    return config.urls().advertisePeer().stream().anyMatch(own -> PeerUrls.isSame(own, url));
  }

  /** Returns whether the same host and port is also listed with a scheme that takes precedence. */
  private static boolean isDuplicate(URI url, List<URI> found, List<URI> own) {
    String otherScheme = url.getScheme().equals("https") ? "http" : "https";
    URI twin = URI.create(otherScheme + "://" + url.getRawAuthority());
    return own.contains(twin)
        || (found.contains(twin) && otherScheme.equals(own.get(0).getScheme()));
  }

  private List<URI> lookUp(String scheme, String service, List<String> failures) {
    List<URI> urls = new ArrayList<>();
    try {
      for (InetSocketAddress target : dns.resolve(service)) {
        urls.add(new URI(scheme + "://" + target.getHostString() + ":" + target.getPort()));
      }
    } catch (IOException | URISyntaxException e) {
      failures.add("cannot look up " + service + ": " + e.getMessage());
      return List.of();
    }
    urls.sort(Comparator.comparing(URI::toString)); // DNS servers rotate the records
    return List.copyOf(urls);
  }

  private static StartupException configError(NodeConfig.Srv srv, String reason) {
    return new StartupException("discovery-srv: \"" + srv.domain() + "\": " + reason);
  }
}
