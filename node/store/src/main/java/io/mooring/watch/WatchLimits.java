package io.mooring.watch;

import io.mooring.base.Check;
import io.mooring.base.Limits;
import io.mooring.base.MemoryAccount;
import io.mooring.base.MemoryLedger;
import io.mooring.base.MemoryUse;
import io.mooring.base.Resources;

/**
 * Watch limits, per stream or per hub.
 *
 * @param watcherMemory the heap for watchers, shared by all of a member's hubs. Beyond it, new
 *     watchers are rejected with a reason
 * @param eventMemory the heap for event batches that are queued for any hub
 * @param fragmentBytes the size at which a response is split, if the client requested fragmentation
 * @param progressNotifyNs the interval between automatic progress notifications. Each stream adds
 *     up to 10% of jitter
 * @param maxQueuedBatches the number of event batches that may be queued for the hub. Additional
 *     batches are dropped, and their events are read from the engine later
 * @param maxQueuedBytes the same limit in bytes
 * @param maxRecentRevisions the number of revisions that the hub keeps in memory, so that a watcher
 *     that is slightly behind need not read from the engine
 * @param maxRecentBytes the same limit in bytes
 * @param maxLiveFanOut the number of watchers that receive a change before any later change is
 *     processed. Additional watchers catch up from memory in the meantime
 * @param deliveriesPerTurn the number of responses written per event loop task
 * @param maxSliceRevisions the maximum number of revisions with events in one read, and therefore
 *     in one response
 * @param maxSliceBytes once a read has matched this many bytes of events, it ends after the current
 *     revision
 * @param maxSliceRows once a read has scanned this many changes, matching or not, it ends after the
 *     current revision
 * @param maxRevisionBytes a revision whose matching events exceed this size is not kept in memory,
 *     but read and sent in parts
 * @param maxPendingEvents the same limit as a number of events, counted once per watcher
 * @param maxSlicesInFlight the number of watcher groups that may read or deliver history
 *     concurrently
 */
public record WatchLimits(
    MemoryAccount watcherMemory,
    MemoryAccount eventMemory,
    int fragmentBytes,
    long progressNotifyNs,
    int maxQueuedBatches,
    long maxQueuedBytes,
    int maxRecentRevisions,
    long maxRecentBytes,
    int maxLiveFanOut,
    int deliveriesPerTurn,
    int maxSliceRevisions,
    long maxSliceBytes,
    int maxSliceRows,
    long maxRevisionBytes,
    int maxPendingEvents,
    int maxSlicesInFlight) {

  /** Checks that the limits allow every stage to make progress. */
  public WatchLimits {
    Check.that(maxQueuedBatches > 0 && maxQueuedBytes > 0, "event queue limits must be positive");
    Check.that(
        deliveriesPerTurn > 0 && maxLiveFanOut >= 0, "invalid deliveries per turn or live fan-out");
    Check.that(
        maxSliceRevisions > 0 && maxSliceBytes > 0 && maxSliceRows > 0,
        "slice limits must be positive");
    Check.that(maxSlicesInFlight > 0, "maxSlicesInFlight must be positive");
  }

  /**
   * Returns the production limits.
   *
   * @param maxRequestBytes the maximum client request size. As in etcd, fragments are 512 KiB
   *     larger
   */
  public static WatchLimits of(
      Resources resources, MemoryLedger ledger, int maxRequestBytes, long progressNotifyNs) {
    return new WatchLimits(
        ledger.account(MemoryUse.WATCHERS),
        ledger.account(MemoryUse.EVENTS),
        maxRequestBytes + Limits.MESSAGE_OVERHEAD_BYTES,
        progressNotifyNs,
        1024,
        resources.capToHeapFraction(32L << 20, 16),
        8192,
        4L << 20,
        4096,
        512,
        1000,
        1L << 20,
        20_000,
        resources.capToHeapFraction(
            Limits.WATCH_REVISION_BYTES, Limits.WATCH_REVISION_BYTES_HEAP_PART),
        resources.countInHeap(32, Long.BYTES),
        2);
  }
}
