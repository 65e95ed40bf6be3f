package io.mooring.member;

import static io.mooring.testing.TestCluster.until;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.mooring.api.etcdserverpb.LeaseGrantRequest;
import io.mooring.api.etcdserverpb.LeaseGrantResponse;
import io.mooring.api.etcdserverpb.MoveLeaderRequest;
import io.mooring.api.etcdserverpb.MoveLeaderResponse;
import io.mooring.api.etcdserverpb.PutRequest;
import io.mooring.api.etcdserverpb.PutResponse;
import io.mooring.eventloop.Clock;
import io.mooring.member.control.ControlledMember;
import io.mooring.member.datadir.StateAgeFile;
import io.mooring.net.gateway.RawExchange;
import io.mooring.outage.OutageHistory;
import io.mooring.testing.RawClient;
import io.mooring.testing.TestCluster;
import io.mooring.testing.Tools;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Leases while a member takes part in Raft with its client ports closed. */
@Tag("gate")
class SlowStartupTest {

  private static final long LEASE = 7;
  private static final long CHECK_LEASE = 8;
  private static final long TTL_SECONDS = 100;

  @TempDir Path directory;

  @Test
  void aLeaseKeepsItsTtlUntilThePortsOpen() {
    try (TestCluster cluster = new TestCluster(directory)) {
      cluster.found("a");
      grant(cluster, "a", LEASE);
      cluster.stop("a");

      try (SlowMember slow = new SlowMember(cluster, "a")) {
        slow.outliveTtl();
        slow.openPorts();

        try (RawClient client = new RawClient(slow.clientPort)) {
          assertThat(client.keepAlive(LEASE).getTTL()).isEqualTo(TTL_SECONDS);
        }
      }
    }
  }

  @Test
  void aLeaderWithClosedPortsRenewsAndExpiresLeasesForTheOthers() {
    try (TestCluster cluster = new TestCluster(directory)) {
      cluster.found("a", "b", "c");
      cluster.lead("a");
      ControlledMember a = cluster.leader();
      long slowId = cluster.id("c");
      grant(cluster, "a", LEASE);
      cluster.stop("c");

      try (SlowMember slow = new SlowMember(cluster, "c")) {
        moveLeader(cluster, "a", slowId);
        assertThat(cluster.client("a").keepAlive(LEASE).getTTL()).isEqualTo(TTL_SECONDS);

        slow.outliveTtl();

        until(() -> !a.view().leases().contains(LEASE));
      }
    }
  }

  @Test
  void aLeaderWithClosedPortsKeepsTheTtlChecksOfItsOwnClients() {
    try (TestCluster cluster = new TestCluster(directory)) {
      cluster.found("a", "b", "c");
      cluster.lead("a");
      ControlledMember a = cluster.leader();
      long slowId = cluster.id("c");
      grant(cluster, "a", LEASE);
      grant(cluster, "a", CHECK_LEASE);
      PutRequest heartbeat =
          PutRequest.newBuilder()
              .setKey(ByteString.copyFromUtf8("/mooring/registry/alive/pay/1/ttl"))
              .setLease(CHECK_LEASE)
              .build();
      cluster.call("a", "KV/Put", heartbeat, PutResponse.getDefaultInstance());
      cluster.stop("c");

      try (SlowMember slow = new SlowMember(cluster, "c")) {
        moveLeader(cluster, "a", slowId);
        assertThat(cluster.client("a").keepAlive(LEASE).getTTL()).isEqualTo(TTL_SECONDS);

        slow.outliveTtl();

        until(() -> !a.view().leases().contains(LEASE));
        assertThat(a.view().leases().contains(CHECK_LEASE)).isTrue();
      }
    }
  }

  @Test
  void theTimeSinceThePreviousRunIsAnOutage() throws IOException {
    try (TestCluster cluster = new TestCluster(directory)) {
      cluster.found("a");
      cluster.startReplica("r", "a");
      cluster.stop("r");
      long stoppedMs = System.currentTimeMillis() - TimeUnit.SECONDS.toMillis(TTL_SECONDS);
      new StateAgeFile(1, stoppedMs).write(directory.resolve("r"));

      OutageHistory outages = cluster.startReplica("r", "a").core().store().outages();

      until(() -> outages.sinceClientsBackNs(TimeUnit.SECONDS.toNanos(TTL_SECONDS)) == 0);
    }
  }

