package io.mooring.client.vertx.internal;

import io.mooring.client.Lease;
import io.mooring.client.MooringClient;
import java.time.Duration;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * Manages the leases that delete expired map entries. Entries that expire at about the same time
 * share a lease, so a put rarely needs a grant. A lease outlives its entries by up to a sixteenth
 * of their TTL, or by a second or two, so readers rely on the deadline in the value instead.
 * Thread-safe.
 */
public final class ExpiryLeases {
  /** Well below the longest lease that a server grants. Entries with a longer TTL get no lease. */
  private static final long MAX_TTL_MS = Duration.ofDays(100 * 365).toMillis();

  private final MooringClient client;
  private final NavigableMap<Long, CompletableFuture<Long>> byEndMs = new TreeMap<>();

  /**
   * The origin for monotonic times. With the wall clock, a clock jump could give an entry a lease
   * that expires too early.
   */
  private final long originNs = System.nanoTime();

  public ExpiryLeases(MooringClient client) {
    this.client = client;
  }

  /** Returns the ID of a lease that lasts at least {@code ttlMs} from now, or 0 for no lease. */
  synchronized CompletableFuture<Long> leaseFor(long ttlMs) {
    if (ttlMs > MAX_TTL_MS) {
      return CompletableFuture.completedFuture(0L);
    }
    long nowMs = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - originNs);
    byEndMs.headMap(nowMs).clear();
    long stepMs = Math.max(1024, Long.highestOneBit(ttlMs / 16));
    long endMs = ((nowMs + ttlMs) / stepMs + 1) * stepMs;
    CompletableFuture<Long> lease = byEndMs.get(endMs);
    if (lease == null || lease.isCompletedExceptionally()) {
      // The extra second lets a write that is still in flight at the deadline find its lease.
      lease =
          client
              .leases()
              .grant(Duration.ofMillis(endMs - nowMs).plusSeconds(1))
              .thenApply(Lease::id);
      byEndMs.put(endMs, lease);
    }
    return lease;
  }

  /** Forgets all leases. Called when one of them turns out to be gone. */
  synchronized void clear() {
    byEndMs.clear();
  }
}
