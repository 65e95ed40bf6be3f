package io.mooring.membership;

import io.mooring.base.MemberUrl;
import io.mooring.peer.PeerAddresses;
import java.util.Collections;
import java.util.List;
import java.util.Locale;

/**
 * Whether a data directory is a copy of a member's own. A pure function.
 *
 * <p>A copy has the id of its original, but not the votes and entries that the original has stored
 * since. The others cannot tell the two apart while the original is down, so the copy has to refuse
 * its own start.
 *
 * <pre>
 *   the directory                                it is
 *   has moved, as the operator says              the member's own
 *   was refused as a copy by another member      a copy
 *   keeps its name, or one of its addresses      the member's own
 *   has another name and other addresses         a copy
 * </pre>
 *
 * <p>The operator names the member that has moved. If the move gives it another name, the setting
 * no longer matches, so a later clone of the machine is refused although it has the setting, too.
 */
public final class CopyDecision {

  private CopyDecision() {}

  /** The name and the advertised peer URLs with which a data directory starts. */
  public record Location(String name, List<String> peerUrls) {

    /** Copies the URLs. */
    public Location {
      peerUrls = List.copyOf(peerUrls);
    }

    /** Returns whether two locations have a host and port in common. No name is resolved. */
    public boolean sharesAddressWith(Location other) {
      return !Collections.disjoint(addresses(), other.addresses());
    }

    private List<String> addresses() {
      return PeerAddresses.reachable(peerUrls).stream()
          .map(
              url ->
                  MemberUrl.socketPath(url) != null
                      ? url.toString()
                      : MemberUrl.host(url).toLowerCase(Locale.ROOT) + ":" + MemberUrl.port(url))
          .toList();
    }
  }

  /**
   * Returns whether a start must be refused. The caller exempts the only member of a cluster, whose
   * votes and acknowledgements no other member relies on.
   *
   * @param previous of the directory's previous start
   * @param refusedAsCopy whether another member has then refused it, in favour of the original
   * @param movedFrom the setting {@code moved-from}; empty if it is not set
   */
  public static boolean isCopy(
      Location previous, boolean refusedAsCopy, Location now, String movedFrom) {
    if (!movedFrom.isEmpty() && movedFrom.equals(previous.name)) {
      return false;
    }
    return refusedAsCopy || (!now.name.equals(previous.name) && !now.sharesAddressWith(previous));
  }
}
