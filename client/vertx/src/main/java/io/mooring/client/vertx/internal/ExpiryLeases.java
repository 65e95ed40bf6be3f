package io.mooring.client.vertx.internal;

import io.mooring.client.Lease;
import io.mooring.client.MooringClient;
import java.time.Duration;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * The leases that delete expired entries of maps. Entries that expire at about the same time share
 * one, so a put rarely needs a grant. A lease outlasts its entries by up to a sixteenth of their
 * TTL, or by a second or two; readers go by the deadline in the value. Thread-safe.
 */
public final class ExpiryLeases {
  /** Well below the longest lease that a server grants. Entries beyond it get none. */
  private static final long MAX_TTL_MS = Duration.ofDays(100 * 365).toMillis();

  private final MooringClient client;
  private final NavigableMap<Long, CompletableFuture<Long>> byEndMs = new TreeMap<>();

  /** After a step of the wall clock, an entry could get a lease that ends too early. */
  private final long originNs = System.nanoTime();

  public ExpiryLeases(MooringClient client) {
    this.client = client;
  }

  /** A lease that lasts at least {@code ttlMs} from now; 0 for none. */
  synchronized CompletableFuture<Long> covering(long ttlMs) {
    if (ttlMs > MAX_TTL_MS) {
      return CompletableFuture.completedFuture(0L);
    }
    long nowMs = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - originNs);
    byEndMs.headMap(nowMs).clear();
    long stepMs = Math.max(1024, Long.highestOneBit(ttlMs / 16));
    long endMs = ((nowMs + ttlMs) / stepMs + 1) * stepMs;
    CompletableFuture<Long> lease = byEndMs.get(endMs);
    if (lease == null || lease.isCompletedExceptionally()) {
      // One more second lets a write that is under way at the end still find its lease.
      lease =
          client
              .leases()
              .grant(Duration.ofMillis(endMs - nowMs).plusSeconds(1))
              .thenApply(Lease::id);
      byEndMs.put(endMs, lease);
    }
    return lease;
  }

  /** Forgets all leases, since one has turned out to be gone. */
  synchronized void clear() {
    byEndMs.clear();
  }
}
