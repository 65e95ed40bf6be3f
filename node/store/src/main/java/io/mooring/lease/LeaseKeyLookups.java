package io.mooring.lease;

import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.ToLongFunction;

/**
 * Looks up the keys of leases one batch at a time, so that its owner occupies at most one reader
 * thread. Confined to the owner's event loop.
 *
 * @param <L> the lease type; compared by identity
 * @param <R> the result for one lease
 */
final class LeaseKeyLookups<L, R> {

  private static final int MAX_BATCH_LEASES = 1_000;

  private final Function<long[], Future<List<R>>> lookUp;
  private final ToLongFunction<L> idOf;
  private final BiConsumer<L, R> onResult;

  /** Leases stay in these queues until their lookup has succeeded. */
  private final Set<L> urgent = new LinkedHashSet<>();

  private final Set<L> routine = new LinkedHashSet<>();
  private boolean inFlight;

  /**
   * Creates empty queues. {@code onResult} receives the result for each lease that is still queued
   * when its lookup completes.
   */
  LeaseKeyLookups(
      Function<long[], Future<List<R>>> lookUp, ToLongFunction<L> idOf, BiConsumer<L, R> onResult) {
    this.lookUp = lookUp;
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
    lookUp
        .apply(batch.stream().mapToLong(idOf).toArray())
        .onComplete(done -> {
          inFlight = false;
          if (done.succeeded()) {
            deliver(queue, batch, done.result());
          }
        });
  }

  private void deliver(Set<L> queue, List<L> batch, List<R> results) {
    for (int i = 0; i < batch.size(); i++) {
      if (queue.remove(batch.get(i))) {
        onResult.accept(batch.get(i), results.get(i));
      }
    }
    if (!urgent.isEmpty()) {
      startNextBatch();
    }
  }
}
