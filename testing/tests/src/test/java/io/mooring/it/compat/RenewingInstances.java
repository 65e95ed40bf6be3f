package io.mooring.it.compat;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.mooring.api.etcdserverpb.LeaseRevokeRequest;
import io.mooring.api.etcdserverpb.LeaseRevokeResponse;
import io.mooring.it.cluster.ServerCluster;
import io.mooring.testing.Calls;
import io.mooring.testing.MetricsPage;
import io.mooring.testing.RawClient;
import io.mooring.testing.TestCluster;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.awaitility.Awaitility;

/** One instance for each member of a cluster, which sends its heartbeats only to that member. */
final class RenewingInstances implements AutoCloseable {

  private final ServerCluster cluster;
  private final long ttlSeconds;
  private final List<RawClient> clients = new ArrayList<>();
  private final List<Long> leases = new ArrayList<>();

  RenewingInstances(ServerCluster cluster, long ttlSeconds) {
    this.cluster = cluster;
    this.ttlSeconds = ttlSeconds;
    cluster.clientPorts().forEach(port -> clients.add(new RawClient(port, 30_000)));
    clients.forEach(client -> leases.add(register(client)));
  }

  private long register(RawClient client) {
    return TestCluster.retry(() -> {
      long lease = Calls.grant(client, ttlSeconds);
      Calls.put(client, keyOf(lease), "{\"Addr\":\"10.0.0.1:80\"}", lease).value();
      return lease;
    });
  }

  private static String keyOf(long lease) {
    return "/services/pay/i" + lease;
  }

  /** Sends one heartbeat for each instance, and fails if one has expired. */
  void renewAll() {
    for (int member = 0; member < clients.size(); member++) {
      renew(member);
    }
  }

  private void renew(int member) {
    long ttl =
        Awaitility.await("a heartbeat at m" + member)
            .atMost(Duration.ofMinutes(1))
            .pollInSameThread()
            .pollDelay(Duration.ZERO)
            .ignoreException(StatusRuntimeException.class) // the member may have just restarted
            .until(() -> clients.get(member).keepAlive(leases.get(member)).getTTL(), any -> true);
    assertThat(ttl).as("the TTL of the instance at m%s", member).isEqualTo(ttlSeconds);
  }

  /** Waits until a member responds to a heartbeat before the leader has counted it. */
  void awaitLocalRenewal(int member, int leader) {
    TestCluster.until(() -> {
      renewAll();
      return isRenewedLocally(member, leader);
    });
  }

  /** Sends a heartbeat, and returns whether the response came before the leader counted it. */
  boolean isRenewedLocally(int member, int leader) {
    double before = renewals(leader);
    renew(member);
    return renewals(leader) == before;
  }

  private double renewals(int leader) {
    return MetricsPage.of(cluster.clientPorts().get(leader))
        .total("etcd_debugging_lease_renewed_total");
  }

  /** Keeps renewing until an instance with the same TTL, which registers now, has expired. */
  void outliveCrashedInstance() {
    RawClient client = clients.getLast();
    long crashed = register(client);
    Awaitility.await("the crashed instance's expiry")
        .atMost(Duration.ofMinutes(1))
        .pollInSameThread()
        .pollInterval(Duration.ofMillis(500))
        .until(() -> {
          renewAll();
          return TestCluster.retry(() -> Calls.timeToLive(client, crashed)) < 0;
        });
    renewAll();
    // A local renewal could succeed just after an expiry, but a linearizable read would show it.
    for (long lease : leases) {
      assertThat(TestCluster.retry(() -> Calls.get(client, keyOf(lease)))).isNotNull();
    }
  }

  /** Revokes the leases. A request that is rejected, as during an election, is retried. */
  void deregisterAll() {
    RawClient client = clients.getLast();
    for (long lease : leases) {
      LeaseRevokeRequest revoke = LeaseRevokeRequest.newBuilder().setID(lease).build();
      TestCluster.until(() -> {
        Status status =
            client
                .call(
                    "etcdserverpb.Lease/LeaseRevoke",
                    revoke,
                    LeaseRevokeResponse.getDefaultInstance())
                .status();
        return status.isOk() || status.getCode() == Status.Code.NOT_FOUND;
      });
    }
  }

  @Override
  public void close() {
    clients.forEach(RawClient::close);
  }
}
