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
 * Limits the keys in flight to large leases, because {@link LeaseSizeLimit} can measure only what
 * has been applied. Additional writes wait in arrival order.
 *
 * <p>This is a sliding window: a write leaves it only after all earlier writes have. While one
 * write's lease is being measured, at most one window of writes can overtake it, however long the
 * measurement takes.
 *
 * <p>One instance per member. Any thread.
 */
final class LeaseWindow {

  /**
   * Maximum wait to enter the window. Without a leader, each window of writes takes a full timeout,
   * and waiting writes must not accumulate those delays.
   */
  private static final long MAX_WAIT_NS = TimeUnit.SECONDS.toNanos(5);

  private static final class Slot {
    final long bytes;
    final long windowBytes;
    final Promise<Void> entered;
    volatile boolean completed;

    Slot(long bytes, long windowBytes, Promise<Void> entered) {
      this.bytes = bytes;
      this.windowBytes = windowBytes;
      this.entered = entered;
    }
  }

  /** Bounded, because each waiting write is an open call and the number of calls is limited. */
  private final Queue<Slot> waiting = new ConcurrentLinkedQueue<>();

  /**
   * The thread that increments this from 0 slides the window, including on behalf of threads that
   * increment it in the meantime.
   */
  private final AtomicInteger pendingSlides = new AtomicInteger();

  // Confined to the thread that is sliding the window.
  private final Deque<Slot> inFlight = new ArrayDeque<>();
  private long inFlightBytes;

  /**
   * Starts a write on its loop once it fits in the window. A write that is larger than the window
   * runs alone.
   *
   * @param bytes the heap needed to delete the write's keys
   */
  <T> Future<T> run(Loop loop, long bytes, long windowBytes, Supplier<Future<T>> write) {
    long arrivedNs = loop.nowNs();
    Slot slot = new Slot(bytes, windowBytes, loop.promise());
    waiting.add(slot);
    slide();
    return slot.entered
        .future()
        .compose(entered ->
            loop.nowNs() - arrivedNs > MAX_WAIT_NS
                ? Future.<T>failedFuture(BackPressure.Reason.LARGE_LEASE.exception())
                : write.get())
        // Leave in a new task, so that a long queue of rejections does not hog the loop.
        .andThen(done -> loop.execute(() -> leave(slot)));
  }

  private void leave(Slot slot) {
    slot.completed = true;
    slide();
  }

  private void slide() {
    if (pendingSlides.getAndIncrement() > 0) {
      return;
    }
    do {
      while (!inFlight.isEmpty() && inFlight.getFirst().completed) {
        inFlightBytes -= inFlight.removeFirst().bytes;
      }
      while (!waiting.isEmpty() && fits(waiting.element())) {
        Slot next = waiting.remove();
        inFlight.add(next);
        inFlightBytes += next.bytes;
        next.entered.complete();
      }
    } while (pendingSlides.decrementAndGet() > 0);
  }

  private boolean fits(Slot slot) {
    return inFlight.isEmpty() || inFlightBytes + slot.bytes <= slot.windowBytes;
  }
}
