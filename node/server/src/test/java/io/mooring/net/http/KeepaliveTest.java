package io.mooring.net.http;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.CallOptions;
import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor.MethodType;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.StreamObserver;
import io.mooring.api.etcdserverpb.PutRequest;
import io.mooring.api.etcdserverpb.PutResponse;
import io.mooring.api.etcdserverpb.WatchRequest;
import io.mooring.api.etcdserverpb.WatchResponse;
import io.mooring.net.http.ClientConnections.Reason;
import io.mooring.read.ReplyBuffer;
import io.mooring.testing.Link;
import io.mooring.testing.TcpProxy;
import io.vertx.core.Future;
import java.io.IOException;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Pings find clients that have vanished, and clients that ping too often are disconnected. */
class KeepaliveTest {

  private static final String PUT = "/etcdserverpb.KV/Put";
  private static final String WATCH = "/etcdserverpb.Watch/Watch";

  private final CountDownLatch watching = new CountDownLatch(1);
  private final CountDownLatch watchClosed = new CountDownLatch(1);

  @SuppressWarnings("NullAway.Init") // set by start
  private WireFixture wire;

  private void start(ClientConnections.Settings settings) throws Exception {
    wire =
        new WireFixture(
            1,
            (routes, loop) ->
                routes
                    .unary(
                        PUT,
                        PutRequest.parser(),
                        (context, put) ->
                            Future.succeededFuture(
                                ReplyBuffer.of(PutResponse.getDefaultInstance())))
                    .bidi(
                        WATCH,
                        WatchRequest.parser(),
                        (context, replies) -> {
                          replies.onClose(watchClosed::countDown);
                          return request -> watching.countDown();
                        }),
            (router, loop) -> router.route().handler(context -> context.end()),
            WireFixture.largeRequests(1_000, 1_000, 1),
            settings);
  }

  @AfterEach
  void stop() throws Exception {
    wire.close();
  }

  private void put() {
    wire.call(PUT, PutRequest.getDefaultInstance(), PutResponse.getDefaultInstance());
  }

  private void watch(ManagedChannel channel) throws InterruptedException {
    ClientCalls.asyncBidiStreamingCall(
            channel.newCall(
                WireFixture.method(
                    MethodType.BIDI_STREAMING,
                    WATCH,
                    WatchRequest.getDefaultInstance(),
                    WatchResponse.getDefaultInstance()),
                CallOptions.DEFAULT),
            new Ignoring())
        .onNext(WatchRequest.getDefaultInstance());
    assertThat(watching.await(60, TimeUnit.SECONDS)).isTrue();
  }

  private static final class Ignoring implements StreamObserver<WatchResponse> {
    @Override
    public void onNext(WatchResponse value) {}

    @Override
    public void onError(Throwable t) {}

    @Override
    public void onCompleted() {}
  }

  @Test
  @Tag("gate")
  void aVanishedClientIsFound() throws Exception {
    start(
        new ClientConnections.Settings(
            10, 0, TimeUnit.SECONDS.toNanos(1), TimeUnit.SECONDS.toNanos(3)));
    put(); // this client then rests, and answers the pings
    Link link = new Link();
    TcpProxy proxy = new TcpProxy(wire.port(), link);
    ManagedChannel vanishing =
        NettyChannelBuilder.forAddress("127.0.0.1", proxy.port()).usePlaintext().build();
    try (proxy) {
      watch(vanishing);
      link.drop();
      assertThat(watchClosed.await(60, TimeUnit.SECONDS)).isTrue();
      assertThat(wire.endedConnections()).isEqualTo(Map.of(Reason.VANISHED, 1L));
    } finally {
      vanishing.shutdownNow();
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void theSettingDecidesWhetherPingsEndAConnection(boolean allowed) throws Exception {
    start(new ClientConnections.Settings(10, allowed ? 1 : TimeUnit.HOURS.toNanos(1), 0, 0));
    try (RawHttp2 client = new RawHttp2(wire.port())) {
      client.message(client.open("Watch/Watch"), 0, WatchRequest.getDefaultInstance());
      client.send();
      assertThat(watching.await(60, TimeUnit.SECONDS)).isTrue();
      int answered = 0;
      while (answered < 10 && answersPing(client)) {
        answered++;
      }
      assertThat(answered == 10).isEqualTo(allowed);
      assertThat(wire.endedConnections()).isEqualTo(allowed ? Map.of() : Map.of(Reason.PINGS, 1L));
    }
  }

  private static boolean answersPing(RawHttp2 client) throws IOException {
    client.frame(Http2Bytes.PING, 0, 0, new byte[8]);
    client.send();
    RawHttp2.Frame frame;
    do {
      frame = client.read();
    } while (!frame.isPingAck() && frame.type() != Http2Bytes.GOAWAY);
    return frame.isPingAck();
  }

  /** grpc-java pings every 10 s at the most, so this takes a while. */
  @ParameterizedTest
  @ValueSource(ints = {5, 60})
  @Tag("soak")
  void clientsMayPingAsOftenAsTheSettingsAllow(int minSeconds) throws Exception {
    boolean allowed = minSeconds < 10;
    start(new ClientConnections.Settings(10, TimeUnit.SECONDS.toNanos(minSeconds), 0, 0));
    ManagedChannel pinging =
        NettyChannelBuilder.forAddress("127.0.0.1", wire.port())
            .usePlaintext()
            .keepAliveTime(10, TimeUnit.SECONDS)
            .build();
    try {
      watch(pinging);
      assertThat(watchClosed.await(55, TimeUnit.SECONDS)).isEqualTo(!allowed);
      assertThat(wire.endedConnections()).isEqualTo(allowed ? Map.of() : Map.of(Reason.PINGS, 1L));
    } finally {
      pinging.shutdownNow();
    }
  }
}
