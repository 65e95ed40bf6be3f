package io.mooring.it.dialect;

import static io.mooring.client.BlockingClient.await;
import static io.mooring.it.dialect.EurekaClient.instance;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mooring.api.testing.Covers;
import io.mooring.cli.Terminal;
import io.mooring.client.BlockingClient;
import io.mooring.client.Delete;
import io.mooring.client.Get;
import io.mooring.client.Hold;
import io.mooring.client.KeyValue;
import io.mooring.client.MooringClient;
import io.mooring.client.Put;
import io.mooring.client.Registration;
import io.mooring.client.ServiceInstance;
import io.mooring.testing.JsonClient;
import io.mooring.testkit.MooringCluster;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Two services in one namespace, each with its role from {@code mooring auth service}. */
@Tag("gate")
@Covers("G9")
class TeamsIT {

  private static final Duration HOUR = Duration.ofHours(1);

  private MooringCluster cluster;
  private MooringClient root;
  private Team pay;
  private Team orders;

  /** One service's clients for every API. */
  private final class Team {
    final String name;
    final MooringClient client;
    final BlockingClient store;
    final EurekaClient eureka;
    final ConsulClient consul;
    final JsonClient catalog;

    Team(String name) {
      this.name = name;
      client = connect(name);
      store = client.blocking();
      eureka = EurekaClient.of(cluster.member(0)).as(name + ":pw");
      consul = ConsulClient.of(cluster.member(0)).as(name + ":pw");
      catalog =
          new JsonClient(cluster.member(0).clientUrl())
              .with("Authorization", "Basic " + JsonClient.base64(name + ":pw"))
              .with("Content-Type", "application/json");
    }

    int post(String route, String service, String id, String more) {
      String body = "{'service':'%s','id':'%s'%s}".formatted(service, id, more);
      return catalog.send("POST /catalogue/v1/" + route, body.replace('\'', '"')).statusCode();
    }

    int registerInCatalog(String service, String id) {
      return post("register", service, id, ",'endpoints':['tcp://h:1'],'checks':[{'ttl':'1h'}]");
    }

    int registerInConsul(String service, String id) {
      return consul
          .send(
              "PUT agent/service/register",
              "{'Name':'%s','ID':'%s','Port':1,'Check':{'TTL':'1h','Status':'passing'}}"
                  .formatted(service, id))
          .statusCode();
    }

    Registration registerInJava(String service, String id) {
      return store.register(ServiceInstance.builder(service, "http://h:1").id(id).build());
    }

    /** Registers and renews an instance through each API, and takes both kinds of locks. */
    void work(String id) {
      var _ = registerInJava(name, id + "-java");
      assertThat(eureka.register(instance(name, id + "-eureka"))).isEqualTo(204);
      assertThat(eureka.code("PUT apps/" + name + "/" + id + "-eureka")).isEqualTo(200);
      assertThat(registerInConsul(name, id + "-consul")).isEqualTo(200);
      consul.put("agent/check/pass/service:" + id + "-consul", "");
      assertThat(registerInCatalog(name, id + "-json")).isEqualTo(200);
      assertThat(post("renew", name, id + "-json", "")).isEqualTo(200);
      Hold hold = store.acquire(client.lock("/locks/" + name + "/" + id));
      assertThat(hold.isHeld()).isTrue();
      String session = consul.session("{'TTL':'1h'}");
      assertThat(consul.put("kv/locks/" + name + "/" + id + "?acquire=" + session, ""))
          .isEqualTo("true");
    }
  }

  private void start(String engine) {
    cluster =
        MooringCluster.builder()
            .engine(engine)
            .memoryBudget(32 << 20)
            .eureka()
            .consul()
            .user("root", "pw")
            .start();
    root = connect("root");
    Terminal terminal =
        new Terminal()
            .environment(
                Map.of("ETCDCTL_ENDPOINTS", cluster.endpoints(), "ETCDCTL_USER", "root:pw"));
    List.of("pay", "orders").forEach(user -> await(root.auth().addUser(user, "pw")));
    terminal.output("auth service pay --calls orders,test/stock --grant pay");
    terminal.output("auth service orders --grant orders");
    pay = new Team("pay");
    orders = new Team("orders");
  }

  private MooringClient connect(String user) {
    return MooringClient.builder()
        .urls(cluster.clientUrls())
        .user(user, "pw")
        .timeout(Duration.ofMinutes(1))
        .sessionTtl(HOUR)
        .build();
  }

  @AfterEach
  void stop() {
    List.of(pay.client, orders.client, root).forEach(MooringClient::close);
    cluster.close();
  }

  /** Omits Consul's index marks, which the member updates in the background. */
  private List<KeyValue> allKeys() {
    return root.blocking().execute(Get.prefix("/")).keyValues().stream()
        .filter(key -> !key.key().toString().matches("/mooring/consul/(last-|deleted).*"))
        .toList();
  }

  private static void assertDenied(ThrowingCallable call) {
    assertThatThrownBy(call).hasMessageContaining("permission denied");
  }

