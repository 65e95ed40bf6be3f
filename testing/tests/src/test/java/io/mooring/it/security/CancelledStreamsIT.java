package io.mooring.it.security;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import io.mooring.api.etcdserverpb.LeaseGrantRequest;
import io.mooring.api.etcdserverpb.LeaseGrantResponse;
import io.mooring.api.etcdserverpb.LeaseKeepAliveRequest;
import io.mooring.api.etcdserverpb.PutRequest;
import io.mooring.api.etcdserverpb.PutResponse;
import io.mooring.api.etcdserverpb.WatchCreateRequest;
import io.mooring.api.etcdserverpb.WatchRequest;
import io.mooring.api.testing.Covers;
import io.mooring.it.ServerProcess;
import io.mooring.net.http.Http2Bytes;
import io.mooring.net.http.RawHttp2;
import io.mooring.testing.RawClient;
import io.mooring.testing.Tools;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Clients often reset streams: Go clients do it after each single renewal of a lease, and all
 * clients do it when they cancel a call or a watch. A reset must neither add lines to the log nor
 * break the connection.
 *
 * <p>The test writes HTTP/2 frames by hand, because the result depends on which frames arrive
 * together.
 */
@Tag("gate")
class CancelledStreamsIT {

  private static final int STREAMS = 10_000;
  private static final int TOGETHER = 100;
  private static final ByteString KEY = ByteString.copyFromUtf8("k");

  private static final PutRequest PUT = PutRequest.newBuilder().setKey(KEY).build();
  private static final LeaseKeepAliveRequest RENEW =
      LeaseKeepAliveRequest.newBuilder().setID(7).build();
  private static final WatchRequest WATCH =
      WatchRequest.newBuilder()
          .setCreateRequest(WatchCreateRequest.newBuilder().setKey(KEY))
          .build();

  @TempDir Path temp;

  @Test
  @Covers("O17")
  void resetsNeitherFillTheLogNorBreakTheConnection() throws Exception {
    try (ServerProcess server =
            ServerProcess.mooring(
                temp.resolve("data"), Tools.freePort(), "--storage-engine=memory");
        RawClient other = new RawClient(server.clientPort())) {
      other.call(
          "etcdserverpb.Lease/LeaseGrant",
          LeaseGrantRequest.newBuilder().setID(7).setTTL(600).build(),
          LeaseGrantResponse.getDefaultInstance());
      final String before = server.output();

      try (Connection connection = new Connection(server.clientPort())) {
        for (int i = 0; i < STREAMS / TOGETHER; i++) {
          connection.cancelUnasked("KV/Put");
          connection.cancelUnanswered("KV/Put", PUT);
          connection.cancelUnanswered("Watch/Watch", WATCH);
          connection.cancelAnswered("Lease/LeaseKeepAlive", RENEW, false);
          connection.cancelAnswered("Lease/LeaseKeepAlive", RENEW, true);
          connection.cancelAnswered("Watch/Watch", WATCH, false);
        }
      }
      for (int i = 0; i < STREAMS / TOGETHER; i++) {
        try (Connection leaving = new Connection(server.clientPort())) {
          leaving.openAndLeave("Watch/Watch", WATCH);
        }
      }

      assertThat(other.call("etcdserverpb.KV/Put", PUT, PutResponse.getDefaultInstance()).status())
          .matches(status -> status.isOk());
      // Warnings about blocked event loops and slow requests come from a busy machine.
      assertThat(server.output().substring(before.length()).lines())
          .filteredOn(line -> !line.matches(".*(BlockedThreadChecker|SlowRequestLog).*"))
          .isEmpty();
    }
  }

  /** One HTTP/2 connection. */
  private static final class Connection implements AutoCloseable {

    private final RawHttp2 http;

    Connection(int port) throws IOException {
      http = new RawHttp2(port);
    }

    /** Opens streams and resets them before it sends their requests. */
    void cancelUnasked(String method) throws IOException {
      for (int i = 0; i < TOGETHER; i++) {
        http.cancel(http.open(method));
      }
      http.send();
    }

    /** Sends requests and resets their streams in the same packet. */
    void cancelUnanswered(String method, MessageLite request) throws IOException {
      for (int i = 0; i < TOGETHER; i++) {
        int stream = http.open(method);
        http.message(stream, 0, request);
        http.cancel(stream);
      }
      http.send();
    }

    /**
     * Resets streams after the server has answered them. With {@code halfClose}, the reset directly
     * follows the end of the request.
     */
    void cancelAnswered(String method, MessageLite request, boolean halfClose) throws IOException {
      Set<Integer> answered = openAndLeave(method, request);
      for (int stream : answered) {
        if (halfClose) {
          http.frame(Http2Bytes.DATA, Http2Bytes.END_STREAM, stream, new byte[0]);
        }
        http.cancel(stream);
      }
      http.send();
    }

    /** Opens streams, waits until the server has answered each, and leaves them open. */
    Set<Integer> openAndLeave(String method, MessageLite request) throws IOException {
      Set<Integer> waiting = new HashSet<>();
      for (int i = 0; i < TOGETHER; i++) {
        int stream = http.open(method);
        http.message(stream, 0, request);
        waiting.add(stream);
      }
      http.send();
      Set<Integer> answered = new HashSet<>(waiting);
      while (!waiting.isEmpty()) {
        waiting.remove(http.readAnswer());
      }
      return answered;
    }

    @Override
    public void close() throws IOException {
      http.close();
    }
  }
}
