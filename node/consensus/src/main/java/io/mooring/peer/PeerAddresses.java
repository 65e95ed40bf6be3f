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
 * The members' peer URLs, taken from the replicated member table. Immutable.
 *
 * @param urls peer URLs by member ID, including this member; no list is empty
 * @param removed IDs of removed members, which are never reused
 */
public record PeerAddresses(Map<Long, List<URI>> urls, Set<Long> removed) {

  static final PeerAddresses EMPTY = new PeerAddresses(Map.of(), Set.of());

  public PeerAddresses {
    urls = Map.copyOf(urls);
    removed = Set.copyOf(removed);
  }

  /**
   * Parses URLs from the member table, which may contain arbitrary text.
   *
   * @return the URLs that this member can connect to
   */
  public static List<URI> parseReachable(Collection<String> texts) {
    List<URI> urls = new ArrayList<>();
    for (String text : texts) {
      try {
        URI url = new URI(text);
        if (MemberUrl.isReachable(url)) {
          urls.add(url);
        }
      } catch (URISyntaxException e) {
        // Skip it: no member can be reached at a malformed URL.
      }
    }
    return urls;
  }
}
