package io.mooring.it.tools;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.mooring.api.etcdserverpb.PutRequest;
import io.mooring.api.etcdserverpb.PutResponse;
import io.mooring.it.ServerProcess;
import io.mooring.testing.MetricsPage;
import io.mooring.testing.RawClient;
import io.mooring.testing.Tools;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** An operator can see the format of a store, and when it has changed. */
@Tag("gate")
class StoreFormatIT {

  @TempDir Path data;

  @Test
  void theLogAndAMetricShowTheFormatAndItsChange() {
    int port = Tools.freePort();
    try (ServerProcess server = ServerProcess.mooring(data, port, "--storage-engine=lmdb")) {
      server.awaitOutput("storage engine lmdb: the store has format 2");
      assertThat(MetricsPage.of(port).value("mooring_engine_format")).isEqualTo(2);
      server.sigterm();
      server.awaitEnd();
    }
    try (ServerProcess server =
            ServerProcess.mooring(data, port, "--engine-option=value-layout=separate");
        RawClient client = new RawClient(port)) {
      PutRequest put = PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("k")).build();
      client.call("etcdserverpb.KV/Put", put, PutResponse.getDefaultInstance()).value();
      server.awaitOutput("the store has changed from format 2 to format 3");
      assertThat(MetricsPage.of(port).value("mooring_engine_format")).isEqualTo(3);
      server.sigterm();
      server.awaitEnd();
      assertThat(server.output()).containsOnlyOnce("has changed from format");
    }
  }
}
