package io.mooring.it.compat;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.mooring.api.etcdserverpb.WatchCreateRequest;
import io.mooring.api.etcdserverpb.WatchRequest;
import io.mooring.api.testing.Covers;
import io.mooring.it.ServerProcess;
import io.mooring.net.http.Http2Bytes;
import io.mooring.net.http.RawHttp2;
import io.mooring.testing.TestNode;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Clients that ping too often lose their connection after as many pings as with etcd. */
@Tag("gate")
class PingLimitIT {

  private static final WatchRequest WATCH =
      WatchRequest.newBuilder()
          .setCreateRequest(WatchCreateRequest.newBuilder().setKey(ByteString.copyFromUtf8("k")))
          .build();

  @TempDir Path directory;

  @Test
  @Covers("O21")
  void asManyPingsAsWithEtcd() throws IOException {
    try (ServerProcess etcd = ServerProcess.etcd(directory.resolve("etcd"));
        TestNode ours = TestNode.start(directory.resolve("ours"), "memory")) {
      for (boolean watching : new boolean[] {false, true}) {
        assertThat(pings(ours.clientPort(), watching))
            .isEqualTo(pings(etcd.clientPort(), watching))
            .endsWith("11 too_many_pings");
      }
    }
  }

  /** Pings, one after the other, until the server ends the connection. */
  private static String pings(int port, boolean watching) throws IOException {
    try (RawHttp2 client = new RawHttp2(port)) {
      if (watching) {
        int stream = client.open("Watch/Watch");
        client.message(stream, 0, WATCH);
        client.send();
        assertThat(client.readAnswer()).isEqualTo(stream);
      }
      for (int answered = 0; ; answered++) {
        client.frame(Http2Bytes.PING, 0, 0, new byte[8]);
        client.send();
        RawHttp2.Frame frame;
        do {
          frame = client.read();
        } while (!frame.isPingAck() && frame.type() != Http2Bytes.GOAWAY);
        if (frame.type() == Http2Bytes.GOAWAY) {
          return answered + " pings, then " + RawHttp2.reason(frame);
        }
      }
    }
  }
}
