package io.mooring.net.http;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.api.etcdserverpb.PutRequest;
import io.mooring.api.etcdserverpb.PutResponse;
import io.mooring.eventloop.Loop;
import io.mooring.read.ReplyBuffer;
import io.vertx.core.Future;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

/** Each step of another client's renewal waits for a turn of the loop, so turns must be short. */
class FairReadsTest {
  private static final int CALLS = 5_000;

  private final AtomicInteger inThisTurn = new AtomicInteger();
  private final AtomicInteger mostInATurn = new AtomicInteger();

  private Future<ReplyBuffer> count(Loop loop) {
    mostInATurn.accumulateAndGet(inThisTurn.incrementAndGet(), Math::max);
    loop.execute(() -> inThisTurn.set(0));
    return Future.succeededFuture(ReplyBuffer.of(PutResponse.getDefaultInstance()));
  }

  @Test
  void aFloodOfCallsIsAnsweredInTurnsOfOneRead() throws Exception {
    try (WireFixture wire =
            new WireFixture((routes, loop) ->
                routes.unary(
                    "/etcdserverpb.KV/Put", PutRequest.parser(), (context, put) -> count(loop)));
        RawHttp2 client = new RawHttp2(wire.port())) {
      call(client, 1); // the limit holds from the end of the preface
      call(client, CALLS);
    }
    assertThat(mostInATurn).hasValueBetween(1, (64 << 10) / RawHttp2.headers("KV/Put").length);
  }

  private static void call(RawHttp2 client, int count) throws Exception {
    for (int i = 0; i < count; i++) {
      client.message(client.open("KV/Put"), Http2Bytes.END_STREAM, PutRequest.getDefaultInstance());
    }
    client.send();
    for (int i = 0; i < count; i++) {
      client.readAnswer();
    }
  }
}
