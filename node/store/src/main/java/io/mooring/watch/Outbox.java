package io.mooring.watch;

import io.mooring.base.WireBuffer;
import java.util.ArrayDeque;
import java.util.List;

/**
 * Writes the responses of one session to its stream.
 *
 * <p>{@link LargeResponse}s take turns, and each holds the stream from its first part to its last.
 * That is true of fragments too: etcd's Go client drops what comes between them. Meanwhile control
 * messages wait here, and the events of other watchers wait in the engine.
 *
 * <p>Confined to the hub's loop.
 */
final class Outbox {

  private static final int FRAGMENT_FLAG_BYTES = 2;

  private final WatchHub hub;
  private final WatchStream stream;
  private final WatchResponses responses;
  private final Runnable onRelease;
  private final ArrayDeque<LargeResponse> large = new ArrayDeque<>(0);
  private final ArrayDeque<WireBuffer> deferred = new ArrayDeque<>(0);
  private boolean held;

  /**
   * Creates the outbox of a stream.
   *
   * @param onRelease runs when a large response no longer holds the stream
   */
  Outbox(WatchHub hub, WatchStream stream, WatchResponses responses, Runnable onRelease) {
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
    return held || stream.full();
  }

  /** Writes a response without events. */
  void write(WireBuffer control) {
    if (held) {
      deferred.add(control);
    } else {
      stream.write(control);
    }
  }

  /** Number of control messages that wait for the end of a large response. */
  int deferredCount() {
    return deferred.size();
  }

  /**
   * Writes a watcher's pending events; splits a large response if the client has requested that.
   *
   * @return false if nothing was written; the outbox is {@link #full} then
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
    if (!stream.admits(bytes)) {
      return false;
    }
    watcher.eventsSent(events.get(count - 1).revision());
    if (watcher.spec().fragment()
        && splits(watcher, count, responses.headBytes(headerRevision, watcher.id()) + bytes)) {
      writeFragments(watcher, headerRevision);
    } else {
      stream.write(
          responses.events(headerRevision, watcher, 0, count, Math.toIntExact(bytes), false));
    }
    hub.meter().eventsSent(count, hub.loop().nowNs() - startedNs);
    return true;
  }

  /** Returns whether a response goes in fragments. */
  boolean splits(Watcher watcher, int eventCount, long responseBytes) {
    return watcher.spec().fragment()
        && eventCount > 1
        && responseBytes >= hub.limits().fragmentBytes();
  }

  /** Returns the size that the events of a fragment stay below, unless it has only one. */
  int fragmentEventBytes(int headBytes) {
    return hub.limits().fragmentBytes() - headBytes - FRAGMENT_FLAG_BYTES;
  }

  private void writeFragments(Watcher watcher, long headerRevision) {
    List<SharedEvent> events = watcher.pending();
    boolean prevKv = watcher.spec().prevKv();
    int eventBytesLimit = fragmentEventBytes(responses.headBytes(headerRevision, watcher.id()));
    int first = 0;
    while (first < events.size()) {
      int bytes = events.get(first).encodedBytes(prevKv);
      int end = first + 1;
      while (end < events.size()) {
        int more = events.get(end).encodedBytes(prevKv);
        if ((long) bytes + more >= eventBytesLimit) {
          break;
        }
        bytes += more;
        end++;
      }
      stream.write(
          responses.events(headerRevision, watcher, first, end, bytes, end < events.size()));
      first = end;
    }
  }

  /** Queues a large response. */
  void add(LargeResponse response) {
    large.add(response);
    resume();
  }

  /** Continues the first large response, if there is one. */
  void resume() {
    if (!large.isEmpty()) {
      large.element().resume();
    }
  }

  /** Reserves the stream for the first large response, which has begun. */
  void hold() {
    held = true;
  }

  /** Releases the stream from the first large response. */
  void largeResponseEnded() {
    large.remove();
    held = false;
    while (!deferred.isEmpty()) {
      stream.write(deferred.remove());
    }
    onRelease.run();
  }

  /** Drops everything that waits, because the stream has closed. */
  void close() {
    deferred.clear();
    while (!large.isEmpty()) {
      large.remove().close();
    }
  }
}
