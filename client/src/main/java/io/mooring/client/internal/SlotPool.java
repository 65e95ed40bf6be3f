package io.mooring.client.internal;

import com.google.protobuf.ByteString;
import java.util.ArrayDeque;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Pools the marker keys that {@link ExactlyOnce} lends to writes. Confined to the event loop.
 *
 * <p>A slot must not be deleted while its lease exists: its first write is conditional on the key
 * being absent, so a late copy of that write would succeed again. For that reason only a few slots
 * are attached to the shared session. A burst of writes gets its own lease, which is revoked once
 * at least half of its slots have stayed idle for a review interval.
 */
final class SlotPool {

  private static final int MAX_SESSION_SLOTS = 64;

  static final class Slot {
    final SessionLease lease;
    final ByteString key;

    /** 0 before the first write. */
    long modRevision;

    private final Pool pool;

    private Slot(Pool pool, ByteString key) {
      this.pool = pool;
      this.lease = pool.lease;
      this.key = key;
    }

    /** Returns the slot to its pool for the next write. */
    void release(long lastRevision) {
      modRevision = lastRevision;
      pool.idle.push(this);
      pool.onReturned();
    }

    /** Abandons a slot whose state is unknown. Its key is deleted along with the lease. */
    void discard() {
      pool.onReturned();
    }
  }

  private final Transport transport;
  private final LeaseKeeper keeper;
  private @Nullable Pool sessionPool;
  private @Nullable CompletableFuture<Pool> burstPool;

  SlotPool(Transport transport, LeaseKeeper keeper) {
    this.transport = transport;
    this.keeper = keeper;
  }

  /** Returns a slot, which the caller must release or discard. */
  CompletableFuture<Slot> take() {
    return keeper.sharedNow().thenCompose(this::choosePool).thenApply(Pool::take);
  }

  private CompletableFuture<Pool> choosePool(SessionLease session) {
    Pool shared =
        sessionPool != null && sessionPool.lease == session ? sessionPool : new Pool(session);
    sessionPool = shared;
    if (shared.inUse < MAX_SESSION_SLOTS) {
      return CompletableFuture.completedFuture(shared);
    }
    if (burstPool == null
        || burstPool.isCompletedExceptionally()
        || (burstPool.isDone() && !burstPool.join().isOpen())) {
      burstPool =
          keeper
              .open(transport.settings.sessionTtlSeconds)
              .thenApply(lease -> new Pool(lease).reviewLater());
    }
    return burstPool.exceptionally(noLease -> shared);
  }

  /** The slots attached to one lease. */
  private final class Pool {
    final SessionLease lease;
    final ArrayDeque<Slot> idle = new ArrayDeque<>();
    long slotsCreated;
    int inUse;

    /** The highest number of slots in use at the same time since the last review. */
    int peakInUse;

    boolean draining;

    Pool(SessionLease lease) {
      this.lease = lease;
    }

    boolean isOpen() {
      return !draining && !lease.state().isFinal();
    }

    Slot take() {
      peakInUse = Math.max(peakInUse, ++inUse);
      if (!idle.isEmpty()) {
        return idle.pop();
      }
      String name = Long.toHexString(lease.id()) + "/" + slotsCreated++;
      return new Slot(this, transport.settings.slotPrefix().concat(ByteString.copyFromUtf8(name)));
    }

    void onReturned() {
      inUse--;
      closeIfDrained();
    }

    Pool reviewLater() {
      transport.loop.schedule(transport.settings.slotReviewIntervalNs, this::review);
      return this;
    }

    private void review() {
      draining = 2L * peakInUse <= slotsCreated;
      peakInUse = inUse;
      if (isOpen()) {
        reviewLater();
      } else {
        closeIfDrained();
      }
    }

    private void closeIfDrained() {
      if (draining && inUse == 0) {
        lease.closeNow();
      }
    }
  }
}
