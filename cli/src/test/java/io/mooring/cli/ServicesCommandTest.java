package io.mooring.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.sun.net.httpserver.HttpServer;
import io.mooring.base.StartupException;
import io.mooring.client.MooringClient;
import io.mooring.client.ServiceInstance;
import io.mooring.testing.CatalogueClient;
import io.mooring.testing.JsonClient;
import io.mooring.testing.TestNode;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The command, the catalogue and the Java client agree on what an instance is. */
@Tag("gate")
class ServicesCommandTest {

  @TempDir Path directory;
  private TestNode node;
  private CatalogueClient api;
  private Terminal terminal;

  private void start(String... flags) {
    node = TestNode.start(directory, "memory", flags);
    api = new CatalogueClient(node.clientPort());
    terminal = new Terminal().environment(Map.of("ETCDCTL_ENDPOINTS", "127.0.0.1:" + api.port()));
  }

  @AfterEach
  void stop() {
    node.close();
  }

  private List<Object> listed(String line, String field) {
    return terminal
        .output(line + " -w json")
        .lines()
        .map(row -> new JsonObject(row).getValue(field))
        .toList();
  }

  @Test
  void itListsWhatTheCatalogueListsAndNamesWhatThatSkips() {
    start("--catalogue-prefixes=go-zero=user.rpc");
    api.register("cart", "a", "east", 0);
    api.register("cart", "b", "east", 0);
    api.put("user.rpc/7", "10.0.0.2:80", 0);
    api.put("/skydns/local/db/x", "{'host':'db_1'}", 0);
    api.put("/microservices/cart/\u001b", "junk", 0);
    api.call("POST drain", "{'service':'cart','id':'b'}");

    assertThat(listed("services", "name")).containsExactly("cart", "cart", "db.local", "user.rpc");
    assertThat(terminal.err()).contains("cart/\\x1b", "control character").hasLineCount(1);
    for (String field : List.of("id", "status", "endpoints", "weight", "metadata", "framework")) {
      assertThat(listed("services", field)).isEqualTo(api.each("instances", field));
    }
    assertThat(listed("services cart", "status")).containsExactly("UP", "DRAINED");
    String warnings = terminal.err();
    assertThat(listed("services db.local", "id")).containsExactly("x");
    assertThat(listed("services user.rpc", "id")).containsExactly("10.0.0.2:80");
    assertThat(terminal.err()).as("the junk is of another service").isEqualTo(warnings);
    assertThat(terminal.run("services local")).isEqualTo(3);
  }

  @Test
  void bothFormatsShowWhyAnInstanceIsDown() {
    start();
    api.call(
        "POST register",
        "{'service':'cart','id':'a','endpoints':['http://127.0.0.1:1'],'checks':[{'ttl':'1h'}]}");
    api.call("POST renew", "{'service':'cart','id':'a','status':'critical','reason':'no disk'}");
    assertThat(terminal.output("services")).contains("(no disk)");
    assertThat(listed("services", "reason")).containsExactly("no disk");
  }

  @Test
  void theNotesOnDeparturesDoNotRetryAnEndpointThatHasFailed() throws IOException {
    start();
    api.put("/services/pay/a", "{'Addr':'h:1'}", 0);
    api.delete("/services/pay/a");
    List<String> paths = new CopyOnWriteArrayList<>();
    HttpServer broken = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
    broken.createContext(
        "/catalogue/",
        exchange -> {
          paths.add(exchange.getRequestURI().getPath());
          exchange.close();
        });
    broken.start();
    try {
      String endpoints = "127.0.0.1:" + broken.getAddress().getPort() + ",127.0.0.1:" + api.port();
      assertThat(terminal.run("services pay --endpoints " + endpoints)).isEqualTo(3);
    } finally {
      broken.stop(0);
    }
    assertThat(terminal.err()).contains("a left at");
    assertThat(paths).containsOnly("/catalogue/v1/prefixes");
  }

