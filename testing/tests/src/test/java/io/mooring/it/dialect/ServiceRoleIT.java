package io.mooring.it.dialect;

import static io.mooring.client.BlockingClient.await;
import static io.mooring.it.dialect.EurekaClient.instance;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mooring.api.testing.Covers;
import io.mooring.base.CapturedLog;
import io.mooring.cli.Terminal;
import io.mooring.client.BlockingClient;
import io.mooring.client.Bytes;
import io.mooring.client.Get;
import io.mooring.client.KeyRange;
import io.mooring.client.MooringClient;
import io.mooring.client.Put;
import io.mooring.client.Watch;
import io.mooring.service.call.DenialLog;
import io.mooring.testing.JsonClient;
import io.mooring.testing.TestNode;
import io.mooring.testing.Tools;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Sends the requests of real frameworks with a role from {@code mooring auth service}. */
@Tag("gate")
@Covers("G9")
class ServiceRoleIT {

  private static final String INSTANCE = "{\"Addr\":\"h:1\"}";
  private static final List<MooringClient> CLIENTS = new ArrayList<>();

  private static int consulPort;
  private static int eurekaPort;
  private static TestNode node;
  private static MooringClient root;

  @BeforeAll
  static void start(@TempDir Path directory) {
    consulPort = Tools.freePort();
    eurekaPort = Tools.freePort();
    node =
        TestNode.start(
            directory,
            "memory",
            "--bcrypt-cost=4",
            "--listen-consul=127.0.0.1:" + consulPort,
            "--listen-eureka=127.0.0.1:" + eurekaPort);
    try (MooringClient anonymous = MooringClient.builder().endpoints(endpoint()).build()) {
      await(anonymous.auth().addUser("root", "pw"));
    }
    new Terminal().output("auth enable --endpoints " + endpoint());
    root = connect("root");
  }

  @AfterAll
  static void stop() {
    CLIENTS.forEach(MooringClient::close);
    node.close();
  }

  /** Kratos lists and watches a prefix without the final slash. */
  @Test
  void kratosSeesACalleeButNotItsNeighbors() {
    BlockingClient caller = service("kratos", "--calls shop/orders");
    String prefix = "/namespaces/shop/services/orders";
    long revision = root.blocking().execute(Get.key("a")).revision();
    List.of("-old/a", "2/a", "/a").forEach(key -> root.blocking().put(prefix + key, INSTANCE));

    assertThat(root.blocking().execute(Get.prefix(prefix)).keyValues()).hasSize(3);
    assertThat(caller.execute(Get.prefix(prefix)).keyValues())
        .extracting(found -> found.key().toString())
        .containsExactly(prefix + "/a");
    assertThat(firstEvent(root.blocking(), prefix, revision)).isEqualTo(prefix + "-old/a");
    assertThat(firstEvent(caller, prefix, revision)).isEqualTo(prefix + "/a");
    KeyRange nextPage = KeyRange.between(Bytes.of(prefix + "/0"), KeyRange.prefix(prefix).end());
    assertThat(caller.execute(Get.of(nextPage)).keyValues()).hasSize(1);
    assertDenied(() -> caller.execute(Get.prefix(prefix + "2")));
    assertDenied(() -> caller.execute(Get.prefix("/namespaces/shop/services/order")));
    assertDenied(() -> caller.execute(Get.prefix("/locks/kratos")));
  }

  /** With {@code format=FILES}, Spring reads each file, and then watches it as a prefix. */
  @Test
  void springCloudConsulReadsItsFilesButNotItsNeighbors() {
    service("pay", "");
    root.blocking().put("/consul/kv/config/pay.yml", "a: 1");
    root.blocking().put("/consul/kv/config/pay.yml-editor/secret", "1");
    for (String query : List.of("", "?recurse")) {
      assertThat(consul("pay").list("kv/config/pay.yml" + query))
          .extracting(pair -> pair.getString("Key"))
          .containsExactly("config/pay.yml");
      for (String file : List.of("application.properties", "pay.yaml", "pay,prod.yml")) {
        assertThat(consul("pay").code("GET kv/config/" + file + query)).as(file).isEqualTo(404);
      }
      assertThat(consul("pay").code("GET kv/config/payroll.yml" + query)).isEqualTo(403);
    }
    assertThat(consul("root").list("kv/config/pay.yml?recurse")).hasSize(2);
  }

  @Test
  void springCloudConsulRegistersItsAliasesUntilANeighborHasTheName() {
    service("user_api", "");
    assertThat(register("user_api", "user-api")).isEqualTo(200);
    assertThat(register("user_api", "user-api-management")).isEqualTo(200);
    assertThat(register("user_api", "user-api-v2")).isEqualTo(403);

    service("user-api-management", "");
    assertThat(register("user_api", "user-api-management")).isEqualTo(403);
    assertThat(register("user_api", "user-api")).isEqualTo(200);
  }

