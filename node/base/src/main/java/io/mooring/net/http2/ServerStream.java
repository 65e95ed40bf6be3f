package io.mooring.net.http2;

import io.mooring.base.Check;
import io.netty.buffer.ByteBuf;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.util.concurrent.Future;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * One request and its response. What the owner writes goes straight into the connection's buffer if
 * the client has room for it, and otherwise waits here for its turn.
 *
 * <p>The stream closes when both have ended, when either side resets it, or with its connection. A
 * closed stream drops what is written to it.
 */
public final class ServerStream {
  /**
   * Less does not count as progress, or a client could hold a large reply by taking single bytes.
   */
  private static final int PROGRESS_BYTES = 1 << 20;

  /** Data up to this size does not wait for a turn. */
  private static final int OUT_OF_TURN_BYTES = 64 << 10;

  /** With more waiting data the stream is full, however fast its client is. */
  private static final int FULL_BYTES = 256 << 10;

  /** Time in which a client may end a request that has been answered already. */
  static final long LINGER_SECONDS = 2;

  private final ServerConnection connection;
  private final int id;

  private final ReceiveWindow receiveWindow;
  private @Nullable Listener listener;

  private int receiveWindowBytes;
  private int unconsumedBytes;
  private boolean requestEnded;

  /**
   * The client's updates less the data sent. The initial window, which may change, comes on top.
   */
  private long sendBalance;

  /** Null while nothing waits, which is the rule. */
  private @Nullable ArrayDeque<Part> queue;

  private long queuedBytes;
  private boolean answered;
  private boolean responseEnded;
  private boolean closed;

  /** Runs from the end of the response to that of the request; null if the request ended first. */
  private @Nullable Future<?> lingering;

  /** Receives what the client does with a stream. */
  public interface Listener {
    /**
     * Takes a piece of the request, and calls {@link #consumed} when it has room for more.
     *
     * @param data valid during the call; may be empty
     * @param last whether the request ends here
     */
    void onData(ByteBuf data, boolean last);

    /** Called when all that waited has been sent, so that the stream is not {@link #full}. */
    default void onDrain() {}

    /** Called when the client has reset the stream, has broken a rule, or has left. */
    void onReset();

    /** Called when the stream closes, in whatever way. */
    default void onClose() {}
  }

  /** Receives what becomes of written data. */
  public interface Delivery {
    /** Called for each MiB that the client has taken. */
    default void progress() {}

    /** Called once, when the stream no longer needs the data. */
    void done(boolean written);
  }

  private sealed interface Part {}

  private record Headers(HeaderBlock block, boolean last) implements Part {}

  private static final class Data implements Part {
    final List<ByteBuffer> chunks;
    final boolean last;
    final Delivery delivery;
    int chunkIndex;
    int remainingBytes;

    Data(List<ByteBuffer> chunks, boolean last, Delivery delivery) {
      this.chunks = chunks;
      this.last = last;
      this.delivery = delivery;
      for (ByteBuffer chunk : chunks) {
        remainingBytes += chunk.remaining();
      }
    }

    void moveTo(ByteBuf frame, int length) {
      remainingBytes -= length;
      for (int missing = length; missing > 0; ) {
        ByteBuffer chunk = chunks.get(chunkIndex);
        int limit = chunk.limit();
        int count = Math.min(missing, chunk.remaining());
        frame.writeBytes(chunk.limit(chunk.position() + count));
        if (!chunk.limit(limit).hasRemaining()) {
          chunkIndex++;
        }
        missing -= count;
      }
    }
  }

  ServerStream(ServerConnection connection, int id, int receiveWindowBytes) {
    this.connection = connection;
    this.id = id;
    this.receiveWindowBytes = receiveWindowBytes;
    this.receiveWindow = new ReceiveWindow(receiveWindowBytes);
  }

  /** The connection that carries this stream. */
  public ServerConnection connection() {
    return connection;
  }

  public int id() {
    return id;
  }

  // The request

  /** Sets the listener. Without one, the body of the request is dropped. */
  public void listen(Listener newListener) {
    listener = newListener;
  }

  /** Lets the client send as many more bytes as the listener has finished with. */
  public void consumed(int bytes) {
    if (!closed) {
      unconsumedBytes -= bytes;
      connection.extendWindow(bytes);
      giveWindow(bytes);
    }
  }

  /** Lets the client send this many bytes at once from now on, if that is more than before. */
  public void widenWindow(int bytes) {
    if (!closed && bytes > receiveWindowBytes) {
      giveWindow(bytes - receiveWindowBytes);
      receiveWindowBytes = bytes;
    }
  }

  /** Leaves it to the listener to return bytes to the windows of stream and connection. */
  public void handOver(int bytes) {
    unconsumedBytes -= bytes;
  }

  public void giveWindow(int bytes) {
    int update = requestEnded ? 0 : receiveWindow.give(bytes);
    if (update > 0) {
      connection.controlFrame().windowUpdate(id, update);
    }
  }

  /** Counts a frame against the window; returns what is left of it, negative if it was exceeded. */
  int takeWindow(int bytes) {
    unconsumedBytes += bytes;
    return receiveWindow.take(bytes);
  }

  void endRequest() {
    requestEnded = true;
  }

  public boolean requestEnded() {
    return requestEnded;
  }

  void deliver(ByteBuf data) {
    if (listener == null) {
      consumed(data.readableBytes());
    } else if (!closed) {
      listener.onData(data, requestEnded);
    }
    closeIfEnded();
  }

  // The response

  /**
   * Writes headers or trailers.
   *
   * @param last whether they end the response
   */
  public void writeHeaders(HeaderBlock block, boolean last) {
    answered = true;
    if (closed) {
      return;
    }
    if (queue == null && connection.writable()) {
      sendHeaders(block, last);
    } else {
      enqueue(new Headers(block, last));
    }
  }

