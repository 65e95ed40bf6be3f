package io.mooring.it.dialect;

import static io.mooring.it.dialect.ConsulClient.indexOf;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.mooring.client.Get;
import io.mooring.client.KeyRange;
import io.mooring.client.KeyValue;
import io.mooring.client.MooringClient;
import io.mooring.client.Permission;
import io.mooring.it.cluster.Leaders;
import io.mooring.testing.JsonClient;
import io.mooring.testkit.MooringCluster;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.awaitility.core.ThrowingRunnable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Consul's nodes, their checks, and the sessions that depend on checks, by the virtual clock. */
@Tag("gate")
class ConsulNodesIT {

  private static final String CATALOG = "catalog/register";
  private static final String SERVICE = "agent/service/register";
  private static final String CHECK = "agent/check/register";
  private static final String BEAT = "{'Name':'beat','TTL':'300s','Status':'passing'}";
  private static final String PAY = "{'Name':'pay','Check':{'TTL':'300s','Status':'passing'}}";
  private static final String PAY_KEY = "/services/pay/pay@127.0.0.1";
  private static final String NODES = "/mooring/registry/nodes/";

  private static MooringCluster cluster;
  private static MooringClient client;
  private ConsulClient consul;
  private ConsulClient other;

  @BeforeAll
  static void start() {
    cluster = Leaders.steady(3).consul().healthChecks().start();
    client = MooringClient.connect(cluster.clientUrls());
  }

  @AfterAll
  static void stop() {
    client.close();
    cluster.close();
  }

  @BeforeEach
  void reset() {
    cluster.reset();
    consul = ConsulClient.of(cluster.followers().get(0));
    other = ConsulClient.of(cluster.followers().get(1));
  }

  private static List<String> keys(String prefix) {
    return keys(client, prefix);
  }

  private static List<String> keys(MooringClient store, String prefix) {
    return store.blocking().execute(Get.prefix(prefix)).keyValues().stream()
        .map(key -> key.key().toString())
        .toList();
  }

  private static void eventually(ThrowingRunnable assertion) {
    await().atMost(Duration.ofSeconds(60)).untilAsserted(assertion);
  }

  private List<String> fieldOfEach(String path, String field) {
    return other.list(path).stream().map(element -> element.getString(field)).toList();
  }

  @Test
  void aNodeExistsWithoutAServiceAndIsNoServiceItself() {
    consul.put(
        CATALOG,
        "{'Node':'db/1','Address':'10.0.0.2','ID':'40e4a748-2192-161a-0510-9bf59fe950b5',"
            + "'NodeMeta':{'rack':'a'},'TaggedAddresses':{'wan':'192.0.2.1'}}");

    assertThat(new JsonObject(other.get("catalog/node/db/1")).getJsonObject("Node").getMap())
        .containsEntry("ID", "40e4a748-2192-161a-0510-9bf59fe950b5")
        .containsEntry("Meta", Map.of("rack", "a"))
        .containsEntry("TaggedAddresses", Map.of("wan", "192.0.2.1"));
    assertThat(fieldOfEach("catalog/nodes?node-meta=rack:a", "Node")).containsExactly("db/1");
    assertThat(other.get("catalog/nodes?node-meta=rack:b")).isEqualTo("[]");
    assertThat(other.get("catalog/nodes?ns=test")).isEqualTo("[]");
    assertThat(other.get("health/node/db/1")).isEqualTo("[]");
    assertThat(other.get("catalog/services")).isEqualTo("{}");
    assertThat(other.get("health/service/nodes")).isEqualTo("[]");

    other.put("catalog/deregister", "{'Node':'db/1'}");
    assertThat(consul.get("catalog/node/db/1")).isEqualTo("null");
    assertThat(keys("/")).isEmpty();
  }

