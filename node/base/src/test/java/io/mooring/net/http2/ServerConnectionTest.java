package io.mooring.net.http2;

import static io.mooring.net.http.Http2Bytes.ACK;
import static io.mooring.net.http.Http2Bytes.CONTINUATION;
import static io.mooring.net.http.Http2Bytes.DATA;
import static io.mooring.net.http.Http2Bytes.END_HEADERS;
import static io.mooring.net.http.Http2Bytes.END_STREAM;
import static io.mooring.net.http.Http2Bytes.GOAWAY;
import static io.mooring.net.http.Http2Bytes.HEADERS;
import static io.mooring.net.http.Http2Bytes.PING;
import static io.mooring.net.http.Http2Bytes.RST_STREAM;
import static io.mooring.net.http.Http2Bytes.SETTINGS;
import static io.mooring.net.http.Http2Bytes.WINDOW_UPDATE;
import static io.mooring.net.http.RawHttp2.int32;
import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.net.http.Http2Bytes;
import io.mooring.net.http.RawHttp2;
import io.mooring.net.http.RawHttp2.Frame;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.codec.http2.DefaultHttp2HeadersDecoder;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2Headers;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

/** The rules of HTTP/2's streams, frame by frame, on a channel without a socket or a real clock. */
class ServerConnectionTest {
  private static final int WINDOW = 65_535;
  private static final int CONNECTION_WINDOW = 1 << 20;
  private static final int FRAME = 16_384;
  private static final int MAX_STREAMS = 200;
  private static final HeaderBlock OK = HeaderBlock.of(":status", "200");

  private final EmbeddedChannel channel = new EmbeddedChannel();
  private final List<Request> requests = new ArrayList<>();
  private final ServerConnection connection =
      new ServerConnection(
          channel,
          new ServerConnection.Settings(MAX_STREAMS, WINDOW, CONNECTION_WINDOW, WINDOW),
          new NoLimits(),
          (stream, headers) -> requests.add(new Request(stream, headers)));
  private int lastId = -1;

  ServerConnectionTest() {
    channel.freezeTime();
    channel.pipeline().addLast(connection);
  }

  @AfterEach
  void close() {
    channel.finishAndReleaseAll();
  }

  @Test
  void theResponsesOfATurnShareOneWrite() {
    for (int i = 0; i < MAX_STREAMS; i++) {
      open(END_STREAM);
    }
    requests.forEach(request -> request.respond(new byte[10]));
    channel.runPendingTasks();

    assertThat(channel.outboundMessages()).hasSize(1);
    assertThat(received()).hasSize(2 * MAX_STREAMS);
  }

  @Test
  void aBandwidthProbeIsAcknowledgedOnlyAfterEnoughData() {
    byte[] probe = {2, 4, 16, 16, 9, 14, 7, 7};
    send(PING, 0, 0, probe);
    open(END_STREAM).respond(new byte[100]);
    assertThat(received(PING)).isEmpty();

    send(PING, 0, 0, new byte[8]);
    assertThat(only(PING).payload()).as("a keepalive ping").isEqualTo(new byte[8]);

    open(END_STREAM).respond(new byte[2 * BandwidthProbe.ACK_THRESHOLD_BYTES]);
    assertThat(received(PING)).singleElement().extracting(Frame::payload).isEqualTo(probe);

    send(PING, 0, 0, probe);
    assertThat(only(PING).payload()).as("on a busy connection").isEqualTo(probe);
  }

  static LongStream seeds() {
    return LongStream.range(0, 50);
  }

