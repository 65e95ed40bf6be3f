package io.mooring.admission;

import io.mooring.base.BackPressure;
import io.mooring.eventloop.Loop;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;

/**
 * Limits the keys that are on their way to large leases, since {@link FullLeases} can measure only
 * what is applied. Further writes wait in the order of their arrival.
 *
 * <p>The window slides: a write leaves it only after all earlier ones. So while one write has its
 * lease measured, no more than a window passes it, however long that takes.
 *
 * <p>One for each member. Any thread.
 */
final class LeaseWindow {

  /** Without a leader each window takes a whole timeout; those that wait must not add them up. */
  private static final long MAX_WAIT_NS = TimeUnit.SECONDS.toNanos(5);

  private static final class Place {
    final long bytes;
    final long windowBytes;
    final Promise<Void> entered;
    volatile boolean ended;

    Place(long bytes, long windowBytes, Promise<Void> entered) {
      this.bytes = bytes;
      this.windowBytes = windowBytes;
      this.entered = entered;
    }
  }

  /** Each place that waits is an open call, and those are bounded. */
  private final Queue<Place> waiting = new ConcurrentLinkedQueue<>();

  /** The thread that raises it from 0 slides the window, also for those that raise it meanwhile. */
  private final AtomicInteger slidesDue = new AtomicInteger();

  // Confined to the thread that slides.
  private final Deque<Place> inside = new ArrayDeque<>();
  private long insideBytes;

  /**
   * Starts a write on its loop when it fits the window; one that is larger runs alone.
   *
   * @param bytes the heap for deleting its keys
   */
  <T> Future<T> run(Loop loop, long bytes, long windowBytes, Supplier<Future<T>> write) {
    long arrivedNs = loop.nowNs();
    Place place = new Place(bytes, windowBytes, loop.promise());
    waiting.add(place);
    slide();
    return place
        .entered
        .future()
        .compose(
            entered ->
                loop.nowNs() - arrivedNs > MAX_WAIT_NS
                    ? Future.<T>failedFuture(BackPressure.Reason.LARGE_LEASE.exception())
                    : write.get())
        // In a new turn, so that a long line of refusals does not hold the loop.
        .andThen(done -> loop.execute(() -> leave(place)));
  }

  private void leave(Place place) {
    place.ended = true;
    slide();
  }

  private void slide() {
    if (slidesDue.getAndIncrement() > 0) {
      return;
    }
    do {
      while (!inside.isEmpty() && inside.getFirst().ended) {
        insideBytes -= inside.removeFirst().bytes;
      }
      while (!waiting.isEmpty() && fits(waiting.element())) {
        Place next = waiting.remove();
        inside.add(next);
        insideBytes += next.bytes;
        next.entered.complete();
      }
    } while (slidesDue.decrementAndGet() > 0);
  }

  private boolean fits(Place place) {
    return inside.isEmpty() || insideBytes + place.bytes <= place.windowBytes;
  }
}