  /** Leaves the keys as a member does that fails between the two writes of a rename. */
  private void interruptRename() {
    consul.put(SERVICE, "{'ID':'pay','Name':'till'}");
    KeyValue renamed = stored("/services/till/pay@127.0.0.1");
    consul.put(SERVICE, "{'ID':'pay','Name':'pay'}");
    client.blocking().put(renamed.key().toString(), renamed.value().toString());
    assertThat(keys("/services/")).hasSize(2);
    assertThat(consul.get("agent/services")).containsOnlyOnce("\"pay\":{");
  }

  @Test
  void theNextWriteForItsIdCompletesAnInterruptedRename() {
    interruptRename();
    consul.put(SERVICE, "{'ID':'pay','Name':'till'}");
    assertThat(keys("/services/")).containsExactly("/services/till/pay@127.0.0.1");

    interruptRename();
    consul.put("agent/service/deregister/pay", "");
    assertThat(keys("/services/")).isEmpty();

    interruptRename();
    consul.put("catalog/deregister", "{'Node':'127.0.0.1'}");
    assertThat(keys("/services/")).isEmpty();
  }

  @Test
  void theCallersNodeAlwaysExists() {
    assertThat(consul.get("catalog/node/127.0.0.1")).contains("\"Services\":{}");
    assertThat(fieldOfEach("health/node/127.0.0.1", "CheckID")).containsExactly("serfHealth");

    consul.put(CATALOG, "{'Node':'127.0.0.1','Address':'127.0.0.1','NodeMeta':{'rack':'a'}}");
    assertThat(fieldOfEach("health/node/127.0.0.1", "CheckID")).containsExactly("serfHealth");
    assertThat(consul.get("agent/self")).contains("\"Meta\":{\"rack\":\"a\"}");
  }

  @Test
  void aRegistrationMayLeaveTheNodeOrTheServiceAsItIs() {
    consul.put(CATALOG, "{'Node':'n','Address':'10.0.0.2','NodeMeta':{'rack':'a'}}");
    other.put(CATALOG, "{'Node':'n','SkipNodeUpdate':true,'Service':{'Service':'db','Port':1}}");
    String check =
        "{'Node':'n','SkipNodeUpdate':true,'Check':{'Name':'c','ServiceID':'%s','Status':'%s'}}";
    consul.put(CATALOG, check.formatted("db", "warning"));

    assertThat(fieldOfEach("catalog/service/db?node-meta=rack:a", "Address"))
        .containsExactly("10.0.0.2");
    assertThat(other.get("catalog/node/n")).contains("\"TaggedAddresses\":null");
    assertThat(fieldOfEach("health/checks/db", "Status")).containsExactly("warning");
    assertThat(consul.send("PUT " + CATALOG, check.formatted("none", "passing")).body())
        .contains("Missing service registration");
    assertThat(consul.send("PUT " + CATALOG, "{'Node':'n'}").body()).contains("provide address");

    other.put("catalog/deregister", "{'Node':'n','ServiceID':'db'}");
    assertThat(fieldOfEach("catalog/nodes", "Node")).containsExactly("n");
  }

  @Test
  void aChangeOfANodeReachesItsInstancesAndTheirReaders() {
    consul.put(CATALOG, "{'Node':'n','Address':'10.0.0.2','Service':{'Service':'db','Port':1}}");
    long before = other.index("health/service/db");
    var waiting = other.block("health/service/db", before);
    consul.put(CATALOG, "{'Node':'n','Address':'10.0.0.2','NodeMeta':{'rack':'a'}}");
    assertThat(waiting.orTimeout(40, TimeUnit.SECONDS).join().body()).contains("rack");
    assertThat(indexOf(waiting.join())).isGreaterThan(before);

    consul.put(CATALOG, "{'Node':'n','Address':'10.0.0.3'}");
    assertThat(client.blocking().execute(Get.prefix("/services/db/")).keyValues())
        .singleElement()
        .satisfies(key -> assertThat(key.value().toString()).contains("http://10.0.0.3:1"));

    consul.put(CATALOG, "{'Node':'n','SkipNodeUpdate':true,'Check':{'Name':'ping'}}");
    assertThat(fieldOfEach("health/state/critical", "CheckID")).containsExactly("ping");
    assertThat(keys("/services/")).isEmpty();
    other.put("catalog/deregister", "{'Node':'n','CheckID':'ping'}");
    assertThat(keys("/services/")).containsExactly("/services/db/db@n");
  }

