package io.mooring.eventloop;

import io.mooring.base.Limits;
import io.mooring.base.MemoryAccount;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Disconnects clients that stop reading the data buffered for them, in all APIs. A client is
 * disconnected if another request needs that memory and the client has read neither all of the data
 * nor another MiB within {@link Limits#SLOW_READER_SECONDS}.
 *
 * <p>Confined to its loop.
 */
public final class SlowReaders {

  /** The amount that a client must read to count as making progress. */
  public static final int PROGRESS_BYTES = 1 << 20;

  /** The timeout for a reader that may stall for as long as no other request needs its memory. */
  public static final long NO_TIMEOUT = Long.MAX_VALUE;

  private static final long STALL_THRESHOLD_NS =
      TimeUnit.SECONDS.toNanos(Limits.SLOW_READER_SECONDS);
  private static final long CHECK_INTERVAL_NS = TimeUnit.SECONDS.toNanos(1);

  private final Loop loop;
  private final Set<Reader> readers = new LinkedHashSet<>();
  private final CoalescingTask nextCheck;

  public SlowReaders(Loop loop) {
    this.loop = loop;
    this.nextCheck = CoalescingTask.after(loop, CHECK_INTERVAL_NS, this::check);
  }

  /**
   * Starts monitoring a client.
   *
   * @param memory the account charged for the buffered data, or null if the data is too small to be
   *     charged
   * @param timeoutNs the time without progress after which the client is disconnected even if
   *     memory is not short
   * @param close closes the client's call or connection, which releases the memory
   */
  public Reader monitor(@Nullable MemoryAccount memory, long timeoutNs, Runnable close) {
    Reader reader = new Reader(memory, timeoutNs, close);
    readers.add(reader);
    nextCheck.schedule();
    return reader;
  }

  private void check() {
    long nowNs = loop.nowNs();
    for (Reader reader : List.copyOf(readers)) {
      reader.beforeCheck.run();
      // Closing one reader may have removed another on the same connection.
      if (reader.mustClose(nowNs) && readers.remove(reader)) {
        reader.close.run();
      }
    }
    if (!readers.isEmpty()) {
      nextCheck.schedule();
    }
  }

  /** A client for which the member has buffered data. */
  public final class Reader {

    private final @Nullable MemoryAccount memory;
    private final long timeoutNs;
    private final Runnable close;
    private Runnable beforeCheck = () -> {};
    private long lastProgressNs;
    private long shortagesAtProgress;

    private Reader(@Nullable MemoryAccount memory, long timeoutNs, Runnable close) {
      this.memory = memory;
      this.timeoutNs = timeoutNs;
      this.close = close;
      recordProgress();
    }

    /** Called when the client has read {@link #PROGRESS_BYTES}, or everything that was buffered. */
    public void recordProgress() {
      lastProgressNs = loop.nowNs();
      shortagesAtProgress = shortages();
    }

    /**
     * Sets a callback to run before each check, for an owner whose client makes progress on other
     * threads.
     */
    public void setBeforeCheck(Runnable reportProgress) {
      beforeCheck = reportProgress;
    }

    /** Stops monitoring. Called when nothing more is buffered for the client. */
    public void stopMonitoring() {
      readers.remove(this);
    }

    private boolean mustClose(long nowNs) {
      long stalledNs = nowNs - lastProgressNs;
      return stalledNs >= timeoutNs
          || (stalledNs >= STALL_THRESHOLD_NS && shortages() != shortagesAtProgress);
    }

    private long shortages() {
      return memory == null ? 0 : memory.shortages();
    }
  }
}
