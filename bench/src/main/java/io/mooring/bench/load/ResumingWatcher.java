package io.mooring.bench.load;

import com.google.protobuf.ByteString;
import io.mooring.api.etcdserverpb.WatchCreateRequest;
import io.mooring.api.etcdserverpb.WatchRequest;
import io.mooring.api.etcdserverpb.WatchResponse;
import io.mooring.loadclient.GrpcConnection;
import io.mooring.loadclient.ResponseListener;
import io.mooring.loadclient.Waits;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * A client that watches one or more prefixes on its own stream. If the connection is lost, it
 * resumes on the next server after the last revision it saw, until its channel is closed.
 *
 * <p>Each value contains a decimal change number, usually at the start; a value without one does
 * not count as a change. Responses are parsed by hand, because with a thousand watchers, message
 * objects would make the load generator slower than the servers.
 */
final class ResumingWatcher implements ResponseListener {

  private static final int MAX_NUMBER_DIGITS = GeneratedData.DIGITS;

  private static final int EVENTS_TAG = 11 << 3 | Protobuf.BYTES;
  private static final int EVENT_TYPE_TAG = 1 << 3;
  private static final int EVENT_KEY_VALUE_TAG = 2 << 3 | Protobuf.BYTES;
  private static final int KEY_TAG = 1 << 3 | Protobuf.BYTES;
  private static final int MOD_REVISION_TAG = 3 << 3;
  private static final int VALUE_TAG = 5 << 3 | Protobuf.BYTES;

  /** Receives a watcher's events, on its event loop. */
  interface Observer {
    /** Returns the offset of the change number within a value. */
    default int numberOffset() {
      return 0;
    }

    /** Called the first time that the watcher receives a change. */
    void onChange(int change);

    /**
     * Called when a key is deleted. {@code number} is the part of the key after the prefix, up to
     * any hyphen.
     */
    default void onDelete(int number) {}
  }

  private static final class Watch {
    final ByteString from;
    final ByteString to;
    final @Nullable Observer observer;
    final BitSet seen = new BitSet();
    long nextRevision;
    boolean accepted;

    Watch(ByteString from, ByteString to, @Nullable Observer observer) {
      this.from = from;
      this.to = to;
      this.observer = observer;
    }
  }

  /** Completes when the server has accepted all watches for the first time. */
  private final CompletableFuture<Void> accepted = new CompletableFuture<>();

  private final ClientChannel channel;

  /** Indexed by watch ID. */
  private final List<Watch> watches = new ArrayList<>(1);

  private long eventCount;

  /**
   * Creates a watcher without starting it.
   *
   * @param prefix the prefix to watch, which must end with a slash
   * @param observer null if the values are not numbered, in which case events are only counted
   */
  ResumingWatcher(ClientChannel channel, String prefix, @Nullable Observer observer) {
    this.channel = channel;
    add(prefix, observer);
  }

  ResumingWatcher(
      ClientChannel channel, ByteString from, ByteString to, @Nullable Observer observer) {
    this.channel = channel;
    watches.add(new Watch(from, to, observer));
  }

  /** Adds a watch to the stream. Must be called before the watcher starts. */
  void add(String prefix, @Nullable Observer observer) {
    watches.add(new Watch(ByteString.copyFromUtf8(prefix), rangeEnd(prefix), observer));
  }

  /** Returns the range end for a prefix that ends with a slash. */
  static ByteString rangeEnd(String prefix) {
    return ByteString.copyFromUtf8(prefix.substring(0, prefix.length() - 1) + '0');
  }

  /**
   * Starts watchers on their event loop. The future completes when the server has accepted all of
   * them.
   *
   * @param revision the start revision; 0 to start at the next change
   */
  static CompletableFuture<Void> startAll(
      List<ResumingWatcher> watchers, Executor loop, long revision) {
    loop.execute(() -> {
      for (ResumingWatcher watcher : watchers) {
        watcher.watches.forEach(watch -> watch.nextRevision = revision);
        watcher.start();
      }
      watchers.forEach(watcher -> watcher.channel.flush());
    });
    return Waits.all(watchers.stream().map(watcher -> watcher.accepted).toList());
  }

