package io.mooring.net.http;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.api.etcdserverpb.PutRequest;
import io.mooring.api.etcdserverpb.PutResponse;
import io.mooring.eventloop.VertxLoop;
import io.mooring.read.ReplyBuffer;
import io.mooring.simulated.SimScheduler;
import io.vertx.core.Future;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class DrainingTest {

  @ParameterizedTest
  @CsvSource({"0, 0, 0", "100, 0, 0", "300, 5, 4000", "750, 5, 13000", "50000, 333, 15000"})
  void theTimeFollowsTheNumberOfClientsUpToALimit(int clients, int atFirst, long tookMs) {
    SimScheduler time = new SimScheduler(1, 0);
    AtomicInteger released = new AtomicInteger();
    Future<Void> done =
        Draining.run(
            time.loop("caller"), Collections.<Runnable>nCopies(clients, released::incrementAndGet));

    time.runReady();
    assertThat(released).hasValue(atFirst);
    time.runUntil(done::succeeded, 1_000);
    assertThat(released).hasValue(Math.max(0, clients - Draining.LAST_CLIENTS));
    assertThat(TimeUnit.NANOSECONDS.toMillis(time.nowNs())).isEqualTo(tookMs);
  }

  @Test
  void someClientsAreSentAwayAndCannotReturnWhileTheOthersAreServed() throws Exception {
    List<RawHttp2> clients = new ArrayList<>();
    try (WireFixture wire =
        new WireFixture(
            (routes, loop) ->
                routes.unary(
                    "/etcdserverpb.KV/Put",
                    PutRequest.parser(),
                    (context, put) ->
                        Future.succeededFuture(
                            ReplyBuffer.of(PutResponse.getDefaultInstance()))))) {
      wire.connections.guard(List.of(wire.port()));
      for (int i = 0; i < Draining.LAST_CLIENTS + 15; i++) {
        clients.add(new RawHttp2(wire.port()));
      }
      assertThat(clients).allMatch(DrainingTest::isServed);

      Draining.run(new VertxLoop(wire.vertx().getOrCreateContext()), wire.connections).await();

      // A first answer may pass the task that sends its client away.
      List<RawHttp2> answered = clients.stream().filter(DrainingTest::isServed).toList();
      assertThat(answered).filteredOn(DrainingTest::isServed).hasSize(Draining.LAST_CLIENTS);
      assertThat(wire.connections.listening()).isFalse();
      try (Socket returning = new Socket(InetAddress.getLoopbackAddress(), wire.port())) {
        assertThat(returning.getInputStream().read()).isEqualTo(-1);
        assertThat(wire.endedConnections()).as("not for a timeout").isEmpty();
      }
      for (RawHttp2 client : clients) {
        client.close();
      }
    }
  }

  private static boolean isServed(RawHttp2 client) {
    try {
      int stream = client.open("KV/Put");
      client.message(stream, Http2Bytes.END_STREAM, PutRequest.getDefaultInstance());
      client.send();
      return client.readAnswer() == stream;
    } catch (IOException sentAway) {
      return false;
    }
  }
}
