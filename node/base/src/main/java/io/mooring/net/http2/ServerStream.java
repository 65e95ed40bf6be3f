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
 * One HTTP/2 request and its response. Writes go directly to the connection's buffer if flow
 * control allows, and are otherwise queued here until the stream's turn.
 *
 * <p>The stream closes when both the request and the response have ended, when either side resets
 * it, or when the connection closes. Writes to a closed stream are dropped.
 */
public final class ServerStream {
  /**
   * The amount that a client must read to count as making progress. Otherwise a client could pin a
   * large response by reading one byte at a time.
   */
  private static final int PROGRESS_BYTES = 1 << 20;

  /** Data up to this size may be sent immediately, without waiting for the stream's turn. */
  private static final int MAX_IMMEDIATE_SEND_BYTES = 64 << 10;

  /**
   * With more queued data than this, the stream is full regardless of how fast its client reads.
   */
  private static final int FULL_THRESHOLD_BYTES = 256 << 10;

  /** Time allowed for a client to finish its request after the response has ended. */
  static final long LINGER_SECONDS = 2;

  private final ServerConnection connection;
  private final int id;

  private final ReceiveWindow receiveWindow;
  private @Nullable Listener listener;

  private int receiveWindowBytes;
  private int unconsumedBytes;
  private boolean requestEnded;

  /**
   * The client's window updates minus the data sent. The send window is this plus the initial
   * window, which may change.
   */
  private long sendBalance;

  /** Null while nothing is queued, which is the common case. */
  private @Nullable ArrayDeque<QueuedWrite> queue;

  private long queuedBytes;
  private boolean responseStarted;
  private boolean responseEnded;
  private boolean closed;

  /**
   * The timer that runs from the end of the response to the end of the request. Null if the request
   * ended first.
   */
  private @Nullable Future<?> lingerTimer;

  /** Receives a stream's events. */
  public interface Listener {
    /**
     * Receives part of the request body. The listener must call {@link #markConsumed} when it has
     * room for more.
     *
     * @param data valid only during this call; may be empty
     * @param last whether this ends the request
     */
    void onData(ByteBuf data, boolean last);

    /** Called when all queued data has been sent, so the stream is no longer {@link #isFull}. */
    default void onDrain() {}

    /** Called when the client resets the stream, violates the protocol or disconnects. */
    void onReset();

    /** Called when the stream closes, for any reason. */
    default void onClose() {}
  }

  /** Receives the progress and outcome of a write. */
  public interface Delivery {
    /** Called for each MiB sent to the client. */
    default void progress() {}

    /** Called once, when the stream no longer needs the data. */
    void onDone(boolean written);
  }

  private sealed interface QueuedWrite {}

  private record Headers(HeaderBlock block, boolean last) implements QueuedWrite {}

  private static final class Data implements QueuedWrite {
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

  public ServerConnection connection() {
    return connection;
  }

  public int id() {
    return id;
  }

  // Request

  /** Sets the listener. Without one, the request body is discarded. */
  public void setListener(Listener newListener) {
    listener = newListener;
  }

  /**
   * Reports that the listener has consumed these bytes, which lets the client send that many more.
   */
  public void markConsumed(int bytes) {
    if (!closed) {
      unconsumedBytes -= bytes;
      connection.extendWindow(bytes);
      creditReceiveWindow(bytes);
    }
  }

  /** Enlarges the stream's receive window to this size. Never shrinks it. */
  public void widenWindow(int bytes) {
    if (!closed && bytes > receiveWindowBytes) {
      creditReceiveWindow(bytes - receiveWindowBytes);
      receiveWindowBytes = bytes;
    }
  }

  /**
   * Makes the listener responsible for returning these bytes to the stream and connection windows.
   */
  public void delegateFlowControl(int bytes) {
    unconsumedBytes -= bytes;
  }

  public void creditReceiveWindow(int bytes) {
    int update = requestEnded ? 0 : receiveWindow.credit(bytes);
    if (update > 0) {
      connection.controlFrameWriter().writeWindowUpdate(id, update);
    }
  }

  /**
   * Charges a frame to the receive window. Returns the remaining window, which is negative if the
   * frame exceeded it.
   */
  int debitReceiveWindow(int bytes) {
    unconsumedBytes += bytes;
    return receiveWindow.debit(bytes);
  }

  void endRequest() {
    requestEnded = true;
  }

  public boolean requestEnded() {
    return requestEnded;
  }

  void deliver(ByteBuf data) {
    if (listener == null) {
      markConsumed(data.readableBytes());
    } else if (!closed) {
      listener.onData(data, requestEnded);
    }
    closeIfEnded();
  }

  // Response

