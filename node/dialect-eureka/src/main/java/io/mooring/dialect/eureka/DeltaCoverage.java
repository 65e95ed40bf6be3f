package io.mooring.dialect.eureka;

import io.mooring.catalogue.ChangeHistory;
import io.mooring.dialect.eureka.Deltas.Advice;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;

/**
 * Decides whether a delta contains every change that its client is missing (G4). Clients do not say
 * how old their copy is, so the member tells a client to fetch the full list in any of these cases:
 *
 * <ul>
 *   <li>The history does not cover the whole delta window, for example after startup.
 *   <li>This member has not responded to the client's address recently. The client has been
 *       offline, or has switched from another member, which may have been partitioned or
 *       unresponsive.
 *   <li>Clients may still be returning from a long outage. This covers clients that share an
 *       address, for example behind a load balancer, where one client's requests hide another's
 *       absence.
 *   <li>The address's periodic resync is due, once every ten minutes. This bounds any remaining
 *       staleness.
 * </ul>
 *
 * <p>Shared by all event loops.
 */
final class DeltaCoverage {

  /**
   * An outage longer than this, plus the client backoff that it causes, can make a client miss a
   * whole delta window.
   */
  static final long LONG_OUTAGE_NS = TimeUnit.MINUTES.toNanos(1);

  /**
   * How long an address may go without a response before it needs a resync. Shorter than the delta
   * window, because the last response may have been lost, or this member may have been lagging.
   */
  private static final long MAX_ABSENCE_MS = TimeUnit.MINUTES.toMillis(2);

  /** The default fetch interval of Eureka clients. */
  private static final long FETCH_INTERVAL_MS = TimeUnit.SECONDS.toMillis(30);

  /**
   * How long deltas keep requesting a resync after an absence or outage. A full fetch may fail, and
   * other clients at the same address may return slightly later.
   */
  private static final long RESYNC_DURATION_MS = 3 * FETCH_INTERVAL_MS;

  private static final int FETCHES_PER_RESYNC = 20;

  /**
   * Maximum number of tracked addresses, which take about 4 MiB. Untracked addresses count as
   * absent.
   */
  static final int MAX_ADDRESSES = 32_768;

  /**
   * The most recent point at which the history may be missing changes.
   *
   * @param revision the history contains every change after this revision
   * @param noticedMs when the gap was first observed; the missing changes are older
   */
  private record Gap(long revision, long noticedMs) {}

  /**
   * The clients at one address.
   *
   * @param lastResponseMs when one of them last received an up-to-date list or delta
   * @param resyncUntilMs until this time, one of them may still have a copy that is too old for a
   *     delta
   */
  private record Clients(long lastResponseMs, long resyncUntilMs) {

    boolean areAbsent(long nowMs) {
      return nowMs - lastResponseMs > MAX_ABSENCE_MS;
    }
  }

  private final AtomicReference<Gap> newestGap = new AtomicReference<>(new Gap(-1, 0));
  private final Map<String, Clients> byAddress = new ConcurrentHashMap<>();
  private volatile long nextSweepMs;

  /**
   * Returns what the delta should tell a client at this address to do.
   *
   * @param sinceOutageNs the time since clients were expected to have reconnected after all {@link
   *     #LONG_OUTAGE_NS long} outages
   */
  Advice adviceFor(String address, ChangeHistory history, long sinceOutageNs, long nowMs) {
    Clients clients = byAddress.get(address);
    boolean historyCoversWindow = completeSinceMs(history, nowMs) <= nowMs - Deltas.WINDOW_MS;
    boolean keptUp = clients != null && !clients.areAbsent(nowMs) && nowMs >= clients.resyncUntilMs;
    boolean afterOutage = TimeUnit.NANOSECONDS.toMillis(sinceOutageNs) < RESYNC_DURATION_MS;
    if (historyCoversWindow && keptUp && !afterOutage && !isPeriodicResyncDue(address, nowMs)) {
      return Advice.COMPARE;
    }
    return Advice.RESYNC;
  }

  /** Records that the address received the full list while this member had a leader. */
  void recordListResponse(String address, long nowMs) {
    recordResponse(address, new Clients(nowMs, 0));
  }

  /** Records that the address received a delta while this member had a leader. */
  void recordDeltaResponse(String address, long nowMs) {
    recordResponse(address, new Clients(nowMs, nowMs + RESYNC_DURATION_MS));
  }

  private void recordResponse(String address, Clients afterAbsence) {
    long nowMs = afterAbsence.lastResponseMs;
    if (nowMs >= nextSweepMs) {
      nextSweepMs = nowMs + MAX_ABSENCE_MS;
      byAddress.values().removeIf(clients -> clients.areAbsent(nowMs));
    }
    if (byAddress.size() < MAX_ADDRESSES || byAddress.containsKey(address)) {
      byAddress.merge(
          address,
          afterAbsence,
          (previous, fresh) ->
              previous.areAbsent(nowMs) ? fresh : new Clients(nowMs, previous.resyncUntilMs));
    }
  }

  /**
   * Returns a time after which the history is known to contain every change. Calling this soon
   * after a gap occurs makes later results more precise.
   */
  long completeSinceMs(ChangeHistory history, long nowMs) {
    long revision = history.completeAfter();
    Gap gap =
        newestGap.updateAndGet(
            previous -> previous.revision < revision ? new Gap(revision, nowMs) : previous);
    long firstAfterGap = history.firstAfter(revision);
    if (firstAfterGap == history.end()) {
      return gap.noticedMs;
    }
    return Math.min(gap.noticedMs, history.get(firstAfterGap).unixMs());
  }

  /**
   * Returns whether the address's periodic resync is due. Addresses are spread across the
   * ten-minute period.
   */
  static boolean isPeriodicResyncDue(String address, long nowMs) {
    return Math.floorMod(nowMs / FETCH_INTERVAL_MS + address.hashCode(), FETCHES_PER_RESYNC) == 0;
  }
}
