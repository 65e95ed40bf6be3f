package io.mooring.watch;

import io.mooring.base.WireBuffer;
import java.util.ArrayDeque;
import java.util.List;

/**
 * Writes one session's responses to its stream.
 *
 * <p>{@link LargeResponse}s are sent one at a time, and each has exclusive use of the stream from
 * its first part to its last. This also applies to fragments, because etcd's Go client drops
 * anything that arrives between them. Meanwhile, control messages wait here, and other watchers'
 * events wait in the engine.
 *
 * <p>Confined to the hub's event loop.
 */
final class SessionOutbox {

  private static final int FRAGMENT_FLAG_BYTES = 2;

  private final WatchHub hub;
  private final WatchStream stream;
  private final WatchResponses responses;
  private final Runnable onRelease;
  private final ArrayDeque<LargeResponse> largeResponses = new ArrayDeque<>(0);
  private final ArrayDeque<WireBuffer> deferred = new ArrayDeque<>(0);
  private boolean streamReserved;

  /**
   * Creates the outbox for a stream.
   *
   * @param onRelease runs when a large response releases the stream
   */
  SessionOutbox(WatchHub hub, WatchStream stream, WatchResponses responses, Runnable onRelease) {
    this.hub = hub;
    this.stream = stream;
    this.responses = responses;
    this.onRelease = onRelease;
  }

  WatchStream stream() {
    return stream;
  }

  /** Returns whether events must wait. */
  boolean full() {
    return streamReserved || stream.isFull();
  }

  /** Writes a control message, which is a response without events. */
  void write(WireBuffer control) {
    if (streamReserved) {
      deferred.add(control);
    } else {
      stream.write(control);
    }
  }

  /** Returns the number of control messages that are waiting for a large response to finish. */
  int deferredCount() {
    return deferred.size();
  }

  /**
   * Writes a watcher's pending events, splitting a large response if the client requested
   * fragmentation.
   *
   * @return false if nothing was written, in which case the outbox is {@link #full}
   */
  boolean tryWriteEvents(Watcher watcher, long headerRevision) {
    if (full()) {
      return false;
    }
    long startedNs = hub.loop().nowNs();
    List<SharedEvent> events = watcher.pending();
    int count = events.size();
    boolean prevKv = watcher.spec().prevKv();
    long bytes = 0;
    for (int i = 0; i < count; i++) {
      bytes += events.get(i).encodedBytes(prevKv);
    }
    if (!stream.hasMemoryFor(bytes)) {
      return false;
    }
    watcher.recordEventsSent(events.get(count - 1).revision());
    if (watcher.spec().fragment()
        && needsFragments(
            watcher, count, responses.headBytes(headerRevision, watcher.id()) + bytes)) {
      writeFragments(watcher, headerRevision);
    } else {
      stream.write(
          responses.events(headerRevision, watcher, 0, count, Math.toIntExact(bytes), false));
    }
    hub.meter().recordEventsSent(count, hub.loop().nowNs() - startedNs);
    return true;
  }

  /** Returns whether a response must be split into fragments. */
  boolean needsFragments(Watcher watcher, int eventCount, long responseBytes) {
    return watcher.spec().fragment()
        && eventCount > 1
        && responseBytes >= hub.limits().fragmentBytes();
  }

  /** Returns the size below which a fragment's events must stay, unless it has only one event. */
  int maxFragmentEventBytes(int headBytes) {
    return hub.limits().fragmentBytes() - headBytes - FRAGMENT_FLAG_BYTES;
  }

  private void writeFragments(Watcher watcher, long headerRevision) {
    List<SharedEvent> events = watcher.pending();
    boolean prevKv = watcher.spec().prevKv();
    int eventBytesLimit = maxFragmentEventBytes(responses.headBytes(headerRevision, watcher.id()));
    int first = 0;
    while (first < events.size()) {
      int bytes = events.get(first).encodedBytes(prevKv);
      int end = first + 1;
      while (end < events.size()) {
        int nextEventBytes = events.get(end).encodedBytes(prevKv);
        if ((long) bytes + nextEventBytes >= eventBytesLimit) {
          break;
        }
        bytes += nextEventBytes;
        end++;
      }
      stream.write(
          responses.events(headerRevision, watcher, first, end, bytes, end < events.size()));
      first = end;
    }
  }

  /** Queues a large response. */
  void add(LargeResponse response) {
    largeResponses.add(response);
    resume();
  }

  /** Resumes the first queued large response, if there is one. */
  void resume() {
    if (!largeResponses.isEmpty()) {
      largeResponses.element().resume();
    }
  }

  /** Reserves the stream for the first queued large response, which has started sending. */
  void reserveStream() {
    streamReserved = true;
  }

  /** Removes the first queued large response, and releases the stream. */
  void onLargeResponseEnded() {
    largeResponses.remove();
    streamReserved = false;
    while (!deferred.isEmpty()) {
      stream.write(deferred.remove());
    }
    onRelease.run();
  }

  /** Drops everything that is queued, because the stream has closed. */
  void close() {
    deferred.clear();
    while (!largeResponses.isEmpty()) {
      largeResponses.remove().close();
    }
  }
}