  @Test
  void maintenanceOfANodeTakesItsInstancesOutForAllProtocols() {
    consul.put(SERVICE, "{'Name':'pay','ID':'a'}");
    other.put("agent/maintenance?enable=true&reason=disks", "");
    consul.put(SERVICE, "{'Name':'pay','ID':'b'}");

    assertThat(keys("/services/")).isEmpty();
    assertThat(other.ids("health/service/pay?passing")).isEmpty();
    assertThat(other.get("health/checks/pay")).isEqualTo("[]");
    assertThat(new JsonObject(other.get("agent/checks")).fieldNames())
        .containsExactly("_node_maintenance");
    assertThat(other.send("GET agent/health/service/id/a", "").body())
        .contains("\"AggregatedStatus\":\"maintenance\"", "disks");

    consul.put("agent/maintenance?enable=false", "");
    assertThat(other.ids("health/service/pay?passing")).containsExactly("a", "b");
    assertThat(keys("/")).hasSize(2).allMatch(key -> key.startsWith("/services/pay/"));
  }

  @Test
  void maintenanceOfANodeTakesOutAnInstanceWithTheMostChecks() {
    String checks =
        IntStream.range(0, 16)
            .mapToObj(i -> "{'TTL':'300s','Status':'passing'}")
            .collect(Collectors.joining(","));
    String service = "{'Name':'pay','Checks':[" + checks + "]}";
    consul.put(SERVICE, service);
    assertThat(keys("/services/")).hasSize(1);

    consul.put("agent/maintenance?enable=true", "");
    assertThat(keys("/services/")).isEmpty();
    consul.put(SERVICE, service);
    consul.put("agent/check/warn/service:pay:1", "");
    assertThat(keys("/services/")).isEmpty();
    assertThat(consul.list("health/checks/pay")).hasSize(16);

    consul.put("agent/maintenance?enable=false", "");
    assertThat(keys("/services/")).hasSize(1);
  }

  @Test
  void aNodeWithTheMostChecksEntersAndLeavesMaintenance() {
    String check = "{'Name':'c%s','TTL':'300s','Status':'passing'}";
    consul.put(SERVICE, "{'Name':'pay'}");
    IntStream.range(0, 15).forEach(i -> consul.put(CHECK, check.formatted(i)));
    consul.put("agent/maintenance?enable=true", "");
    consul.put(CHECK, check.formatted(15));
    assertThat(consul.send("PUT " + CHECK, check.formatted(16)).body()).contains("at most 16");
    consul.put("agent/maintenance?enable=false", "");
    assertThat(keys("/services/")).hasSize(1);

    consul.put("agent/maintenance?enable=true", "");
    consul.put("agent/check/warn/c3", "");
    assertThat(keys("/services/")).isEmpty();
    assertThat(fieldOfEach("health/state/critical", "CheckID"))
        .containsExactly("_node_maintenance");
  }

  @Test
  void anUndrainSaysThatTheNodeIsInMaintenance() {
    JsonClient api = new JsonClient(cluster.followers().get(1).clientUrl().getPort());
    String pay = "{\"service\":\"pay\",\"id\":\"pay@127.0.0.1\"}";
    String[] json = {"Content-Type", "application/json"};
    consul.put("agent/maintenance?enable=true", "");
    other.put(SERVICE + "?replace-existing-checks", "{'Name':'pay'}");

    JsonClient.Answer refused = api.post("/catalogue/v1/undrain", pay, json);
    assertThat(refused.status()).isEqualTo(409);
    assertThat(refused.body().encode()).contains("127.0.0.1", "consul maint -disable");

    api.post("/catalogue/v1/drain", pay, json);
    assertThat(api.post("/catalogue/v1/undrain", pay, json).body().getString("warning"))
        .contains("is in maintenance");
    other.put("agent/service/maintenance/pay?enable=false", "");
    assertThat(keys("/services/")).isEmpty();

    other.put("agent/maintenance?enable=false", "");
    assertThat(api.post("/catalogue/v1/undrain", pay, json).status()).isEqualTo(200);
    assertThat(keys("/services/")).hasSize(1);
  }

