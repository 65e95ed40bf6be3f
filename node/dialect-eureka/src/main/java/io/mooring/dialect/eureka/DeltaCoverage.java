package io.mooring.dialect.eureka;

import io.mooring.catalogue.History;
import io.mooring.dialect.eureka.Deltas.Advice;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;

/**
 * Decides whether a delta covers all that its client lacks (G4). A client does not say how old its
 * copy is, so the member tells it to fetch the whole list in each of these cases:
 *
 * <ul>
 *   <li>The history does not reach back over the whole window, as after a start.
 *   <li>The member has not answered the client's address lately. The client has been away, or comes
 *       from another member, which may have been cut off or have hung.
 *   <li>The clients of a long outage may be on their way back. This covers those that share an
 *       address, as behind a balancer, where one hides the absence of another.
 *   <li>It is the address's turn, once in ten minutes. This bounds what remains.
 * </ul>
 *
 * <p>Shared by all loops.
 */
final class DeltaCoverage {

  /** With the back-off that it causes, a longer outage can make a client miss a whole window. */
  static final long LONG_OUTAGE_NS = TimeUnit.MINUTES.toNanos(1);

  /** Less than the window, since the last answer may have been lost, or this member have lagged. */
  private static final long MAX_ABSENCE_MS = TimeUnit.MINUTES.toMillis(2);

  /** The default interval of Eureka's clients. */
  private static final long FETCH_MS = TimeUnit.SECONDS.toMillis(30);

  /** A whole fetch may fail, and other clients at the address may return a little later. */
  private static final long RESYNC_MS = 3 * FETCH_MS;

  private static final int FETCHES_PER_TURN = 20;

  /** About 4 MiB. A further address counts as absent. */
  static final int MAX_ADDRESSES = 32_768;

  /**
   * The newest changes that the history may lack.
   *
   * @param revision the history has every change after it
   * @param noticedMs when that was first seen; the missing changes are older
   */
  private record Gap(long revision, long noticedMs) {}

  /**
   * The clients at one address.
   *
   * @param answeredMs when one of them last got a list or a delta that was up to date
   * @param resyncUntilMs before this time, one of them may still have a copy that is too old
   */
  private record Clients(long answeredMs, long resyncUntilMs) {

    boolean areAbsent(long nowMs) {
      return nowMs - answeredMs > MAX_ABSENCE_MS;
    }
  }

  private final AtomicReference<Gap> newestGap = new AtomicReference<>(new Gap(-1, 0));
  private final Map<String, Clients> byAddress = new ConcurrentHashMap<>();
  private volatile long nextSweepMs;

  /**
   * Returns what the delta for a client's address tells it to do.
   *
   * @param sinceOutageNs for how long the clients of all {@link #LONG_OUTAGE_NS long} outages have
   *     been due back
   */
  Advice adviceFor(String address, History history, long sinceOutageNs, long nowMs) {
    Clients clients = byAddress.get(address);
    boolean historyCoversWindow = completeSinceMs(history, nowMs) <= nowMs - Deltas.WINDOW_MS;
    boolean keptUp = clients != null && !clients.areAbsent(nowMs) && nowMs >= clients.resyncUntilMs;
    boolean afterOutage = TimeUnit.NANOSECONDS.toMillis(sinceOutageNs) < RESYNC_MS;
    if (historyCoversWindow && keptUp && !afterOutage && !isResyncTurn(address, nowMs)) {
      return Advice.COMPARE;
    }
    return Advice.RESYNC;
  }

  /** Records that an address has got the whole list, from a member that has a leader. */
  void listAnswered(String address, long nowMs) {
    answered(address, new Clients(nowMs, 0));
  }

  /** Records that an address has got a delta, from a member that has a leader. */
  void deltaAnswered(String address, long nowMs) {
    answered(address, new Clients(nowMs, nowMs + RESYNC_MS));
  }

  private void answered(String address, Clients afterAbsence) {
    long nowMs = afterAbsence.answeredMs;
    if (nowMs >= nextSweepMs) {
      nextSweepMs = nowMs + MAX_ABSENCE_MS;
      byAddress.values().removeIf(clients -> clients.areAbsent(nowMs));
    }
    if (byAddress.size() < MAX_ADDRESSES || byAddress.containsKey(address)) {
      byAddress.merge(
          address,
          afterAbsence,
          (known, fresh) ->
              known.areAbsent(nowMs) ? fresh : new Clients(nowMs, known.resyncUntilMs));
    }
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
    return Math.floorMod(nowMs / FETCH_MS + address.hashCode(), FETCHES_PER_TURN) == 0;
  }
}