  /** The client opens windows at random, changes their initial size, and rests at times. */
  @ParameterizedTest(name = "seed {0}")
  @MethodSource("seeds")
  void responsesArriveWholeAndWithinTheWindows(long seed) {
    SplittableRandom random = new SplittableRandom(seed);
    int count = 8;
    byte[][] bodies = new byte[count][];
    ByteArrayOutputStream[] arrived = new ByteArrayOutputStream[count];
    for (int i = 0; i < count; i++) {
      bodies[i] = new byte[random.nextInt(1 << random.nextInt(19))];
      random.nextBytes(bodies[i]);
      arrived[i] = new ByteArrayOutputStream();
      open(END_STREAM).respond(bodies[i]);
    }
    long[] granted = new long[count];
    long connectionWindow = WINDOW;
    int initial = WINDOW;
    for (int ended = 0; ended < count; ) {
      for (Frame frame : received(DATA)) {
        int i = frame.stream() / 2;
        arrived[i].writeBytes(frame.payload());
        connectionWindow -= frame.payload().length;
        assertThat(frame.payload().length).isLessThanOrEqualTo(FRAME);
        assertThat(connectionWindow).isNotNegative();
        assertThat(initial + granted[i] - arrived[i].size()).isNotNegative();
        ended += frame.flags() & END_STREAM;
      }
      for (int i = 0; i < count && channel.isWritable() && connectionWindow > 0; i++) {
        assertThat((long) arrived[i].size())
            .as("nothing waits that could be sent")
            .isGreaterThanOrEqualTo(Math.min(bodies[i].length, initial + granted[i]));
      }
      int bytes = 1 + random.nextInt(40_000);
      switch (random.nextInt(6)) {
        case 0 -> setWritable(!channel.isWritable());
        case 1 -> {
          initial = bytes;
          send(SETTINGS, 0, 0, ByteBuffer.allocate(6).putShort((short) 4).putInt(bytes).array());
        }
        case 2 -> {
          connectionWindow += bytes;
          send(WINDOW_UPDATE, 0, 0, int32(bytes));
        }
        default -> {
          int i = random.nextInt(count);
          granted[i] += bytes;
          send(WINDOW_UPDATE, 0, 2 * i + 1, int32(bytes));
        }
      }
    }
    for (int i = 0; i < count; i++) {
      assertThat(arrived[i].toByteArray()).isEqualTo(bodies[i]);
      assertThat(requests.get(i).events).containsExactly("written");
    }
  }

  /**
   * Answers an interval's requests, and returns the GOAWAY frames that the server sent.
   *
   * @param rejectedPercent the share of the requests that are rejected because of overload
   * @param resetPercent the share that the client resets after the response
   */
  private List<Frame> answerInterval(
      long millis, int rejectedPercent, int resetPercent, Http2Error reset) {
    channel.advanceTimeBy(millis, TimeUnit.MILLISECONDS);
    for (int i = 0; i < BacklogDetector.INTERVAL_REQUESTS; i++) {
      if (i % 100 < rejectedPercent) {
        connection.onOverloadRejection();
      }
      Request request = open(END_STREAM);
      if (request.stream.id() == lastId) {
        request.stream.writeHeaders(OK, true);
      }
      if (i % 100 < resetPercent) {
        send(RST_STREAM, 0, lastId, code(reset));
      }
    }
    return received(GOAWAY);
  }

  @Test
  void aBacklogIsRefusedAndAcceptedCallsMayFinishBeforeTheConnectionCloses() {
    Request write = open(END_STREAM);
    Request watch = open(0);
    assertThat(answerInterval(1_000, 10, 60, Http2Error.CANCEL)).isEmpty();
    List<Frame> goAway = answerInterval(1_000, 10, 60, Http2Error.CANCEL);
    int lastProcessedId = requests.get(requests.size() - 1).stream.id();
    assertThat(goAway).hasSize(1);
    assertThat(ByteBuffer.wrap(goAway.get(0).payload()).getInt()).isEqualTo(lastProcessedId);

    open(END_STREAM);
    assertThat(only(RST_STREAM).payload()).isEqualTo(code(Http2Error.REFUSED_STREAM));
    write.respond(new byte[1]);
    assertThat(only(DATA).stream()).isEqualTo(write.stream.id());

    channel.advanceTimeBy(ServerConnection.SHUTDOWN_SECONDS, TimeUnit.SECONDS);
    received();
    assertThat(channel.isOpen()).isFalse();
    assertThat(watch.events).containsExactly("reset");
  }

  @ParameterizedTest(name = "{0}")
  @CsvSource({
    "few rejections,            1000, 5,   100, CANCEL",
    "most requests are in time, 1000, 100, 40,  CANCEL",
    "resets that only clean up, 1000, 100, 100, NO_ERROR",
    "one long burst,            200,  100, 100, CANCEL"
  })
  void otherLateResetsAreNoBacklog(
      String name, long millis, int rejectedPercent, int resetPercent, Http2Error reset) {
    for (int i = 0; i < 8; i++) {
      assertThat(answerInterval(millis, rejectedPercent, resetPercent, reset)).as(name).isEmpty();
    }
  }

  @Test
  void separatePausesAreNoBacklog() {
    for (int i = 0; i < 3; i++) {
      assertThat(answerInterval(1_000, 100, 100, Http2Error.CANCEL)).isEmpty();
      assertThat(answerInterval(1_000, 100, 0, Http2Error.CANCEL)).isEmpty();
    }
  }