  @Test
  void theRemovalOfItsCheckEndsTheMaintenanceOfAService() {
    consul.put(SERVICE, "{'Name':'pay'}");
    consul.put("agent/service/maintenance/pay?enable=true", "");
    other.put("agent/check/deregister/_service_maintenance:pay", "");

    assertThat(keys("/services/")).hasSize(1);
    assertThat(other.code("PUT agent/check/deregister/_service_maintenance:none")).isEqualTo(404);
  }

  @Test
  void anInstanceHasTheAddressFromWhichItsHostRegistersIt() {
    String node = "{'Node':'127.0.0.1','Address':'10.0.0.7','NodeMeta':{'rack':'a'}}";
    consul.put(CATALOG, node);
    consul.put(SERVICE, "{'Name':'plain','Port':1}");
    assertThat(fieldOfEach("catalog/nodes?node-meta=rack:a", "Address"))
        .containsExactly("127.0.0.1");
    assertThat(hostsInStore()).containsExactly("127.0.0.1:1");

    consul.put(SERVICE, "{'Name':'checked','Port':2,'Check':{'TTL':'300s','Status':'passing'}}");
    consul.put(CATALOG, node);
    assertThat(hostsInStore()).containsExactly("127.0.0.1:2", "10.0.0.7:1");
    assertThat(fieldOfEach("catalog/service/checked", "Address")).containsExactly("127.0.0.1");
    assertThat(fieldOfEach("catalog/service/plain", "Address")).containsExactly("10.0.0.7");
  }

  private static List<String> hostsInStore() {
    return client.blocking().execute(Get.prefix("/services/")).keyValues().stream()
        .map(key -> new JsonObject(key.value().toString()).getString("Addr"))
        .toList();
  }

  @Test
  void theDefinitionOfAnExternalCheckReachesItsReaders() {
    String checks =
        "[{'Name':'a','Definition':{'http':'http://db/','Header':{'A':['b']},'Interval':'90s'}},"
            + "{'Name':'b','ServiceID':'db','Definition':{'TCP':'db:1','Timeout':500000000}}]";
    consul.put(
        CATALOG, "{'Node':'n','Address':'db','Service':{'Service':'db'},'Checks':" + checks + "}");

    assertThat(other.list("health/node/n"))
        .extracting(check -> check.getJsonObject("Definition").encode().replace('"', '\''))
        .containsExactly(
            "{'HTTP':'http://db/','Interval':'1m30s','Header':{'A':['b']}}",
            "{'TCP':'db:1','Timeout':'500ms'}");
    String malformed =
        "{'Node':'n','Address':'db','Check':{'Name':'a','Definition':{'Timeout':'1'}}}";
    assertThat(consul.send("PUT " + CATALOG, malformed).body()).contains("must be a duration");
  }

  @Test
  void aHostKeepsItsNodeUnderANewNameAndTheNextHostAtItsAddressDoesNot(@TempDir Path temp)
      throws IOException {
    Path hosts = Files.writeString(temp.resolve("hosts"), "127.0.0.1 first.test localhost");
    try (MooringCluster named =
        MooringCluster.builder()
            .consul()
            .flag("consul-nodes", "host")
            .childProcess("-Djdk.net.hosts.file=" + hosts)
            .start()) {
      ConsulClient agent = ConsulClient.of(named.member(0));
      String service = "{'Name':'pay','ID':'%s','Check':{'TTL':'300s','Status':'passing'}}";
      agent.put(SERVICE, service.formatted("a"));

      Files.writeString(hosts, "127.0.0.1 second.test localhost");
      named.member(0).stop();
      named.member(0).restart(); // forgets the names that it has looked up
      await()
          .ignoreException(UncheckedIOException.class)
          .until(() -> !agent.get("status/leader").equals("\"\""));
      agent.put("agent/check/pass/service:a", "");
      agent.put(SERVICE, service.formatted("b"));
      assertThat(agent.get("catalog/nodes")).contains("first.test").doesNotContain("second.test");

      eventually(() -> {
        named.advance(Duration.ofMinutes(10));
        assertThat(agent.ids("health/service/pay?passing")).isEmpty();
      });
      agent.put("agent/service/deregister/b", "");
      agent.put(SERVICE, service.formatted("c"));
      assertThat(agent.get("health/service/pay?passing")).contains("second.test");
    }
  }

