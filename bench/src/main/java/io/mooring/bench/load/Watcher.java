package io.mooring.bench.load;

import com.google.protobuf.ByteString;
import io.mooring.api.etcdserverpb.WatchCreateRequest;
import io.mooring.api.etcdserverpb.WatchRequest;
import io.mooring.bench.client.Connection;
import io.mooring.bench.client.Replies;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.EventLoop;
import java.util.BitSet;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A client that watches a prefix on a stream of its own. When it loses its connection, it watches
 * on from the revision behind the last that it saw, on the next server.
 *
 * <p>Values begin with the number of a change in decimal digits; a value without one is no change.
 * Replies are read by hand: with a thousand watchers, message objects would make the load generator
 * slower than the servers.
 */
final class Watcher implements Replies {

  private static final int LONGEST_NUMBER = KeySpace.DIGITS;

  private static final int EVENTS = 11 << 3 | Protobuf.BYTES;
  private static final int EVENT_TYPE = 1 << 3;
  private static final int EVENT_KEY_VALUE = 2 << 3 | Protobuf.BYTES;
  private static final int KEY = 1 << 3 | Protobuf.BYTES;
  private static final int MOD_REVISION = 3 << 3;
  private static final int VALUE = 5 << 3 | Protobuf.BYTES;

  /** Receives what a watcher sees, on its event loop. */
  interface Observer {
    /** The server has accepted the watch; called once, also when the watcher reconnects. */
    default void accepted() {}

    /** The watcher has a change that it did not have before. */
    default void changed(int change) {}

    /** A key was deleted; the number is what follows the prefix in it. */
    default void deleted(int number) {}
  }

  private final EventLoop loop;
  private final Link link;
  private final String prefix;
  private final Observer observer;
  private final BitSet seen = new BitSet();
  private long nextRevision;
  private long eventCount;
  private boolean stopped;

  /**
   * Creates a watcher that does not watch yet.
   *
   * @param prefix the keys to watch; it must end with a slash
   */
  Watcher(EventLoop loop, Link link, String prefix, Observer observer) {
    this.loop = loop;
    this.link = link;
    this.prefix = prefix;
    this.observer = observer;
  }

  /** Like {@link #start}, with the events from a past revision on. */
  void startAt(long revision) {
    nextRevision = revision;
    start();
  }

  long eventCount() {
    return eventCount;
  }

  /** Opens the stream, as soon as there is a connection. */
  void start() {
    if (stopped) {
      return;
    }
    @Nullable Connection connection = link.usable();
    if (connection == null) {
      startLater();
      return;
    }
    WatchCreateRequest all =
        WatchCreateRequest.newBuilder()
            .setKey(ByteString.copyFromUtf8(prefix))
            .setRangeEnd(ByteString.copyFromUtf8(prefix.replace('/', '0')))
            .setStartRevision(nextRevision)
            .build();
    WatchRequest request = WatchRequest.newBuilder().setCreateRequest(all).build();
    connection
        .open("/etcdserverpb.Watch/Watch", this)
        .send(Unpooled.wrappedBuffer(request.toByteArray()), false);
  }

  private void startLater() {
    loop.schedule(
        () -> {
          start();
          link.flush();
        },
        Link.RETRY_MS,
        TimeUnit.MILLISECONDS);
  }

  /** Ends the watcher; its link stays open. */
  void stop() {
    stopped = true;
  }

  @Override
  public void message(ByteBuf message) {
    if (nextRevision == 0) {
      int start = message.readerIndex();
      nextRevision = Writes.revision(message) + 1;
      message.readerIndex(start);
      observer.accepted();
    }
    while (message.isReadable()) {
      int tag = (int) Protobuf.readVarint(message);
      if (tag == EVENTS) {
        eventCount++;
        event(message);
      } else {
        Protobuf.skip(message, tag);
      }
    }
  }

  private void event(ByteBuf message) {
    int end = endOfField(message);
    boolean deletion = false;
    int change = -1;
    while (message.readerIndex() < end) {
      int tag = (int) Protobuf.readVarint(message);
      if (tag == EVENT_TYPE) {
        deletion = Protobuf.readVarint(message) != 0;
      } else if (tag == EVENT_KEY_VALUE) {
        change = keyValue(message, deletion);
      } else {
        Protobuf.skip(message, tag);
      }
    }
    if (deletion) {
      observer.deleted(change);
    } else if (change >= 0 && !seen.get(change)) {
      seen.set(change);
      observer.changed(change);
    }
  }

  /** Returns the number at the start of the value, or in a deleted key; −1 if there is none. */
  private int keyValue(ByteBuf message, boolean deleted) {
    int end = endOfField(message);
    int change = -1;
    while (message.readerIndex() < end) {
      int tag = (int) Protobuf.readVarint(message);
      if (tag == MOD_REVISION) {
        nextRevision = Protobuf.readVarint(message) + 1;
      } else if (tag == (deleted ? KEY : VALUE)) {
        int valueEnd = endOfField(message);
        message.skipBytes(deleted ? prefix.length() : 0);
        change = number(message, Math.min(valueEnd, message.readerIndex() + LONGEST_NUMBER));
        message.readerIndex(valueEnd);
      } else {
        Protobuf.skip(message, tag);
      }
    }
    return change;
  }

  private static int endOfField(ByteBuf message) {
    int length = (int) Protobuf.readVarint(message);
    return message.readerIndex() + length;
  }

  private static int number(ByteBuf message, int end) {
    int number = message.readerIndex() < end ? 0 : -1;
    while (message.readerIndex() < end) {
      number = 10 * number + message.readByte() - '0';
    }
    return number;
  }

  @Override
  public void end(int status, String reason) {
    if (!stopped) {
      startLater();
    }
  }
}
