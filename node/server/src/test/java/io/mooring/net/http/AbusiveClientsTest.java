package io.mooring.net.http;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.CallOptions;
import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor.MethodType;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.StreamObserver;
import io.mooring.api.error.EtcdError;
import io.mooring.api.etcdserverpb.PutRequest;
import io.mooring.api.etcdserverpb.PutResponse;
import io.mooring.api.testing.Covers;
import io.mooring.api.util.DirectConnection;
import io.mooring.base.MemoryLedger;
import io.mooring.base.MemoryUse;
import io.mooring.eventloop.ClientShares;
import io.mooring.net.http.ClientConnections.Reason;
import io.mooring.read.ReplyBuffer;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.SocketException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Each attack by HTTP/2 frames ends the connection it comes from. Meanwhile another client, on the
 * same event loop, gets all its answers.
 */
@Tag("gate")
class AbusiveClientsTest {

  private static final String PUT = "/etcdserverpb.KV/Put";
  private static final int FRAME_BYTES = 16 << 10;
  private static final int TOGETHER = 200;
  private static final int MAX_STREAMS = 20_000;
  private static final int REFUSED_STREAM = 7;
  private static final PutRequest REJECTED_PUT =
      PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("overload")).build();

  private WireFixture wire;

  @BeforeEach
  void start() throws Exception {
    wire =
        new WireFixture(
            1,
            (routes, loop) -> routes.unary(PUT, PutRequest.parser(), (context, put) -> put(put)),
            (router, loop) -> router.route().handler(context -> context.end()),
            WireFixture.largeRequests(WireFixture.MAX_MESSAGE_BYTES, 1 << 20, 10),
            new ClientConnections.Settings(100, 0, 0, 0));
    long callBytes = (long) MAX_STREAMS * ClientConnections.STREAM_BYTES;
    wire.connections.setShares(
        new ClientShares(
            new MemoryLedger(4L << 30, Map.of(MemoryUse.CALLS, callBytes)),
            wire.connections::maxConnections));
  }

  @AfterEach
  void stop() throws Exception {
    wire.close();
  }

  private static Future<ReplyBuffer> put(PutRequest put) {
    if (put.equals(REJECTED_PUT)) {
      return Future.failedFuture(EtcdError.TOO_MANY_REQUESTS.exception());
    }
    return put.getKey().isEmpty()
        ? Promise.<ReplyBuffer>promise().future() // never answered
        : Future.succeededFuture(ReplyBuffer.of(PutResponse.getDefaultInstance()));
  }

  /** Adds the frames of one packet. */
  private interface Attack {
    void addTo(RawHttp2 connection) throws IOException;
  }

  /** Attacks until the server ends the connection; returns the server's reason. */
  private String attack(Attack attack) throws Exception {
    AtomicBoolean over = new AtomicBoolean();
    CompletableFuture<Void> otherClient = CompletableFuture.runAsync(() -> callUntil(over));
    String reason;
    try (RawHttp2 connection = new RawHttp2(wire.port())) {
      CompletableFuture<String> end =
          CompletableFuture.supplyAsync(() -> {
            try {
              return connection.readUntilClosed();
            } catch (IOException e) {
              return e.toString();
            }
          });
      try {
        while (!end.isDone()) {
          attack.addTo(connection);
          connection.send();
        }
      } catch (SocketException closed) {
        // as expected
      }
      reason = end.get(20, TimeUnit.SECONDS);
    } finally {
      over.set(true);
    }
    assertThat(reason).doesNotContain("timed out");
    assertThat(otherClient).succeedsWithin(20, TimeUnit.SECONDS);
    return reason;
  }

  /** Calls without a pause; each call must succeed. */
  private void callUntil(AtomicBoolean over) {
    PutRequest put = PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("a")).build();
    do {
      wire.call(PUT, put, PutResponse.getDefaultInstance());
    } while (!over.get());
  }

  @Test
  @Covers("O17")
  void openingAndCancelingCalls() throws Exception {
    attack(connection -> {
      for (int i = 0; i < TOGETHER; i++) {
        connection.cancel(connection.open("KV/Put"));
      }
    });
    assertThat(wire.endedConnections()).isEqualTo(Map.of(Reason.CANCELS, 1L));
  }

  @Test
  @Covers("O17")
  void cancelingCallsThatWereNeverOpened() throws Exception {
    attack(connection -> {
      for (int i = 0; i < TOGETHER; i++) {
        connection.cancel(connection.nextStream());
      }
    });
    assertThat(wire.endedConnections()).isEqualTo(Map.of(Reason.CANCELS, 1L));
  }

  /** An overloaded member sees these frames when it reads requests after their timeout. */
  @Test
  @Covers("O15")
  void cancelingCallsThatWereAlreadyRejected() throws Exception {
    attack(connection -> {
      for (int i = 0; i < TOGETHER; i++) {
        int stream = connection.open("KV/Put");
        connection.message(stream, Http2Bytes.END_STREAM, REJECTED_PUT);
        connection.cancel(stream);
      }
      if (!wire.endedConnections().isEmpty()) {
        connection.close(); // as a client does after GOAWAY
      }
    });
    assertThat(wire.endedConnections()).isEqualTo(Map.of(Reason.BACKLOG, 1L));
  }

  @Test
  @Covers("O18")
  void framesThatMakeTheServerResetCalls() throws Exception {
    attack(connection -> {
      for (int i = 0; i < TOGETHER; i++) {
        int stream = connection.open("KV/Put");
        connection.frame(Http2Bytes.WINDOW_UPDATE, 0, stream, RawHttp2.int32(0));
      }
    });
    assertThat(wire.endedConnections()).isEqualTo(Map.of(Reason.MALFORMED, 1L));
  }

  @Test
  @Covers("O19")
  void headersWithoutAnEnd() throws Exception {
    AtomicBoolean begun = new AtomicBoolean();
    attack(connection -> {
      if (begun.compareAndSet(false, true)) {
        connection.frame(Http2Bytes.HEADERS, 0, 1, RawHttp2.headers("KV/Put"));
      }
      // A header field whose value is longer than all frames together.
      connection.frame(Http2Bytes.CONTINUATION, 0, 1, new byte[FRAME_BYTES]);
    });
    begun.set(false);
    attack(connection -> {
      if (begun.compareAndSet(false, true)) {
        connection.frame(Http2Bytes.HEADERS, 0, 1, RawHttp2.headers("KV/Put"));
      }
      connection.frame(Http2Bytes.CONTINUATION, 0, 1, new byte[0]);
    });
  }

  @Test
  @Covers("O20")
  void hugeHeaders() throws Exception {
    attack(connection -> {
      int stream = connection.nextStream();
      connection.frame(Http2Bytes.HEADERS, 0, stream, RawHttp2.headers("KV/Put"));
      byte[] field = new byte[FRAME_BYTES];
      field[1] = 1;
      field[2] = 'x';
      field[3] = 0x7f; // a length of 127 and more, continued in the next bytes
      field[4] = (byte) 0x80;
      field[5] = (byte) 0x80;
      field[6] = 4;
      connection.frame(Http2Bytes.CONTINUATION, 0, stream, field);
      connection.frame(Http2Bytes.CONTINUATION, 0, stream, new byte[FRAME_BYTES]);
      connection.frame(Http2Bytes.CONTINUATION, 0, stream, new byte[FRAME_BYTES]);
      connection.frame(
          Http2Bytes.CONTINUATION, Http2Bytes.END_HEADERS, stream, new byte[FRAME_BYTES]);
    });
  }

  @Test
  @Covers("O20")
  void headersThatInflate() throws Exception {
    ByteArrayOutputStream first = new ByteArrayOutputStream();
    first.writeBytes(RawHttp2.headers("KV/Put"));
    // A field of 3 KB that enters the table of known fields as number 62.
    first.writeBytes(new byte[] {0x40, 1, 'x', 0x7f, (byte) (0x80 | 3_000 - 127 & 0x7f), 22});
    first.writeBytes(new byte[3_000]);
    ByteArrayOutputStream bomb = new ByteArrayOutputStream();
    bomb.writeBytes(RawHttp2.headers("KV/Put"));
    for (int i = 0; i < 10_000; i++) {
      bomb.write(0x80 | 62);
    }
    AtomicBoolean begun = new AtomicBoolean();
    attack(connection -> {
      if (begun.compareAndSet(false, true)) {
        connection.frame(
            Http2Bytes.HEADERS,
            Http2Bytes.END_HEADERS,
            connection.nextStream(),
            first.toByteArray());
      }
      connection.frame(
          Http2Bytes.HEADERS, Http2Bytes.END_HEADERS, connection.nextStream(), bomb.toByteArray());
    });
    assertThat(wire.endedConnections()).isEqualTo(Map.of(Reason.MALFORMED, 1L));
  }

  @Test
  @Covers("O21")
  void floodsOfControlFrames() throws Exception {
    int unknown = 0x42;
    for (int type : new int[] {Http2Bytes.SETTINGS, Http2Bytes.PRIORITY, unknown}) {
      AtomicBoolean begun = new AtomicBoolean();
      attack(connection -> {
        if (begun.compareAndSet(false, true)) {
          connection.open("KV/Put");
        }
        for (int i = 0; i < TOGETHER; i++) {
          int stream = type == Http2Bytes.SETTINGS ? 0 : 1;
          int length = type == Http2Bytes.PRIORITY ? 5 : 0;
          connection.frame(type, 0, stream, new byte[length]);
        }
      });
    }
    attack(connection -> connection.frame(Http2Bytes.PING, 0, 0, new byte[8]));
    assertThat(wire.endedConnections())
        .isEqualTo(Map.of(Reason.CONTROL_FRAMES, 3L, Reason.PINGS, 1L));
  }

  @Test
  void openCallsAreLimitedOnAllConnectionsTogether() throws Exception {
    try (RawHttp2 first = new RawHttp2(wire.port());
        RawHttp2 second = new RawHttp2(wire.port())) {
      for (int i = 0; i < MAX_STREAMS / 2; i++) {
        first.message(first.open("KV/Put"), 0, PutRequest.getDefaultInstance());
        second.message(second.open("KV/Put"), 0, PutRequest.getDefaultInstance());
      }
      first.send();
      second.send();
      Awaitility.await().until(() -> wire.openStreams() == MAX_STREAMS);
      int refused = second.open("KV/Put");
      second.send();
      RawHttp2.Frame answer = second.read();
      assertThat(answer.type()).isEqualTo(Http2Bytes.SETTINGS);
      assertThat(answer.payload())
          .as("the setting that lets the Java client trust REFUSED_STREAM")
          .containsSequence(
              ByteBuffer.allocate(6).putShort((short) DirectConnection.SETTING).putInt(1).array());
      do {
        answer = second.read();
      } while (answer.type() != Http2Bytes.RST_STREAM);
      assertThat(answer.stream()).isEqualTo(refused);
      assertThat(answer.payload()).isEqualTo(RawHttp2.int32(REFUSED_STREAM));
    }
    Awaitility.await().until(() -> wire.openStreams() == 0);
    PutRequest put = PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("a")).build();
    wire.call(PUT, put, PutResponse.getDefaultInstance());
    assertThat(wire.endedConnections()).isEmpty();
  }

  /** A server that cannot keep up must not lose its connections, too. */
  @Test
  @Covers("O17")
  void busyClientsWhoseCallsTimeOutStayConnected() throws Exception {
    int clients = 8;
    int calls = 2_000;
    CountDownLatch ended = new CountDownLatch(clients * calls);
    List<ManagedChannel> channels = new ArrayList<>();
    for (int i = 0; i < clients; i++) {
      ManagedChannel channel =
          NettyChannelBuilder.forAddress("127.0.0.1", wire.port()).usePlaintext().build();
      channels.add(channel);
      for (int j = 0; j < calls; j++) {
        ClientCalls.asyncUnaryCall(
            channel.newCall(
                WireFixture.method(
                    MethodType.UNARY,
                    PUT,
                    PutRequest.getDefaultInstance(),
                    PutResponse.getDefaultInstance()),
                CallOptions.DEFAULT.withDeadlineAfter(200, TimeUnit.MILLISECONDS)),
            PutRequest.getDefaultInstance(),
            new CountingObserver<>(ended));
      }
    }
    assertThat(ended.await(20, TimeUnit.SECONDS)).isTrue();
    channels.forEach(ManagedChannel::shutdownNow);
    assertThat(wire.endedConnections()).isEmpty();
  }

  private record CountingObserver<T>(CountDownLatch ended) implements StreamObserver<T> {
    @Override
    public void onNext(T value) {}

    @Override
    public void onError(Throwable t) {
      ended.countDown();
    }

    @Override
    public void onCompleted() {
      ended.countDown();
    }
  }
}
