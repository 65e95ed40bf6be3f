package io.mooring.admission;

import io.mooring.api.error.EtcdError;
import io.mooring.eventloop.Loop;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.TimeUnit;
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
    boolean ended;

    Place(long bytes, long windowBytes, Promise<Void> entered) {
      this.bytes = bytes;
      this.windowBytes = windowBytes;
      this.entered = entered;
    }
  }

  // Guarded by this. Each place that waits is an open call, and those are bounded.
  private final Deque<Place> inside = new ArrayDeque<>();
  private final Deque<Place> waiting = new ArrayDeque<>();
  private long insideBytes;

  /**
   * Starts a write on its loop when it fits the window; one that is larger runs alone.
   *
   * @param bytes the heap for deleting its keys
   */
  <T> Future<T> run(Loop loop, long bytes, long windowBytes, Supplier<Future<T>> write) {
    long arrivedNs = loop.nowNs();
    Place place = new Place(bytes, windowBytes, loop.promise());
    slide(() -> waiting.add(place));
    return place
        .entered
        .future()
        .compose(
            entered ->
                loop.nowNs() - arrivedNs > MAX_WAIT_NS
                    ? Future.<T>failedFuture(EtcdError.TOO_MANY_REQUESTS.exception())
                    : write.get())
        // In a new turn, so that a long line of refusals does not grow the stack.
        .andThen(done -> loop.execute(() -> slide(() -> place.ended = true)));
  }

  private void slide(Runnable change) {
    List<Place> entering = new ArrayList<>();
    synchronized (this) {
      change.run();
      while (!inside.isEmpty() && inside.getFirst().ended) {
        insideBytes -= inside.removeFirst().bytes;
      }
      while (!waiting.isEmpty() && fits(waiting.getFirst())) {
        Place next = waiting.removeFirst();
        inside.add(next);
        insideBytes += next.bytes;
        entering.add(next);
      }
    }
    entering.forEach(place -> place.entered.complete());
  }

  private boolean fits(Place place) {
    return inside.isEmpty() || insideBytes + place.bytes <= place.windowBytes;
  }
}
