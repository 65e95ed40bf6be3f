package io.mooring.it.cluster;

import static java.util.Collections.nCopies;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.mooring.api.etcdserverpb.DeleteRangeRequest;
import io.mooring.api.etcdserverpb.DeleteRangeResponse;
import io.mooring.api.etcdserverpb.PutRequest;
import io.mooring.api.etcdserverpb.RequestOp;
import io.mooring.api.etcdserverpb.TxnRequest;
import io.mooring.api.etcdserverpb.TxnResponse;
import io.mooring.api.testing.Covers;
import io.mooring.bench.load.RegistryClients;
import io.mooring.bench.load.RegistryShape;
import io.mooring.loadclient.Endpoint;
import io.mooring.loadclient.GrpcConnector;
import io.mooring.testing.RawClient;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestReporter;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * A service registry on real processes: its leader is killed, then the next one is paused, then the
 * disk of the next one hangs, each time in the middle of a release that changes a fifth of all
 * instances. At last another client deletes very many keys. No watcher may miss an event, and no
 * instance may vanish while it is renewed.
 *
 * <p>{@code -Dregistry.instances=20000 -Dregistry.watchers=2000 -Dregistry.engines=lmdb,rocksdb}
 * sets the extent.
 *
 * <p>{@code -Dregistry.deletedKeys} sizes the large delete.
 */
@Tag("gate")
@EnabledOnOs(value = OS.LINUX, disabledReason = "pauses processes and reads /proc")
class RegistryIT {

  private static final int INSTANCES = Integer.getInteger("registry.instances", 1_000);
  private static final int WATCHERS = Integer.getInteger("registry.watchers", 100);
  private static final int DELETED_KEYS = Integer.getInteger("registry.deletedKeys", 20_000);
  private static final int MEMBERS = 3;
  private static final int CHANGES_PER_SECOND = 50;
  private static final int QUIET_SECONDS = 3;

  /** Below the TTL of the registry, since the clients of a paused member do not move. */
  private static final int PAUSE_SECONDS = 6;

  private static final int HANG_SECONDS = 15;

  /**
   * One machine runs all of it: two cores pass on some 200,000 events a second in the worst case.
   */
  private static final int PATIENCE_SECONDS = (int) (60 + (long) INSTANCES * WATCHERS / 200_000);

  @TempDir private Path temp;

  static Stream<String> engines() {
    return Stream.of(System.getProperty("registry.engines", "lmdb").split(","));
  }

  private interface Fault {
    void strike(int leader) throws Exception;
  }

  @ParameterizedTest
  @MethodSource("engines")
  @Covers({"F2", "F7", "F17", "P11", "P17", "P18"})
  void noEventIsMissedAndNoInstanceVanishes(String engine, TestReporter reporter) throws Exception {
    HeldSyncs disks = new HeldSyncs(temp);
    try (GrpcConnector connector = new GrpcConnector(1, GrpcConnector.Credentials.NONE);
        ServerCluster cluster =
            ServerCluster.start(temp, disks.over(nCopies(MEMBERS, Program.mooring(engine))))) {
      cluster.awaitLeader();
      List<Endpoint> endpoints =
          cluster.clientPorts().stream()
              .map(port -> new Endpoint("127.0.0.1", port, false))
              .toList();
      RegistryClients registry =
          new RegistryClients(connector, endpoints, RegistryShape.oneService(INSTANCES, WATCHERS));
      await(registry.register());
      await(registry.watch());
      during(registry, cluster, cluster::kill9, 0, cluster::restart);
      during(registry, cluster, cluster::pause, PAUSE_SECONDS, cluster::resume);
      during(registry, cluster, disks::hold, HANG_SECONDS, disks::release);
      during(registry, cluster, leader -> putAndDelete(cluster, leader), 0, leader -> {});
      RegistryClients.Outcome outcome = await(registry.outcome(PATIENCE_SECONDS));
      await(registry.finish());
      reporter.publishEntry(
          engine + ", " + INSTANCES + " instances, " + WATCHERS + " watchers",
          "%s events missed, %s instances vanished, changes seen by all after %s ms (median), %s ms"
                  .formatted(
                      outcome.missed(),
                      outcome.expired(),
                      outcome.latencies().getValueAtPercentile(50) / 1_000,
                      outcome.latencies().getValueAtPercentile(99) / 1_000)
              + " (p99)");
      assertThat(outcome.missed()).as("events missed").isZero();
      assertThat(outcome.expired()).as("instances that vanished").isZero();
    }
  }

  /** Lets a fault strike the leader during a release, and ends it some seconds later. */
  private static void during(
      RegistryClients registry, ServerCluster cluster, Fault begin, int seconds, Fault end)
      throws Exception {
    await(registry.updateAtRate(CHANGES_PER_SECOND, QUIET_SECONDS));
    int leader = cluster.awaitLeader();
    registry.deploy(INSTANCES / 5);
    begin.strike(leader);
    await(registry.updateAtRate(CHANGES_PER_SECOND, seconds + 1));
    end.strike(leader);
    await(registry.updateAtRate(CHANGES_PER_SECOND, QUIET_SECONDS));
  }

  /** Such a delete once stalled all renewals for 20 s, and cost thousands their leases. */
  private static void putAndDelete(ServerCluster cluster, int member) {
    try (RawClient client = new RawClient(cluster.clientPorts().get(member), 60_000)) {
      for (int first = 0; first < DELETED_KEYS; first += 100) {
        TxnRequest.Builder puts = TxnRequest.newBuilder();
        for (int key = first; key < first + 100; key++) {
          PutRequest.Builder put =
              PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("other/" + key));
          puts.addSuccess(RequestOp.newBuilder().setRequestPut(put));
        }
        repeat(() ->
            client.call("etcdserverpb.KV/Txn", puts.build(), TxnResponse.getDefaultInstance()));
      }
      DeleteRangeRequest all =
          DeleteRangeRequest.newBuilder()
              .setKey(ByteString.copyFromUtf8("other/"))
              .setRangeEnd(ByteString.copyFromUtf8("other0"))
              .build();
      repeat(() ->
          client.call(
              "etcdserverpb.KV/DeleteRange", all, DeleteRangeResponse.getDefaultInstance()));
    }
  }

  /** On a busy machine the leader may change by itself. */
  private static void repeat(Supplier<RawClient.Reply<?>> call) {
    for (int attempt = 1; !call.get().ok(); attempt++) {
      assertThat(attempt).as("attempts").isLessThan(10);
    }
  }

  private static <T> T await(CompletableFuture<T> future) throws Exception {
    return future.get(10, TimeUnit.MINUTES);
  }
}
