package io.mooring.it.client;

import static io.mooring.it.client.Waits.eventually;
import static io.mooring.it.client.Waits.get;
import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.client.Discovery;
import io.mooring.client.KeyRange;
import io.mooring.client.KeyValue;
import io.mooring.client.MooringClient;
import io.mooring.client.Permission;
import io.mooring.client.Put;
import io.mooring.client.Registration;
import io.mooring.client.ServiceInstance;
import io.mooring.client.ServiceInstance.Status;
import io.mooring.client.internal.Internals;
import io.mooring.it.cluster.ClientProxies;
import io.mooring.testkit.MooringCluster;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;

/** Members and callers apply control keys to instances whose own process does not. */
@Tag("gate")
class DrainIT {

  private static final String DRAIN = "{\"drain\":true}";

  private static final String KRATOS = "{\"endpoints\":[\"grpc://10.0.0.3:90\"]}";

  /** As a client without the field {@code since} writes it. */
  private static final String PLAIN =
      """
      {"id":"a","metadata":{"weight":"100"},"endpoints":["http://10.0.0.7:8080"],\
      "Addr":"10.0.0.7:8080"}\
      """;

  private static MooringCluster cluster;
  private static MooringClient client;

  private String name;

  @BeforeAll
  static void start() {
    cluster = MooringCluster.start();
    client = connect(cluster);
  }

  @AfterAll
  static void stop() {
    client.close();
    cluster.close();
  }

  @BeforeEach
  void chooseName(TestInfo test) {
    name = test.getTestMethod().orElseThrow().getName();
  }

  @Test
  void anInstanceThatHangsIsDrainedWeightedAndRestored() {
    try (ClientProxies proxies = new ClientProxies(new Target.Kit(cluster).clientPorts());
        MooringClient owner =
            MooringClient.builder()
                .endpoints(proxies.urls())
                .discoverMembers(false)
                .failoverTimeout(Waits.LIMIT)
                .timeout(Waits.LIMIT.multipliedBy(2))
                .sessionTtl(Duration.ofMinutes(10))
                .build();
        Discovery callers = client.registry().discover(name)) {
      Registration registration = get(owner.registry().register(instance().build()));
      KeyValue own = serving().orElseThrow();
      awaitDiscovered(callers, instance().build());
      proxies.holdResponses();

      get(client.put(controlKey("a"), DRAIN));
      awaitDiscovered(callers);
      assertThat(get(client.registry().instances(name)))
          .containsExactly(instance().status(Status.DRAINED).build());
      get(client.put(controlKey("a"), "{\"weight\":5}"));
      awaitDiscovered(callers, instance().weight(5).build());
      get(client.delete(controlKey("a")));
      awaitDiscovered(callers, instance().build());
      assertThat(serving().orElseThrow().value()).isEqualTo(own.value());
      assertThat(serving().orElseThrow().lease()).isEqualTo(own.lease());

      get(client.put(controlKey("a"), DRAIN));
      awaitDiscovered(callers);
      proxies.dropConnections();
      get(registration.setStatus(Status.UP));
      assertThat(registration.instance().status()).isEqualTo(Status.DRAINED);
      assertThat(serving()).isEmpty();
      registration.close();
      assertThat(get(client.registry().instances(name))).isEmpty();
    }
  }

  @Test
  void anInstanceThatIgnoresItsDrainIsMovedAgainAndLeavesWithItsLease() {
    long lease = get(client.leases().grant(Duration.ofMinutes(10))).id();
    get(client.put(controlKey("a"), DRAIN));
    for (int i = 0; i < 2; i++) {
      get(client.execute(Put.of(servingKey("a"), PLAIN).withLease(lease)));
      awaitStored(client, instance().status(Status.DRAINED).build());
    }
    get(client.leases().revoke(lease));
    assertThat(get(client.registry().instances(name))).isEmpty();
  }

  @Test
  void theKeysOfOtherFrameworksStay() {
    get(client.put(servingKey("kratos"), KRATOS));
    get(client.put(controlKey("kratos"), DRAIN));
    get(client.put(servingKey("a"), PLAIN));
    get(client.put(controlKey("a"), DRAIN));
    eventually("the later drain").until(() -> serving().isEmpty());
    assertThat(get(client.get(servingKey("kratos"))).orElseThrow().version()).isOne();
  }

  @Test
  void discoveryAppliesOverridesToOtherFrameworksInstances() {
    get(client.put(servingKey("grpc"), "{\"Addr\":\"10.0.0.2:90\",\"Metadata\":{\"k\":\"v\"}}"));
    get(client.put(servingKey("kratos"), KRATOS));
    get(client.put(controlKey("kratos"), DRAIN));
    ServiceInstance.Builder grpc =
        ServiceInstance.builder(name, "grpc://10.0.0.2:90").id("grpc").metadata("k", "v");
    ServiceInstance unweighted = grpc.build();
    List<List<ServiceInstance>> lists = new CopyOnWriteArrayList<>();
    try (Discovery callers = client.registry().discover(name, lists::add)) {
      assertThat(get(callers.ready())).containsExactly(unweighted);

      get(client.put(controlKey("grpc"), "{\"weight\":5}"));
      awaitDiscovered(callers, grpc.weight(5).build());
      assertThat(get(client.registry().instances(name)))
          .containsExactly(grpc.build(), kratos().status(Status.DRAINED).build());
      assertThat(lists).allMatch(list -> list.size() == 1);

      get(client.delete(controlKey("grpc")));
      get(client.delete(controlKey("kratos")));
      awaitDiscovered(callers, unweighted, kratos().build());
    }
  }

