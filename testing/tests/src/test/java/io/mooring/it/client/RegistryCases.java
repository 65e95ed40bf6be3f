package io.mooring.it.client;

import static io.mooring.it.client.Waits.assertFails;
import static io.mooring.it.client.Waits.eventually;
import static io.mooring.it.client.Waits.get;
import static io.mooring.it.client.Waits.next;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.mooring.client.Discovery;
import io.mooring.client.KeyValue;
import io.mooring.client.MooringClient;
import io.mooring.client.MooringException.Reason;
import io.mooring.client.Put;
import io.mooring.client.Registration;
import io.mooring.client.Registry;
import io.mooring.client.ServiceInstance;
import io.mooring.client.ServiceInstance.Status;
import io.mooring.client.Session;
import io.mooring.it.cluster.ClientProxies;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Registration and discovery on one member. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
abstract class RegistryCases {

  Target target;
  MooringClient client;
  Registry registry;
  String name;

  abstract Target start(Path directory);

  @BeforeAll
  void connect(@TempDir Path directory) {
    target = start(directory);
    client = target.client().timeout(Waits.LIMIT).sessionTtl(Waits.LIMIT).build();
    registry = client.registry();
  }

  @BeforeEach
  void chooseName(TestInfo test) {
    name = test.getTestMethod().orElseThrow().getName();
  }

  @AfterAll
  void disconnect() {
    if (target != null) {
      client.close();
      target.close();
    }
  }

  @Test
  void aDiscoveryFollowsInstancesThatComeAndGo() throws Exception {
    BlockingQueue<List<ServiceInstance>> lists = new LinkedBlockingQueue<>();
    try (Discovery discovery = registry.discover(name, lists::add)) {
      assertThat(next(lists)).isEmpty();
      assertThat(get(discovery.ready())).isEmpty();
      // A service whose name begins with this one is another service.
      get(registry.register(ServiceInstance.builder(name + "2", "http://h:1").build())).close();
      Registration b = get(registry.register(instance("b")));
      assertThat(next(lists)).containsExactly(instance("b"));
      try (MooringClient other = target.client().build()) {
        get(other.registry().register(instance("a")));
        assertThat(next(lists)).containsExactly(instance("a"), instance("b"));
        assertThat(registry.services().thenApply(all -> all.contains(name)))
            .succeedsWithin(Waits.LIMIT)
            .isEqualTo(true);
      }
      assertThat(next(lists)).containsExactly(instance("b"));
      ServiceInstance heavier = instance("b").toBuilder().weight(7).zone("z").build();
      get(b.update(heavier));
      assertThat(next(lists)).containsExactly(heavier);
      b.close();
      assertThat(next(lists)).isEmpty();
      assertThat(discovery.instances()).isEmpty();
      assertThat(get(registry.services())).doesNotContain(name);
    }
  }

  @Test
  void aChangeOfStatusMovesTheKey() {
    ServiceInstance starting = instance("a").toBuilder().status(Status.STARTING).build();
    try (Registration registration = get(registry.register(starting))) {
      assertThat(serving("a")).isEmpty();
      assertThat(standby("a").orElseThrow().value().toString()).contains("\"status\":\"STARTING\"");
      assertThat(get(registry.instances(name))).containsExactly(starting);
      assertThat(get(registry.services())).contains(name);
      get(registration.setStatus(Status.UP));
      assertThat(standby("a")).isEmpty();
      assertThat(get(registry.instances(name))).containsExactly(instance("a"));
      get(registration.setStatus(Status.DOWN));
      assertThat(serving("a")).isEmpty();
      assertThat(registration.instance().status()).isEqualTo(Status.DOWN);
    }
    assertThat(standby("a")).isEmpty();
  }

  @Test
  void anInstanceObeysItsControlKey() {
    String control = "/mooring/registry/control/" + name + "/a";
    get(client.put(control, "{\"drain\":true,\"by\":\"ana\",\"reason\":\"disk\"}"));
    try (Registration registration = get(registry.register(instance("a")))) {
      assertThat(registration.instance().status()).isEqualTo(Status.DRAINED);
      get(registration.setStatus(Status.UP));
      assertThat(serving("a")).isEmpty();
      get(client.put(control, "{\"weight\":5}"));
      awaitInstances(instance("a").toBuilder().weight(5).build());
      get(client.put(control, "{\"drain\":\"perhaps\"}"));
      awaitInstances(instance("a"));
      get(client.put(control, "{\"drain\":true}"));
      awaitInstances(instance("a").toBuilder().status(Status.DRAINED).build());
      get(client.delete(control));
      awaitInstances(instance("a"));
    }
  }

