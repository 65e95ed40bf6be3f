package io.mooring.eventloop;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A bounded queue into a loop. Any thread offers values. Once per turn, the loop takes all that
 * have arrived, as one list in the order of their arrival. Many offers before a turn therefore cost
 * a single task.
 *
 * @param <T> immutable values
 */
public final class Mailbox<T> {

  private final int capacity;
  private final Consumer<List<T>> receiver;
  private final ConcurrentLinkedQueue<T> queue = new ConcurrentLinkedQueue<>();
  private final AtomicInteger waiting = new AtomicInteger();
  private final CoalescingTask drainTask;

  /** A loop that has a task queued which will wake the receiver. */
  private final AtomicReference<@Nullable Loop> waker = new AtomicReference<>();

  /**
   * Creates a mailbox.
   *
   * @param loop loop on which the receiver runs
   * @param capacity number of values that may wait, at least 1
   * @param receiver takes the values of a turn, and owns the list
   */
  public Mailbox(Loop loop, int capacity, Consumer<List<T>> receiver) {
    this.drainTask = CoalescingTask.soon(loop, this::drain);
    this.capacity = capacity;
    this.receiver = receiver;
  }

  /**
   * Adds a value.
   *
   * @return false when the mailbox is full; the caller must then report or compensate the loss
   */
  public boolean offer(T value) {
    boolean added = add(value);
    if (added) {
      schedule();
    }
    return added;
  }

  /**
   * Adds a value like {@link #offer(Object)}, but wakes the receiver only when the sender has
   * finished its present work. The requests of one read from a socket then cost one wake-up,
   * instead of letting the receiver interrupt the sender for every few of them.
   */
  public boolean offer(T value, Loop sender) {
    if (!sender.isCurrent()) {
      return offer(value);
    }
    boolean added = add(value);
    if (added && waker.get() != sender) {
      waker.set(sender);
      sender.execute(
          () -> {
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
    List<T> turn = new ArrayList<>();
    for (T value = queue.poll(); value != null; value = queue.poll()) {
      turn.add(value);
      if (turn.size() == capacity) {
        break;
      }
    }
    waiting.addAndGet(-turn.size());
    schedule();
    if (!turn.isEmpty()) {
      receiver.accept(turn);
    }
  }
}