  @Test
  void itExplainsDeparturesToUsersWhoMayReadTheInstance() {
    start("--bcrypt-cost=4");
    api.put("/services/pay/a", "{'Addr':'h:1'}", 0);
    api.put("/services/cart/b", "{'Addr':'h:1'}", 0);
    terminal.output("user add root:x");
    terminal.output("user grant-role root root");
    terminal.output("role add pay");
    terminal.output("role grant-permission pay readwrite /services/pay/ --prefix");
    terminal.output("user add pay:x");
    terminal.output("user grant-role pay pay");
    api.rpc("auth/enable", "{}");
    terminal.output("del /services/pay/a --user pay:x");
    terminal.output("del /services/cart/b --user root:x");

    assertThat(listed("services --departed --user root:x", "user")).containsExactly("root", "pay");
    assertThat(terminal.output("services --departed --user pay:x"))
        .contains("key deleted by pay")
        .doesNotContain("cart");
    assertThat(terminal.run("services cart --user root:x")).isEqualTo(3);
    assertThat(terminal.err()).containsPattern("b left at \\S+Z: key deleted by root");

    terminal.output("put /services/pay/c {\"Addr\":\"h:1\"} --user pay:x");
    terminal.output("del /services/pay/c --user root:x");
    assertThat(listed("services --departed pay --user root:x", "clientAddress"))
        .containsExactly("127.0.0.1", "127.0.0.1");
    assertThat(terminal.output("services --departed --user pay:x"))
        .as("only root sees the addresses of other users")
        .containsPattern("key deleted by root +-\n")
        .containsPattern("key deleted by pay +127.0.0.1\n");
  }

  @Test
  void itNeedsNoCatalogueAndTakesFurtherPrefixes() {
    start("--catalogue=false");
    api.put("/rpc/order/7", "10.0.0.2:80", 0);
    assertThat(listed("services", "name")).isEmpty();
    assertThat(terminal.err()).isEqualTo("mooring: no services are registered\n");
    assertThat(listed("services --catalogue-prefixes go-zero=/rpc", "name"))
        .containsExactly("order");
    assertThatThrownBy(() -> terminal.run("services --catalogue-prefixes /rpc"))
        .hasMessageContainingAll("catalogue-prefixes", "LAYOUT=PREFIX");
  }

  @Test
  void aUserSeesWhatItMayReadAndIsToldWhatItMayNot() {
    start("--bcrypt-cost=4", "--catalogue-prefixes=go-zero=/rpc");
    api.put("/services/pay/a", "{'Addr':'h:1'}", 0);
    api.register("pay", "b", "east", 0);
    for (String name : List.of("root", "pay")) {
      api.rpc("auth/role/add", "{'name':'%s'}".formatted(name));
      api.rpc("auth/user/add", "{'name':'%s','password':'x'}".formatted(name));
      api.rpc("auth/user/grant", "{'user':'%1$s','role':'%1$s'}".formatted(name));
    }
    api.rpc(
        "auth/role/grant",
        "{'name':'pay','perm':{'permType':'READ','key':'%s','range_end':'%s'}}"
            .formatted(JsonClient.base64("/services/pay/"), JsonClient.base64("/services/pay0")));
    api.rpc("auth/enable", "{}");

    assertThat(listed("services pay --user pay:x", "id")).containsExactly("a");
    assertThat(terminal.err()).contains("no permission to read", "/rpc/pay/").hasLineCount(1);
    assertThatThrownBy(() -> terminal.run("services cart --user pay:x"))
        .isInstanceOf(StartupException.class)
        .hasMessageContaining("permission denied");
  }