  @Test
  void aServiceWorksThroughEveryApiAndChangesNothingOfItsNeighbor() {
    start("memory");
    pay.work("p");
    orders.work("o");
    root.blocking().put("/config/orders/secret", "1");
    root.blocking().put("/consul/kv/config/orders/secret", "1");
    root.blocking().put("/namespaces/test/services/stock/s", "{\"Addr\":\"h:1\"}");

    assertThat(pay.store.instances("orders")).hasSize(4);
    assertThat(pay.consul.list("health/service/orders")).hasSize(4);
    assertThat(pay.eureka.each("apps", "app")).hasSize(8);
    assertThat(pay.consul.list("health/service/stock?ns=test&consistent")).hasSize(1);
    assertDenied(() -> orders.store.instances("pay"));
    assertThat(orders.consul.list("health/service/pay")).isEmpty();
    assertThat(orders.eureka.each("apps", "app")).hasSize(4);

    List<KeyValue> before = allKeys();
    assertDenied(() -> pay.store.get("/config/orders/secret"));
    assertDenied(() -> pay.store.put("/config/application/a", "1"));
    assertDenied(() -> pay.store.put("/config/pay/a", "1"));
    assertDenied(() -> pay.store.put("/services/payroll/a", "1"));
    assertDenied(() -> pay.store.execute(Delete.prefix("/services/")));
    assertDenied(() -> pay.registerInJava("orders", "x"));
    assertDenied(() -> pay.store.acquire(pay.client.lock("/locks/orders/o")));
    assertDenied(() -> await(pay.client.leases().list()));
    List<Long> leases =
        before.stream()
            .filter(key -> key.key().toString().matches(".*/(orders|mooring/consul)/.*"))
            .map(KeyValue::lease)
            .filter(id -> id != 0)
            .distinct()
            .toList();
    assertThat(leases).hasSizeGreaterThanOrEqualTo(5);
    for (long id : leases) {
      assertDenied(() -> await(pay.client.leases().revoke(id)));
      assertDenied(() -> await(pay.client.leases().renew(id)));
      assertDenied(() -> pay.store.execute(Put.of("/locks/pay/x", "").withLease(id)));
    }

    assertThat(pay.eureka.register(instance("orders", "x"))).isEqualTo(403);
    assertThat(pay.eureka.code("DELETE apps/orders/o-eureka")).isEqualTo(403);
    assertThat(pay.eureka.code("PUT apps/orders/o-eureka/status?value=DOWN")).isEqualTo(403);
    assertThat(pay.registerInCatalog("orders", "x")).isEqualTo(403);
    assertThat(pay.post("deregister", "orders", "o-json", "")).isEqualTo(403);
    assertThat(pay.post("drain", "orders", "o-java", "")).isEqualTo(403);
    assertThat(pay.registerInConsul("orders", "x")).isEqualTo(403);
    assertThat(pay.registerInConsul("pay", "o-consul")).as("the neighbor's ID").isEqualTo(403);
    String session = orders.consul.list("session/list").get(0).getString("ID");
    for (String request :
        List.of(
            "PUT agent/service/deregister/o-consul",
            "PUT agent/service/maintenance/o-consul?enable=true",
            "PUT agent/check/fail/service:o-consul",
            "PUT agent/maintenance?enable=true",
            "PUT session/destroy/" + session,
            "PUT kv/locks/orders/o?release=" + session,
            "DELETE kv/locks/?recurse",
            "GET kv/config/orders/secret")) {
      assertThat(pay.consul.code(request)).as(request).isEqualTo(403);
    }
    assertThat(pay.consul.send("PUT catalog/deregister", "{'Node':'127.0.0.1'}").statusCode())
        .isEqualTo(403);
    assertThat(allKeys()).isEqualTo(before);
  }

  /** The {@code memory} engine keeps leases in its store, and the others limit their number. */
  @ParameterizedTest
  @ValueSource(strings = {"memory", "lmdb"})
  void aServiceThatLeaksLeasesIsStoppedInEveryApiAndItsNeighborIsNot(String engine) {
    start(engine);
    pay.work("p");
    assertThat(leakLeases()).hasMessageContaining("user \"pay\" holds at least");

    assertThat(pay.eureka.register(instance("pay", "x"))).isEqualTo(503);
    assertThat(pay.registerInConsul("pay", "x")).isGreaterThanOrEqualTo(429);
    assertThat(pay.registerInCatalog("pay", "x")).isGreaterThanOrEqualTo(429);
    assertThat(pay.consul.send("PUT session/create", "{'TTL':'1h'}").body()).contains("leases");
    assertThat(pay.eureka.code("PUT apps/pay/p-eureka")).isEqualTo(200);
    orders.work("o");

    cluster.member(0).stop();
    cluster.member(0).restart();
    assertThat(leakLeases()).hasMessageContaining("user \"pay\" holds at least");
    orders.work("after-restart");
  }

  /** Grants leases as {@code pay} until a grant fails, and returns its error. */
  private Throwable leakLeases() {
    for (int batch = 0; batch < 2_000; batch++) {
      Throwable failure =
          CompletableFuture.allOf(
                  Stream.generate(() -> pay.client.leases().grant(HOUR))
                      .limit(64)
                      .toArray(CompletableFuture<?>[]::new))
              .handle((granted, error) -> error)
              .join();
      if (failure != null) {
        return failure;
      }
    }
    throw new AssertionError("no grant was rejected");
  }
}
