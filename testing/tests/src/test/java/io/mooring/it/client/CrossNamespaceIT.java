package io.mooring.it.client;

import static io.mooring.it.client.Waits.assertFails;
import static io.mooring.it.client.Waits.eventually;
import static io.mooring.it.client.Waits.get;
import static io.mooring.it.client.Waits.next;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.mooring.cli.Terminal;
import io.mooring.client.Discovery;
import io.mooring.client.MooringClient;
import io.mooring.client.MooringException.Reason;
import io.mooring.client.Registration;
import io.mooring.client.ServiceInstance;
import io.mooring.testkit.MooringCluster;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A caller that has only its service role looks up services in another namespace. */
@Tag("gate")
class CrossNamespaceIT {
  private static MooringCluster cluster;
  private static MooringClient shop;
  private static MooringClient pay;

  @BeforeAll
  static void start() {
    cluster = MooringCluster.builder().user("root", "pw").start();
    pay = Clients.builder(cluster).user("root", "pw").namespace("pay").build();
    get(pay.auth().addUser("shop", "pw"));
    shop = Clients.builder(cluster).user("shop", "pw").namespace("sales").build();
  }

  @AfterAll
  static void stop() {
    shop.close();
    pay.close();
    cluster.close();
  }

  @Test
  void aCallerRecoversOnceItHasTheRoleAndTheCalleeHasStarted() throws InterruptedException {
    String name = "ledger.service.pay.ns.mooring";
    BlockingQueue<List<ServiceInstance>> lists = new LinkedBlockingQueue<>();
    try (Discovery ledger = shop.registry().discover(name, lists::add)) {
      assertThat(
              List.of(
                  assertFails(ledger.ready(), Reason.PERMISSION_DENIED),
                  assertFails(ledger::instances, Reason.PERMISSION_DENIED),
                  assertFails(shop.registry().instances(name), Reason.PERMISSION_DENIED)))
          .allSatisfy(error ->
              assertThat(error).hasMessageContainingAll("namespace pay", "add pay/ledger to"));

      allowCalls("pay/ledger");
      eventually("the new role").untilAsserted(() -> assertFails(ledger.ready(), Reason.NOT_FOUND));
      assertThat(assertFails(ledger::instances, Reason.NOT_FOUND))
          .hasMessageContaining("service ledger in namespace pay");
      assertFails(shop.registry().instances(name), Reason.NOT_FOUND);

      ServiceInstance instance = ServiceInstance.builder("ledger", "http://a:1").build();
      try (Registration _ = get(pay.registry().register(instance))) {
        assertThat(next(lists)).containsExactly(instance);
        assertThat(get(ledger.ready())).containsExactly(instance);
        assertThat(get(shop.registry().instances(name))).containsExactly(instance);
      }
      assertThat(next(lists)).isEmpty();
      assertThat(ledger.instances()).isEmpty();
    }
  }

  @Test
  void aBlockingCallerMayStartFirstAndObeysTheCalleesOverrides() {
    allowCalls("pay/user.rpc");
    try (Discovery users = shop.blocking().discover("user.rpc.service.pay.ns.mooring")) {
      assertFails(users::instances, Reason.NOT_FOUND);
      get(pay.put("/namespaces/pay/mooring/registry/control/user.rpc/a", "{\"weight\":7}"));
      get(pay.put("/namespaces/pay/services/user.rpc/a", "{\"Addr\":\"a:1\"}"));

      assertThat(eventually("an instance").ignoreExceptions().until(users::instances, _ -> true))
          .map(ServiceInstance::weight)
          .containsExactly(7);
      assertThat(shop.blocking().instances("user.rpc.service.pay.ns.mooring"))
          .isEqualTo(users.instances());
    }
  }

  @Test
  void anUnknownNamespaceIsAnErrorEvenForRoot() {
    assertThat(assertFails(pay.registry().instances("a.service.paay.ns.mooring"), Reason.NOT_FOUND))
        .hasMessageContaining("namespace paay");
    assertThat(pay.blocking().instances("a.service.pay.ns.mooring")).isEmpty();
  }

  @Test
  void aQualifiedNameCannotBeRegistered() {
    ServiceInstance instance =
        ServiceInstance.builder("a.service.pay.ns.mooring", "http://a:1").build();
    assertThatIllegalArgumentException()
        .isThrownBy(() -> pay.blocking().register(instance))
        .withMessageContaining("use the plain name");
  }

  private static void allowCalls(String callee) {
    new Terminal()
        .output(
            "auth service shop -n sales --grant shop --user root:pw --calls " + callee,
            "--endpoints=" + cluster.endpoints());
  }
}