  @Test
  void aResetReturnsTheDataThatWaits() {
    Request request = open(END_STREAM);
    request.respond(new byte[2 * WINDOW]);
    received();
    assertThat(request.stream.isFull()).isTrue();

    send(RST_STREAM, 0, lastId, code(Http2Error.CANCEL));
    send(WINDOW_UPDATE, 0, 0, int32(WINDOW));

    assertThat(request.events).containsExactly("dropped", "reset");
    assertThat(received()).isEmpty();
  }

  @Test
  void aWindowOpensOnlyForConsumedBytes() {
    Request request = open(0);
    sendFrames(3);
    assertThat(received()).isEmpty();
    request.stream.markConsumed(2 * FRAME);
    assertThat(only(WINDOW_UPDATE).payload()).isEqualTo(int32(2 * FRAME));

    sendFrames(3);

    assertThat(only(RST_STREAM).payload()).isEqualTo(code(Http2Error.FLOW_CONTROL_ERROR));
    assertThat(request.events).containsExactly("reset");
  }

  @Test
  void closedStreamsReturnTheirPartOfTheConnectionsWindow() {
    long window = CONNECTION_WINDOW;
    for (int i = 0; i < 2_000; i++) {
      Request request = open(0);
      sendFrames(1);
      request.stream.reset(Http2Error.CANCEL.code());
      sendFrames(1); // was under way
      window -= 2 * FRAME;
      for (Frame update : received(WINDOW_UPDATE)) {
        window += ByteBuffer.wrap(update.payload()).getInt();
      }
      assertThat(window).isBetween(2L * FRAME, (long) CONNECTION_WINDOW);
    }
  }

  @Test
  void anEarlyResponseDoesNotResetTheRequest() {
    open(0).stream.writeHeaders(OK, true);
    connection.shutDown();
    assertThat(acknowledgePing()).map(Frame::type).containsExactly(HEADERS, GOAWAY, PING);
    assertThat(received()).map(Frame::type).containsExactly(GOAWAY);

    send(DATA, END_STREAM, lastId, new byte[0]);

    assertThat(acknowledgePing()).map(Frame::type).containsExactly(PING);
    assertThat(channel.isOpen()).isFalse();
  }

  /** A Go client sends nothing more on a stream that was answered while it was sending. */
  @Test
  void aRequestThatNeverEndsIsResetSomeTimeAfterItsResponse() {
    for (int i = 0; i < MAX_STREAMS; i++) {
      open(0).stream.writeHeaders(OK, true);
    }
    send(DATA, END_STREAM, lastId, new byte[0]);
    assertThat(received(RST_STREAM)).isEmpty();

    channel.advanceTimeBy(ServerStream.LINGER_SECONDS, TimeUnit.SECONDS);

    assertThat(received(RST_STREAM))
        .hasSize(MAX_STREAMS - 1)
        .allSatisfy(reset -> assertThat(reset.payload()).isEqualTo(code(Http2Error.NO_ERROR)));
    open(END_STREAM);
    open(END_STREAM);
    assertThat(requests).hasSize(MAX_STREAMS + 2);
  }

  @Test
  void malformedHeadersEndOnlyTheirStream() {
    open(END_STREAM);
    open(0, Http2Bytes.headers("/a", "Upper-Case", "x"));
    sendFrames(1);
    open(END_STREAM);

    assertThat(only(RST_STREAM).stream()).isEqualTo(3);
    assertThat(requests).hasSize(2);
  }

  @Test
  void framesOnAStreamThatWasNeverOpenedAreIgnored() {
    Request watch = open(0);
    lastId += 2;
    send(WINDOW_UPDATE, 0, lastId, int32(1));
    send(DATA, END_STREAM, lastId, new byte[1]);
    send(RST_STREAM, 0, lastId, code(Http2Error.CANCEL));
    open(END_STREAM);

    assertThat(received()).isEmpty();
    assertThat(watch.events).isEmpty();
    assertThat(requests).hasSize(2);
  }

  @Test
  void anEmptyPseudoHeaderCountsAsMissing() {
    open(END_STREAM, Http2Bytes.fields(":method", "POST", ":path", "/a", ":authority", ""));
    open(END_STREAM, Http2Bytes.fields(":method", "POST", ":path", ""));

    assertThat(only(RST_STREAM).stream()).isEqualTo(3);
    assertThat(requests).singleElement().matches(request -> request.headers.authority() == null);
  }