  @Test
  void aNodeThatIsLeftOutOfTheCatalogueKeepsItsSessionsAndItsMaintenance() {
    try (MooringCluster small =
            MooringCluster.builder().consul().flag("catalogue-max-bytes", "64KiB").start();
        MooringClient store = MooringClient.connect(small.clientUrls())) {
      ConsulClient agent = ConsulClient.of(small.member(0));
      String service = "{'Name':'pay','Check':{'TTL':'300s','Status':'passing'}}";
      agent.put(SERVICE, service);
      agent.put(SERVICE, "{'Name':'large','Meta':{'a':'" + "x".repeat(25_000) + "'}}");
      agent.put(CHECK, "{'Name':'beat','TTL':'300s','Status':'passing'}");
      String ofBeat = agent.session("{'Checks':['beat']}");
      String ofPay = agent.session("{'Checks':['service:pay']}");
      agent.put("agent/maintenance?enable=true", "");

      String key = NODES + "down/127.0.0.1";
      JsonObject node = new JsonObject(store.blocking().get(key).orElseThrow().value().toString());
      node.put("metadata", JsonObject.of("padding", "x".repeat(30_000)));
      store.blocking().put(key, node.encode());
      eventually(() -> assertThat(agent.get("agent/checks")).doesNotContain("beat"));

      agent.put("agent/check/fail/service:pay", "");
      eventually(() -> assertThat(agent.get("session/list")).doesNotContain(ofPay));
      agent.put("agent/check/pass/service:pay", "");
      assertThat(keys(store, "/services/pay/")).isEmpty();
      agent.put(SERVICE + "?replace-existing-checks=true", service);
      assertThat(keys(store, "/services/pay/")).isEmpty();
      assertThat(agent.get("session/list")).contains(ofBeat);

      store.blocking().delete(key);
      eventually(() -> assertThat(agent.get("session/list")).isEqualTo("[]"));
      eventually(() -> assertThat(keys(store, "/services/pay/")).hasSize(1));
    }
  }

  @Test
  void aNodeFailsByItsTtlAndByItsProbe() throws IOException {
    consul.put(SERVICE, "{'Name':'pay'}");
    consul.put(CHECK, "{'Name':'beat','TTL':'300s'}");
    assertThat(keys("/services/")).isEmpty();
    other.put("agent/check/pass/beat", "");
    assertThat(keys("/services/")).hasSize(1);

    cluster.advance(Duration.ofSeconds(301));
    assertThat(other.ids("health/service/pay?passing")).isEmpty();
    eventually(() -> assertThat(keys("/services/")).isEmpty());
    other.put("agent/check/deregister/beat", "");

    try (ServerSocket port = new ServerSocket(0, 50, InetAddress.getLoopbackAddress())) {
      consul.put(
          CHECK,
          "{'Name':'ssh','TCP':'localhost:%s','Interval':'1s'}".formatted(port.getLocalPort()));
      eventually(() -> assertThat(other.ids("health/service/pay?passing")).hasSize(1));
      eventually(() -> assertThat(keys("/services/")).hasSize(1));
    }
    eventually(() -> assertThat(keys("/services/")).isEmpty());
  }