  @Test
  void theJavaClientFindsTheSameInstancesInItsDirectory() {
    start();
    List<String> values =
        List.of(
            "{'endpoints':['grpc://shop_app_1:9000']}",
            "{'endpoints':['grpc://h:9000','https://api.example.test']}",
            "{'endpoints':['https://api.example.test/v1']}",
            "{'endpoints':['unix:///run/a','grpc://[::1]:9000']}",
            "{'Endpoints':['grpc://h:1']}",
            "{'addr':'h:2'}",
            "{'Addr':'http://h:3'}",
            "{'endpoints':['unix:///run/a']}");
    for (int i = 0; i < values.size(); i++) {
      api.put("/services/pay/" + i, values.get(i), 0);
    }
    try (MooringClient client = MooringClient.connect("127.0.0.1:" + api.port())) {
      List<ServiceInstance> found = client.registry().instances("pay").join();
      assertThat(found).hasSize(values.size() - 1);
      assertThat(found).<Object>map(ServiceInstance::host).isEqualTo(api.each("instances", "host"));
      assertThat(found).<Object>map(ServiceInstance::port).isEqualTo(api.each("instances", "port"));
    }
  }

  @Test
  void anInstanceOfAnyLayoutIsDrainedAndWeighted() {
    start();
    terminal.output("register pay grpc://10.0.0.7:9000 --id a+ü&b -n test");
    api.register("cart", "b", "east", 0);

    assertThat(terminal.output("drain pay a+ü&b -n test --reason", "bad disk"))
        .isEqualTo("pay a+ü&b is DRAINED\n");
    assertThat(api.each("controls?namespace=test", "reason")).containsExactly("bad disk");
    assertThat(terminal.output("weight pay a+ü&b 7 -n test")).endsWith("now has weight 7\n");
    assertThat(terminal.output("undrain pay a+ü&b -n test")).endsWith("is UP\n");
    assertThat(listed("services -n test", "weight")).containsExactly(7);
    terminal.output("weight pay a+ü&b reset -n test");
    assertThat(api.each("controls?namespace=test", "id")).isEmpty();
    assertThat(terminal.err()).isEmpty();

    assertThat(terminal.output("drain cart b")).contains("DRAINED");
    assertThat(terminal.err()).contains("still send it traffic");
    terminal.output("del --prefix /microservices/");
    assertThat(terminal.output("undrain cart b")).isEqualTo("cart b is not currently registered\n");
    assertThat(api.each("controls", "id")).isEmpty();
  }

  @Test
  void aDrainOfAMistypedNameChangesNothingAndNamesTheNearest() {
    start();
    api.register("cart", "east-1", "east", 0);
    api.register("cart", "west-2", "west", 0);

    assertThat(terminal.run("drain crat east-1")).isEqualTo(3);
    assertThat(terminal.run("undrain cart west2")).isEqualTo(3);
    assertThat(terminal.run("weight cart east-1 5 -n test")).isEqualTo(3);
    assertThat(terminal.err().lines())
        .containsExactly(
            "mooring: namespace default has no service crat; did you mean cart?",
            "mooring: cart has no instance west2; did you mean west-2? Available: east-1, west-2",
            "mooring: no such namespace: test");
    assertThatThrownBy(() -> terminal.run("weight cart east-1 0")).hasMessageContaining("drain");
    assertThat(api.each("controls", "id")).isEmpty();
  }

  @Test
  void aRegistrationGetsTheMembersRegionAndTheTableShowsIt() {
    start("--region=eu");
    terminal.output("register db tcp://10.0.0.7:5432");
    terminal.output("register db tcp://10.0.0.8:5432 --meta region=us");

    assertThat(terminal.output("services"))
        .containsPattern("WEIGHT +REGION")
        .containsPattern("10.0.0.7:5432 .* 100 +eu")
        .containsPattern("10.0.0.8:5432 .* 100 +us");
  }

