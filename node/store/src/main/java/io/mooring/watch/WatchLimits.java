package io.mooring.watch;

import io.mooring.base.Check;
import io.mooring.base.Limits;
import io.mooring.base.MemoryAccount;
import io.mooring.base.MemoryLedger;
import io.mooring.base.MemoryUse;
import io.mooring.base.Resources;

/**
 * Limits of watching, per stream or per hub.
 *
 * @param watcherMemory heap for watchers, shared by all hubs of a member; beyond it a new watcher
 *     is refused with a reason
 * @param eventMemory heap for the batches that wait for all hubs
 * @param fragmentBytes size from which a response is split, if the client has requested that
 * @param progressNotifyNs interval of automatic progress notifications; that of each stream is up
 *     to 10% longer
 * @param maxQueuedBatches batches of events that may wait for the hub; further ones are dropped,
 *     and their events read from the engine later
 * @param maxQueuedBytes the same limit in bytes
 * @param recentRevisions revisions that the hub keeps in memory, so that a watcher a little behind
 *     needs no read from the engine
 * @param recentBytes the same limit in bytes
 * @param liveFanOut watchers of a change that get it before any later change; further ones read it
 *     from memory meanwhile
 * @param deliveriesPerTurn responses written in one turn of the loop
 * @param sliceRevisions revisions with events in one read, and therefore in one response
 * @param sliceBytes bytes of matching events after which a read ends with its revision
 * @param sliceRows changes, matching or not, after which a read ends with its revision
 * @param revisionBytes bytes of matching events above which a revision is not kept in memory, but
 *     read and sent in parts
 * @param maxPendingEvents the same limit for its events, counted once for each watcher
 * @param maxSlicesInFlight groups of watchers that read or deliver history at the same time
 */
public record WatchLimits(
    MemoryAccount watcherMemory,
    MemoryAccount eventMemory,
    int fragmentBytes,
    long progressNotifyNs,
    int maxQueuedBatches,
    long maxQueuedBytes,
    int recentRevisions,
    long recentBytes,
    int liveFanOut,
    int deliveriesPerTurn,
    int sliceRevisions,
    long sliceBytes,
    int sliceRows,
    long revisionBytes,
    int maxPendingEvents,
    int maxSlicesInFlight) {

  /** Checks that every part of watching can make progress. */
  public WatchLimits {
    Check.that(maxQueuedBatches > 0 && maxQueuedBytes > 0, "no batch would be accepted");
    Check.that(deliveriesPerTurn > 0 && liveFanOut >= 0, "no turn would make progress");
    Check.that(
        sliceRevisions > 0 && sliceBytes > 0 && sliceRows > 0, "a read would return nothing");
    Check.that(maxSlicesInFlight > 0, "no watcher would catch up");
  }

  /**
   * Returns the limits of a member in production.
   *
   * @param maxRequestBytes largest request of a client; as in etcd, fragments are 512 KiB larger
   */
  public static WatchLimits of(
      Resources resources, MemoryLedger ledger, int maxRequestBytes, long progressNotifyNs) {
    return new WatchLimits(
        ledger.account(MemoryUse.WATCHERS),
        ledger.account(MemoryUse.EVENTS),
        maxRequestBytes + Limits.MESSAGE_OVERHEAD_BYTES,
        progressNotifyNs,
        1024,
        resources.smaller(32L << 20, 16),
        8192,
        4L << 20,
        4096,
        512,
        1000,
        1L << 20,
        20_000,
        resources.smaller(Limits.WATCH_REVISION_BYTES, Limits.WATCH_REVISION_BYTES_HEAP_PART),
        resources.countInHeap(32, Long.BYTES),
        2);
  }
}