  @Test
  void whitespaceAroundAHeaderValueIsRemoved() {
    Request request = open(END_STREAM, Http2Bytes.headers("/a", "x", " a b\t", "y", " "));
    open(END_STREAM, Http2Bytes.headers("/a", "x", "a\r\nb"));

    assertThat(request.headers.get("x")).hasToString("a b");
    assertThat(request.headers.get("y")).isEmpty();
    assertThat(only(RST_STREAM).stream()).isEqualTo(3);
  }

  @Test
  void aStreamTooManyIsRefused() {
    for (int i = 0; i <= MAX_STREAMS; i++) {
      open(END_STREAM);
    }
    assertThat(requests).hasSize(MAX_STREAMS);
    assertThat(only(RST_STREAM).payload()).isEqualTo(code(Http2Error.REFUSED_STREAM));
  }

  @Test
  void aShutdownWaitsForOpenStreamsAndRefusesNewOnes() {
    Request request = open(END_STREAM);
    connection.shutDown();
    acknowledgePing();
    assertThat(only(GOAWAY).payload()).startsWith(int32(1));
    open(END_STREAM);
    assertThat(only(RST_STREAM).payload()).isEqualTo(code(Http2Error.REFUSED_STREAM));

    request.respond(new byte[3]);

    assertThat(acknowledgePing()).map(Frame::type).containsExactly(HEADERS, DATA, PING);
    assertThat(channel.isOpen()).isFalse();
  }

  @Test
  void aStreamThatCrossesTheFirstGoAwayIsServed() {
    connection.shutDown();
    List<Frame> announcement = received();
    assertThat(announcement).map(Frame::type).containsExactly(GOAWAY, PING);
    assertThat(announcement.get(0).payload()).startsWith(int32(Integer.MAX_VALUE));

    open(END_STREAM).respond(new byte[3]);
    assertThat(only(DATA).payload()).hasSize(3);

    send(PING, ACK, 0, announcement.get(1).payload());
    assertThat(only(GOAWAY).payload()).startsWith(int32(1));
  }

  /** The response may wait in the buffers of the network, although its stream has ended. */
  @Test
  void aShutdownReadsOnUntilTheClientHasReadALargeResponse() {
    send(WINDOW_UPDATE, 0, 0, int32(4 << 20));
    Request request = open(END_STREAM);
    send(WINDOW_UPDATE, 0, lastId, int32(4 << 20));
    request.respond(new byte[4 << 20]);
    received();
    assertThat(request.events).containsExactly("written");

    connection.shutDown();
    received();
    channel.advanceTimeBy(5, TimeUnit.SECONDS);
    Frame ping = only(PING);
    channel.advanceTimeBy(1, TimeUnit.SECONDS);
    send(WINDOW_UPDATE, 0, 0, int32(FRAME));
    send(PING, ACK, 0, new byte[8]); // of the keepalive
    received();
    assertThat(channel.isOpen()).isTrue();

    send(PING, ACK, 0, ping.payload());
    assertThat(channel.isOpen()).isFalse();
  }

  @Test
  void anIdleClientThatDoesNotAnswerHardlyDelaysAShutdown() {
    connection.shutDown();
    for (int ms = 0; ms < 400; ms += 10) {
      received();
      channel.advanceTimeBy(10, TimeUnit.MILLISECONDS);
    }
    assertThat(channel.isOpen()).isFalse();
  }

  @Test
  void aShutdownDoesNotWaitForEver() {
    Request request = open(END_STREAM);
    connection.shutDown();
    channel.advanceTimeBy(ServerConnection.SHUTDOWN_SECONDS, TimeUnit.SECONDS);
    received();

    assertThat(channel.isOpen()).isFalse();
    assertThat(request.events).containsExactly("reset");
  }

  @Test
  void acknowledgementsDoNotPileUpForAClientThatDoesNotRead() {
    setWritable(false);
    for (int i = 0; i < 20_000 && channel.isOpen(); i++) {
      send(PING, 0, 0, new byte[8]);
    }
    assertThat(RawHttp2.reason(only(GOAWAY))).isEqualTo("11 the client is not reading responses");
  }

  @Test
  void acknowledgementsForAFullSocketShareOneBuffer() {
    setWritable(false);
    for (int i = 0; i < 100; i++) {
      send(PING, 0, 0, new byte[8]);
    }
    setWritable(true);
    channel.runPendingTasks();

    assertThat(channel.outboundMessages()).hasSize(1);
    assertThat(received(PING)).hasSize(100);
  }

