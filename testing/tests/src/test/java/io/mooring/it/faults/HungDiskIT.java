package io.mooring.it.faults;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.api.etcdserverpb.LeaseGrantRequest;
import io.mooring.api.etcdserverpb.LeaseGrantResponse;
import io.mooring.api.etcdserverpb.PutRequest;
import io.mooring.api.etcdserverpb.PutResponse;
import io.mooring.api.etcdserverpb.RangeResponse;
import io.mooring.api.testing.Covers;
import io.mooring.it.cluster.HeldSyncs;
import io.mooring.it.cluster.LeaseUser;
import io.mooring.it.cluster.MemberReads;
import io.mooring.it.cluster.Program;
import io.mooring.it.cluster.Puts;
import io.mooring.it.cluster.ServerCluster;
import io.mooring.sim.WorkloadRequests;
import io.mooring.testing.RawClient;
import io.mooring.testing.RawClient.Reply;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestReporter;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** The leader's disk hangs, and another member takes over. */
@Tag("gate")
@EnabledOnOs(value = OS.LINUX, disabledReason = "its faults need Linux")
class HungDiskIT {

  private static final int MEMBERS = 3;
  private static final Duration HELD = Duration.ofSeconds(20);

  private static final Duration LIMIT = Duration.ofSeconds(60);
  private static final long CALL_TIMEOUT_MS = 1_000;
  private static final long TTL_SECONDS = 5;
  private static final String LEASED = "leased";

  @TempDir Path temp;

  @Test
  @Covers({"F17", "P18"})
  void anotherMemberTakesOverAndLeasesSurvive(TestReporter reporter) throws Exception {
    HeldSyncs disks = new HeldSyncs(temp);
    List<Program> programs = disks.over(Program.mixed());
    try (ServerCluster cluster = ServerCluster.start(temp, programs);
        Puts puts = new Puts(cluster, CALL_TIMEOUT_MS)) {
      int old = cluster.awaitLeader();
      int[] others = IntStream.range(0, MEMBERS).filter(member -> member != old).toArray();
      try (RawClient client =
          new RawClient(cluster.clientPorts().get(others[0]), CALL_TIMEOUT_MS)) {
        long lease = leaseWithKey(client);
        disks.hold(old);
        long heldNs = System.nanoTime();
        long replacedNs = Long.MAX_VALUE;
        int written = 0;
        while (System.nanoTime() - heldNs < HELD.toNanos()) {
          LeaseUser.keepAlive(client, lease);
          written += puts.put(others[1], "key", "value" + written).ok() ? 1 : 0;
          int leader = cluster.leaderNow();
          if (replacedNs == Long.MAX_VALUE && leader >= 0 && leader != old) {
            replacedNs = System.nanoTime() - heldNs;
          }
        }
        reporter.publishEntry(
            "leader with a hung disk",
            "replaced after %s ms, %s writes in %s"
                .formatted(TimeUnit.NANOSECONDS.toMillis(replacedNs), written, HELD));
        assertThat(replacedNs).as("replaced while the disk hangs").isNotEqualTo(Long.MAX_VALUE);
        assertThat(written).as("writes go on").isGreaterThan(20);
        assertThat(puts.value(others[1], LEASED)).as("its lease was renewed").isEqualTo(LEASED);
        assertThat(cluster.output(old)).contains("transferring leadership to member");

        disks.release(old);
        LeaseUser.keepAlive(client, lease);
      }
      cluster.awaitLeader();
      assertSame(cluster, puts);
    }
  }

  private static long leaseWithKey(RawClient client) {
    Reply<LeaseGrantResponse> granted =
        Awaitility.await("a lease")
            .atMost(LIMIT)
            .until(
                () ->
                    client.call(
                        "etcdserverpb.Lease/LeaseGrant",
                        LeaseGrantRequest.newBuilder().setTTL(TTL_SECONDS).build(),
                        LeaseGrantResponse.getDefaultInstance()),
                Reply::ok);
    long lease = granted.value().getID();
    PutRequest put =
        WorkloadRequests.put(LEASED, LEASED, false).toBuilder().setLease(lease).build();
    assertThat(client.call("etcdserverpb.KV/Put", put, PutResponse.getDefaultInstance()).ok())
        .isTrue();
    return lease;
  }

  /** Asserts that all members return the same keys at the same revision, after one last write. */
  private static void assertSame(ServerCluster cluster, Puts puts) {
    assertThat(puts.put(cluster.awaitLeader(), "last", "last").ok()).isTrue();
    List<RangeResponse> answers = new ArrayList<>();
    for (int port : cluster.clientPorts()) {
      answers.add(MemberReads.ask(port, CALL_TIMEOUT_MS, LIMIT, MemberReads.all(), Reply::ok));
    }
    assertThat(answers)
        .extracting(answer -> answer.getHeader().getRevision())
        .containsOnly(answers.get(0).getHeader().getRevision());
    assertThat(answers)
        .extracting(RangeResponse::getKvsList)
        .containsOnly(answers.get(0).getKvsList());
  }
}
