package io.mooring.watch;

import io.mooring.base.Check;
import io.mooring.machine.mvcc.KeyRange;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Describes a watch stream with lagging watchers, for operators.
 *
 * @param range the range of the watcher that is furthest behind
 * @param lagRevisions how many revisions that watcher is behind
 * @param laggingWatchers the number of lagging watchers on the stream
 * @param clientIsSlow true if the stream cannot accept more data right now; false if the member is
 *     reading history for it
 */
public record LaggingStream(
    KeyRange range, long lagRevisions, int laggingWatchers, boolean clientIsSlow) {

  /** Orders streams by descending lag. */
  public static final Comparator<LaggingStream> WORST_FIRST =
      Comparator.comparingLong(LaggingStream::lagRevisions).reversed();

  /** The search stops after this many watchers, to avoid stalling the event loop. */
  private static final int MAX_EXAMINED = 100_000;

  /** Returns a hub's most lagging streams, worst first. Must be called on the hub's event loop. */
  public static List<LaggingStream> of(WatchHub hub, int limit) {
    Check.that(hub.loop().isCurrent(), "a hub was used outside of its loop");
    List<LaggingStream> found = new ArrayList<>();
    int unsynced = hub.watcherCount() - hub.syncedCount();
    int examined = 0;
    for (WatchSession session : hub.sessions()) {
      if (unsynced <= 0 || examined >= MAX_EXAMINED) {
        break;
      }
      examined += session.watcherCount();
      LaggingStream stream = of(session, hub.revision());
      if (stream != null) {
        found.add(stream);
        unsynced -= stream.laggingWatchers;
      }
    }
    return found.stream().sorted(WORST_FIRST).limit(limit).toList();
  }

  private static @Nullable LaggingStream of(WatchSession session, long revision) {
    Watcher worst = null;
    long worstLag = 0;
    int count = 0;
    for (Watcher watcher : session.watchers()) {
      long lag =
          switch (watcher.state()) {
            case CATCHING_UP ->
                revision + 1 - Math.max(watcher.minRevision(), watcher.group().nextRevision());
            case BLOCKED, SENDING -> revision + 1 - watcher.minRevision();
            case SYNCED, COMPACTED, CLOSED -> 0;
          };
      count += lag > 0 ? 1 : 0;
      if (lag > worstLag) {
        worst = watcher;
        worstLag = lag;
      }
    }
    return worst == null
        ? null
        : new LaggingStream(worst.spec().range(), worstLag, count, session.outbox().full());
  }
}
