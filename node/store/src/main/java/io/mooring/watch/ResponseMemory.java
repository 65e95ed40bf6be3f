package io.mooring.watch;

import io.mooring.base.Check;
import io.mooring.base.Limits;
import io.mooring.base.Resources;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Limits the heap of the large watch responses that wait for the clients of a member. The limits of
 * a stream cannot: each stream takes at least one response, and one write may have thousands of
 * watchers. Any thread.
 */
public final class ResponseMemory {

  private final long capacityBytes;
  private final AtomicLong usedBytes = new AtomicLong();
  private final AtomicInteger waitingStreams = new AtomicInteger();

  /** Creates a limit in bytes, 1 or more. */
  public ResponseMemory(long capacityBytes) {
    Check.that(capacityBytes > 0, "no response would be allowed", capacityBytes);
    this.capacityBytes = capacityBytes;
  }

  /** Creates the limit of a member in production. */
  public static ResponseMemory ofHeap(Resources resources) {
    return new ResponseMemory(resources.ofHeap(Limits.LARGE_WATCH_RESPONSES_HEAP_PART));
  }

  /** The limit in bytes. */
  public long capacityBytes() {
    return capacityBytes;
  }

  /**
   * Returns whether a response fits now; a single one always does. Each client loop may exceed the
   * limit by the one response that it has just asked about.
   *
   * @param promisedBytes of other responses that are about to be written
   */
  public boolean fits(long bytes, long promisedBytes) {
    long used = usedBytes.get() + promisedBytes;
    return used == 0 || bytes <= capacityBytes - used;
  }

  /** Counts bytes as used, or as free again if negative. */
  public void add(long bytes) {
    long used = usedBytes.addAndGet(bytes);
    Check.that(used >= 0, "the memory of a response was released twice", used);
  }

  /** Counts streams as waiting for memory, or as no longer waiting if negative. */
  public void addWaiting(int streams) {
    waitingStreams.addAndGet(streams);
  }

  /** Returns whether some stream waits for memory. */
  public boolean contended() {
    return waitingStreams.get() > 0;
  }
}
