package io.mooring.membership;

import io.mooring.base.MemberUrl;
import io.mooring.peer.PeerAddresses;
import java.util.Collections;
import java.util.List;
import java.util.Locale;

/**
 * Decides whether a data directory is a copy of a member's real one. A pure function.
 *
 * <p>A copy has the original's member ID, but not the votes and entries that the original has
 * stored since. Other members cannot tell the two apart while the original is down, so the copy
 * itself must fail at startup.
 *
 * <pre>
 *   the directory                                it is
 *   was moved, according to the operator         the original
 *   was rejected as a copy by another member     a copy
 *   keeps its name or one of its addresses       the original
 *   has a new name and only new addresses        a copy
 * </pre>
 *
 * <p>The operator declares a move by giving the member's previous name. If the move also renames
 * the member, the setting no longer matches afterward, so a later clone of the machine is rejected
 * even though it has the setting too.
 */
public final class CopyDecision {

  private CopyDecision() {}

  /** The name and advertised peer URLs with which a data directory is started. */
  public record Location(String name, List<String> peerUrls) {

    public Location {
      peerUrls = List.copyOf(peerUrls);
    }

    /**
     * Returns whether two locations have a host and port in common. Host names are not resolved.
     */
    public boolean sharesAddressWith(Location other) {
      return !Collections.disjoint(addresses(), other.addresses());
    }

    private List<String> addresses() {
      return PeerAddresses.parseReachable(peerUrls).stream()
          .map(url ->
              MemberUrl.socketPath(url) != null
                  ? url.toString()
                  : MemberUrl.host(url).toLowerCase(Locale.ROOT) + ":" + MemberUrl.port(url))
          .toList();
    }
  }

  /**
   * Returns whether startup must fail because the directory is a copy. The caller exempts a
   * cluster's only member, since no other member relies on its votes and acknowledgements.
   *
   * @param previous the location at the directory's previous startup
   * @param rejectedAsCopy whether another member rejected this one in favor of the original during
   *     that run
   * @param movedFrom the {@code moved-from} setting, or empty if it is not set
   */
  public static boolean isCopy(
      Location previous, boolean rejectedAsCopy, Location current, String movedFrom) {
    if (!movedFrom.isEmpty() && movedFrom.equals(previous.name)) {
      return false;
    }
    return rejectedAsCopy
        || (!current.name.equals(previous.name) && !current.sharesAddressWith(previous));
  }
}