  /**
   * Writes headers or trailers.
   *
   * @param last whether they end the response
   */
  public void writeHeaders(HeaderBlock block, boolean last) {
    responseStarted = true;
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
   * Starts a single DATA frame, if the data fits in one and can be sent immediately.
   *
   * @return the buffer to which the caller must immediately append exactly {@code length} bytes, or
   *     null if the caller must use {@link #writeData} instead
   */
  public @Nullable ByteBuf tryWriteData(int length) {
    boolean possible = !closed && length <= FrameWriter.MAX_PAYLOAD_BYTES && maySendNow(length);
    return possible ? beginDataFrame(length, false) : null;
  }

  /**
   * Writes data of any size. Large data is interleaved with the connection's other streams.
   *
   * @param chunks owned by the stream until {@link Delivery#onDone} is called
   * @param last whether this ends the response
   */
  public void writeData(List<ByteBuffer> chunks, boolean last, Delivery delivery) {
    if (closed) {
      delivery.onDone(false);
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
    return queue == null
        && bytes <= availableWindow(MAX_IMMEDIATE_SEND_BYTES)
        && connection.writable();
  }

  /** Returns whether the owner should wait for {@link Listener#onDrain} before writing more. */
  public boolean isFull() {
    return hasQueuedFrames()
        && (queuedBytes > availableWindow(FULL_THRESHOLD_BYTES) || !connection.writable());
  }

  boolean hasQueuedFrames() {
    return queue != null;
  }

  /** Returns whether the response has begun. */
  public boolean responseStarted() {
    return responseStarted;
  }

  private void enqueue(QueuedWrite part) {
    if (queue == null) {
      queue = new ArrayDeque<>(2);
      connection.markReady(this);
    }
    queue.add(part);
  }

  /** Applies a window update from the client, and returns the new send window. */
  long extendSendWindow(int bytes) {
    sendBalance += bytes;
    if (queue != null) {
      connection.markReady(this);
    }
    return sendWindow();
  }

  private long sendWindow() {
    return connection.initialSendWindow() + sendBalance;
  }

  /** Returns how many bytes both the stream and connection windows allow, up to {@code limit}. */
  private int availableWindow(int limit) {
    long window = Math.min(sendWindow(), connection.sendWindow());
    return (int) Math.max(0, Math.min(window, limit));
  }

  /** Sends the next queued frame, and requests another turn if more remain. */
  void sendNextFrame() {
    ArrayDeque<QueuedWrite> waiting =
        Check.present(queue, "stream was scheduled with no queued frames");
    if (waiting.getFirst() instanceof Data data) {
      int length = Math.min(data.remainingBytes, availableWindow(FrameWriter.MAX_PAYLOAD_BYTES));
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
      connection.markReady(this);
    } else {
      queue = null;
      if (listener != null && !responseEnded) {
        listener.onDrain();
      }
    }
  }

  private void sendFrame(Data data, int length) {
    int before = data.remainingBytes;
    data.moveTo(beginDataFrame(length, data.last && length == before), length);
    if (before / PROGRESS_BYTES != data.remainingBytes / PROGRESS_BYTES) {
      data.delivery.progress();
    }
  }

  private void complete(Data data) {
    if (data.last) {
      endResponse();
    }
    data.delivery.onDone(true);
  }

  private ByteBuf beginDataFrame(int length, boolean last) {
    sendBalance -= length;
    return connection.beginDataFrame(id, length, last);
  }

  private void sendHeaders(HeaderBlock block, boolean last) {
    connection.writeHeadersFrame(id, block, last);
    if (last) {
      endResponse();
    }
  }

  // Closing

  /**
   * Ends the response, but keeps the stream open for the rest of the request, because some clients
   * and proxies drop a response that is immediately followed by a reset. A Go client never finishes
   * a request if the response arrives while it is still sending, so we reset the stream after a
   * short delay.
   */
  private void endResponse() {
    responseEnded = true;
    closeIfEnded();
    if (!closed) {
      lingerTimer = connection.schedule(this::stopLingering, LINGER_SECONDS);
    }
  }

  private void stopLingering() {
    connection.controlFrameWriter().writeReset(id, Http2Error.NO_ERROR.code());
    abort();
  }

  private void closeIfEnded() {
    if (requestEnded && responseEnded && !closed) {
      close();
    }
  }

  /** Immediately resets the stream with an HTTP/2 error code. */
  public void reset(long errorCode) {
    if (!closed) {
      connection.controlFrameWriter().writeReset(id, errorCode);
      close();
    }
  }

  /**
   * Closes the stream and calls {@link Listener#onReset}. Used when the listener did not initiate
   * the close.
   */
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
    if (lingerTimer != null) {
      lingerTimer.cancel(false);
    }
    connection.remove(this, unconsumedBytes);
    ArrayDeque<QueuedWrite> dropped = queue;
    if (dropped != null) {
      queue = null;
      for (QueuedWrite part : dropped) {
        if (part instanceof Data data) {
          data.delivery.onDone(false);
        }
      }
    }
    if (listener != null) {
      listener.onClose();
    }
  }
}
