package io.mooring.health;

import io.mooring.api.error.Code;
import io.mooring.api.error.EtcdException;
import io.mooring.api.error.TransportError;
import io.mooring.api.etcdserverpb.Member;
import io.mooring.base.Check;
import io.mooring.base.LogThrottle;
import io.mooring.catalogue.Endpoint;
import io.mooring.catalogue.HealthCheck;
import io.mooring.catalogue.Probe;
import io.mooring.config.IpNetwork;
import io.mooring.machine.cluster.MemberTable;
import io.mooring.net.dial.HostResolver;
import io.vertx.core.Context;
import io.vertx.core.Future;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Decides which addresses a probe may connect to. Thread-safe. */
public final class ProbePolicy {

  private static final Logger LOG = LoggerFactory.getLogger(ProbePolicy.class);

  /**
   * The "this host" network, and the cloud metadata services whose addresses are not link-local.
   */
  private static final List<IpNetwork> FORBIDDEN =
      Stream.of("0.0.0.0/8", "100.100.100.200", "168.63.129.16", "fd00:ec2::254", "fd20:ce::254")
          .map(text -> Check.present(IpNetwork.parse(text), "invalid built-in network"))
          .toList();

  private final List<IpNetwork> networks;
  private final Set<Integer> ownPorts;
  private final Supplier<MemberTable> members;
  private final HostResolver resolver;
  private final AtomicReference<@Nullable Members> cachedMembers = new AtomicReference<>();
  private final LogThrottle warningThrottle = new LogThrottle(TimeUnit.MINUTES.toNanos(1));
  private final LogThrottle rejectionThrottle = new LogThrottle(TimeUnit.MINUTES.toNanos(1));

  /** The hosts in a member table, and the ports that must not be probed on any of them. */
  private record Members(MemberTable table, Set<String> hosts, Set<Integer> ports) {}

  /**
   * Creates the policy for a member.
   *
   * @param ownPorts all ports that this member listens on; the other members are assumed to use
   *     them too
   */
  public ProbePolicy(
      List<IpNetwork> networks,
      Set<Integer> ownPorts,
      Supplier<MemberTable> members,
      HostResolver resolver) {
    this.networks = networks;
    this.ownPorts = ownPorts;
    this.members = members;
    this.resolver = resolver;
  }

  boolean isDisabled() {
    return networks.isEmpty();
  }

  /**
   * Validates the probes of a registration. If any probe is forbidden, this logs a warning and
   * fails with an error for the client. A host name that does not resolve yet is accepted.
   */
  public Future<?> validateProbes(Context context, List<HealthCheck> checks) {
    List<Future<?>> all = new ArrayList<>();
    for (HealthCheck check : checks) {
      Probe probe = check.probe();
      if (probe != null) {
        all.add(
            resolveAllowed(context, probe.target())
                .recover(cause ->
                    cause instanceof NotProbedException
                        ? Future.failedFuture(reject(cause))
                        : Future.succeededFuture()));
      }
    }
    return Future.all(all);
  }

  private EtcdException reject(Throwable cause) {
    warn(rejectionThrottle, "rejected a registration: " + cause.getMessage());
    return new TransportError(Code.FAILED_PRECONDITION, "mooring: " + cause.getMessage())
        .exception();
  }

  /** Logs at most once per minute, because one cause typically affects many instances. */
  void warn(String text) {
    warn(warningThrottle, text);
  }

  private static void warn(LogThrottle throttle, String text) {
    if (throttle.tryAcquire(System.nanoTime())) {
      LOG.warn("{}", text);
    }
  }

  /**
   * Resolves a target. The caller must connect to the returned addresses, and must not resolve the
   * name again.
   *
   * @return the allowed addresses; fails with a {@link NotProbedException} if there are none, or
   *     with the resolver's error
   */
  Future<List<InetAddress>> resolveAllowed(Context context, Endpoint target) {
    if (isDisabled()) {
      return Future.failedFuture(
          new NotProbedException(
              "health check probes are disabled; set --health-check-networks to enable them"));
    }
    return resolver
        .resolve(context, target.host())
        .compose(resolved ->
            memberAddressMatcher(context, target.port())
                .map(isMemberAddress -> filterAllowed(target, resolved, isMemberAddress)));
  }

  private List<InetAddress> filterAllowed(
      Endpoint target, List<InetAddress> resolved, Predicate<InetAddress> isMember) {
    List<InetAddress> allowed = new ArrayList<>(1);
    String firstReason = null;
    for (InetAddress address : resolved) {
      String reason = rejectionReason(address, isMember);
      if (reason == null) {
        allowed.add(address);
      } else if (firstReason == null) {
        firstReason = reason;
      }
    }
    if (allowed.isEmpty()) {
      throw new NotProbedException(
          "probing " + target.address() + " is not allowed: " + firstReason);
    }
    return allowed;
  }

  private @Nullable String rejectionReason(
      InetAddress resolvedAddress, Predicate<InetAddress> isMember) {
    InetAddress address = unmapIpv4(resolvedAddress);
    if (address.isLinkLocalAddress()
        || address.isAnyLocalAddress()
        || address.isMulticastAddress()
        || isIn(FORBIDDEN, address)) {
      return "its address is link-local or otherwise reserved";
    }
    if (!isIn(networks, address)) {
      return "its address is outside --health-check-networks";
    }
    return isMember.test(address) ? "the port belongs to a cluster member" : null;
  }

  private static boolean isIn(List<IpNetwork> networks, InetAddress address) {
    return networks.stream().anyMatch(network -> network.contains(address));
  }

  /** Unwraps an IPv4-mapped IPv6 address, which reaches the same host as the IPv4 address. */
  private static InetAddress unmapIpv4(InetAddress address) {
    try {
      return address instanceof Inet6Address
          ? InetAddress.getByAddress(address.getAddress())
          : address;
    } catch (UnknownHostException e) {
      throw new IllegalStateException("invalid IP address length", e);
    }
  }

  /**
   * Returns a predicate that tests whether a member may be listening on the port at a given
   * address.
   */
  private Future<Predicate<InetAddress>> memberAddressMatcher(Context context, int port) {
    Members current = members();
    if (!current.ports.contains(port)) {
      return Future.succeededFuture(address -> false);
    }
    List<Future<List<InetAddress>>> hosts =
        current.hosts.stream().map(host -> resolver.resolve(context, host)).toList();
    return Future.all(hosts)
        .<Predicate<InetAddress>>map(all ->
            address ->
                isLocal(address)
                    || hosts.stream().anyMatch(host -> host.result().contains(address)))
        .recover(unknown -> Future.succeededFuture(address -> true));
  }

  private static boolean isLocal(InetAddress address) {
    try {
      return address.isLoopbackAddress() || NetworkInterface.getByInetAddress(address) != null;
    } catch (SocketException e) {
      return true;
    }
  }

  private Members members() {
    MemberTable table = members.get();
    Members last = cachedMembers.get();
    if (last != null && last.table.equals(table)) {
      return last;
    }
    Set<String> hosts = new HashSet<>();
    Set<Integer> ports = new HashSet<>(ownPorts);
    for (Member member : table.list()) {
      Stream.concat(member.getPeerURLsList().stream(), member.getClientURLsList().stream())
          .map(Endpoint::parse)
          .forEach(url -> {
            if (url != null && url.scheme().startsWith("http")) {
              hosts.add(url.host());
              ports.add(url.port());
            }
          });
    }
    Members current = new Members(table, hosts, ports);
    cachedMembers.set(current);
    return current;
  }
}
