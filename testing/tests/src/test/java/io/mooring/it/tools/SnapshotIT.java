package io.mooring.it.tools;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.mooring.api.etcdserverpb.LeaseGrantRequest;
import io.mooring.api.etcdserverpb.LeaseGrantResponse;
import io.mooring.api.etcdserverpb.LeaseLeasesRequest;
import io.mooring.api.etcdserverpb.LeaseLeasesResponse;
import io.mooring.api.etcdserverpb.RangeRequest;
import io.mooring.api.etcdserverpb.RangeResponse;
import io.mooring.backup.bolt.BoltReader;
import io.mooring.cli.Terminal;
import io.mooring.it.ServerProcess;
import io.mooring.it.compat.DifferentialIT;
import io.mooring.member.HashKvTest;
import io.mooring.testing.Etcdctl;
import io.mooring.testing.RandomHistory;
import io.mooring.testing.RawClient;
import io.mooring.testing.TestNode;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Moves a store to a real etcd with etcd's own tools. */
@Tag("gate")
class SnapshotIT {

  private static final int WRITES = 1_500;
  private static final ByteString ALL = ByteString.copyFrom(new byte[1]);

  @TempDir Path temp;

  static java.util.stream.Stream<String> engines() {
    return TestNode.engines();
  }

  @ParameterizedTest
  @MethodSource("engines")
  void etcdStartsOnASnapshot(String engine) throws IOException {
    Path snapshot = temp.resolve("snapshot.db");
    Path restored = temp.resolve("restored");
    try (TestNode mooring = TestNode.start(temp.resolve("mooring"), engine);
        RawClient ours = new RawClient(mooring.clientPort())) {
      new RandomHistory(ours, 7).write(WRITES);
      for (long id : new long[] {-7, Long.MIN_VALUE, Long.MAX_VALUE}) {
        ours.call(
            "etcdserverpb.Lease/LeaseGrant",
            LeaseGrantRequest.newBuilder().setID(id).setTTL(9_000).build(),
            LeaseGrantResponse.getDefaultInstance());
      }
      Etcdctl etcdctl = new Etcdctl(mooring.clientPort());
      assertThat(etcdctl.run("snapshot", "save", snapshot.toString()).exitCode()).isZero();
      assertThat(
              etcdctl
                  .run(
                      "snapshot", "restore", snapshot.toString(), "--data-dir", restored.toString())
                  .exitCode())
          .isZero();
      try (ServerProcess etcd = ServerProcess.etcd(restored);
          RawClient theirs = new RawClient(etcd.clientPort())) {
        assertThat(HashKvTest.hash(theirs, 0)).isEqualTo(HashKvTest.hash(ours, 0));
        assertThat(keys(theirs)).isEqualTo(keys(ours));
        assertThat(leases(theirs)).isEqualTo(leases(ours)).contains("ID: -7");
      }
    }
  }

  /** Newer releases of etcd 3.4, and 3.6, refuse a database that names a later version. */
  @Test
  void aSnapshotNamesNoVersion() throws IOException {
    Path snapshot = temp.resolve("snapshot.db");
    try (TestNode mooring = TestNode.start(temp.resolve("mooring"), "memory")) {
      String endpoint = "--endpoints=127.0.0.1:" + mooring.clientPort();
      new Terminal().output("snapshot save", snapshot.toString(), endpoint);
    }
    List<String> names = new ArrayList<>();
    try (BoltReader database = BoltReader.open(snapshot)) {
      for (String bucket : List.of("cluster", "meta")) {
        database.read(
            bucket, (key, value) -> names.add(StandardCharsets.UTF_8.decode(key).toString()));
      }
    }
    assertThat(names).containsExactly("confState", "consistent_index", "term");
  }

  private static String keys(RawClient client) {
    RangeRequest all = RangeRequest.newBuilder().setKey(ALL).setRangeEnd(ALL).build();
    return DifferentialIT.text(
        client.call("etcdserverpb.KV/Range", all, RangeResponse.getDefaultInstance()).value());
  }

  private static String leases(RawClient client) {
    return DifferentialIT.text(
        client
            .call(
                "etcdserverpb.Lease/LeaseLeases",
                LeaseLeasesRequest.getDefaultInstance(),
                LeaseLeasesResponse.getDefaultInstance())
            .value());
  }
}
