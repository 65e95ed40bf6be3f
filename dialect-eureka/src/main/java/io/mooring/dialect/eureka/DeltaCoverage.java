package io.mooring.dialect.eureka;

import io.mooring.catalogue.History;
import io.mooring.dialect.eureka.Deltas.Advice;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;

/**
 * Decides whether a delta covers all that its client lacks. It may not if the member's history does
 * not reach back over the whole window, as after a start. For what a member cannot know, each
 * client also fetches the whole list once in ten minutes. Any thread.
 */
final class DeltaCoverage {

  /** The default interval of Eureka's clients. */
  private static final long FETCH_MS = TimeUnit.SECONDS.toMillis(30);

  private static final int FETCHES_PER_RESYNC = 20;

  /**
   * The newest changes that the history may lack.
   *
   * @param revision the history has every change after it
   * @param noticedMs when that was first seen; the missing changes are older
   */
  private record Gap(long revision, long noticedMs) {}

  private final AtomicReference<Gap> newestGap = new AtomicReference<>(new Gap(-1, 0));

  /** Returns what the delta for a client's address tells it to do. */
  Advice adviceFor(String address, History history, long nowMs) {
    boolean historyCoversWindow = completeSinceMs(history, nowMs) <= nowMs - Deltas.WINDOW_MS;
    return historyCoversWindow && !isResyncTurn(address, nowMs) ? Advice.COMPARE : Advice.RESYNC;
  }

  /** Returns a time since which a history has every change. An early call makes it more exact. */
  long completeSinceMs(History history, long nowMs) {
    long revision = history.completeAfter();
    Gap gap =
        newestGap.updateAndGet(
            known -> known.revision < revision ? new Gap(revision, nowMs) : known);
    long firstAfterGap = history.firstAfter(revision);
    if (firstAfterGap == history.end()) {
      return gap.noticedMs;
    }
    return Math.min(gap.noticedMs, history.get(firstAfterGap).unixMs());
  }

  /** The turns of different addresses are spread over the ten minutes. */
  static boolean isResyncTurn(String address, long nowMs) {
    return Math.floorMod(nowMs / FETCH_MS + address.hashCode(), FETCHES_PER_RESYNC) == 0;
  }
}
