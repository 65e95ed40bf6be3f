package io.mooring.loadclient;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.codec.http2.Http2Flags;
import io.netty.handler.codec.http2.Http2FrameTypes;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class GrpcConnectionTest {

  private static final String LONG = "0123456789".repeat(30);

  private final List<String> seen = new ArrayList<>();

  @Test
  void repliesAreTheSameHoweverTheNetworkSplitsTheirFrames() {
    ByteBuf first = messages("a", LONG, "", "b");
    ByteBuf wire = Unpooled.buffer();
    data(wire, 1, 0, first.readSlice(8)); // ends within the prefix of the second message
    data(wire, 1, 0, first.readSlice(100));
    ByteBuf padded = Unpooled.buffer().writeByte(3).writeBytes(messages("c")).writeZero(3);
    data(wire, 3, Http2Flags.PADDED, padded);
    data(wire, 1, Http2Flags.END_STREAM, first);
    data(wire, 3, Http2Flags.END_STREAM, Unpooled.EMPTY_BUFFER);

    for (int readBytes = 1; readBytes <= wire.readableBytes(); readBytes++) {
      seen.clear();
      GrpcConnection connection =
          new GrpcConnection(new Endpoint("localhost", 1, false), null, () -> {});
      EmbeddedChannel channel = new EmbeddedChannel(connection);
      connection.open("/one", recorder("one"));
      connection.open("/two", recorder("two"));

      for (ByteBuf rest = wire.duplicate(); rest.isReadable(); ) {
        channel.writeInbound(rest.readSlice(Math.min(readBytes, rest.readableBytes())).copy());
      }

      assertThat(seen)
          .as("reads of %d bytes", readBytes)
          .containsExactly(
              "one: a", "two: c", "one: " + LONG, "one: ", "one: b", "one ended", "two ended");
      channel.finishAndReleaseAll();
    }
  }

  @Test
  void pingsAfterDataUnlessAPingIsUnderWay() {
    GrpcConnection connection =
        new GrpcConnection(new Endpoint("localhost", 1, false), null, () -> {});
    EmbeddedChannel channel = new EmbeddedChannel(connection);
    connection.pingAfterData();
    channel.releaseOutbound();
    ByteBuf reply = Unpooled.buffer();
    data(reply, 1, 0, messages("a"));
    ByteBuf ack = Unpooled.buffer().writeMedium(8).writeByte(Http2FrameTypes.PING);
    ack.writeByte(Http2Flags.ACK).writeInt(0).writeLong(0);

    assertThat(answerTo(channel, reply))
        .containsExactly(Http2FrameTypes.WINDOW_UPDATE, Http2FrameTypes.PING);
    assertThat(answerTo(channel, reply)).isEmpty();
    assertThat(answerTo(channel, ack)).isEmpty();
    assertThat(answerTo(channel, reply)).contains(Http2FrameTypes.PING);
    channel.finishAndReleaseAll();
  }

  private static List<Byte> answerTo(EmbeddedChannel channel, ByteBuf frame) {
    channel.writeInbound(frame.copy());
    List<Byte> types = new ArrayList<>();
    for (ByteBuf out = channel.readOutbound(); out != null; out = channel.readOutbound()) {
      while (out.isReadable()) {
        int length = out.readMedium();
        types.add(out.readByte());
        out.skipBytes(5 + length);
      }
      out.release();
    }
    return types;
  }

  private ResponseListener recorder(String call) {
    return new ResponseListener() {
      @Override
      public void onMessage(ByteBuf message) {
        seen.add(call + ": " + message.toString(US_ASCII));
      }

      @Override
      public void onEnd(int status, String reason) {
        seen.add(call + " ended");
      }
    };
  }

  private static ByteBuf messages(String... texts) {
    ByteBuf body = Unpooled.buffer();
    for (String text : texts) {
      body.writeByte(0).writeInt(text.length()).writeCharSequence(text, US_ASCII);
    }
    return body;
  }

  private static void data(ByteBuf wire, int stream, int flags, ByteBuf payload) {
    wire.writeMedium(payload.readableBytes()).writeByte(Http2FrameTypes.DATA).writeByte(flags);
    wire.writeInt(stream).writeBytes(payload);
  }
}