  @Test
  void longHeadersContinueInFurtherFrames() throws Http2Exception {
    String text = "x".repeat(2 * FRAME);
    open(END_STREAM).stream.writeHeaders(HeaderBlock.of(":status", "500", "text", text), true);

    List<Frame> frames = received();
    assertThat(frames).map(Frame::type).containsExactly(HEADERS, CONTINUATION, CONTINUATION);
    assertThat(frames).map(Frame::flags).containsExactly(END_STREAM, 0, END_HEADERS);
    ByteBuf block = Unpooled.buffer();
    frames.forEach(frame -> block.writeBytes(frame.payload()));
    assertThat(new DefaultHttp2HeadersDecoder(true, 1 << 20).decodeHeaders(1, block).get("text"))
        .hasToString(text);
  }

  @Test
  void equalBytesMeanOtherHeadersAfterTheTableHasChanged() {
    byte post = (byte) 0x83;
    byte addPath = 0x44;
    byte newestField = (byte) 0xbe;
    for (byte path : new byte[] {'a', 'b'}) {
      open(END_STREAM, new byte[] {post, addPath, 2, '/', path});
      open(END_STREAM, new byte[] {post, newestField});
      open(END_STREAM, new byte[] {post, newestField});
    }
    assertThat(requests)
        .map(request -> request.headers.path().toString())
        .containsExactly("/a", "/a", "/a", "/b", "/b", "/b");
  }

  private Request open(int flags) {
    return open(flags, Http2Bytes.headers("/a"));
  }

  private Request open(int flags, byte[] headers) {
    lastId += 2;
    send(HEADERS, END_HEADERS | flags, lastId, headers);
    return requests.get(requests.size() - 1);
  }

  /** Returns what the server has sent, which must end with a ping, and answers that. */
  private List<Frame> acknowledgePing() {
    List<Frame> frames = received();
    Frame ping = frames.get(frames.size() - 1);
    assertThat(ping.type()).isEqualTo(PING);
    send(PING, ACK, 0, ping.payload());
    return frames;
  }

  private void sendFrames(int count) {
    for (int i = 0; i < count; i++) {
      send(DATA, 0, lastId, new byte[FRAME]);
    }
  }

  private void send(int type, int flags, int id, byte[] payload) {
    channel.writeInbound(Unpooled.wrappedBuffer(Http2Bytes.frame(type, flags, id, payload)));
  }

  private void setWritable(boolean writable) {
    channel.unsafe().outboundBuffer().setUserDefinedWritability(1, writable);
  }

  private static byte[] code(Http2Error error) {
    return int32((int) error.code());
  }

  private Frame only(int type) {
    List<Frame> frames = received(type);
    assertThat(frames).hasSize(1);
    return frames.get(0);
  }

  private List<Frame> received(int type) {
    return received().stream().filter(frame -> frame.type() == type).toList();
  }

  private List<Frame> received() {
    do {
      channel.runPendingTasks();
    } while (channel.hasPendingTasks());
    List<Frame> frames = new ArrayList<>();
    for (ByteBuf in = channel.readOutbound(); in != null; in = channel.readOutbound()) {
      while (in.isReadable()) {
        int length = in.readUnsignedMedium();
        frames.add(
            new Frame(
                in.readByte(),
                in.readByte(),
                in.readInt(),
                ByteBufUtil.getBytes(in.readSlice(length))));
      }
      in.release();
    }
    return frames;
  }

  /** Consumes nothing by itself. */
  private static final class Request implements ServerStream.Listener {
    final ServerStream stream;
    final Http2Headers headers;
    final List<String> events = new ArrayList<>();

    Request(ServerStream stream, Http2Headers headers) {
      this.stream = stream;
      this.headers = headers;
      stream.setListener(this);
    }

    void respond(byte[] body) {
      stream.writeHeaders(OK, false);
      stream.writeData(
          Http2Bytes.split(body, body.length / 3).stream().map(ByteBuffer::wrap).toList(),
          true,
          written -> events.add(written ? "written" : "dropped"));
    }

    @Override
    public void onData(ByteBuf data, boolean last) {}

    @Override
    public void onReset() {
      events.add("reset");
    }
  }

  private static final class NoLimits implements ConnectionGuard {
    @Override
    public void count(Event event) {}

    @Override
    public void onPing(boolean hasStream, boolean responded) {}

    @Override
    public void onBacklog() {}

    @Override
    public boolean admitStream(CharSequence path, int openStreams) {
      return true;
    }

    @Override
    public void onStreamClosed(int openStreams) {}
  }
}
