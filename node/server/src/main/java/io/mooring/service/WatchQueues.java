package io.mooring.service;

import io.mooring.api.error.Code;
import io.mooring.api.error.TransportError;
import io.mooring.api.error.WireError;
import io.mooring.base.Limits;
import io.mooring.base.MemoryAccount;
import io.mooring.base.WireBuffer;
import io.mooring.eventloop.CoalescingTask;
import io.mooring.eventloop.Loop;
import io.mooring.eventloop.SlowReaders;
import io.mooring.read.ReplyBuffer;
import io.mooring.service.call.ReplyStream;
import io.mooring.watch.JoinedResponse;
import io.mooring.watch.WatchStream;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Limits the watch responses that wait for the clients of one loop: those of each stream, and all
 * together by their account. Confined to the loop, except where a response is reported as sent.
 */
final class WatchQueues {

  private static final Logger LOG = LoggerFactory.getLogger(WatchQueues.class);

  /** A stream may queue more than this only while the account has memory to spare. */
  private static final long SHORT_QUEUE_BYTES = 64 << 10;

  /** Pause between two looks at the memory, which other loops release too. */
  private static final long MEMORY_POLL_NS = TimeUnit.MILLISECONDS.toNanos(5);

  /** Clients open a new stream after this code, and learn there what was compacted. */
  private static final WireError OVERTAKEN =
      new TransportError(
          Code.UNAVAILABLE, "mooring: a revision was compacted while its events were being sent");

  private final Loop loop;
  private final WatchService.Bounds bounds;
  private final MemoryAccount memory;
  private final MemoryAccount loopMemory;
  private final SlowReaders slowReaders;

  /** Streams that wait for memory, in the order of their arrival. */
  private final ArrayDeque<Queue> starved = new ArrayDeque<>();

  private final CoalescingTask nextPoll;

  WatchQueues(Loop loop, WatchService.Bounds bounds, MemoryAccount memory) {
    this.loop = loop;
    this.bounds = bounds;
    this.nextPoll = CoalescingTask.after(loop, MEMORY_POLL_NS, this::poll);
    this.memory = memory;
    this.loopMemory = memory.subaccount(Long.MAX_VALUE);
    this.slowReaders = new SlowReaders(loop);
  }

  /** Bytes that wait for the clients of this loop. Any thread. */
  long queuedBytes() {
    return loopMemory.usedBytes();
  }

  /**
   * Creates the queue of a stream.
   *
   * @param onDrain runs when the queue may have ceased to be full
   */
  Queue open(ReplyStream replies, Runnable onDrain) {
    return new Queue(replies, onDrain);
  }

  /** Resumes as many streams as the free memory can serve; the others would read in vain. */
  private void poll() {

    long promisedBytes = 0;
    List<Queue> resumed = new ArrayList<>();
    while (!starved.isEmpty()) {
      Queue queue = starved.remove();
      if (!queue.replies.isClosed()) {
        if (!fits(queue.awaitedBytes, promisedBytes)) {
          starved.add(queue); // the next poll begins with another, whose response may be smaller
          break;
        }
        promisedBytes += queue.awaitedBytes;
      }
      queue.awaitedBytes = 0;
      resumed.add(queue);
    }
    resumed.forEach(queue -> queue.onDrain.run());
    if (!starved.isEmpty()) {
      nextPoll.schedule();
    }
  }

  /**
   * Returns whether a response fits now; a single one of an ordinary size always does. Each loop
   * may exceed the capacity by the one response that it has just asked about.
   *
   * @param promisedBytes of other responses that are about to be written
   */
  private boolean fits(long responseBytes, long promisedBytes) {
    boolean alone = promisedBytes == 0 && memory.usedBytes() == 0;
    return (alone && responseBytes <= Limits.WATCH_RESPONSE_BYTES)
        || loopMemory.requestCapacity(promisedBytes + responseBytes);
  }

  /** The responses that wait for one client. */
  final class Queue implements WatchStream {

    private final ReplyStream replies;
    private final Runnable onDrain;
    private final AtomicInteger responses = new AtomicInteger();
    private final AtomicLong bytes = new AtomicLong();

    private volatile boolean wasFull;

    /** Not null while the client has more than a little to read. */
    private SlowReaders.@Nullable Reader reader;

    // All bytes that were ever queued: now, and when the client last made progress.
    private long writtenBytes;
    private long writtenAtProgressBytes;

    /** What the client had taken of them at that time. */
    private long takenAtProgressBytes;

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
          || (queued >= SHORT_QUEUE_BYTES / divisor && !memory.canSpare(0));
    }

    /** Has {@code onDrain} run after the next response, although the queue may not be full. */
    void drainAfterNextResponse() {
      wasFull = true;
    }

    @Override
    public boolean admits(long responseBytes) {
      if (bytes.get() + responseBytes <= ReplyBuffer.FREE_BYTES || fits(responseBytes, 0)) {
        return true;
      }
      if (awaitedBytes == 0) {
        starved.add(this);

        nextPoll.schedule();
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
      loopMemory.acquire(size);
      writtenBytes += size;
      if (bytes.addAndGet(size) > ReplyBuffer.FREE_BYTES && reader == null) {
        watchReader();
      }
      return ReplyBuffer.of(response, () -> sent(size));
    }

    /** Called when a response has been written or never will be. Any thread. */
    private void sent(int size) {
      responses.decrementAndGet();
      bytes.addAndGet(-size);
      loopMemory.release(size);
      if (wasFull && !over(2)) {
        wasFull = false;
        loop.execute(onDrain);
      }
    }

    private void watchReader() {
      SlowReaders.Reader watched = slowReaders.watch(memory, SlowReaders.NO_TIMEOUT, this::reset);
      watched.beforeCheck(() -> reportProgress(watched));
      reader = watched;
      markProgress();
    }

    private void reportProgress(SlowReaders.Reader watched) {
      long queued = bytes.get();
      long takenBytes = writtenBytes - queued;
      if (queued <= ReplyBuffer.FREE_BYTES) {
        watched.end();
        reader = null;
      } else if (takenBytes >= writtenAtProgressBytes
          || takenBytes - takenAtProgressBytes >= SlowReaders.PROGRESS_BYTES) {
        watched.progress();
        markProgress();
      }
    }

    private void markProgress() {
      writtenAtProgressBytes = writtenBytes;
      takenAtProgressBytes = writtenBytes - bytes.get();
    }

    private void reset() {
      LOG.warn(
          "reset a slow watch stream to free memory: its client had {} unread bytes", bytes.get());
      replies.reset();
    }

    @Override
    public int maxResponseBytes() {
      return (int)
          Math.min(
              Integer.MAX_VALUE, replies.takesParts() ? Long.MAX_VALUE : memory.maxCapacityBytes());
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
          loopMemory.acquire(responseBytes);
        }

        joinedBytes += part.size();
        parts.tryWrite(part);
        if (joinedBytes == responseBytes) {
          loopMemory.release(responseBytes); // the queued response counts from here on
        }
        return true;
      }

      @Override
      public void abandon() {
        if (joinedBytes < responseBytes) {
          loopMemory.release(responseBytes);
        }
      }
    }
  }
}
