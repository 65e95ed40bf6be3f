package io.mooring.eventloop;

import io.mooring.base.Limits;
import io.mooring.base.MemoryAccount;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The rule for clients that do not read what a member holds for them, in all APIs: a client that
 * has taken neither all of it nor a further MiB for {@link Limits#SLOW_READER_SECONDS} is closed,
 * once another request lacks that memory.
 *
 * <p>Confined to its loop.
 */
public final class SlowReaders {

  /** What a reader must take to count as making progress. */
  public static final int PROGRESS_BYTES = 1 << 20;

  /** For a reader that may rest as long as no request needs its memory. */
  public static final long NO_TIMEOUT = Long.MAX_VALUE;

  private static final long SLOW_NS = TimeUnit.SECONDS.toNanos(Limits.SLOW_READER_SECONDS);
  private static final long CHECK_NS = TimeUnit.SECONDS.toNanos(1);

  private final Loop loop;
  private final Set<Reader> readers = new LinkedHashSet<>();
  private final CoalescingTask nextCheck;

  public SlowReaders(Loop loop) {
    this.loop = loop;
    this.nextCheck = CoalescingTask.after(loop, CHECK_NS, this::check);
  }

  /**
   * Begins to watch a client.
   *
   * @param memory counts what the member holds for it; null if that is too little to count
   * @param timeoutNs time without progress after which it is closed even without a shortage
   * @param close ends its call or its connection, and so releases the memory
   */
  public Reader watch(@Nullable MemoryAccount memory, long timeoutNs, Runnable close) {
    Reader reader = new Reader(memory, timeoutNs, close);
    readers.add(reader);
    nextCheck.schedule();
    return reader;
  }

  private void check() {
    long nowNs = loop.nowNs();
    for (Reader reader : List.copyOf(readers)) {
      reader.beforeCheck.run();
      // Closing one reader may have ended another on the same connection.
      if (reader.mustClose(nowNs) && readers.remove(reader)) {
        reader.close.run();
      }
    }
    if (!readers.isEmpty()) {
      nextCheck.schedule();
    }
  }

  /** A client for which the member holds memory. */
  public final class Reader {

    private final @Nullable MemoryAccount memory;
    private final long timeoutNs;
    private final Runnable close;
    private Runnable beforeCheck = () -> {};
    private long progressNs;
    private long shortagesAtProgress;

    private Reader(@Nullable MemoryAccount memory, long timeoutNs, Runnable close) {
      this.memory = memory;
      this.timeoutNs = timeoutNs;
      this.close = close;
      progress();
    }

    /** Called when the client has taken {@link #PROGRESS_BYTES}, or all that there was. */
    public void progress() {
      progressNs = loop.nowNs();
      shortagesAtProgress = shortages();
    }

    /** Sets what runs before each check, for an owner whose client progresses on other threads. */
    public void beforeCheck(Runnable reportProgress) {
      beforeCheck = reportProgress;
    }

    /** Called when the member holds nothing more for the client. */
    public void end() {
      readers.remove(this);
    }

    private boolean mustClose(long nowNs) {
      long stalledNs = nowNs - progressNs;
      return stalledNs >= timeoutNs || (stalledNs >= SLOW_NS && shortages() != shortagesAtProgress);
    }

    private long shortages() {
      return memory == null ? 0 : memory.shortages();
    }
  }
}