  @Test
  void anUnknownOrForbiddenNamespaceIsNamed() {
    start("--bcrypt-cost=4");
    terminal.output("user add root:p");
    terminal.output("user add ann:p");
    terminal.output("auth namespace pay");
    terminal.output("role add custom");
    terminal.output("role grant-permission custom readwrite /namespaces/legacy/ --prefix");
    terminal.output("auth service cart -n shop --grant ann");
    terminal.output("auth enable");
    List<String> listings =
        List.of(
            "services", "services --departed", "services cart --watchers", "ls", "get / --prefix");
    for (String command : listings) {
      terminal.output(command + " -n pay --user root:p");
      terminal.output(command + " -n legacy --user root:p");
      assertThat(terminal.run(command + " -n paay --user root:p"))
          .as(command)
          .isEqualTo(command.startsWith("get") ? 0 : 3);
      assertThat(terminal.err().lines().toList().getLast())
          .startsWith("mooring: no such namespace: paay; did you mean pay?");
      assertThatThrownBy(() -> terminal.run(command + " -n pay --user ann:p"), command)
          .hasMessageMatching(".*permission denied.*(namespace pay|/namespaces/pay/.*)");
    }
    assertThatThrownBy(() -> terminal.run("drain cart a -n pay --user ann:p"))
        .hasMessageContainingAll("permission denied", "namespace pay");
    terminal.output("services --departed -n shop --user ann:p");
    terminal.output("services cart --watchers -n shop --user ann:p");
  }

  @Test
  void itListsTheClientsThatWatchAService() {
    start("--console=false");
    try (MooringClient shop = MooringClient.connect("127.0.0.1:" + api.port())) {
      shop.blocking().register(ServiceInstance.builder("shop", "http://10.0.0.1:80").build());
      shop.blocking().discover("pay");
      await()
          .untilAsserted(() ->
              assertThat(terminal.output("services pay --watchers").replaceAll(" +", " "))
                  .isEqualTo("APPLICATION USER ADDRESS WATCHES\nshop - 127.0.0.1 this service\n"));
      assertThat(listed("services pay --watchers", "address")).containsExactly("127.0.0.1");
      assertThat(listed("services payments --watchers", "address")).isEmpty();

      terminal.output("auth namespace bank");
      shop.blocking().discover("ledger.service.bank.ns.mooring");
      assertThat(terminal.output("services ledger -n bank --watchers")).contains("default/shop");
    }
    assertThatThrownBy(() -> terminal.run("services --watchers")).hasMessageContaining("NAME");
  }

  @Test
  void anInstanceIsRegisteredInANamespaceByAUserWithItsRole() {
    start("--bcrypt-cost=4");
    for (String user : List.of("root", "ann")) {
      api.rpc("auth/user/add", "{'name':'" + user + "','password':'p'}");
    }
    api.rpc("auth/user/grant", "{'user':'root','role':'root'}");
    api.rpc("auth/enable", "{}");
    assertThat(terminal.output("auth namespace test --grant ann --user root:p"))
        .contains("/namespaces/test/");

    String register = "register db postgres://10.0.0.7:5432 --ttl 1h --meta zone=eu-1 --user ann:p";
    assertThat(terminal.output(register + " -n test --meta region=west"))
        .isEqualTo("db 10.0.0.7:5432 is UP\n");
    assertThatThrownBy(() -> terminal.run(register))
        .hasMessage("register: permission denied in namespace default");
    assertThatThrownBy(() -> terminal.run(register + " -n test --check tcp://10.0.0.7:5432"))
        .hasMessageContaining("--health-check-networks");
    assertThat(terminal.output("services -n test --user ann:p"))
        .containsPattern("db +10.0.0.7:5432 +UP .*eu-1")
        .doesNotContain("REGION", "west");
    assertThat(listed("services --user root:p", "name")).isEmpty();
    assertThatThrownBy(() -> terminal.run("drain db 10.0.0.7:5432")).hasMessageContaining("--user");
    for (String command : List.of("drain db a", "deregister db a", "register db http://h:1")) {
      assertThatThrownBy(() -> terminal.run(command + " --user ann:wrong"))
          .hasMessageEndingWith("authentication failed, invalid user ID or password");
    }
    assertThat(terminal.output("drain db 10.0.0.7:5432 -n test --user ann:p -w json"))
        .contains("\"by\":\"ann\"");
    assertThat(terminal.run("deregister db 10.0.0.7:5432 -n test --user ann:p")).isZero();
    assertThat(terminal.run("deregister db 10.0.0.7:5432 -n test --user ann:p")).isEqualTo(3);
  }
}
