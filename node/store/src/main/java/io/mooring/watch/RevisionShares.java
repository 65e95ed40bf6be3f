package io.mooring.watch;

import io.mooring.api.storage.ChangeCursor;
import io.mooring.api.storage.MvccEngine;
import io.mooring.api.storage.PinRegistry;
import io.mooring.api.storage.Revision;
import io.mooring.api.storage.Snapshot;
import io.mooring.api.util.Buffers;
import io.mooring.verify.CompleteChanges;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * What each watcher of a group wants of a revision that is too large for memory. One pass over the
 * revision measures it for all of them, and keeps no event.
 *
 * @param horizon tells for which watchers the shares are complete
 * @param shares of the watchers that want any event
 */
record RevisionShares(Horizon horizon, List<RevisionShares.Share> shares) {

  /** One watcher's events in a revision. Not changed after the pass. */
  static final class Share {
    final Watcher watcher;
    final long revision;

    /** Whether the events carry previous values: the watcher wants them, and they are readable. */
    final boolean prevKv;

    /** The events lie between these sub revisions, inclusive, so no other change is read again. */
    int firstSub;

    int lastSub;
    int eventCount;

    /** Encoded size of all events. */
    long bytes;

    private Share(Watcher watcher, long revision, boolean prevKv) {
      this.watcher = watcher;
      this.revision = revision;
      this.prevKv = prevKv;
    }

    private void add(SharedEvent event, int sub) {
      if (watcher.wants(event.change())) {
        firstSub = eventCount == 0 ? sub : firstSub;
        lastSub = sub;
        eventCount++;
        bytes += event.encodedBytes(prevKv);
      }
    }
  }

  /** Measures a revision, on a reader thread. Of the watchers it uses only what never changes. */
  static RevisionShares measure(
      MvccEngine engine, PinRegistry.@Nullable Pin pin, long revision, List<Watcher> watchers) {
    while (true) {
      try (Snapshot snapshot = engine.snapshot()) {
        Horizon horizon = Horizon.of(engine, snapshot, pin);
        List<Share> shares =
            revision < horizon.oldest()
                ? List.of()
                : scan(
                    snapshot,
                    horizon,
                    revision,
                    watchers,
                    () -> Horizon.of(engine, snapshot, pin).oldest());
        // Otherwise the pin has broken during the pass, which happens only once.
        if (horizon.equals(Horizon.of(engine, snapshot, pin))) {
          return new RevisionShares(horizon, shares);
        }
      }
    }
  }

  private static List<Share> scan(
      Snapshot snapshot,
      Horizon horizon,
      long revision,
      List<Watcher> watchers,
      LongSupplier oldest) {
    List<Share> shares = new ArrayList<>(watchers.size());
    KeyRangeTree<Share> byRange = new KeyRangeTree<>();
    for (Watcher watcher : watchers) {
      boolean prevKv = watcher.spec().prevKv() && horizon.hasPreviousOf(revision);
      Share share = new Share(watcher, revision, prevKv);
      shares.add(share);
      byRange.add(watcher.spec().range(), share);
    }
    List<Share> matched = new ArrayList<>();
    try (ChangeCursor changes =
        CompleteChanges.of(snapshot, new Revision(revision, 0), revision, oldest)) {
      while (changes.next()) {
        byte[] key = Buffers.toArray(changes.key());
        matched.clear();
        byRange.visit(key, matched::add);
        if (!matched.isEmpty()) {
          boolean prevKv = matched.stream().anyMatch(share -> share.prevKv);
          SharedEvent event =
              new SharedEvent(revision, HistoryReader.event(snapshot, changes, key, prevKv));
          matched.forEach(share -> share.add(event, changes.modSub()));
        }
      }
    }
    shares.removeIf(share -> share.eventCount == 0);
    return shares;
  }
}
