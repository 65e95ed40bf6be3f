package io.mooring.watch;

import io.mooring.api.storage.ChangeCursor;
import io.mooring.api.storage.MvccEngine;
import io.mooring.api.storage.PinRegistry;
import io.mooring.api.storage.Revision;
import io.mooring.api.storage.Snapshot;
import io.mooring.api.util.Buffers;
import io.mooring.verify.GapCheckingCursor;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Each watcher's share of a revision that is too large to keep in memory. A single pass over the
 * revision measures the shares for a whole group, without retaining any events.
 *
 * @param horizon determines for which watchers the shares are complete
 * @param shares the shares of the watchers that want at least one event
 */
record RevisionShares(HistoryHorizon horizon, List<RevisionShares.Share> shares) {

  /** Describes one watcher's events in a revision. Not modified after the pass. */
  static final class Share {
    final Watcher watcher;
    final long revision;

    /**
     * Whether the events include previous values, which they do if the watcher wants them and they
     * are readable.
     */
    final boolean prevKv;

    /**
     * The first of the watcher's sub revisions. Only the changes from here through {@link #lastSub}
     * are reread.
     */
    int firstSub;

    int lastSub;
    int eventCount;

    /** The encoded size of all events. */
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

  /**
   * Measures a revision. Runs on a reader thread, so it uses only the watchers' immutable fields.
   */
  static RevisionShares measure(
      MvccEngine engine, PinRegistry.@Nullable Pin pin, long revision, List<Watcher> watchers) {
    while (true) {
      try (Snapshot snapshot = engine.snapshot()) {
        HistoryHorizon horizon = HistoryHorizon.of(engine, snapshot, pin);
        List<Share> shares =
            revision < horizon.oldest()
                ? List.of()
                : scan(
                    snapshot,
                    horizon,
                    revision,
                    watchers,
                    () -> HistoryHorizon.of(engine, snapshot, pin).oldest());
        // If the horizon changed, the pin broke during the pass, so retry. That can happen only
        // once.
        if (horizon.equals(HistoryHorizon.of(engine, snapshot, pin))) {
          return new RevisionShares(horizon, shares);
        }
      }
    }
  }

  private static List<Share> scan(
      Snapshot snapshot,
      HistoryHorizon horizon,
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
        GapCheckingCursor.of(snapshot, new Revision(revision, 0), revision, oldest)) {
      while (changes.next()) {
        byte[] key = Buffers.toArray(changes.key());
        matched.clear();
        byRange.visit(key, matched::add);
        if (!matched.isEmpty()) {
          boolean prevKv = matched.stream().anyMatch(share -> share.prevKv);
          SharedEvent event =
              new SharedEvent(revision, HistoryReader.toEvent(snapshot, changes, key, prevKv));
          matched.forEach(share -> share.add(event, changes.modSub()));
        }
      }
    }
    shares.removeIf(share -> share.eventCount == 0);
    return shares;
  }
}
