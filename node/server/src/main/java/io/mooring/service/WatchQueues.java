package io.mooring.service;

import io.mooring.api.error.Code;
import io.mooring.api.error.TransportError;
import io.mooring.api.error.WireError;
import io.mooring.base.Limits;
import io.mooring.base.WireBuffer;
import io.mooring.eventloop.Loop;
import io.mooring.read.ReplyBuffer;
import io.mooring.service.call.ReplyStream;
import io.mooring.watch.JoinedResponse;
import io.mooring.watch.ResponseMemory;
import io.mooring.watch.WatchStream;
import java.util.ArrayDeque;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Limits the watch responses that wait for the clients of one loop: those of each stream, those of
 * all streams, and the large ones of the whole member. Confined to the loop, except where a
 * response is reported as sent.
 */
final class WatchQueues {

  private static final Logger LOG = LoggerFactory.getLogger(WatchQueues.class);

  /**
   * A stream may have so much queued even when all streams together exceed their limit. A larger
   * response needs {@link ResponseMemory}.
   */
  private static final long GUARANTEED_BYTES = 64 << 10;

  /** Pause between two looks at the memory, which other loops release too. */
  private static final long MEMORY_POLL_NS = TimeUnit.MILLISECONDS.toNanos(5);

  private static final long STALL_NS = TimeUnit.SECONDS.toNanos(Limits.UNREAD_REPLY_SECONDS);

  /** Clients open a new stream after this code, and learn there what was compacted. */
  private static final WireError OVERTAKEN =
      new TransportError(
          Code.UNAVAILABLE, "mooring: a revision was compacted while its events were being sent");

  private final Loop loop;
  private final WatchService.Bounds bounds;
  private final ResponseMemory memory;
  private final AtomicLong queuedBytes = new AtomicLong();

  /** Streams that wait for memory, in the order of their arrival. */
  private final ArrayDeque<Queue> starved = new ArrayDeque<>();

  private boolean pollScheduled;

  WatchQueues(Loop loop, WatchService.Bounds bounds, ResponseMemory memory) {
    this.loop = loop;
    this.bounds = bounds;
    this.memory = memory;
  }

  /** Bytes that wait for the clients of this loop. Any thread. */
  long queuedBytes() {
    return queuedBytes.get();
  }

  /**
   * Creates the queue of a stream.
   *
   * @param onDrain runs when the queue may have ceased to be full
   */
  Queue open(ReplyStream replies, Runnable onDrain) {
    return new Queue(replies, onDrain);
  }

  private void schedulePoll() {
    if (!pollScheduled && !starved.isEmpty()) {
      pollScheduled = true;
      loop.timer(MEMORY_POLL_NS, this::poll);
    }
  }

  /** Resumes as many streams as the free memory can serve; the others would read in vain. */
  private void poll() {
    pollScheduled = false;
    long promisedBytes = 0;
    for (int left = starved.size(); left > 0; left--) {
      Queue queue = starved.remove();
      boolean closed = queue.replies.isClosed();
      if (closed || memory.fits(queue.awaitedBytes, promisedBytes)) {
        promisedBytes += closed ? 0 : queue.awaitedBytes;
        queue.awaitedBytes = 0;
        memory.addWaiting(-1);
        queue.onDrain.run();
      } else {
        starved.add(queue);
      }
    }
    schedulePoll();
  }

  /** The responses that wait for one client. */
  final class Queue implements WatchStream {

    private final ReplyStream replies;
    private final Runnable onDrain;
    private final AtomicInteger responses = new AtomicInteger();
    private final AtomicLong bytes = new AtomicLong();

    /** This stream's share of {@link #memory}. */
    private final AtomicLong largeBytes = new AtomicLong();

    private volatile boolean wasFull;

    /** Whether that share has changed since the last {@link #resetIfStalled}. */
    private volatile boolean progressed;

    private long progressNs;

    /** Size of the response for which the stream waits in {@link #starved}; otherwise 0. */
    private long awaitedBytes;

    private Queue(ReplyStream replies, Runnable onDrain) {
      this.replies = replies;
      this.onDrain = onDrain;
    }

    @Override
    public boolean full() {
      if (awaitedBytes > 0 || replies.full()) {
        return true;
      }
      if (!over(1)) {
        return false;
      }
      wasFull = true;
      // Check again: if the last response left before wasFull was set, nothing would resume this
      // stream.
      return over(1);
    }