  long eventCount() {
    return eventCount;
  }

  /** Opens the stream, retrying until there is a connection. */
  private void start() {
    @Nullable GrpcConnection connection = channel.nextConnection();
    if (connection == null) {
      channel.retry(this::start);
      return;
    }
    GrpcConnection.Call stream = connection.open("/etcdserverpb.Watch/Watch", this);
    for (int id = 0; id < watches.size(); id++) {
      Watch watch = watches.get(id);
      WatchCreateRequest create =
          WatchCreateRequest.newBuilder()
              .setKey(watch.from)
              .setRangeEnd(watch.to)
              .setStartRevision(watch.nextRevision)
              .setWatchId(id) // 0 lets the server choose, and its first ID is 0
              .build();
      WatchRequest request = WatchRequest.newBuilder().setCreateRequest(create).build();
      stream.send(Unpooled.wrappedBuffer(request.toByteArray()), false);
    }
  }

  @Override
  public void onMessage(ByteBuf message) {
    long id =
        watches.size() == 1 ? 0 : Protobuf.peekNumber(message, WatchResponse.WATCH_ID_FIELD_NUMBER);
    if (id < 0) {
      return; // rejected: the watch is never accepted, or its events count as missed
    }
    Watch watch = watches.get((int) id);
    if (watch.nextRevision == 0) {
      watch.nextRevision = Writes.revision(message) + 1;
    }
    if (!watch.accepted) {
      watch.accepted = true;
      if (watches.stream().allMatch(each -> each.accepted)) {
        accepted.complete(null);
      }
    }
    while (Protobuf.seek(message, EVENTS_TAG, message.writerIndex())) {
      eventCount++;
      readEvent(watch, message);
    }
  }

  private static void readEvent(Watch watch, ByteBuf message) {
    int end = Protobuf.readFieldEnd(message);
    boolean deletion = false;
    int change = -1;
    while (message.readerIndex() < end) {
      int tag = (int) Protobuf.readVarint(message);
      if (tag == EVENT_TYPE_TAG) {
        deletion = Protobuf.readVarint(message) != 0;
      } else if (tag == EVENT_KEY_VALUE_TAG) {
        change = readKeyValue(watch, message, deletion);
      } else {
        Protobuf.skip(message, tag);
      }
    }
    @Nullable Observer observer = watch.observer;
    if (observer != null && deletion) {
      observer.onDelete(change);
    } else if (observer != null && change >= 0 && !watch.seen.get(change)) {
      watch.seen.set(change);
      observer.onChange(change);
    }
  }

  /**
   * Parses a key-value pair. Returns the change number in its value or, for a delete, the number in
   * its key; -1 if there is none.
   */
  private static int readKeyValue(Watch watch, ByteBuf message, boolean deleted) {
    int end = Protobuf.readFieldEnd(message);
    int change = -1;
    while (message.readerIndex() < end) {
      int tag = (int) Protobuf.readVarint(message);
      if (tag == MOD_REVISION_TAG) {
        watch.nextRevision = Protobuf.readVarint(message) + 1;
      } else if (watch.observer != null && tag == (deleted ? KEY_TAG : VALUE_TAG)) {
        int valueEnd = Protobuf.readFieldEnd(message);
        message.skipBytes(deleted ? watch.from.size() : watch.observer.numberOffset());
        change = readNumber(message, Math.min(valueEnd, message.readerIndex() + MAX_NUMBER_DIGITS));
        message.readerIndex(valueEnd);
      } else {
        Protobuf.skip(message, tag);
      }
    }
    return change;
  }

  private static int readNumber(ByteBuf message, int end) {
    int number = message.readerIndex() < end ? 0 : -1;
    while (message.readerIndex() < end && message.getByte(message.readerIndex()) != '-') {
      number = 10 * number + message.readByte() - '0';
    }
    return number;
  }

  @Override
  public void onEnd(int status, String reason) {
    channel.retry(this::start);
  }
}
