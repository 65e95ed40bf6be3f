package io.mooring.watch;

import com.google.protobuf.InvalidProtocolBufferException;
import io.mooring.api.etcdserverpb.WatchResponse;
import io.mooring.base.WireBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;

/** A stream whose client reads responses when the test lets it; full above a number of them. */
final class FakeWatchStream implements WatchStream {

  private final ArrayDeque<WatchResponse> queued = new ArrayDeque<>();
  private final List<WatchResponse> taken = new ArrayList<>();
  private final int capacity;
  private boolean wasFull;
  int mostQueued;

  /** Number of responses that were begun in parts. */
  int begun;

  /** Runs at each write. */
  Runnable onWrite = () -> {};

  FakeWatchStream(int capacity) {
    this.capacity = capacity;
  }

  @Override
  public boolean isFull() {
    boolean full = queued.size() >= capacity;
    wasFull |= full;
    return full;
  }

  @Override
  public void write(WireBuffer response) {
    try {
      queued.add(WatchResponse.parseFrom(response.toByteArray()));
      mostQueued = Math.max(mostQueued, queued.size());
    } catch (InvalidProtocolBufferException e) {
      throw new AssertionError("a response that cannot be parsed", e);
    }
    onWrite.run();
  }

  @Override
  public PartialResponse begin(int responseBytes) {
    begun++;
    return WatchStream.super.begin(responseBytes);
  }

  /**
   * Lets the client read some responses.
   *
   * @return whether the session must be notified that the stream is no longer full
   */
  boolean take(int count) {
    for (int i = 0; i < count && !queued.isEmpty(); i++) {
      taken.add(queued.remove());
    }
    boolean drained = wasFull && queued.size() < capacity;
    wasFull &= !drained;
    return drained;
  }

  /** Returns the responses that the client has read so far, in order. */
  List<WatchResponse> taken() {
    return taken;
  }

  int queuedCount() {
    return queued.size();
  }
}