  @Test
  void overridesAreWatchedOnlyOnceAnotherFrameworkRegisters() {
    get(client.put(controlKey("kratos"), DRAIN));
    get(client.put(servingKey("a"), PLAIN));
    List<List<ServiceInstance>> lists = new CopyOnWriteArrayList<>();
    try (MooringClient caller = connect(cluster);
        Discovery callers = caller.registry().discover(name, lists::add)) {
      get(callers.ready());
      assertThat(Internals.transport(caller).stats.watches.get()).isOne();

      get(client.put(servingKey("kratos"), KRATOS));
      get(client.delete(servingKey("a")));
      eventually("the removal").until(() -> lists.size() > 1);
      assertThat(lists).containsExactly(List.of(instance().build()), List.of());
    }
  }

  @Test
  void aCallerThatMayNotReadOverridesStillDiscovers() {
    try (MooringCluster secured =
            MooringCluster.builder()
                .user("root", "secret")
                .user("caller", "secret", "/services/")
                .start();
        MooringClient root = new Target.Kit(secured).client().user("root", "secret").build();
        MooringClient caller = new Target.Kit(secured).client().user("caller", "secret").build()) {
      get(root.put(servingKey("kratos"), KRATOS));
      get(root.put(controlKey("kratos"), DRAIN));
      Discovery callers = caller.registry().discover(name);
      assertThat(get(callers.ready())).containsExactly(kratos().build());

      get(root.put(servingKey("a"), PLAIN));
      awaitDiscovered(callers, instance().build(), kratos().build());
      get(root.put(controlKey("a"), DRAIN));
      awaitDiscovered(callers, kratos().build());
      assertThat(Internals.transport(caller).stats.failures.sum()).isOne();

      KeyRange standby = KeyRange.prefix("/mooring/registry/standby/");
      get(root.auth().grantPermission("caller", Permission.of(Permission.Access.READ, standby)));
      assertThat(get(caller.registry().instances(name))).contains(kratos().build());
    }
  }

  @Test
  void anUndrainIsAppliedOnAFullDisk() {
    get(client.put(servingKey("a"), PLAIN));
    get(client.put(controlKey("a"), DRAIN));
    eventually("the drain").until(() -> serving().isEmpty());
    cluster.member(0).fillDisk();
    try {
      get(client.delete(controlKey("a")));
      awaitStored(client, instance().build());
    } finally {
      cluster.member(0).restoreDisk();
    }
  }

  @Test
  void theEndOfAWeightThatMeetsAFullDiskIsAppliedAfterARestart() {
    get(client.put(servingKey("a"), PLAIN));
    get(client.put(controlKey("a"), "{\"weight\":5}"));
    awaitStored(client, instance().weight(5).build());
    cluster.member(0).fillDisk();
    try {
      get(client.delete(controlKey("a")));
      eventually("the warning").until(() -> cluster.logs().contains("cannot apply an override"));
      cluster.member(0).stop();
      cluster.member(0).restart();
    } finally {
      cluster.member(0).restoreDisk();
    }
    awaitStored(client, instance().build());
  }

  @Test
  void oneFollowerWithACatalogueAndTheRightToWriteTheControlKeyAreEnough() {
    try (MooringCluster three =
            MooringCluster.builder()
                .members(3)
                .flag(0, "catalogue", "false")
                .flag(1, "catalogue", "false")
                .user("root", "secret")
                .user("operator", "secret", "/mooring/registry/control/")
                .start();
        MooringClient root = new Target.Kit(three).client().user("root", "secret").build();
        MooringClient operator =
            new Target.Kit(three).client().user("operator", "secret").build()) {
      get(root.cluster().moveLeader(three.leader().clientUrl().toString(), three.member(0).id()));
      get(root.executeOnce(Put.of(servingKey("a"), PLAIN)));
      get(operator.put(controlKey("a"), DRAIN));
      awaitStored(root, instance().status(Status.DRAINED).build());
      get(operator.delete(controlKey("a")));
      awaitStored(root, instance().build());
    }
  }

  private static MooringClient connect(MooringCluster to) {
    return new Target.Kit(to).client().timeout(Waits.LIMIT).build();
  }

  private ServiceInstance.Builder instance() {
    return ServiceInstance.builder(name, "http://10.0.0.7:8080").id("a");
  }

  private ServiceInstance.Builder kratos() {
    return ServiceInstance.builder(name, "grpc://10.0.0.3:90").id("kratos");
  }

  private String servingKey(String id) {
    return "/services/" + name + "/" + id;
  }

  private String controlKey(String id) {
    return "/mooring/registry/control/" + name + "/" + id;
  }

  private Optional<KeyValue> serving() {
    return get(client.get(servingKey("a")));
  }

  private static void awaitDiscovered(Discovery callers, ServiceInstance... expected) {
    eventually("the list")
        .untilAsserted(() -> assertThat(callers.instances()).containsExactly(expected));
  }

  private void awaitStored(MooringClient reader, ServiceInstance expected) {
    eventually("the instance")
        .untilAsserted(
            () -> assertThat(get(reader.registry().instances(name))).containsExactly(expected));
  }
}