  @Test
  void nodesOutlastARestartAndThoseOfHostsThatHaveGoneAreRemoved() {
    consul.put(CATALOG, "{'Node':'alone','Address':'10.0.0.1'}");
    consul.put(CATALOG, "{'Node':'used','Address':'10.0.0.2','Service':{'Service':'db'}}");
    consul.put(CATALOG, "{'Node':'left','Address':'10.0.0.3','Service':{'Service':'db'}}");
    consul.put("catalog/deregister", "{'Node':'left','ServiceID':'db'}");
    consul.put(CHECK, BEAT);
    cluster.followers().get(1).restart();
    await().ignoreExceptions().until(() -> other.list("catalog/nodes").size() == 4);

    eventually(() -> {
      cluster.advance(Duration.ofDays(1));
      assertThat(keys("/mooring/")).containsExactly(NODES + "up/alone", NODES + "up/used");
    });
  }

  @Test
  void aMarkFromAMemberWithASlowClockDoesNotRemoveANode() {
    leaveIdle("early");
    String key = NODES + "up/early";
    String value = stored(key).value().toString();
    client.blocking().put(key, value.replaceFirst("(\"idleSince\":)\\d+", "$11"));

    leaveIdle("second");
    leaveIdle("third"); // the scan that marked the second node has ended

    assertThat(stored(key).value().toString()).containsPattern("\"idleSince\":1\\b");
  }

  private void leaveIdle(String node) {
    consul.put(
        CATALOG, "{'Node':'%s','Address':'10.0.0.3','Service':{'Service':'db'}}".formatted(node));
    consul.put("catalog/deregister", "{'Node':'%s','ServiceID':'db'}".formatted(node));
    cluster.advance(Duration.ofHours(1));
    eventually(
        () -> assertThat(stored(NODES + "up/" + node).value().toString()).contains("idleSince"));
  }

  @Test
  void aSessionNeedsItsChecksToPass() {
    consul.put(CHECK, "{'Name':'beat','TTL':'300s'}");

    assertThat(consul.send("PUT session/create", "{'Checks':['beat']}").body())
        .isEqualTo("Check 'beat' is in critical state");
    assertThat(consul.send("PUT session/create", "{'ServiceChecks':[{'ID':'x'}]}").body())
        .isEqualTo("Missing check 'x' registration");
    assertThat(other.get("session/list")).isEqualTo("[]");
  }

  @Test
  void aSessionEndsWithItsCheckOrItsNode() {
    consul.put(CHECK, BEAT);
    consul.put(SERVICE, PAY);
    consul.put(CATALOG, "{'Node':'n','Address':'10.0.0.2'}");
    String ofBeat = other.session("{'Checks':['serfHealth','beat'],'LockDelay':0}");
    String ofPay = other.session("{'ServiceChecks':[{'ID':'service:pay'}],'TTL':'100s'}");
    String ofNode = other.session("{'Node':'n','Checks':[]}");
    String plain = other.session("");
    consul.put("kv/lock?acquire=" + ofBeat, "");

    consul.put("agent/check/warn/service:pay", "");
    consul.put("agent/check/fail/beat", "");
    consul.put("agent/check/pass/beat", "");
    String later = other.session("{'NodeChecks':['beat']}");
    awaitSessions(ofPay, ofNode, plain, later);
    assertThat(consul.get("kv/lock")).doesNotContain(ofBeat);

    consul.put("agent/service/deregister/pay", "");
    awaitSessions(ofNode, plain, later);
    consul.put("catalog/deregister", "{'Node':'n'}");
    awaitSessions(plain, later);
    consul.put("session/destroy/" + later, "");
    assertThat(keys("/mooring/consul/depends/")).isEmpty();
  }

  /** Makes a check of a node and one of a service fail for a moment, each under a session. */
  private void failBrieflyUnderSessions() {
    consul.put(CHECK, BEAT);
    consul.put(SERVICE, PAY);
    for (String check : List.of("beat", "service:pay")) {
      consul.session("{'Checks':['" + check + "']}");
      consul.put("agent/check/fail/" + check, "");
      consul.put("agent/check/pass/" + check, "");
    }
  }