  /**
   * Begins to write data that fits into one frame, if it can leave without waiting.
   *
   * @return where the caller must append exactly {@code length} bytes at once; null if it has to
   *     use {@link #writeData} instead
   */
  public @Nullable ByteBuf tryWriteData(int length) {
    boolean possible = !closed && length <= FrameWriter.MAX_PAYLOAD_BYTES && maySendNow(length);
    return possible ? dataFrame(length, false) : null;
  }

  /**
   * Writes data of any size; large data takes turns with the other streams of the connection.
   *
   * @param chunks belong to the stream until the delivery is done
   * @param last whether they end the response
   */
  public void writeData(List<ByteBuffer> chunks, boolean last, Delivery delivery) {
    if (closed) {
      delivery.done(false);
      return;
    }
    Data data = new Data(chunks, last, delivery);
    if (!maySendNow(data.remainingBytes)) {
      queuedBytes += data.remainingBytes;
      enqueue(data);
      return;
    }
    do {
      sendFrame(data, Math.min(data.remainingBytes, FrameWriter.MAX_PAYLOAD_BYTES));
    } while (data.remainingBytes > 0);
    complete(data);
  }

  private boolean maySendNow(int bytes) {
    return queue == null && bytes <= room(OUT_OF_TURN_BYTES) && connection.writable();
  }

  /** Whether the owner should wait for {@link Listener#onDrain} before it writes more. */
  public boolean full() {
    return waits() && (queuedBytes > room(FULL_BYTES) || !connection.writable());
  }

  boolean waits() {
    return queue != null;
  }

  /** Whether the response has begun. */
  public boolean answered() {
    return answered;
  }

  private void enqueue(Part part) {
    if (queue == null) {
      queue = new ArrayDeque<>(2);
      connection.requestTurn(this);
    }
    queue.add(part);
  }

  /** Takes the client's update of the window, and returns the new size. */
  long extendSendWindow(int bytes) {
    sendBalance += bytes;
    if (queue != null) {
      connection.requestTurn(this);
    }
    return sendWindow();
  }

  private long sendWindow() {
    return connection.initialSendWindow() + sendBalance;
  }

  /** Returns how many bytes both windows have room for, up to a limit. */
  private int room(int limit) {
    long window = Math.min(sendWindow(), connection.sendWindow());
    return (int) Math.max(0, Math.min(window, limit));
  }

  /** Sends the next frame that waits, and asks for another turn if there are more. */
  void takeTurn() {
    ArrayDeque<Part> waiting = Check.present(queue, "a turn without anything to send");
    if (waiting.getFirst() instanceof Data data) {
      int length = Math.min(data.remainingBytes, room(FrameWriter.MAX_PAYLOAD_BYTES));
      if (length == 0 && data.remainingBytes > 0) {
        if (sendWindow() > 0) {
          connection.awaitWindow(this);
        }
        return;
      }
      queuedBytes -= length;
      sendFrame(data, length);
      if (data.remainingBytes == 0) {
        waiting.removeFirst();
        complete(data);
      }
    } else {
      Headers headers = (Headers) waiting.removeFirst();
      sendHeaders(headers.block, headers.last);
    }
    if (closed) {
      return;
    }
    if (!waiting.isEmpty()) {
      connection.requestTurn(this);
    } else {
      queue = null;
      if (listener != null && !responseEnded) {
        listener.onDrain();
      }
    }
  }

  private void sendFrame(Data data, int length) {
    int before = data.remainingBytes;
    data.moveTo(dataFrame(length, data.last && length == before), length);
    if (before / PROGRESS_BYTES != data.remainingBytes / PROGRESS_BYTES) {
      data.delivery.progress();
    }
  }

  private void complete(Data data) {
    if (data.last) {
      endResponse();
    }
    data.delivery.done(true);
  }

  private ByteBuf dataFrame(int length, boolean last) {
    sendBalance -= length;
    return connection.dataFrame(id, length, last);
  }

  private void sendHeaders(HeaderBlock block, boolean last) {
    connection.headersFrame(id, block, last);
    if (last) {
      endResponse();
    }
  }

  // The end

  /**
   * The stream stays open for the rest of the request: some clients and proxies drop a response
   * that is immediately followed by a reset. A Go client, however, never ends a request that was
   * answered while it was sending, so the reset comes a little later.
   */
  private void endResponse() {
    responseEnded = true;
    closeIfEnded();
    if (!closed) {
      lingering = connection.schedule(this::stopLingering, LINGER_SECONDS);
    }
  }

  private void stopLingering() {
    connection.controlFrame().reset(id, Http2Error.NO_ERROR.code());
    abort();
  }

  private void closeIfEnded() {
    if (requestEnded && responseEnded && !closed) {
      close();
    }
  }

  /** Closes the stream at once with one of HTTP/2's error codes. */
  public void reset(long errorCode) {
    if (!closed) {
      connection.controlFrame().reset(id, errorCode);
      close();
    }
  }

  /** Closes the stream for a reason that the listener does not know yet. */
  void abort() {
    if (!closed) {
      close();
      if (listener != null) {
        listener.onReset();
      }
    }
  }

  private void close() {
    closed = true;
    if (lingering != null) {
      lingering.cancel(false);
    }
    connection.remove(this, unconsumedBytes);
    ArrayDeque<Part> dropped = queue;
    if (dropped != null) {
      queue = null;
      for (Part part : dropped) {
        if (part instanceof Data data) {
          data.delivery.done(false);
        }
      }
    }
    if (listener != null) {
      listener.onClose();
    }
  }
}
