package io.mooring.server;

import io.mooring.base.MemberUrl;
import java.net.InetAddress;
import java.net.URI;
import java.net.UnknownHostException;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/**
 * Compares lists of peer URLs like etcd: first as text, and if they differ by the IP addresses of
 * their hosts.
 */
final class PeerUrls {

  private PeerUrls() {}

  /** Returns whether two lists contain the same addresses, in any order. */
  static boolean same(Collection<URI> some, Collection<URI> others) {
    return Set.copyOf(some).equals(Set.copyOf(others)) || resolved(some).equals(resolved(others));
  }

  /** Returns the difference between two lists, with the text of etcd. */
  static String difference(Collection<URI> some, Collection<URI> others) {
    if (some.size() != others.size()) {
      return "len(%s) != len(%s)".formatted(quoted(texts(some)), quoted(texts(others)));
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

  static List<String> texts(Collection<URI> urls) {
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
        all.add(url.toString()); // equal only to the same text
      }
    }
    return all;
  }
}