  @Test
  void aShortFailureEndsASessionAmongMoreChangesThanTheCatalogueKeeps() {
    failBrieflyUnderSessions();
    String later = consul.session("{'Checks':['beat','service:pay']}");
    consul.put(CHECK, BEAT);
    consul.put(SERVICE, PAY);
    IntStream.range(1, 6)
        .forEach(i ->
            consul.put(
                CATALOG,
                "{'Node':'n','Address':'10.0.0.%s','NodeMeta':{'a':'%s'}}"
                    .formatted(i, "x".repeat(20_000))));

    awaitSessions(later);
  }

  @Test
  void aShortFailureEndsASessionUnderTheNextLeader() {
    failBrieflyUnderSessions();
    String later = consul.session("{'Checks':['beat','service:pay']}");
    cluster.leader().kill();
    cluster.leader(); // waits for the election

    awaitSessions(later);
  }

  @Test
  void aSessionEndsWithAProgramThatRestartsAtOnce() {
    consul.put(SERVICE, PAY);
    consul.session("{'Checks':['service:pay']}");
    consul.put("agent/service/deregister/pay", "");
    consul.put(SERVICE, "{'Name':'pay','Check':{'TTL':'300s'}}");
    consul.put("agent/check/pass/service:pay", "");

    awaitSessions(consul.session("{'Checks':['service:pay']}"));
  }

  @Test
  void aShortFailureEndsASessionAlthoughItsInstanceIsReplaced() {
    failBrieflyUnderSessions();
    awaitSessions(); // so the leader follows the changes from here on

    consul.session("{'Checks':['service:pay']}");
    consul.put("agent/check/fail/service:pay", "");
    consul.put("agent/service/deregister/pay", "");
    consul.put(SERVICE, PAY);
    awaitSessions();
  }

  @Test
  void aRepeatedRegistrationKeepsTheLastFailureAndWritesNothing() {
    consul.put(SERVICE, PAY);
    consul.put("agent/check/fail/service:pay", "");
    long failedAt = stored(keys("/mooring/registry/standby/").get(0)).modRevision();
    consul.put("agent/check/pass/service:pay", "");
    KeyValue recovered = stored(PAY_KEY);
    assertThat(recovered.value().toString()).contains("\"failedAtRevision\":" + failedAt + ",");

    consul.put(SERVICE, PAY);
    assertThat(stored(PAY_KEY).modRevision()).isEqualTo(recovered.modRevision());
  }

  @Test
  void aFailureThatWasCopiedFromAnotherClusterEndsNoSession() {
    consul.put(SERVICE, PAY);
    JsonObject copy = new JsonObject(stored(PAY_KEY).value().toString());
    copy.getJsonArray("checks").getJsonObject(0).put("failedAtRevision", 1L << 40);
    client.blocking().put(PAY_KEY, copy.encode());
    String ofPay = consul.session("{'Checks':['service:pay']}");

    consul.put(CHECK, BEAT);
    consul.session("{'Checks':['beat']}");
    consul.put("agent/check/deregister/beat", ""); // so the leader examines all sessions
    awaitSessions(ofPay);

    consul.put("agent/check/warn/service:pay", "");
    assertThat(stored(PAY_KEY).value().toString()).doesNotContain("failedAtRevision");
    awaitSessions(ofPay);
  }

  private static KeyValue stored(String key) {
    return client.blocking().get(key).orElseThrow();
  }

  private void awaitSessions(String... ids) {
    eventually(() -> assertThat(fieldOfEach("session/list", "ID")).containsExactlyInAnyOrder(ids));
  }

  @Test
  void aNodeIsNamedAfterItsHostOnceItsAddressHasNoInstance() throws IOException {
    String host = InetAddress.getLocalHost().getHostName();
    try (MooringCluster named =
        MooringCluster.builder().consul().flag("consul-nodes", "host").start()) {
      ConsulClient agent = ConsulClient.of(named.member(0));
      agent.put(CATALOG, "{'Node':'127.0.0.1','Address':'127.0.0.1','Service':{'Service':'old'}}");
      assertThat(agent.get("agent/services")).contains("old");
      agent.put("catalog/deregister", "{'Node':'127.0.0.1'}");

      agent.put(SERVICE, "{'Name':'rabbitmq','Check':{'TTL':'30s'}}");
      agent.put("agent/check/pass/service:rabbitmq", "");
      assertThat(
              agent.list("health/service/rabbitmq?passing").get(0).getJsonObject("Node").getMap())
          .containsEntry("Node", host)
          .containsEntry("Address", "127.0.0.1");
      assertThat(agent.get("session/info/" + agent.session(""))).contains(host);
    }
  }