  @Test
  void aRoleOmitsAnAliasUnderWhichAnotherServiceIsRunning() {
    assertThat(register("root", "risk-management")).isEqualTo(200);
    BlockingClient risk = service("risk", "");
    assertThat(register("risk", "risk")).isEqualTo(200);
    assertDenied(() -> risk.get("/services/risk-management/1"));
  }

  @Test
  void aGatewayCallsEveryServiceOfItsNamespacesAndReadsNothingElse() {
    BlockingClient gateway = service("gateway", "--calls *,test/*");
    root.blocking().put("/services/mail/m", INSTANCE);
    root.blocking().put("/namespaces/test/services/stock/s", INSTANCE);

    assertThat(gateway.instances("mail")).hasSize(1);
    assertThat(consul("gateway").get("catalog/services?ns=test&consistent")).contains("stock");
    assertDenied(() -> gateway.put("/services/mail/x", INSTANCE));
    assertDenied(() -> gateway.get("/namespaces/test/config/stock/secret"));
    assertDenied(() -> gateway.get("/namespaces/test2/services/stock/s"));
  }

  @Test
  void everyApiLogsTheUserAndTheKeyOfADenial() {
    BlockingClient ann = service("ann", "");
    service("bob", "");
    long lease = await(root.leases().grant(Duration.ofHours(1))).id();
    root.blocking().execute(Put.of("/leased", "").withLease(lease));
    String session = consul("ann").session("{'TTL':'1h'}");
    JsonClient catalog =
        new JsonClient(URI.create("http://" + endpoint() + "/catalogue/v1/"))
            .with("Authorization", "Basic " + JsonClient.base64("bob:pw"));
    EurekaClient eureka =
        new EurekaClient(new JsonClient(URI.create("http://127.0.0.1:" + eurekaPort + "/eureka/")));
    try (CapturedLog log = CapturedLog.of(DenialLog.class)) {
      assertThat(consul("ann").list("session/list")).hasSize(1);
      assertThat(consul("ann").code("GET kv/config/ann.yml?recurse")).isEqualTo(404);
      assertThat(log.take()).as("checks that denied no request").isEmpty();

      assertDenied(() -> ann.get("/a"));
      assertDenied(() -> ann.put("/b", ""));
      assertDenied(() -> firstEvent(ann, "/c", 1));
      assertDenied(() -> ann.execute(Put.of("/locks/ann/d", "").withLease(lease)));
      assertThat(register("bob", "e")).isEqualTo(403);
      assertThat(eureka.as("bob:pw").register(instance("f", "1"))).isEqualTo(403);
      assertThat(catalog.send("GET services?namespace=g", "").statusCode()).isEqualTo(403);
      assertThat(consul("bob").code("PUT session/destroy/" + session)).isEqualTo(403);
      assertThat(String.join("\n", log.take()))
          .contains(
              "user \"ann\" may not read key \"/a\"; KV/Range from 127.0.0.1",
              "user \"ann\" may not write key \"/b\"; KV/Put from 127.0.0.1",
              "user \"ann\" may not read prefix \"/c\"; Watch/Watch",
              "user \"ann\" may not write the keys of lease ",
              "user \"bob\" may not write key \"/services/e/",
              "user \"bob\" may not write key \"/services/f/1\"",
              "user \"bob\" may not read prefix \"/namespaces/g/\"",
              "user \"bob\" may not use another user's session");
    }
  }

  /** Creates a service's user and role, and connects as that user. */
  private static BlockingClient service(String name, String options) {
    await(root.auth().addUser(name, "pw"));
    String connection = " --endpoints " + endpoint() + " --user root:pw ";
    new Terminal()
        .output(("auth service " + name + " --grant " + name + connection + options).strip());
    return connect(name).blocking();
  }

  private static MooringClient connect(String user) {
    CLIENTS.add(
        MooringClient.builder()
            .endpoints(endpoint())
            .user(user, "pw")
            .timeout(Duration.ofMinutes(1))
            .build());
    return CLIENTS.getLast();
  }

  private static String endpoint() {
    return "127.0.0.1:" + node.clientPort();
  }

  private static ConsulClient consul(String user) {
    URI url = URI.create("http://127.0.0.1:" + consulPort + "/v1/");
    return new ConsulClient(new JsonClient(url)).as(user + ":pw");
  }

  private static int register(String user, String service) {
    String body = "{'Name':'%s','Port':1,'Check':{'TTL':'1h'}}".formatted(service);
    return consul(user).send("PUT agent/service/register", body).statusCode();
  }

  private static String firstEvent(BlockingClient store, String prefix, long afterRevision) {
    CompletableFuture<String> first = new CompletableFuture<>();
    try (var _ =
        store.watch(
            Watch.prefix(prefix).fromRevision(afterRevision + 1),
            update -> update.events().forEach(event -> first.complete(event.key().toString())))) {
      return await(first.orTimeout(1, TimeUnit.MINUTES));
    }
  }

  private static void assertDenied(ThrowingCallable call) {
    assertThatThrownBy(call).hasMessageContaining("permission denied");
  }
}
