package io.mooring.watch;

import io.mooring.base.Check;
import io.mooring.machine.mvcc.KeyRange;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;

/**
 * Describes a client stream that watches certain keys, for operators.
 *
 * @param watched the ranges of its watchers that overlap those keys, excluding single-key watchers
 * @param others the ranges of its watchers that match the additional predicate passed to {@link
 *     #of}
 */
public record WatchingStream(
    String address, String user, List<KeyRange> watched, List<KeyRange> others) {

  /** The search stops after this many watchers, to avoid stalling the event loop. */
  private static final int MAX_EXAMINED = 200_000;

  /**
   * Returns a hub's streams that watch a range overlapping {@code keys}. Must be called on the
   * hub's event loop.
   */
  public static List<WatchingStream> of(
      WatchHub hub, List<KeyRange> keys, Predicate<KeyRange> otherFilter) {
    Check.that(hub.loop().isCurrent(), "a hub was used outside of its loop");
    List<WatchingStream> found = new ArrayList<>();
    int examined = 0;
    for (WatchSession session : hub.sessions()) {
      WatchClient client = session.client();
      if (client != null && examined < MAX_EXAMINED) {
        examined += session.watcherCount();
        // Ignore single-key watchers. An instance watches its own key, which does not make it a
        // consumer of its service.
        List<KeyRange> watched =
            ranges(session, range -> !range.point() && keys.stream().anyMatch(range::overlaps));
        if (!watched.isEmpty()) {
          found.add(
              new WatchingStream(
                  client.address(), client.user(), watched, ranges(session, otherFilter)));
        }
      }
    }
    return found;
  }

  private static List<KeyRange> ranges(WatchSession session, Predicate<KeyRange> rangeFilter) {
    List<KeyRange> ranges = new ArrayList<>(0);
    for (Watcher watcher : session.watchers()) {
      if (rangeFilter.test(watcher.spec().range())) {
        ranges.add(watcher.spec().range());
      }
    }
    return ranges;
  }
}
