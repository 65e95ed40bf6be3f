package io.mooring.member;

import static io.mooring.client.BlockingClient.await;
import static io.mooring.testing.TestCluster.until;
import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.client.Auth;
import io.mooring.client.ClientBuilder;
import io.mooring.client.Discovery;
import io.mooring.client.KeyRange;
import io.mooring.client.MooringClient;
import io.mooring.client.Permission;
import io.mooring.client.Permission.Access;
import io.mooring.client.Registration;
import io.mooring.client.ServiceInstance;
import io.mooring.client.ServiceInstance.Status;
import io.mooring.client.internal.Internals;
import io.mooring.member.control.ControlledMember;
import io.mooring.testing.TestCluster;
import io.mooring.testing.Tools;
import io.mooring.testing.Users;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** How the Java client learns its region, and what it then registers and discovers. */
@Tag("gate")
class RegionClientsTest {

  @TempDir Path directory;
  private TestCluster cluster;
  private final List<MooringClient> clients = new ArrayList<>();

  @BeforeEach
  void prepare() {
    cluster = new TestCluster(directory, TestCluster.SMALL, "http", TestCluster.QUICK);
    cluster.flags().put("initial-cluster-token", "0123456789abcdef".repeat(2));
    cluster.flags().put("bcrypt-cost", "4");
  }

  @AfterEach
  void close() {
    clients.forEach(MooringClient::close);
    cluster.close();
  }

  @Test
  void aClientCallsItsOwnRegionEvenAfterAFailover() {
    startRegions();
    register(connect(builder("eu")), instance("pay", "far"));
    MooringClient client = connect(builder("us", "eu"));
    Registration near = register(client, instance("pay", "near"));
    register(client, instance("pay", "stated").metadata("region", "asia"));
    List<List<String>> lists = new CopyOnWriteArrayList<>();
    Discovery pay = client.blocking().discover("pay", list -> lists.add(names(list)));
    Discovery everywhere = client.registry().allRegions().discover("pay");
    List<String> all = List.of("eu/far", "us/near", "asia/stated");
    assertThat(names(await(everywhere.ready()))).isEqualTo(all);
    assertThat(names(client.blocking().instances("pay"))).isEqualTo(all);
    MooringClient explicit = connect(builder("eu").region("us"));
    assertThat(names(explicit.blocking().discover("pay").instances())).containsExactly("us/near");

    cluster.stop("us");
    client.blocking().get("any"); // waits for the failover
    await(near.setStatus(Status.DOWN));
    until(() -> pay.instances().size() == 2);
    await(near.setStatus(Status.UP));
    until(() -> lists.size() == 3);

    assertThat(lists)
        .containsExactly(List.of("us/near"), List.of("eu/far", "asia/stated"), List.of("us/near"));
  }

  @Test
  void regionMetadataHasNoEffectUntilTheMemberRestartsWithARegion() {
    cluster.flags().put("listen-client-urls", "http://127.0.0.1:" + Tools.freePort());
    cluster.found("a");
    MooringClient client = connect(builder("a"));
    register(client, instance("pay", "far").metadata("region", "asia"));
    register(client, instance("pay", "near"));
    MooringClient other = connect(builder("a").region("asia")); // has no reason to write again
    register(other, instance("stock", "far"));
    register(other, instance("stock", "near").metadata("region", "eu"));
    Discovery pay = client.blocking().discover("pay");
    Discovery unchanged = client.blocking().discover("stock");
    assertThat(names(pay.instances())).containsExactly("asia/far", "/near");
    assertThat(names(unchanged.instances())).containsExactly("asia/far", "eu/near");

    cluster.stop("a");
    cluster.start("a", "--region=eu");

    until(() -> names(pay.instances()).equals(List.of("eu/near")));
    until(() -> names(unchanged.instances()).equals(List.of("eu/near")));
  }

  @Test
  void aDiscoveredMemberDoesNotDecideTheRegion() {
    cluster.found("a");
    cluster.flags().put("region", "asia");
    cluster.join("b", /* learner= */ false, "a");
    MooringClient client = connect(builder("a"));
    client.blocking().put("first", "");
    client.blocking().put("second", ""); // the member list was requested before the first
    cluster.lead("b");
    cluster.remove(cluster.id("a"), "b");

    client.blocking().get("any"); // waits for the failover

    assertThat(register(client, instance("pay", "near")).instance().region()).isEmpty();
  }

