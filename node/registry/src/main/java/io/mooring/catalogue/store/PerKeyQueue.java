package io.mooring.catalogue.store;

import com.google.protobuf.ByteString;
import io.mooring.eventloop.Loop;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Serializes the updates on one event loop that contend for a key. If they ran concurrently, only
 * one would succeed per Raft round, and some could starve. A key has a queue from its first
 * conflict until the last queued update finishes.
 *
 * <p>The heads of the queues on different event loops and members still contend, and the queue on
 * the leader would always win. A queue therefore pauses after each update, whereas an update that
 * loses a conflict retries immediately.
 *
 * <p>Confined to its event loop.
 */
final class PerKeyQueue {

  /**
   * Caps the pause, which is a random fraction of the update's duration. That duration may include
   * an election.
   */
  private static final long MAX_PAUSE_NS = TimeUnit.MILLISECONDS.toNanos(50);

  /**
   * The tail of each queue: a future that completes when the last queued update leaves the queue.
   * Keyed by the first key of a read.
   */
  private final Map<ByteString, Future<Void>> tails = new HashMap<>();

  private final Random random;

  PerKeyQueue(Random random) {
    this.random = random;
  }

  boolean hasQueueFor(List<Read> reads) {
    return !tails.isEmpty() && keysOf(reads).stream().anyMatch(tails::containsKey);
  }

  /** Runs an update after all updates that are already queued for any of its keys. */
  <T> Future<T> enqueue(Loop loop, List<Read> reads, Supplier<Future<T>> update) {
    List<ByteString> keys = keysOf(reads);
    List<Future<Void>> ahead = keys.stream().map(tails::get).filter(Objects::nonNull).toList();
    Promise<Void> dequeued = loop.promise();
    keys.forEach(key -> tails.put(key, dequeued.future()));
    Runnable leave =
        () -> {
          keys.forEach(key -> tails.remove(key, dequeued.future()));
          dequeued.complete();
        };
    return Future.all(ahead)
        .compose(atHead -> {
          long startNs = loop.nowNs();
          return Future.succeededFuture()
              .compose(now -> update.get())
              .andThen(ended -> pause(loop, loop.nowNs() - startNs, leave));
        });
  }

  private void pause(Loop loop, long elapsedNs, Runnable then) {
    var _ = loop.timer(random.nextLong(1 + Math.min(elapsedNs, MAX_PAUSE_NS)), then);
  }

  private static List<ByteString> keysOf(List<Read> reads) {
    return reads.stream().map(read -> read.request().getKey()).toList();
  }
}
