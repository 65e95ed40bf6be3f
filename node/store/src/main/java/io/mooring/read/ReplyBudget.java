package io.mooring.read;

import io.mooring.api.error.Code;
import io.mooring.api.error.MooringError;
import io.mooring.api.error.TransportError;
import io.mooring.api.error.WireError;
import io.mooring.base.Check;
import io.mooring.base.ChunkPool;
import io.mooring.base.Limits;
import io.mooring.base.Resources;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Limits the bytes of all replies that are being encoded or sent, over all clients together, so
 * that large ranges to slow clients are refused before they fill the heap.
 *
 * <p>One eighth is reserved for the replies to writes, so that reads alone cannot use up what a
 * write needs for its reply. If a write's reply still does not fit, the write stays applied and the
 * client gets {@link #WRITTEN}. Any thread.
 */
public final class ReplyBudget {

  /** Refuses a read, or a write before it is proposed, while the budget is used up. */
  public static final WireError REFUSAL = MooringError.TOO_MANY_REPLY_BYTES.error();

  /**
   * Answers a write that was applied, but whose reply did not fit the budget or could not be read
   * in time. The text differs from {@link #REFUSAL} because the client must not take the write for
   * refused.
   */
  public static final WireError WRITTEN =
      new TransportError(
          Code.RESOURCE_EXHAUSTED, "mooring: written, but too much to show it in the reply");

  /** Replies up to this size are not counted, which keeps them off the shared counter. */
  public static final int FREE_BYTES = 4 << 10;

  /** One part in so many is reserved for the replies to writes. */
  private static final int WRITES_DIVISOR = 8;

  /** The budget is scarce when less than one part in so many is left. */
  private static final int SCARCE_DIVISOR = 4;

  private final long maxBytes;
  private final ChunkPool chunks;
  private final AtomicLong reservedBytes = new AtomicLong();

  /** Creates a budget of {@code maxBytes}, 1 or more. */
  public ReplyBudget(long maxBytes) {
    Check.that(maxBytes > 0, "reply budget must be positive", maxBytes);
    this.maxBytes = maxBytes;
    this.chunks = new ChunkPool(Math.min(maxBytes, Limits.REPLY_POOL_BYTES));
  }

  /** Memory for large replies, which is reused. */
  ChunkPool chunks() {
    return chunks;
  }

  /** Creates a budget of a quarter of the heap. */
  public static ReplyBudget ofHeap(Resources resources) {
    return new ReplyBudget(resources.ofHeap(Limits.REPLY_BYTES_HEAP_PART));
  }

  /**
   * Reserves bytes for the reply to a read.
   *
   * @return false when too little is left; nothing is reserved then
   */
  public boolean tryReserve(long bytes) {
    return tryReserve(bytes, maxBytes - maxBytes / WRITES_DIVISOR);
  }

  /**
   * Reserves bytes for the reply to a write.
   *
   * @return false when too little is left; nothing is reserved then
   */
  public boolean tryReserveForWrite(long bytes) {
    return tryReserve(bytes, maxBytes);
  }

  /**
   * Compares before it adds. Adding first and subtracting on failure would count a refused share
   * for a moment, in which a smaller one that fits could be refused too.
   */
  private boolean tryReserve(long bytes, long limitBytes) {
    long before;
    do {
      before = reservedBytes.get();
      if (bytes > limitBytes - before) {
        return false;
      }
    } while (!reservedBytes.compareAndSet(before, before + bytes));
    return true;
  }

  /** Reserves bytes even if that exceeds the budget. */
  public void reserve(long bytes) {
    reservedBytes.addAndGet(bytes);
  }

  /** Whether so little is left that a write with a large reply should not begin. */
  public boolean scarce() {
    return reservedBytes.get() >= maxBytes - maxBytes / SCARCE_DIVISOR;
  }

  /** Returns reserved bytes. */
  public void release(long bytes) {
    long left = reservedBytes.addAndGet(-bytes);
    Check.that(left >= 0, "reply budget released twice", left);
  }

  /** Bytes reserved at this moment, for metrics. */
  public long inFlight() {
    return reservedBytes.get();
  }
}
