package io.mooring.net.grpc;

import io.mooring.api.error.MooringError;
import io.mooring.api.error.WireError;
import io.mooring.base.MemoryAccount;
import io.mooring.eventloop.Loop;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.jspecify.annotations.Nullable;

/**
 * Queues large request messages until memory is available, so that a burst of large writes waits
 * instead of being rejected or filling the heap.
 *
 * <p>A message that arrives in one HTTP/2 frame (up to 16 KiB) needs no reservation. A larger one
 * must first reserve its size as a {@link Reservation}. While it waits, its client can send only
 * what fits in the flow-control window. Reservations are granted in arrival order, and released
 * when the call ends. A call is rejected only if too many are already waiting.
 *
 * <p>Shared by all of a member's client event loops. Thread-safe.
 */
public final class LargeRequestQueue {

  /**
   * The error for a call that is rejected because too many others are waiting for memory. No part
   * of the call was executed.
   */
  public static final WireError TOO_MANY_LARGE_REQUESTS =
      MooringError.TOO_MANY_LARGE_REQUESTS.error();

  /** A message is in memory twice: as received, and as parsed. */
  private static final int COPIES = 2;

  private final int maxMessageBytes;
  private final int windowBytes;
  private final MemoryAccount memory;
  private final MemoryAccount waitingMemory;
  private final Queue<Reservation> waiting = new ConcurrentLinkedQueue<>();

  /**
   * Creates an empty queue.
   *
   * @param maxMessageBytes the maximum message size, after decompression
   * @param windowBytes how much of a waiting message a client may send
   * @param memory the account for granted reservations; a single message always fits
   * @param waitingMemory the account for the flow-control windows of waiting messages
   */
  public LargeRequestQueue(
      int maxMessageBytes, int windowBytes, MemoryAccount memory, MemoryAccount waitingMemory) {
    this.maxMessageBytes = maxMessageBytes;
    this.windowBytes = windowBytes;
    this.memory = memory;
    this.waitingMemory = waitingMemory;
  }

  /** Returns the maximum message size, after decompression. */
  int maxMessageBytes() {
    return maxMessageBytes;
  }

  /** Returns the total size of the messages whose reservation is granted, for metrics. */
  public long usedBytes() {
    return memory.usedBytes() / COPIES;
  }

  /** Returns the number of messages waiting for memory, for metrics. */
  public int waiting() {
    return (int) (waitingMemory.usedBytes() / windowBytes);
  }

  /**
   * Requests a memory reservation for a message.
   *
   * @param loop runs {@code whenGranted}; the reservation is confined to this loop
   * @param whenGranted called later, unless the reservation is granted immediately or is closed
   *     first
   * @return null if too many messages are waiting
   */
  @Nullable Reservation request(int bytes, Loop loop, Runnable whenGranted) {
    Reservation reservation = new Reservation(bytes, loop, whenGranted);
    if (waiting.isEmpty() && tryAcquire(bytes)) {
      reservation.granted = true;
      return reservation;
    }
    if (!waitingMemory.tryAcquire(windowBytes)) {
      return null;
    }
    waiting.add(reservation);
    // The last memory may have been released just before this reservation was queued.
    grantWaiting();
    return reservation;
  }

  private boolean tryAcquire(int bytes) {
    return memory.tryAcquireOrIfEmpty((long) COPIES * bytes);
  }

  private void release(int bytes) {
    memory.release((long) COPIES * bytes);
    grantWaiting();
  }

  private void grantWaiting() {
    for (Reservation next = waiting.peek(); next != null; next = waiting.peek()) {
      if (!tryAcquire(next.bytes)) {
        return; // The next release calls this method again.
      }
      if (waiting.remove(next)) {
        waitingMemory.release(windowBytes);
        next.loop.execute(next::grant);
      } else {
        memory.release((long) COPIES * next.bytes); // Another thread removed it first.
      }
    }
  }

  /** The memory reservation for one message. Confined to its call's event loop. */
  final class Reservation {

    private final int bytes;
    private final Loop loop;
    private final Runnable whenGranted;
    private boolean granted;
    private boolean closed;

    private Reservation(int bytes, Loop loop, Runnable whenGranted) {
      this.bytes = bytes;
      this.loop = loop;
      this.whenGranted = whenGranted;
    }

    /** Returns whether the message may be received. */
    boolean isGranted() {
      return granted;
    }

    private void grant() {
      if (closed) {
        release(bytes);
      } else {
        granted = true;
        whenGranted.run();
      }
    }

    /** Releases the memory, or stops waiting for it. Must be called only once. */
    void close() {
      closed = true;
      if (granted) {
        release(bytes);
      } else if (waiting.remove(this)) {
        waitingMemory.release(windowBytes);
        grantWaiting(); // A smaller message may fit now.
      }
      // Otherwise grant() is already scheduled, and will release the memory.
    }
  }
}