  /** The grace period of Eureka and Consul instances depends on the recorded outages (G2). */
  @Test
  void closedPortsAreAnOutageWhileTheMemberIsStillConnected() {
    try (TestCluster cluster = new TestCluster(directory)) {
      cluster.flags().put("lease-expiry-guard", "15");
      cluster.found("a", "b", "c");
      // The first leader has recorded an outage of unknown length, which would hide a new one.
      cluster.lead(cluster.leader().memberId() == cluster.id("a") ? "b" : "a");
      MemberCore leader = cluster.leader().core();
      long slowId = cluster.id("c");
      BooleanSupplier ongoing = () -> leader.store().outages().sinceClientsBackNs(0) == 0;
      until(() -> !ongoing.getAsBoolean());

      CompletableFuture<Void> stopped;
      // A call that waits for its request delays the shutdown.
      try (RawExchange call =
          new RawExchange(
              cluster.clientPort("c"),
              "/v3/kv/range",
              "Content-Length: 2",
              "Expect: 100-continue")) {
        call.await("100 Continue");
        stopped = CompletableFuture.runAsync(() -> cluster.stop("c"));
        until(ongoing::getAsBoolean);
        assertThat(leader.network().connectedNs(slowId)).isNotNegative();
      }
      stopped.join();

      try (SlowMember slow = new SlowMember(cluster, "c")) {
        until(() -> leader.network().connectedNs(slowId) >= 0);
        assertThat(leader.raft().links().servesClients(slowId)).isFalse();
        slow.openPorts();
        until(() -> leader.raft().links().servesClients(slowId));
      }
    }
  }

  private static void moveLeader(TestCluster cluster, String leader, long targetId) {
    cluster.call(
        leader,
        "Maintenance/MoveLeader",
        MoveLeaderRequest.newBuilder().setTargetID(targetId).build(),
        MoveLeaderResponse.getDefaultInstance());
  }

  private static void grant(TestCluster cluster, String name, long leaseId) {
    cluster.call(
        name,
        "Lease/LeaseGrant",
        LeaseGrantRequest.newBuilder().setID(leaseId).setTTL(TTL_SECONDS).build(),
        LeaseGrantResponse.getDefaultInstance());
  }

  /** Restarts a member, and holds it just before it opens its client ports. */
  private final class SlowMember implements Hooks, EmbeddedMember.Listener, AutoCloseable {
    private final int clientPort = Tools.freePort();
    private final AtomicLong aheadNs = new AtomicLong();
    private final CompletableFuture<Void> held = new CompletableFuture<>();
    private final CompletableFuture<Void> released = new CompletableFuture<>();
    private final EmbeddedMember member;
    private final CompletableFuture<Void> serving;

    SlowMember(TestCluster cluster, String name) {
      Map<String, String> flags =
          Map.of(
              "name",
              name,
              "data-dir",
              directory.resolve(name).toString(),
              "listen-peer-urls",
              cluster.peerUrl(name),
              "listen-client-urls",
              "http://127.0.0.1:" + clientPort,
              "election-timeout",
              TestCluster.STEADY_ELECTION_TIMEOUT_MS);
      member = new EmbeddedMember(EmbeddedMember.settings(flags), TestCluster.SMALL, this, this);
      serving = member.start();
      CompletableFuture.anyOf(held, serving).orTimeout(1, TimeUnit.MINUTES).join();
    }

    void outliveTtl() {
      aheadNs.addAndGet(TimeUnit.SECONDS.toNanos(2 * TTL_SECONDS));
    }

    void openPorts() {
      released.complete(null);
      serving.orTimeout(1, TimeUnit.MINUTES).join();
    }

    @Override
    public Clock clock() {
      return new Clock(System::nanoTime, aheadNs::get);
    }

    @Override
    public void beforeClients(BooleanSupplier othersServe) {
      held.complete(null);
      released.join();
    }

    @Override
    public void onFatalError(EmbeddedMember.Fault fault) {}

    @Override
    public void onRemoved() {}

    @Override
    public void close() {
      released.complete(null);
      member.close(false);
      assertThat(member.fault()).isNull();
    }
  }
}
