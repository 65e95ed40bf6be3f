package io.mooring.lease;

import io.mooring.lease.LeaseKeys.Summary;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.ToLongFunction;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Looks up the keys of leases one batch at a time, so that the expiry guard occupies at most one
 * reader thread. Confined to the event loop of {@link ExpiryGuard}.
 *
 * @param <L> the lease type; compared by identity
 */
final class LeaseKeyLookups<L> {

  private static final Logger LOG = LoggerFactory.getLogger(LeaseKeyLookups.class);

  private static final int MAX_BATCH_LEASES = 1_000;

  private final LeaseKeys keys;
  private final ToLongFunction<L> idOf;
  private final BiConsumer<L, Summary> onResult;

  /** Leases stay in these queues until their lookup has succeeded. */
  private final Set<L> urgent = new LinkedHashSet<>();

  private final Set<L> routine = new LinkedHashSet<>();
  private boolean inFlight;

  /**
   * Creates empty queues. {@code onResult} receives the result for each lease that is still queued
   * when its lookup completes.
   */
  LeaseKeyLookups(LeaseKeys keys, ToLongFunction<L> idOf, BiConsumer<L, Summary> onResult) {
    this.keys = keys;
    this.idOf = idOf;
    this.onResult = onResult;
  }

  /** Queues a lease with high priority. Urgent batches run back to back. */
  void addUrgent(L lease) {
    urgent.add(lease);
  }

  /**
   * Queues a lease behind all urgent ones. Each call to {@link #startNextBatch} reads at most one
   * routine batch.
   */
  void addRoutine(L lease) {
    routine.add(lease);
  }

  void cancel(L lease) {
    urgent.remove(lease);
    routine.remove(lease);
  }

  void clear() {
    urgent.clear();
    routine.clear();
  }

  /** Starts the next batch, unless one is in flight. If a batch fails, the next call retries it. */
  void startNextBatch() {
    Set<L> queue = urgent.isEmpty() ? routine : urgent;
    if (inFlight || queue.isEmpty()) {
      return;
    }
    List<L> batch = new ArrayList<>();
    for (Iterator<L> iterator = queue.iterator();
        iterator.hasNext() && batch.size() < MAX_BATCH_LEASES; ) {
      batch.add(iterator.next());
    }
    inFlight = true;
    keys.lookUp(batch.stream().mapToLong(idOf).toArray())
        .onComplete(done -> {
          inFlight = false;
          if (done.succeeded()) {
            deliver(queue, batch, done.result());
          } else {
            LOG.warn("failed to read the keys of expiring leases: {}", done.cause().toString());
          }
        });
  }

  private void deliver(Set<L> queue, List<L> batch, List<Summary> summaries) {
    for (int i = 0; i < batch.size(); i++) {
      if (queue.remove(batch.get(i))) {
        onResult.accept(batch.get(i), summaries.get(i));
      }
    }
    if (!urgent.isEmpty()) {
      startNextBatch();
    }
  }
}
