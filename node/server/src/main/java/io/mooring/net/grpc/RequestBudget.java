package io.mooring.net.grpc;

import io.mooring.api.error.MooringError;
import io.mooring.api.error.WireError;
import io.mooring.base.Check;
import io.mooring.base.Limits;
import io.mooring.base.Resources;
import io.mooring.eventloop.Loop;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Limits the bytes of request messages that a member receives and handles at the same time, so that
 * many large writes at once do not fill the heap.
 *
 * <p>A message that comes in one HTTP/2 frame, of up to 16 KiB, is free. A larger one needs a share
 * of its size. Without a share it waits: its client may send what fits into the flow-control window
 * and no more. Shares are given in the order of the requests, and returned when the call has ended.
 * Only when too many calls wait is one refused.
 *
 * <p>One for all client loops of a member. Any thread.
 */
public final class RequestBudget {

  /** Refuses a call because too many others wait for a share. Nothing of it was carried out. */
  public static final WireError REFUSAL = MooringError.TOO_MANY_LARGE_REQUESTS.error();

  private final int maxMessageBytes;
  private final long maxBytes;
  private final int maxWaiting;
  private final AtomicLong usedBytes = new AtomicLong();
  private final AtomicInteger waitingCount = new AtomicInteger();
  private final Queue<Share> waiting = new ConcurrentLinkedQueue<>();

  /**
   * Creates a budget.
   *
   * @param maxMessageBytes size of a message, after decompression
   * @param maxBytes size of all messages that have a share; a single one may be larger
   * @param maxWaiting messages that may wait for a share
   */
  public RequestBudget(int maxMessageBytes, long maxBytes, int maxWaiting) {
    this.maxMessageBytes = maxMessageBytes;
    this.maxBytes = maxBytes;
    this.maxWaiting = maxWaiting;
  }

  /** Creates the budget of a member, which depends on its heap. */
  public static RequestBudget ofHeap(Resources resources, int maxMessageBytes) {
    return new RequestBudget(
        maxMessageBytes,
        resources.smaller(Limits.LARGE_REQUEST_BYTES, Limits.LARGE_REQUEST_BYTES_HEAP_PART),
        resources.countInHeap(
            Limits.WAITING_REQUEST_BYTES_HEAP_PART, resources.streamWindowBytes()));
  }

  /** The size of the largest message, after decompression. */
  int maxMessageBytes() {
    return maxMessageBytes;
  }

  /** Bytes of messages that have a share, for metrics. */
  public long usedBytes() {
    return usedBytes.get();
  }

  /** Messages that wait for a share, for metrics. */
  public int waiting() {
    return waitingCount.get();
  }

  /**
   * Asks for the share of a message.
   *
   * @param loop runs {@code whenGranted}; the share is confined to it
   * @param whenGranted called later, unless the share was granted immediately or closed before
   * @return null if too many messages wait
   */
  @Nullable Share request(int bytes, Loop loop, Runnable whenGranted) {
    Share share = new Share(bytes, loop, whenGranted);
    if (waiting.isEmpty() && tryTake(bytes)) {
      share.granted = true;
      return share;
    }
    if (waitingCount.incrementAndGet() > maxWaiting) {
      waitingCount.decrementAndGet();
      return null;
    }
    waiting.add(share);
    // The last bytes may have been returned before the share was in the queue.
    grantWaiting();
    return share;
  }

  private boolean tryTake(int bytes) {
    long before;
    do {
      before = usedBytes.get();
      if (before > 0 && before + bytes > maxBytes) {
        return false;
      }
    } while (!usedBytes.compareAndSet(before, before + bytes));
    return true;
  }

  private void giveBack(int bytes) {
    long left = usedBytes.addAndGet(-bytes);
    Check.that(left >= 0, "request budget released twice", left);
    grantWaiting();
  }

  private void grantWaiting() {
    for (Share next = waiting.peek(); next != null; next = waiting.peek()) {
      if (!tryTake(next.bytes)) {
        return; // the next return of bytes calls this method again
      }
      if (waiting.remove(next)) {
        waitingCount.decrementAndGet();
        next.loop.execute(next::grant);
      } else {
        usedBytes.addAndGet(-next.bytes); // another thread has removed it
      }
    }
  }

  /** A message's part of the budget. Confined to the loop of its call. */
  final class Share {

    private final int bytes;
    private final Loop loop;
    private final Runnable whenGranted;
    private boolean granted;
    private boolean closed;

    private Share(int bytes, Loop loop, Runnable whenGranted) {
      this.bytes = bytes;
      this.loop = loop;
      this.whenGranted = whenGranted;
    }

    /** Whether the message may be received. */
    boolean granted() {
      return granted;
    }

    private void grant() {
      if (closed) {
        giveBack(bytes);
      } else {
        granted = true;
        whenGranted.run();
      }
    }

    /** Returns the bytes, or stops waiting for them. To be called once. */
    void close() {
      closed = true;
      if (granted) {
        giveBack(bytes);
      } else if (waiting.remove(this)) {
        waitingCount.decrementAndGet();
        grantWaiting(); // a smaller message may fit now
      }
      // Otherwise grant() is on its way, and returns the bytes.
    }
  }
}