    /** Whether the stream has reached its limits, each divided by {@code divisor}. */
    private boolean over(int divisor) {
      long queued = bytes.get();
      return responses.get() >= bounds.streamResponses() / divisor
          || queued >= bounds.streamBytes() / divisor
          || (queued >= GUARANTEED_BYTES / divisor && queuedBytes.get() >= bounds.totalBytes());
    }

    /** Has {@code onDrain} run after the next response, although the queue may not be full. */
    void drainAfterNextResponse() {
      wasFull = true;
    }

    @Override
    public boolean admits(long responseBytes) {
      if (responseBytes <= GUARANTEED_BYTES || memory.fits(responseBytes, 0)) {
        return true;
      }
      if (awaitedBytes == 0) {
        starved.add(this);
        memory.addWaiting(1);
        schedulePoll();
      }
      awaitedBytes = responseBytes;
      return false;
    }

    @Override
    public void write(WireBuffer response) {
      replies.send(queued(response));
    }

    private ReplyBuffer queued(WireBuffer response) {
      int size = response.size();
      responses.incrementAndGet();
      bytes.addAndGet(size);
      queuedBytes.addAndGet(size);
      if (size > GUARANTEED_BYTES) {
        addLarge(size);
      }
      return ReplyBuffer.of(response, () -> sent(size));
    }

    /** Called when a response has been written or never will be. Any thread. */
    private void sent(int size) {
      responses.decrementAndGet();
      bytes.addAndGet(-size);
      queuedBytes.addAndGet(-size);
      if (size > GUARANTEED_BYTES) {
        addLarge(-size);
      }
      if (wasFull && !over(2)) {
        wasFull = false;
        loop.execute(onDrain);
      }
    }

    private void addLarge(long size) {
      memory.add(size);
      largeBytes.addAndGet(size);
      progressed = true;
    }

    /**
     * Resets the stream if its client has long taken nothing of the memory that others wait for.
     * Called every few seconds.
     */
    void resetIfStalled() {
      if (progressed || largeBytes.get() == 0) {
        progressed = false;
        progressNs = loop.nowNs();
      } else if (loop.nowNs() - progressNs >= STALL_NS && memory.contended()) {
        LOG.warn(
            "reset a watch stream: its client has not read {} bytes for {} s, and other watchers"
                + " need the memory",
            largeBytes.get(),
            Limits.UNREAD_REPLY_SECONDS);
        replies.reset();
      }
    }

    @Override
    public int maxResponseBytes() {
      return (int)
          Math.min(
              Integer.MAX_VALUE, replies.takesParts() ? Long.MAX_VALUE : memory.capacityBytes());
    }

    @Override
    public PartialResponse begin(int responseBytes) {
      return replies.takesParts() ? new Streamed(responseBytes) : new Joined(responseBytes);
    }

    /** A response whose parts leave one by one. */
    private final class Streamed implements PartialResponse {

      /** The size to announce with the next part; 0 after the first. */
      private int announcedBytes;

      Streamed(int responseBytes) {
        announcedBytes = responseBytes;
      }

      @Override
      public boolean tryWrite(WireBuffer part) {
        if (!admits(part.size())) {
          return false;
        }
        replies.sendPart(queued(part), announcedBytes);
        announcedBytes = 0;
        return true;
      }

      @Override
      public void abandon() {
        replies.fail(OVERTAKEN);
      }
    }

    /** A response that takes the memory for all its parts with the first. */
    private final class Joined implements PartialResponse {

      private final JoinedResponse parts;
      private final int responseBytes;
      private int joinedBytes;

      Joined(int responseBytes) {
        this.responseBytes = responseBytes;
        parts = new JoinedResponse(Queue.this, responseBytes);
      }

      @Override
      public boolean tryWrite(WireBuffer part) {
        if (joinedBytes == 0) {
          if (!admits(responseBytes)) {
            return false;
          }
          addLarge(responseBytes);
        }
        progressed = true;
        joinedBytes += part.size();
        parts.tryWrite(part);
        if (joinedBytes == responseBytes) {
          addLarge(-responseBytes); // the queued response counts from here on
        }
        return true;
      }

      @Override
      public void abandon() {
        if (joinedBytes < responseBytes) {
          addLarge(-responseBytes);
        }
      }
    }
  }
}