  @Test
  void instancesShareOneLeaseAndReturnWhenItEnds() {
    List<CompletableFuture<Registration>> all =
        IntStream.range(0, 100).mapToObj(i -> registry.register(instance("i" + i))).toList();
    all.forEach(Waits::get);
    long lease = serving("i0").orElseThrow().lease();
    assertThat(serving("i99").orElseThrow().lease()).isEqualTo(lease);
    get(client.leases().revoke(lease));
    eventually("the return").until(() -> get(registry.instances(name)).size() == 100);
    assertThat(serving("i0").orElseThrow().lease()).isNotIn(0L, lease);
    all.stream().map(each -> get(each).deregister()).toList().forEach(Waits::get);
    assertThat(get(registry.instances(name))).isEmpty();
  }

  @Test
  void aDeletedKeyReturns() {
    try (Registration registration = get(registry.register(instance("a")))) {
      assertThat(get(client.delete("/services/" + name + "/a")).deleted()).isEqualTo(1);
      awaitInstances(registration.instance());
    }
  }

  @Test
  void aSuccessorWithTheSameIdIsNeitherFoughtNorDeleted() {
    ServiceInstance starting = instance("a").toBuilder().status(Status.STARTING).build();
    Registration old = get(registry.register(instance("a")));
    try (MooringClient other = target.client().build()) {
      Registration successor = get(other.registry().register(starting));
      long written = standby("a").orElseThrow().modRevision();
      // Two round trips of the old process's registry, in which it could strike back.
      get(registry.register(instance("b"))).close();
      old.close();
      assertThat(standby("a").orElseThrow().modRevision()).isEqualTo(written);
      assertThat(get(registry.instances(name))).containsExactly(successor.instance());
    }
  }

