package io.mooring.it.faults;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.google.protobuf.ByteString;
import io.mooring.api.etcdserverpb.PutRequest;
import io.mooring.api.etcdserverpb.PutResponse;
import io.mooring.api.etcdserverpb.RangeRequest;
import io.mooring.api.etcdserverpb.RangeResponse;
import io.mooring.it.SmallDisk;
import io.mooring.it.cluster.Program;
import io.mooring.it.cluster.ServerCluster;
import io.mooring.testing.RawClient;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** History that only the disk bounds. Each engine frees its files in its own time. */
@Tag("faults")
class HistoryOnSmallDiskIT {

  private static final int VALUE_BYTES = 32 << 10;
  private static final int PUTS_PER_MIB = (1 << 20) / VALUE_BYTES;
  private static final int DISK_MIB = 400;

  @TempDir Path temp;

  @ParameterizedTest
  @ValueSource(strings = {"lmdb", "rocksdb", "memory"})
  void theDiskIsWrittenOverAndNoWriteIsRefused(String engine) throws Exception {
    assumeTrue(SmallDisk.canMount(temp), "no mounts of one's own here");
    List<String> member = Program.mooring(engine).command();
    Program program = new Program(engine, SmallDisk.around(temp, DISK_MIB + "m", member));
    try (ServerCluster cluster = ServerCluster.start(temp, List.of(program));
        RawClient client = new RawClient(cluster.clientPorts().get(0), 60_000)) {
      Random random = new Random(1);
      byte[] value = new byte[VALUE_BYTES];
      long revision = 0;
      for (int i = 0; i < 3 * DISK_MIB * PUTS_PER_MIB / 2; i++) {
        random.nextBytes(value);
        PutRequest put =
            PutRequest.newBuilder()
                .setKey(ByteString.copyFromUtf8("k" + i % 100))
                .setValue(ByteString.copyFrom(value))
                .build();
        var reply = client.call("etcdserverpb.KV/Put", put, PutResponse.getDefaultInstance());
        assertThat(reply.ok()).as("after %d MiB: %s", i / PUTS_PER_MIB, reply.status()).isTrue();
        revision = reply.value().getHeader().getRevision();
      }
      RangeRequest recent =
          RangeRequest.newBuilder()
              .setKey(ByteString.copyFromUtf8("k0"))
              .setRevision(revision - PUTS_PER_MIB)
              .build();
      assertThat(
              client.call("etcdserverpb.KV/Range", recent, RangeResponse.getDefaultInstance()).ok())
          .as("recent history is kept")
          .isTrue();
    }
  }
}
