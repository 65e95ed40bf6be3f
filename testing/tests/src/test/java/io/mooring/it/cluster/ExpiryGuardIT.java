package io.mooring.it.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.mooring.api.etcdserverpb.LeaseGrantRequest;
import io.mooring.api.etcdserverpb.LeaseGrantResponse;
import io.mooring.api.etcdserverpb.LeaseLeasesRequest;
import io.mooring.api.etcdserverpb.LeaseLeasesResponse;
import io.mooring.api.etcdserverpb.LeaseStatus;
import io.mooring.api.etcdserverpb.PutRequest;
import io.mooring.api.etcdserverpb.PutResponse;
import io.mooring.api.testing.Covers;
import io.mooring.api.v3lockpb.LockRequest;
import io.mooring.api.v3lockpb.LockResponse;
import io.mooring.testing.MetricsPage;
import io.mooring.testing.RawClient;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.LongStream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** All instances of a registry miss their renewals, and all but one come back. */
class ExpiryGuardIT {

  private static final int LEASES = 1_500;
  private static final int TTL_SECONDS = 20;

  private static final String INSTANCE =
      """
      {"endpoints":["http://10.0.0.1:80"],"Addr":"10.0.0.1:80"}\
      """;
  private static final String PATRONI_MEMBER =
      """
      {"conn_url":"postgres://10.0.0.1:5432/postgres","api_url":"http://10.0.0.1:8008/patroni"}\
      """;

  @TempDir Path temp;

  @Test
  @Covers({"P17", "P18"})
  @Tag("faults")
  void lateInstancesKeepTheirLeasesAndTheDeadOneLosesIt() {
    List<Program> programs = Program.mixed("--lease-expiry-guard=15", Program.STEADY_LEADER);
    try (ServerCluster cluster = ServerCluster.start(temp, programs)) {
      int leader = cluster.awaitLeader();
      int leaderPort = cluster.clientPorts().get(leader);
      try (RawClient client = new RawClient(cluster.clientPorts().get((leader + 1) % 3))) {
        LongStream.rangeClosed(1, LEASES).parallel().forEach(id -> grant(client, id));
        renewRegularly(() -> renew(client, 1));
        cluster.process(leader).awaitOutput("leases were not renewed in time");
        Awaitility.await()
            .during(Duration.ofSeconds(TTL_SECONDS / 2))
            .until(() -> MetricsPage.of(leaderPort).value("mooring_leases_held") == LEASES);
        assertThat(leases(client)).hasSize(LEASES);

        renew(client, 2);
        assertThat(MetricsPage.of(leaderPort).value("mooring_leases_saved_total"))
            .isEqualTo(LEASES - 1);
        Awaitility.await()
            .until(() -> {
              renew(client, 2);
              return leases(client).size() < LEASES;
            });
        assertThat(leases(client)).hasSize(LEASES - 1).doesNotContain(1L);
      }
    }
  }

  /** The default guard. Ten instances are far too few for the share of all leases. */
  @Test
  @Covers({"P17", "P18", "L11"})
  @Tag("gate")
  void aSmallServiceIsHeldWhileAllOtherLeasesUnderItsPrefixExpire() {
    List<Program> programs = Program.mixed(Program.STEADY_LEADER);
    try (ServerCluster cluster = ServerCluster.start(temp, programs)) {
      int leader = cluster.awaitLeader();
      int leaderPort = cluster.clientPorts().get(leader);
      try (RawClient client = new RawClient(cluster.clientPorts().get((leader + 1) % 3))) {
        LongStream.rangeClosed(1, 10).forEach(id -> register(client, "/services/pay/", id));
        register(client, "/services/search/", 11);
        register(client, "/services/pay/", 12);
        for (long id = 13; id <= 15; id++) {
          grant(client, id);
          put(client, "/services/patroni/members/pg" + id, PATRONI_MEMBER, id);
          grant(client, id + 3);
          put(client, "/services/own/" + id, "{\"Addr\":\"10.0.0.1:80\"}", id + 3);
        }
        put(client, "/services/patroni/leader", "pg13", 13);
        LockRequest lock =
            LockRequest.newBuilder().setName(ByteString.copyFromUtf8("job")).setLease(12).build();
        client.call("v3lockpb.Lock/Lock", lock, LockResponse.getDefaultInstance()).value();
        renewRegularly(() -> LongStream.rangeClosed(1, 18).forEach(client::keepAlive));
        cluster.process(leader).awaitOutput(" of 11 keys under /services/pay/ were not renewed");
        Awaitility.await().until(() -> leases(client).stream().allMatch(id -> id <= 10));
        assertThat(leases(client)).hasSize(10);
        Awaitility.await()
            .until(() -> MetricsPage.of(leaderPort).value("mooring_leases_held") == 10);
        LongStream.rangeClosed(1, 10)
            .forEach(id -> assertThat(client.keepAlive(id).getTTL()).isEqualTo(TTL_SECONDS));
      }
    }
  }

  /** Renews for more than half a TTL, after which the guard counts a lease. */
  private static void renewRegularly(Runnable renewAll) {
    renewAll.run();
    Awaitility.await()
        .pollInterval(Duration.ofSeconds(1))
        .during(Duration.ofSeconds(TTL_SECONDS / 2))
        .untilAsserted(renewAll::run);
    renewAll.run();
  }

  private static void register(RawClient client, String service, long id) {
    grant(client, id);
    put(client, service + "instance-" + id, INSTANCE, id);
  }

  private static void put(RawClient client, String key, String value, long id) {
    PutRequest put =
        PutRequest.newBuilder()
            .setKey(ByteString.copyFromUtf8(key))
            .setValue(ByteString.copyFromUtf8(value))
            .setLease(id)
            .build();
    client.call("etcdserverpb.KV/Put", put, PutResponse.getDefaultInstance()).value();
    assertThat(client.keepAlive(id).getTTL()).isEqualTo(TTL_SECONDS);
  }

  private static void grant(RawClient client, long id) {
    LeaseGrantRequest grant = LeaseGrantRequest.newBuilder().setID(id).setTTL(TTL_SECONDS).build();
    client
        .call("etcdserverpb.Lease/LeaseGrant", grant, LeaseGrantResponse.getDefaultInstance())
        .value();
  }

  private static void renew(RawClient client, long firstId) {
    LongStream.rangeClosed(firstId, LEASES)
        .parallel()
        .forEach(id -> assertThat(client.keepAlive(id).getTTL()).isEqualTo(TTL_SECONDS));
  }

  private static List<Long> leases(RawClient client) {
    return client
        .call(
            "etcdserverpb.Lease/LeaseLeases",
            LeaseLeasesRequest.getDefaultInstance(),
            LeaseLeasesResponse.getDefaultInstance())
        .value()
        .getLeasesList()
        .stream()
        .map(LeaseStatus::getID)
        .toList();
  }
}