  @Test
  void anOlderProcessKeepsItsChangesToItselfUntilTheNewerOneHasLeft() {
    try (Registration older = get(registry.register(instance("a")))) {
      try (MooringClient other = target.client().build()) {
        Registration newer = get(other.registry().register(elsewhere("a")));
        get(older.setStatus(Status.DOWN));
        assertThat(get(registry.instances(name))).containsExactly(elsewhere("a"));

        get(client.put("/mooring/registry/control/" + name + "/a", "{\"weight\":5}"));
        get(newer.setStatus(Status.STARTING));
        get(older.update(instance("a").toBuilder().zone("z").build()));
        assertThat(get(registry.instances(name)))
            .containsExactly(elsewhere("a").toBuilder().weight(5).status(Status.STARTING).build());
      }
      awaitInstances(instance("a").toBuilder().zone("z").weight(5).build());
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void theNewerProcessHasTheIdAfterOneOfThemWasCutOff(boolean olderIsCutOff) {
    try (ClientProxies proxies = new ClientProxies(target.clientPorts());
        MooringClient cutOff =
            MooringClient.builder().endpoints(proxies.urls()).discoverMembers(false).build();
        MooringClient other = target.client().build()) {
      Registration older = get((olderIsCutOff ? cutOff : other).registry().register(instance("a")));
      if (!olderIsCutOff) {
        get(cutOff.registry().register(elsewhere("a")));
      }
      proxies.holdResponses();
      get(client.leases().revoke(serving("a").orElseThrow().lease()));
      if (olderIsCutOff) {
        get(other.registry().register(elsewhere("a")));
      } else {
        awaitInstances(instance("a"));
      }
      proxies.dropConnections();

      awaitInstances(elsewhere("a"));
      get(older.setStatus(Status.UP));
      assertThat(get(registry.instances(name))).containsExactly(elsewhere("a"));
    }
  }

  @Test
  void aPredecessorThatDoesNotYieldIsDisplacedAgainWhateverItsClockSays() {
    for (String since : List.of("", ",\"since\":9000000000000")) {
      try (Session predecessor = get(client.openSession(Waits.LIMIT))) {
        Put its =
            Put.of("/services/" + name + "/a", "{\"Addr\":\"h:1\"" + since + "}")
                .withLease(predecessor.leaseId());
        get(client.execute(its));
        try (Registration newer = get(registry.register(instance("a")))) {
          get(client.execute(its));
          awaitInstances(newer.instance());
        }
      }
    }
  }

  @Test
  void anUpdateThatIsTooLargeTakesNoOtherChangeWithIt() {
    try (Registration registration = get(registry.register(instance("a")))) {
      ServiceInstance huge = instance("a").toBuilder().metadata("x", "x".repeat(1_700_000)).build();
      CompletableFuture<Void> refused = registration.update(huge);
      get(registration.setStatus(Status.DOWN));
      assertFails(refused, Reason.INVALID_REQUEST);
      assertThat(get(registry.instances(name)))
          .containsExactly(instance("a").toBuilder().status(Status.DOWN).build());
    }
  }

  @Test
  void aWriteWhoseResponseIsLostIsNotRepeatedAndALateCopyOfItIsUndone() {
    try (ClientProxies proxies = new ClientProxies(target.clientPorts());
        MooringClient unlucky =
            MooringClient.builder().endpoints(proxies.urls()).discoverMembers(false).build()) {
      get(unlucky.registry().register(instance("a")));
      proxies.holdResponses();
      CompletableFuture<Registration> second = unlucky.registry().register(instance("b"));
      eventually("the write").until(() -> serving("b").isPresent());
      proxies.dropConnections();
      Registration registration = get(second);
      KeyValue written = serving("b").orElseThrow();
      assertThat(written.version()).isEqualTo(1);
      registration.close();

      get(client.execute(Put.of(written.key(), written.value()).withLease(written.lease())));
      awaitInstances(instance("a"));
    }
  }

  @Test
  void instancesOfOtherFrameworksAreFoundAndBadKeysAreSkipped() {
    String prefix = "/services/" + name + "/";
    get(client.put(prefix + "bad", "10.0.0.1:80"));
    get(client.put(prefix + "etcd", "{\"Op\":0,\"Addr\":\"10.0.0.2:90\",\"Metadata\":null}"));
    get(
        client.put(
            prefix + "kratos", "{\"metadata\":null,\"endpoints\":[\"grpc://10.0.0.3:90\"]}"));
    try (Discovery discovery = registry.discover(name)) {
      assertThat(get(discovery.ready()))
          .containsExactly(
              ServiceInstance.builder(name, "grpc://10.0.0.2:90").id("etcd").build(),
              ServiceInstance.builder(name, "grpc://10.0.0.3:90").id("kratos").build());
    }
  }

  @Test
  void misuseIsRefusedAndLeavesTheInstanceAsItWas() {
    Registration registration = get(registry.register(instance("a")));
    assertFails(registry.register(instance("a")), Reason.ALREADY_EXISTS);
    assertThatIllegalArgumentException().isThrownBy(() -> registration.update(instance("b")));
    assertThatIllegalArgumentException().isThrownBy(() -> registry.discover("a/b"));
    ServiceInstance cut = instance("a").toBuilder().metadata("x", "half \ud800").build();
    assertThatIllegalArgumentException().isThrownBy(() -> registration.update(cut));
    assertThatIllegalArgumentException().isThrownBy(() -> registry.register(cut));
    ServiceInstance huge = instance("a").toBuilder().metadata("x", "x".repeat(1_700_000)).build();
    assertFails(registration.update(huge), Reason.INVALID_REQUEST);
    get(client.delete("/services/" + name + "/a"));
    awaitInstances(instance("a"));

    CompletableFuture<Void> leaving = registration.deregister();
    try (Registration again = get(registry.register(instance("a")))) {
      get(leaving);
      assertFails(registration.setStatus(Status.DOWN), Reason.CLOSED);
      registration.close();
      assertThat(get(registry.instances(name))).containsExactly(again.instance());
    }
  }

  @Test
  void anIdIsFreeAsSoonAsItsRegistrationIsCancelled() {
    for (int round = 0; round < 20; round++) {
      ServiceInstance second = instance("a").toBuilder().version("v" + round).build();
      CompletableFuture<Registration> first = registry.register(instance("a"));
      if (!first.cancel(false)) {
        get(first).close();
      }
      try (Registration again = get(registry.register(second))) {
        get(again.setStatus(Status.UP));
        assertThat(get(registry.instances(name))).containsExactly(second);
      }
    }
  }

  @Test
  void aClosedClientRefusesRegistrations() {
    MooringClient closed = target.client().build();
    Registration registration = get(closed.registry().register(instance("a")));
    closed.close();
    assertThat(serving("a")).isEmpty();
    assertFails(registration.setStatus(Status.DOWN), Reason.CLOSED);
    assertFails(closed.registry().register(instance("b")), Reason.CLOSED);
    assertFails(closed.registry().discover(name).ready(), Reason.CLOSED);
    get(registration.deregister());
  }

  ServiceInstance instance(String id) {
    return ServiceInstance.builder(name, "http://10.0.0.7:8080").id(id).build();
  }

  /** Another process with the same id. */
  private ServiceInstance elsewhere(String id) {
    return ServiceInstance.builder(name, "http://10.0.0.8:8080").id(id).build();
  }

  Optional<KeyValue> serving(String id) {
    return get(client.get("/services/" + name + "/" + id));
  }

  private Optional<KeyValue> standby(String id) {
    return get(client.get("/mooring/registry/standby/" + name + "/" + id));
  }

  void awaitInstances(ServiceInstance... expected) {
    eventually("the instances")
        .untilAsserted(() -> assertThat(get(registry.instances(name))).containsExactly(expected));
  }
}