  @Test
  void aNodeNeedsAPermissionOfItsOwn() {
    try (MooringCluster secured =
        MooringCluster.builder()
            .consul()
            .user("root", "r")
            .user(
                "app",
                "p",
                "/services/db/",
                "/mooring/registry/standby/db/",
                "/mooring/registry/control/db/",
                "/mooring/registry/alive/db/")
            .start()) {
      ConsulClient root = ConsulClient.of(secured.member(0)).as("root:r");
      ConsulClient app = root.as("app:p");
      root.put(CATALOG, "{'Node':'hidden','Address':'10.0.0.1','Check':{'Name':'c'}}");
      app.put(CATALOG, "{'Node':'n','Address':'10.0.0.2','Service':{'Service':'db'}}");

      assertThat(app.get("catalog/nodes") + app.get("health/state/any")).doesNotContain("hidden");
      assertThat(app.get("catalog/node/hidden")).isEqualTo("null");
      assertThat(app.code("PUT agent/maintenance?enable=true")).isEqualTo(403);
      assertThat(app.send("PUT " + CATALOG, "{'Node':'n','Address':'h'}").statusCode())
          .isEqualTo(403);
      app.put("catalog/deregister", "{'Node':'hidden'}");
      assertThat(root.list("catalog/nodes")).hasSize(2);

      String secret = "'NodeMeta':{'a':'secret'},'Check':{'Name':'c','Output':'secret'}";
      root.put(CATALOG, "{'Node':'n','Address':'10.0.0.2'," + secret + "}");
      for (String path : List.of("health/service/db", "catalog/nodes", "health/node/n")) {
        assertThat(root.get(path)).contains("secret");
        assertThat(app.get(path)).contains("\"n\"").doesNotContain("secret");
      }
      assertThat(app.get("health/node/n")).contains("a check of its node is critical");
      assertThat(app.get("health/service/db?passing")).isEqualTo("[]");

      try (MooringClient admin =
          MooringClient.builder().urls(secured.clientUrls()).user("root", "r").build()) {
        admin.auth().addRole("reader").join();
        admin
            .auth()
            .grantPermission("reader", Permission.of(Permission.Access.READ, KeyRange.prefix("/")))
            .join();
        admin.auth().grantRole("app", "reader").join();
      }
      assertThatOnlyWritersSeeCredentials(secured, root, app);
    }
  }

  private static void assertThatOnlyWritersSeeCredentials(
      MooringCluster secured, ConsulClient writer, ConsulClient reader) {
    String definition =
        "'Definition':{'HTTP':'http://a:hunter@h/?hunter',"
            + "'Header':{'A':['hunter']},'Body':'hunter'}";
    writer.put(
        CATALOG,
        "{'Node':'m','Address':'h','Service':{'Service':'web'},'Checks':"
            + "[{'Name':'a',%s},{'Name':'b','ServiceID':'web',%s}]}"
                .formatted(definition, definition));
    for (String path : List.of("service/web", "checks/web", "node/m", "state/any")) {
      assertThat(writer.get("health/" + path)).contains("hunter").doesNotContain("*");
      assertThat(reader.get("health/" + path)).contains("@h/?******").doesNotContain("hunter");
    }
    try (MooringClient raw =
        MooringClient.builder().urls(secured.clientUrls()).user("app", "p").build()) {
      assertThat(raw.blocking().execute(Get.prefix("/")).keyValues())
          .map(key -> key.value().toString())
          .filteredOn(value -> value.contains("Definition"))
          .hasSize(2)
          .noneMatch(value -> value.contains("hunter"));
    }
  }
}
