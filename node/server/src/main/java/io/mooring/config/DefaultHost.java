package io.mooring.config;

import io.mooring.api.os.ProcFs;
import io.mooring.base.MemberUrl;
import java.io.IOException;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.net.URI;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Finds the address of the network interface that has the default route. As in etcd, a member that
 * listens on a wildcard address advertises this address by default.
 */
final class DefaultHost {

  private DefaultHost() {}

  /** Returns whether a listen URL has a wildcard address. */
  static boolean isWildcard(URI url) {
    return MemberUrl.socketPath(url) == null
        && Set.of("0.0.0.0", "::").contains(MemberUrl.host(url));
  }

  /** Returns the URL at which other hosts can probably reach a listen URL. */
  static URI replaceWildcard(URI url) {
    return isWildcard(url)
        ? URI.create(url.getScheme() + "://" + address() + ":" + url.getPort())
        : url;
  }

  private static String address() {
    try {
      String name = defaultInterface(ProcFs.lines("net/route"));
      NetworkInterface found = name == null ? null : NetworkInterface.getByName(name);
      if (found != null) {
        for (InetAddress address : Collections.list(found.getInetAddresses())) {
          if (address instanceof Inet4Address) {
            return address.getHostAddress();
          }
        }
      }
    } catch (IOException e) {
      // Fall back to localhost, as on a system without the routing table.
    }
    return "localhost";
  }

  /**
   * Returns the interface of the first default route in Linux's routing table, or null if there is
   * none.
   */
  static @Nullable String defaultInterface(List<String> routes) {
    for (String route : routes) {
      // Interface, destination, gateway, flags, references, uses, metric, mask.
      String[] fields = route.split("\\s+", -1);
      if (fields.length > 7 && fields[1].equals("00000000") && fields[7].equals("00000000")) {
        return fields[0];
      }
    }
    return null;
  }
}
