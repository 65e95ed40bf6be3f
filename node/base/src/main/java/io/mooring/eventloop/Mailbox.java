package io.mooring.eventloop;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A bounded queue that delivers values to a loop. Any thread may offer values. The loop receives
 * all pending values as one list, in arrival order, so many offers cost only a single task.
 *
 * @param <T> the value type, which must be immutable
 */
public final class Mailbox<T> {

  private final int capacity;
  private final Consumer<List<T>> receiver;
  private final ConcurrentLinkedQueue<T> queue = new ConcurrentLinkedQueue<>();
  private final AtomicInteger waiting = new AtomicInteger();
  private final CoalescingTask drainTask;

  /** A sending loop that has already queued a task to wake the receiver. */
  private final AtomicReference<@Nullable Loop> waker = new AtomicReference<>();

  /**
   * Creates a mailbox.
   *
   * @param loop the loop on which the receiver runs
   * @param capacity the maximum number of queued values, at least 1
   * @param receiver receives each batch of values, and takes ownership of the list
   */
  public Mailbox(Loop loop, int capacity, Consumer<List<T>> receiver) {
    this.drainTask = CoalescingTask.soon(loop, this::drain);
    this.capacity = capacity;
    this.receiver = receiver;
  }

  /**
   * Adds a value.
   *
   * @return false if the mailbox is full, in which case the caller must report or compensate for
   *     the dropped value
   */
  public boolean offer(T value) {
    boolean added = add(value);
    if (added) {
      schedule();
    }
    return added;
  }

  /**
   * Like {@link #offer(Object)}, but does not wake the receiver until the sender has finished its
   * current work. All requests from one socket read then cost a single wakeup, and the receiver
   * does not preempt the sender after every few requests.
   */
  @SuppressWarnings("ReferenceEquality") // loops are compared by identity
  public boolean offer(T value, Loop sender) {
    if (!sender.isCurrent()) {
      return offer(value);
    }
    boolean added = add(value);
    if (added && waker.get() != sender) {
      waker.set(sender);
      sender.execute(() -> {
        waker.compareAndSet(sender, null);
        schedule();
      });
    }
    return added;
  }

  private boolean add(T value) {
    if (waiting.incrementAndGet() > capacity) {
      waiting.decrementAndGet();
      return false;
    }
    return queue.add(value);
  }

  private void schedule() {
    if (!drainTask.isScheduled() && !queue.isEmpty()) {
      drainTask.schedule();
    }
  }

  /** Returns the approximate number of waiting values. */
  public int size() {
    return waiting.get();
  }

  private void drain() {
    List<T> batch = new ArrayList<>();
    for (T value = queue.poll(); value != null; value = queue.poll()) {
      batch.add(value);
      if (batch.size() == capacity) {
        break;
      }
    }
    waiting.addAndGet(-batch.size());
    schedule();
    if (!batch.isEmpty()) {
      receiver.accept(batch);
    }
  }
}
