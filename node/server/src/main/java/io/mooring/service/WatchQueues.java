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
 * Limits the watch responses queued for one event loop's clients, both per stream and in total
 * through a memory account. Confined to the event loop, except for the callback that reports a
 * response as sent.
 */
final class WatchQueues {

  private static final Logger LOG = LoggerFactory.getLogger(WatchQueues.class);

  /** A stream may queue more than this only while the account has memory to spare. */
  private static final long SHORT_QUEUE_BYTES = 64 << 10;

  /** Interval for polling the memory account, because other event loops also release memory. */
  private static final long MEMORY_POLL_NS = TimeUnit.MILLISECONDS.toNanos(5);

  /** This status code makes clients open a new stream, on which they learn what was compacted. */
  private static final WireError COMPACTED_DURING_SEND =
      new TransportError(
          Code.UNAVAILABLE, "mooring: a revision was compacted while its events were being sent");

  private final Loop loop;
  private final WatchService.Bounds bounds;
  private final MemoryAccount memory;
  private final MemoryAccount loopMemory;
  private final SlowReaders slowReaders;

  /** Streams waiting for memory, in arrival order. */
  private final ArrayDeque<Queue> waitingForMemory = new ArrayDeque<>();

  private final CoalescingTask nextPoll;

  WatchQueues(Loop loop, WatchService.Bounds bounds, MemoryAccount memory) {
    this.loop = loop;
    this.bounds = bounds;
    this.nextPoll = CoalescingTask.after(loop, MEMORY_POLL_NS, this::poll);
    this.memory = memory;
    this.loopMemory = memory.subaccount(Long.MAX_VALUE);
    this.slowReaders = new SlowReaders(loop);
  }

  /** Returns the bytes queued for this event loop's clients. Thread-safe. */
  long queuedBytes() {
    return loopMemory.usedBytes();
  }

  /**
   * Creates a stream's queue.
   *
   * @param onDrain runs when the queue may no longer be full
   */
  Queue open(ReplyStream replies, Runnable onDrain) {
    return new Queue(replies, onDrain);
  }

  /**
   * Resumes only as many streams as the free memory can serve. Others would read events that they
   * cannot send.
   */
  private void poll() {

    long pendingBytes = 0;
    List<Queue> resumed = new ArrayList<>();
    while (!waitingForMemory.isEmpty()) {
      Queue queue = waitingForMemory.remove();
      if (!queue.replies.isClosed()) {
        if (!fits(queue.awaitedBytes, pendingBytes)) {
          // The next poll starts with another stream, whose response may be smaller.
          waitingForMemory.add(queue);
          break;
        }
        pendingBytes += queue.awaitedBytes;
      }
      queue.awaitedBytes = 0;
      resumed.add(queue);
    }
    resumed.forEach(queue -> queue.onDrain.run());
    if (!waitingForMemory.isEmpty()) {
      nextPoll.schedule();
    }
  }

  /**
   * Returns whether a response fits now. A response of ordinary size always fits if nothing else is
   * queued. Each event loop may exceed the capacity by the one response that it has just checked.
   *
   * @param pendingBytes the size of other responses that are about to be written
   */
  private boolean fits(long responseBytes, long pendingBytes) {
    boolean nothingElseQueued = pendingBytes == 0 && memory.usedBytes() == 0;
    return (nothingElseQueued && responseBytes <= Limits.WATCH_RESPONSE_BYTES)
        || loopMemory.requestCapacity(pendingBytes + responseBytes);
  }

  /** The responses queued for one client. */
  final class Queue implements WatchStream {

    private final ReplyStream replies;
    private final Runnable onDrain;
    private final AtomicInteger responses = new AtomicInteger();
    private final AtomicLong bytes = new AtomicLong();

    private volatile boolean wasFull;

    /**
     * Non-null while the client has more than {@link ReplyBuffer#MAX_UNCHARGED_BYTES} left to read.
     */
    private SlowReaders.@Nullable Reader slowReaderMonitor;

    // Total bytes ever queued: now, and when the client last made progress.
    private long writtenBytes;
    private long writtenAtProgressBytes;

    /** Total bytes that the client had read when it last made progress. */
    private long readAtProgressBytes;

    /**
     * The size of the response for which the stream is waiting in {@link #waitingForMemory}, or 0.
     */
    private long awaitedBytes;

    private Queue(ReplyStream replies, Runnable onDrain) {
      this.replies = replies;
      this.onDrain = onDrain;
    }

