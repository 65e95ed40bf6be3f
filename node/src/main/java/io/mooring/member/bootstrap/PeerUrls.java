package io.mooring.member.bootstrap;

import io.mooring.base.MemberUrl;
import io.mooring.net.dial.ConnectFailure;
import java.net.InetAddress;
import java.net.URI;
import java.net.UnknownHostException;
import java.util.Collection;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Compares lists of peer URLs as etcd does: first as text and, if that differs, by their hosts' IP
 * addresses. Blocks during DNS lookups.
 */
public final class PeerUrls {

  private static final Logger LOG = LoggerFactory.getLogger(PeerUrls.class);

  /**
   * How long to wait for a host name to resolve, as in etcd. A new pod's or container's name takes
   * a few seconds to appear in DNS.
   */
  private static final long RESOLVE_TIMEOUT_NS = TimeUnit.SECONDS.toNanos(30);

  private static final long RETRY_NS = TimeUnit.SECONDS.toNanos(1);

  private PeerUrls() {}

  /** Returns whether two lists contain the same addresses, in any order. See {@link #find}. */
  static boolean same(List<URI> some, List<URI> others) {
    return find(some, Map.of("", others)) != null;
  }

  /**
   * Finds the member that has the given URLs. If none matches and a host name doesn't resolve,
   * waits up to 30 s for it.
   *
   * @param members peer URLs by member name
   * @return the member's name, or null
   */
  static @Nullable String find(List<URI> urls, Map<String, List<URI>> members) {
    for (Map.Entry<String, List<URI>> member : members.entrySet()) {
      if (Set.copyOf(urls).equals(Set.copyOf(member.getValue()))) {
        return member.getKey();
      }
    }
    long startNs = System.nanoTime();
    Set<URI> logged = new HashSet<>();
    while (true) {
      Map<URI, String> failures = new TreeMap<>();
      for (Map.Entry<String, List<URI>> member : members.entrySet()) {
        if (covers(urls, member.getValue(), failures)
            && covers(member.getValue(), urls, failures)) {
          return member.getKey();
        }
      }
      if (failures.isEmpty() || System.nanoTime() - startNs >= RESOLVE_TIMEOUT_NS) {
        return null;
      }
      failures.forEach((url, reason) -> {
        if (logged.add(url)) {
          LOG.warn("waiting for the host name of {} to resolve: {}", url, reason);
        }
      });
      LockSupport.parkNanos(RETRY_NS);
    }
  }

  private static boolean covers(List<URI> some, List<URI> others, Map<URI, String> failures) {
    return others.stream().allMatch(b -> some.stream().anyMatch(a -> isSame(a, b, failures)));
  }

  /** Returns whether two URLs currently resolve to the same host and port. */
  static boolean isSame(URI a, URI b) {
    return isSame(a, b, new TreeMap<>());
  }

  /**
   * One address in common is enough, because DNS servers rotate a name's addresses.
   *
   * @param failures receives each URL whose host name doesn't resolve, with the reason
   */
  private static boolean isSame(URI a, URI b, Map<URI, String> failures) {
    if (MemberUrl.socketPath(a) != null
        || MemberUrl.host(a).isEmpty()
        || MemberUrl.host(b).isEmpty()) {
      return a.equals(b);
    }
    return Objects.equals(a.getScheme(), b.getScheme())
        && MemberUrl.port(a) == MemberUrl.port(b)
        && (MemberUrl.host(a).equalsIgnoreCase(MemberUrl.host(b))
            || !Collections.disjoint(addresses(a, failures), addresses(b, failures)));
  }

  private static List<InetAddress> addresses(URI url, Map<URI, String> failures) {
    try {
      return failures.containsKey(url)
          ? List.of()
          : List.of(InetAddress.getAllByName(MemberUrl.host(url)));
    } catch (UnknownHostException e) {
      failures.put(url, ConnectFailure.reason(e));
      return List.of();
    }
  }

  /** Describes the difference between two lists, in etcd's wording. */
  static String difference(Collection<URI> some, Collection<URI> others) {
    if (some.size() != others.size()) {
      return "len(%s) != len(%s)"
          .formatted(quoted(sortedStrings(some)), quoted(sortedStrings(others)));
    }
    List<String> left = List.copyOf(resolved(some));
    List<String> right = List.copyOf(resolved(others));
    for (int i = 0; i < Math.min(left.size(), right.size()); i++) {
      if (!left.get(i).equals(right.get(i))) {
        return "resolved urls: \"%s\" != \"%s\"".formatted(left.get(i), right.get(i));
      }
    }
    return "resolved urls: " + quoted(left) + " != " + quoted(right);
  }

  private static String quoted(List<String> texts) {
    return "[" + String.join(" ", texts.stream().map(text -> '"' + text + '"').toList()) + "]";
  }

  public static List<String> sortedStrings(Collection<URI> urls) {
    return urls.stream().map(URI::toString).sorted().toList();
  }

  private static Set<String> resolved(Collection<URI> urls) {
    Set<String> all = new TreeSet<>();
    for (URI url : urls) {
      String host = MemberUrl.host(url);
      if (MemberUrl.socketPath(url) != null) {
        all.add(url.toString());
        continue;
      }
      try {
        String address = InetAddress.getByName(host).getHostAddress();
        all.add(url.getScheme() + "://" + address + ":" + MemberUrl.port(url));
      } catch (UnknownHostException e) {
        all.add(url.toString()); // matches only the identical text
      }
    }
    return all;
  }
}
