package io.mooring.net.vertx;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mooring.base.Limits;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.codec.http.websocketx.BinaryWebSocketFrame;
import io.netty.handler.codec.http.websocketx.CorruptedWebSocketFrameException;
import io.netty.handler.codec.http.websocketx.WebSocket13FrameDecoder;
import io.netty.handler.codec.http.websocketx.WebSocket13FrameEncoder;
import io.netty.handler.codec.http.websocketx.WebSocketFrame;
import java.util.Random;
import org.junit.jupiter.api.Test;

/** Netty's encoder is the client, and its decoder judges the fragments. */
class WebSocketFragmenterTest {
  private final Random random = new Random(1);
  private final EmbeddedChannel server =
      new EmbeddedChannel(
          new WebSocketFragmenter(),
          new WebSocket13FrameDecoder(true, false, WebSocketFragmenter.FRAGMENT_BYTES));

  private void send(byte[] payload, boolean masked) {
    EmbeddedChannel client = new EmbeddedChannel(new WebSocket13FrameEncoder(masked));
    client.writeOutbound(new BinaryWebSocketFrame(Unpooled.wrappedBuffer(payload)));
    ByteBuf frame = client.readOutbound();
    try {
      while (frame.isReadable()) {
        int piece = frame.readerIndex() < 16 ? 1 : 1 + random.nextInt(10_000);
        server.writeInbound(
            Unpooled.copiedBuffer(frame.readSlice(Math.min(piece, frame.readableBytes()))));
      }
    } finally {
      frame.release();
    }
  }

  @Test
  void messagesArriveWhole() {
    for (int length : new int[] {0, 1, 125, 126, 4_096, 4_097, 8_192, 65_535, 65_536, 0, 100_003}) {
      byte[] payload = new byte[length];
      random.nextBytes(payload);
      send(payload, true);
      ByteBuf received = Unpooled.buffer();
      WebSocketFrame fragment;
      do {
        fragment = server.readInbound();
        received.writeBytes(fragment.content());
        fragment.release();
      } while (!fragment.isFinalFragment());
      assertThat(received).isEqualTo(Unpooled.wrappedBuffer(payload));
    }
  }

  @Test
  void aFrameAboveTheLimitIsRefused() {
    assertThatThrownBy(() -> send(new byte[Limits.WEB_SOCKET_FRAME_BYTES + 1], true))
        .isInstanceOf(CorruptedWebSocketFrameException.class);
  }

  @Test
  void aFrameWithoutAMaskIsRefused() {
    assertThatThrownBy(() -> send(new byte[1], false))
        .isInstanceOf(CorruptedWebSocketFrameException.class);
  }
}