    @Override
    public boolean isFull() {
      if (awaitedBytes > 0 || replies.isFull()) {
        return true;
      }
      if (!reachedLimits(1)) {
        return false;
      }
      wasFull = true;
      // Check again: if the last response was sent before wasFull was set, nothing would resume
      // this stream.
      return reachedLimits(1);
    }

    /**
     * Returns whether the stream has reached any of its limits, each divided by {@code divisor}.
     */
    private boolean reachedLimits(int divisor) {
      long queued = bytes.get();
      return responses.get() >= bounds.maxStreamResponses() / divisor
          || queued >= bounds.maxStreamBytes() / divisor
          || (queued >= SHORT_QUEUE_BYTES / divisor && !memory.canSpare(0));
    }

    /** Makes {@code onDrain} run after the next response is sent, even if the queue is not full. */
    void drainAfterNextResponse() {
      wasFull = true;
    }

    @Override
    public boolean hasMemoryFor(long responseBytes) {
      if (bytes.get() + responseBytes <= ReplyBuffer.MAX_UNCHARGED_BYTES
          || fits(responseBytes, 0)) {
        return true;
      }
      if (awaitedBytes == 0) {
        waitingForMemory.add(this);

        nextPoll.schedule();
      }
      awaitedBytes = responseBytes;
      return false;
    }

    @Override
    public void write(WireBuffer response) {
      replies.send(trackQueued(response));
    }

    private ReplyBuffer trackQueued(WireBuffer response) {
      int size = response.size();
      responses.incrementAndGet();
      loopMemory.acquire(size);
      writtenBytes += size;
      if (bytes.addAndGet(size) > ReplyBuffer.MAX_UNCHARGED_BYTES && slowReaderMonitor == null) {
        monitorSlowReader();
      }
      return ReplyBuffer.of(response, () -> onSent(size));
    }

    /** Called when a response has been written or discarded. May run on any thread. */
    private void onSent(int size) {
      responses.decrementAndGet();
      bytes.addAndGet(-size);
      loopMemory.release(size);
      if (wasFull && !reachedLimits(2)) {
        wasFull = false;
        loop.execute(onDrain);
      }
    }

    private void monitorSlowReader() {
      SlowReaders.Reader monitor = slowReaders.monitor(memory, SlowReaders.NO_TIMEOUT, this::reset);
      monitor.setBeforeCheck(() -> reportProgress(monitor));
      slowReaderMonitor = monitor;
      markProgress();
    }

    private void reportProgress(SlowReaders.Reader monitor) {
      long queued = bytes.get();
      long readBytes = writtenBytes - queued;
      if (queued <= ReplyBuffer.MAX_UNCHARGED_BYTES) {
        monitor.stopMonitoring();
        slowReaderMonitor = null;
      } else if (readBytes >= writtenAtProgressBytes
          || readBytes - readAtProgressBytes >= SlowReaders.PROGRESS_BYTES) {
        monitor.recordProgress();
        markProgress();
      }
    }

    private void markProgress() {
      writtenAtProgressBytes = writtenBytes;
      readAtProgressBytes = writtenBytes - bytes.get();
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
              Integer.MAX_VALUE,
              replies.supportsParts() ? Long.MAX_VALUE : memory.maxCapacityBytes());
    }

    @Override
    public PartialResponse begin(int responseBytes) {
      return replies.supportsParts() ? new Streamed(responseBytes) : new Joined(responseBytes);
    }

    /** A response that is sent part by part. */
    private final class Streamed implements PartialResponse {

      /** The size to announce with the next part; 0 after the first. */
      private int announcedBytes;

      Streamed(int responseBytes) {
        announcedBytes = responseBytes;
      }

      @Override
      public boolean tryWrite(WireBuffer part) {
        if (!hasMemoryFor(part.size())) {
          return false;
        }
        replies.sendPart(trackQueued(part), announcedBytes);
        announcedBytes = 0;
        return true;
      }

      @Override
      public void abandon() {
        replies.fail(COMPACTED_DURING_SEND);
      }
    }

    /** A response that is assembled in memory, and reserves its full size with the first part. */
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
          if (!hasMemoryFor(responseBytes)) {
            return false;
          }
          loopMemory.acquire(responseBytes);
        }

        joinedBytes += part.size();
        parts.tryWrite(part);
        if (joinedBytes == responseBytes) {
          // From here on, the queued response is counted instead.
          loopMemory.release(responseBytes);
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
