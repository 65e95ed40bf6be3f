package io.mooring.watch;

import io.mooring.base.Check;
import io.mooring.machine.mvcc.KeyRange;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;

/**
 * A client's stream that watches some keys, for operators.
 *
 * @param watched what its watchers of those keys watch
 * @param others what its further watchers watch, as far as the caller has asked for that
 */
public record WatchingStream(
    String address, String user, List<KeyRange> watched, List<KeyRange> others) {

  /** No further stream is examined after this many watchers, so that the loop is not held up. */
  private static final int MAX_EXAMINED = 200_000;

  /** Returns the streams of a hub that watch one of some keys. On the hub's loop. */
  public static List<WatchingStream> of(
      WatchHub hub, List<KeyRange> keys, Predicate<KeyRange> other) {
    Check.that(hub.loop().isCurrent(), "a hub was used outside of its loop");
    List<WatchingStream> found = new ArrayList<>();
    int examined = 0;
    for (WatchSession session : hub.sessions()) {
      WatchClient client = session.client();
      if (client != null && examined < MAX_EXAMINED) {
        examined += session.watcherCount();
        // An instance watches its own key, which does not make it a caller of its service.
        List<KeyRange> watched =
            ranges(session, range -> !range.point() && keys.stream().anyMatch(range::overlaps));
        if (!watched.isEmpty()) {
          found.add(
              new WatchingStream(client.address(), client.user(), watched, ranges(session, other)));
        }
      }
    }
    return found;
  }

  private static List<KeyRange> ranges(WatchSession session, Predicate<KeyRange> wanted) {
    List<KeyRange> ranges = new ArrayList<>(0);
    for (Watcher watcher : session.watchers()) {
      if (wanted.test(watcher.spec().range())) {
        ranges.add(watcher.spec().range());
      }
    }
    return ranges;
  }
}
