package io.mooring.net.gateway;

import java.net.http.WebSocket;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Collects the text messages that a WebSocket receives. */
public final class TextMessages implements WebSocket.Listener {

  /** Stands for the end of the connection. */
  public static final String CLOSED = "closed";

  public static final String TOO_BIG = "closed: message too big";

  private final BlockingQueue<String> messages = new LinkedBlockingQueue<>();
  private final StringBuilder incomplete = new StringBuilder();

  @Override
  public @Nullable CompletionStage<?> onText(WebSocket socket, CharSequence part, boolean last) {
    incomplete.append(part);
    if (last) {
      messages.add(incomplete.toString());
      incomplete.setLength(0);
    }
    socket.request(1);
    return null;
  }

  @Override
  public @Nullable CompletionStage<?> onClose(WebSocket socket, int status, String reason) {
    messages.add(status == 1009 ? TOO_BIG : CLOSED);
    return null;
  }

  @Override
  public void onError(WebSocket socket, Throwable cause) {
    messages.add("failed: " + cause);
  }

  /** Returns the next message, or {@link #CLOSED}. */
  public String next() throws InterruptedException {
    String message = messages.poll(20, TimeUnit.SECONDS);
    if (message == null) {
      throw new AssertionError("no message in time");
    }
    return message;
  }
}
