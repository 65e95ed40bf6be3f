package io.mooring.net.grpc;

import io.mooring.api.error.MooringError;
import io.mooring.api.error.WireError;
import io.mooring.base.MemoryAccount;
import io.mooring.eventloop.Loop;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.jspecify.annotations.Nullable;

/**
 * Lets large request messages wait for memory, so that many large writes at once are neither
 * refused nor fill the heap.
 *
 * <p>A message that comes in one HTTP/2 frame, of up to 16 KiB, is free. A larger one needs a share
 * of its size. Without a share it waits: its client may send what fits into the flow-control window
 * and no more. Shares are given in the order of the requests, and returned when the call has ended.
 * Only when too many calls wait is one refused.
 *
 * <p>One for all client loops of a member. Any thread.
 */
public final class LargeRequests {

  /** Refuses a call because too many others wait for a share. Nothing of it was carried out. */
  public static final WireError REFUSAL = MooringError.TOO_MANY_LARGE_REQUESTS.error();

  /** A message is held as it was received, and as it is parsed. */
  private static final int COPIES = 2;

  private final int maxMessageBytes;
  private final int windowBytes;
  private final MemoryAccount memory;
  private final MemoryAccount waitingMemory;
  private final Queue<Share> waiting = new ConcurrentLinkedQueue<>();

  /**
   * Creates an empty queue.
   *
   * @param maxMessageBytes size of a message, after decompression
   * @param windowBytes what a client may send of a message that waits
   * @param memory counts the messages that have a share; a single one always gets it
   * @param waitingMemory counts the windows of those that wait
   */
  public LargeRequests(
      int maxMessageBytes, int windowBytes, MemoryAccount memory, MemoryAccount waitingMemory) {
    this.maxMessageBytes = maxMessageBytes;
    this.windowBytes = windowBytes;
    this.memory = memory;
    this.waitingMemory = waitingMemory;
  }

  /** The size of the largest message, after decompression. */
  int maxMessageBytes() {
    return maxMessageBytes;
  }

  /** Bytes of messages that have a share, for metrics. */
  public long usedBytes() {
    return memory.usedBytes() / COPIES;
  }

  /** Messages that wait for a share, for metrics. */
  public int waiting() {
    return (int) (waitingMemory.usedBytes() / windowBytes);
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
    if (!waitingMemory.tryAcquire(windowBytes)) {
      return null;
    }
    waiting.add(share);
    // The last bytes may have been returned before the share was in the queue.
    grantWaiting();
    return share;
  }

  private boolean tryTake(int bytes) {
    return memory.tryAcquireOrFirst((long) COPIES * bytes);
  }

  private void giveBack(int bytes) {
    memory.release((long) COPIES * bytes);
    grantWaiting();
  }

  private void grantWaiting() {
    for (Share next = waiting.peek(); next != null; next = waiting.peek()) {
      if (!tryTake(next.bytes)) {
        return; // the next return of bytes calls this method again
      }
      if (waiting.remove(next)) {
        waitingMemory.release(windowBytes);
        next.loop.execute(next::grant);
      } else {
        memory.release((long) COPIES * next.bytes); // another thread has removed it
      }
    }
  }

  /** A message's memory. Confined to the loop of its call. */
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
        waitingMemory.release(windowBytes);
        grantWaiting(); // a smaller message may fit now
      }
      // Otherwise grant() is on its way, and returns the bytes.
    }
  }
}
