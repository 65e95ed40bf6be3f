package io.mooring.server;

import io.mooring.base.MemberUrl;
import io.mooring.base.StartException;
import io.mooring.server.config.NodeConfig;
import io.vertx.core.VertxException;
import io.vertx.core.dns.DnsClient;
import io.vertx.core.dns.DnsException;
import io.vertx.core.dns.DnsResponseCode;
import io.vertx.core.dns.SrvRecord;
import java.net.InetAddress;
import java.net.URI;
import java.net.URISyntaxException;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;

/**
 * Finds the members of a new cluster in DNS, as {@code discovery-srv} asks for. The records are
 * those of etcd:
 *
 * <pre>
 *   _etcd-server-ssl._tcp.example.com  SRV 0 0 2380 a.example.com.    https://a.example.com:2380
 *   _etcd-server._tcp.example.com      SRV 0 0 2380 b.example.com.    http://b.example.com:2380
 * </pre>
 *
 * <p>With {@code discovery-srv-name x} the services are {@code _etcd-server-ssl-x} and {@code
 * _etcd-server-x}. Lookups block for some seconds at most; only a first start needs them.
 */
final class SrvDiscovery {

  private final Supplier<DnsClient> dns;

  /** Creates a discovery; it takes a client only if the settings ask for it. */
  SrvDiscovery(Supplier<DnsClient> dns) {
    this.dns = dns;
  }

  /**
   * Returns the settings with the members that DNS names. Settings without discovery are returned
   * as they are.
   *
   * @throws StartException when there are no records, or none of them is this member's
   */
  NodeConfig resolve(NodeConfig config) {
    NodeConfig.Srv srv = config.cluster().srv();
    if (srv == null) {
      return config;
    }
    String suffix = srv.name().isEmpty() ? "" : "-" + srv.name();
    List<URI> found = new ArrayList<>();
    found.addAll(lookUp("https", "_etcd-server-ssl" + suffix + "._tcp." + srv.domain()));
    found.addAll(lookUp("http", "_etcd-server" + suffix + "._tcp." + srv.domain()));
    if (found.isEmpty()) {
      throw refuse(srv, "DNS has no records _etcd-server-ssl" + suffix + "._tcp or _etcd-server");
    }
    Map<String, List<URI>> members = new LinkedHashMap<>();
    int others = 0;
    for (URI url : found) {
      boolean own = config.urls().advertisePeer().stream().anyMatch(mine -> isSame(mine, url));
      String name = own ? config.name() : String.valueOf(others++);
      members.computeIfAbsent(name, n -> new ArrayList<>()).add(url);
    }
    if (!members.containsKey(config.name())) {
      throw refuse(
          srv,
          "none of its records (%s) is one of initial-advertise-peer-urls (%s)"
              .formatted(found, config.urls().advertisePeer()));
    }
    members.replaceAll((name, urls) -> List.copyOf(urls));
    return config.withMembers(members);
  }

  /** Whether two URLs lead to the same port of the same machine. */
  private static boolean isSame(URI a, URI b) {
    return a.getScheme().equals(b.getScheme())
        && MemberUrl.port(a) == MemberUrl.port(b)
        && (MemberUrl.host(a).equalsIgnoreCase(MemberUrl.host(b))
            || sameAddress(MemberUrl.host(a), MemberUrl.host(b)));
  }

  private static boolean sameAddress(String a, String b) {
    try {
      return InetAddress.getByName(a).equals(InetAddress.getByName(b));
    } catch (UnknownHostException e) {
      return false; // members of a StatefulSet appear in DNS one after the other
    }
  }

  private List<URI> lookUp(String scheme, String service) {
    List<URI> urls = new ArrayList<>();
    try {
      String action = "looking up " + service;
      for (SrvRecord record : Futures.await(dns.get().resolveSRV(service), action)) {
        String host = record.target().replaceFirst("\\.$", "");
        urls.add(new URI(scheme + "://" + host + ":" + record.port()));
      }
    } catch (DnsException e) {
      if (e.code() == DnsResponseCode.NXDOMAIN) {
        return List.of();
      }
      throw failed(service, e);
    } catch (VertxException | URISyntaxException e) {
      throw failed(service, e);
    }
    urls.sort(null); // DNS servers rotate the records
    return urls;
  }

  private static StartException failed(String service, Exception cause) {
    return new StartException(
        "discovery-srv: cannot look up " + service + ": " + cause.getMessage());
  }

  private static StartException refuse(NodeConfig.Srv srv, String rule) {
    return new StartException("discovery-srv: \"" + srv.domain() + "\": " + rule);
  }
}