  @Test
  void aServiceUserKeepsItsLocalInstancesThroughAPartition() {
    startRegions();
    Users.enable(cluster.client("eu"), "secret");
    MooringClient root = connect(builder("eu").user("root", "secret"));
    addPayUser(root.auth());
    register(root, instance("pay", "far"));
    register(root, instance("stock", "far"));
    register(root, instance("stock", "near").metadata("region", "us"));
    ClientBuilder asPay = builder("us").user("pay", "secret").sessionTtl(Duration.ofSeconds(5));
    MooringClient client = connect(asPay);
    register(client, instance("pay", "near"));
    List<List<String>> lists = new CopyOnWriteArrayList<>();
    client.blocking().discover("pay", list -> lists.add(names(list)));
    long oldLease = leaseOf(root, "/services/pay/near");

    // The renewals stand in for the members, which defer the expiry of a lost region's instances.
    try (ScheduledExecutorService renewals = Executors.newSingleThreadScheduledExecutor()) {
      var _ =
          renewals.scheduleWithFixedDelay(
              () -> await(root.leases().renew(oldLease)), 0, 200, TimeUnit.MILLISECONDS);
      setPartitioned(true);
      until(() -> Internals.transport(client).stats.sessionsLost.sum() > 0);
      for (MooringClient caller : List.of(client, connect(asPay))) {
        assertThat(names(caller.blocking().discover("stock").instances()))
            .containsExactly("us/near");
      }
      setPartitioned(false);
      until(() -> leaseOf(root, "/services/pay/near") != oldLease);
    }
    await(root.leases().revoke(oldLease));
    register(client, instance("pay", "new"));

    until(() -> lists.size() > 1);
    assertThat(lists).containsExactly(List.of("us/near"), List.of("us/near", "us/new"));
  }

  /** Starts a member and a read replica, each named after its region. */
  private void startRegions() {
    cluster.flags().put("region", "eu");
    cluster.found("eu");
    cluster.flags().put("region", "us");
    cluster.startReplica("us", "eu");
  }

  private void setPartitioned(boolean partitioned) {
    ControlledMember member = cluster.member("eu");
    ControlledMember replica = cluster.member("us");
    member.partitionFrom(partitioned ? Set.of(replica.memberId()) : Set.of());
    replica.partitionFrom(partitioned ? Set.of(member.memberId()) : Set.of());
  }

  /** Adds a user who may only register the service pay, and call the service stock. */
  private static void addPayUser(Auth auth) {
    await(auth.addUser("pay", "secret"));
    await(auth.addRole("pay"));
    await(auth.grantRole("pay", "pay"));
    Map.of(
            "/services/pay/", Access.READ_WRITE,
            "/mooring/registry/standby/pay/", Access.READ_WRITE,
            "/mooring/registry/control/pay/", Access.READ,
            "/services/stock/", Access.READ)
        .forEach((prefix, access) ->
            await(auth.grantPermission("pay", Permission.of(access, KeyRange.prefix(prefix)))));
  }

  private static long leaseOf(MooringClient client, String key) {
    return client.blocking().get(key).orElseThrow().lease();
  }

  private static ServiceInstance.Builder instance(String service, String id) {
    return ServiceInstance.builder(service, "http://127.0.0.1:1").id(id);
  }

  private static Registration register(MooringClient client, ServiceInstance.Builder instance) {
    return client.blocking().register(instance.build());
  }

  /** Returns each instance as {@code REGION/ID}. */
  private static List<String> names(List<ServiceInstance> instances) {
    return instances.stream().map(it -> it.region() + "/" + it.id()).toList();
  }

  /** Returns a builder for a client that starts at the first of these endpoints. */
  private ClientBuilder builder(String... names) {
    ClientBuilder builder =
        MooringClient.builder()
            .endpoints(
                Stream.of(names).map(name -> "127.0.0.1:" + cluster.clientPort(name)).toList())
            .timeout(Duration.ofMinutes(1));
    Internals.settings(builder).shuffleEndpoints = false;
    return builder;
  }

  private MooringClient connect(ClientBuilder builder) {
    MooringClient client = builder.build();
    clients.add(client);
    return client;
  }
}
