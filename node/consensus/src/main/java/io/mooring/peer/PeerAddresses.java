package io.mooring.peer;

import io.mooring.base.MemberUrl;
import java.net.URI;
import java.net.URISyntaxException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * The peer URLs of the cluster's members, according to the replicated member table. Immutable.
 *
 * @param urls peer URLs by member id, this member included; no list is empty
 * @param removed ids of removed members; an id is never used again
 */
public record PeerAddresses(Map<Long, List<URI>> urls, Set<Long> removed) {

  static final PeerAddresses EMPTY = new PeerAddresses(Map.of(), Set.of());

  /** Copies both collections. */
  public PeerAddresses {
    urls = Map.copyOf(urls);
    removed = Set.copyOf(removed);
  }

  /**
   * Parses URLs of the member table, which may hold any text.
   *
   * @return the URLs to which this member can connect
   */
  public static List<URI> reachable(Collection<String> texts) {
    List<URI> urls = new ArrayList<>();
    for (String text : texts) {
      try {
        URI url = new URI(text);
        if (MemberUrl.isReachable(url)) {
          urls.add(url);
        }
      } catch (URISyntaxException e) {
        // Such a URL reaches no member.
      }
    }
    return urls;
  }
}
