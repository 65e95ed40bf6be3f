package io.mooring.lease;

import io.mooring.lease.Outages.Outage;
import it.unimi.dsi.fastutil.longs.LongArrayList;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The time that an {@link Outages outage} of the cluster gives to a lease which it may have kept
 * from being renewed. Such a lease lasts as if it had been renewed when the outage's clients are
 * back.
 *
 * <pre>
 *   last renewal    outage            deadline      clients are back          grace ends
 *   ─────┬───────────┬═══════════┬───────┬───────────────┬─────────────────────────┬────►
 *        └──────────── TTL ──────────────┘               └──── TTL, at most 5 min ─┘
 * </pre>
 *
 * <p>Only an outage that began between the last renewal and the deadline counts. A renewal after
 * its beginning shows that the client uses a member that works. An outage after the deadline is not
 * why the lease ran out, so a link that flaps cannot prolong a grace. A new leader does not know
 * when the leases that it has inherited were renewed; for them, earlier outages count as well.
 *
 * <p>Owned by {@link ExpiryGuard}, which decides which leases may have a grace at all. Confined to
 * its event loop.
 */
final class OutageGrace {

  private static final Logger LOG = LoggerFactory.getLogger(OutageGrace.class);

  private final Outages outages;
  private final DeadlineQueue queue;

  /** By slot, on the clock of the outages: when a lease was last renewed, granted or inherited. */
  private final LongArrayList startedNs = new LongArrayList();

  private long quietUntilNs;

  OutageGrace(Outages outages, DeadlineQueue queue) {
    this.outages = outages;
    this.queue = queue;
    this.quietUntilNs = outages.nowNs();
  }

  /** Records that the TTL of a lease starts now. */
  void started(int slot) {
    if (slot >= startedNs.size()) {
      startedNs.size(Math.max(slot + 1, 2 * startedNs.size()));
    }
    startedNs.set(slot, outages.nowNs());
  }

  /** Forgets all leases. */
  void clear() {
    startedNs.clear();
    startedNs.trim();
  }

  /** Returns for how much longer the grace of a lease lasts; 0 if it has none. */
  long remainingNs(int slot) {
    long ttlNs = TimeUnit.SECONDS.toNanos(queue.ttlSeconds(slot));
    long afterReturnNs = Math.min(ttlNs, Outages.MAX_RETURN_NS);
    long nowNs = outages.nowNs();
    long remainingNs = 0;
    for (Outage outage : outages.recent()) {
      long afterStartNs = outage.beganNs() - startedNs.getLong(slot);
      boolean renewedSince = afterStartNs < 0 && !queue.has(slot, Lessor.INHERITED);
      if (!renewedSince && afterStartNs <= ttlNs) {
        remainingNs = Math.max(remainingNs, outage.returnNs() - nowNs + afterReturnNs);
      }
    }
    return remainingNs;
  }

  /** Logs that a lease is held, at most once in five minutes. */
  void warn() {
    long nowNs = outages.nowNs();
    if (nowNs - quietUntilNs >= 0) {
      quietUntilNs = nowNs + Outages.MAX_RETURN_NS;
      LOG.warn(
          "instances have sent no heartbeat since a member fell silent or the cluster had no"
              + " leader: their expiry is held for up to 5 minutes and one TTL");
    }
  }
}
