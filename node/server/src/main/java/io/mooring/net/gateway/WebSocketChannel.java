package io.mooring.net.gateway;

import io.mooring.api.error.WireError;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.websocketx.WebSocketCloseStatus;
import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.ServerWebSocket;
import io.vertx.core.http.WebSocketFrame;
import java.nio.charset.StandardCharsets;

/**
 * Carries a call over a WebSocket, which browsers need for bidirectional streams. Each request and
 * each response is one text message.
 */
final class WebSocketChannel implements TextChannel {

  private final ServerWebSocket socket;

  /** Whether a message is partly written. */
  private boolean messagePartlyWritten;

  WebSocketChannel(ServerWebSocket socket) {
    this.socket = socket;
  }

  @Override
  public void open(JsonTransport transport) {
    socket.exceptionHandler(cause -> transport.onClientDisconnected());
    socket.closeHandler(closed -> transport.onClientDisconnected());
    socket.drainHandler(drained -> transport.onWritable());
    socket.handler(transport::onData);
  }

  @Override
  public Future<Void> write(Buffer text, boolean last) {
    Buffer part = last ? withoutNewline(text) : text;
    if (last && !messagePartlyWritten) {
      return socket.writeFinalTextFrame(part.toString(StandardCharsets.UTF_8));
    }
    if (!messagePartlyWritten) {
      // Only the first frame marks the message as text. It must not end in the middle of a
      // character, so send it empty.
      socket.writeFrame(WebSocketFrame.textFrame("", false));
    }
    messagePartlyWritten = !last;
    return socket.writeFrame(WebSocketFrame.continuationFrame(part, last));
  }

  private static Buffer withoutNewline(Buffer text) {
    int end = text.length() - 1;
    return end >= 0 && text.getByte(end) == '\n' ? text.slice(0, end) : text;
  }

  @Override
  public Future<Void> end(Buffer text) {
    return close(text, WebSocketCloseStatus.NORMAL_CLOSURE);
  }

  private Future<Void> close(Buffer text, WebSocketCloseStatus status) {
    Future<Void> written =
        text.length() > 0 || messagePartlyWritten ? write(text, true) : Future.succeededFuture();
    socket.close((short) status.code());
    return written;
  }

  @Override
  public Future<Void> reject(int httpStatus, WireError error, Buffer text) {
    return fail(httpStatus, text);
  }

  @Override
  public Future<Void> fail(int httpStatus, Buffer text) {
    boolean tooLarge = httpStatus == HttpResponseStatus.REQUEST_ENTITY_TOO_LARGE.code();
    return close(
        text,
        tooLarge ? WebSocketCloseStatus.MESSAGE_TOO_BIG : WebSocketCloseStatus.NORMAL_CLOSURE);
  }

  @Override
  public void reset() {
    socket.close();
  }

  @Override
  public boolean isFull() {
    return !socket.isClosed() && socket.writeQueueFull();
  }

  @Override
  public void pause() {
    socket.pause();
  }

  @Override
  public void resume() {
    socket.resume();
  }
}
