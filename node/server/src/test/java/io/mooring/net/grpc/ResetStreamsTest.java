package io.mooring.net.grpc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.mooring.api.etcdserverpb.WatchRequest;
import io.mooring.api.testing.Covers;
import io.mooring.base.CapturedLog;
import io.mooring.net.http.Http2Bytes;
import io.mooring.net.http.WireFixture;
import java.io.OutputStream;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

/** A client that resets a stream ends its call, whatever reason it gives. */
class ResetStreamsTest {

  private static final String WATCH = "/etcdserverpb.Watch/Watch";
  private static final int[] CODES = {0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 99, -1};

  private final AtomicInteger begun = new AtomicInteger();
  private final AtomicInteger ended = new AtomicInteger();

  @Test
  @Covers("X22")
  void everyErrorCodeEndsTheCall() throws Exception {
    try (CapturedLog errors = CapturedLog.errors();
        WireFixture wire =
            new WireFixture((routes, loop) ->
                routes.bidi(
                    WATCH,
                    WatchRequest.parser(),
                    (context, replies) -> {
                      begun.incrementAndGet();
                      replies.onClose(ended::incrementAndGet);
                      return request -> {};
                    }));
        Socket socket = new Socket("127.0.0.1", wire.port())) {
      OutputStream out = socket.getOutputStream();
      out.write(Http2Bytes.PREFACE);
      out.write(Http2Bytes.frame(Http2Bytes.SETTINGS, 0, 0));
      for (int i = 0; i < CODES.length; i++) {
        int stream = 2 * i + 1;
        out.write(
            Http2Bytes.frame(
                Http2Bytes.HEADERS, Http2Bytes.END_HEADERS, stream, Http2Bytes.headers(WATCH)));
        byte[] code = ByteBuffer.allocate(4).putInt(CODES[i]).array();
        out.write(Http2Bytes.frame(Http2Bytes.RST_STREAM, 0, stream, code));
      }
      await().until(() -> ended.get() == CODES.length);
      assertThat(begun).hasValue(CODES.length);
      assertThat(errors.take()).isEmpty();
    }
  }
}
