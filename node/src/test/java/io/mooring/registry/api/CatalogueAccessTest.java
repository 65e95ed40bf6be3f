package io.mooring.registry.api;

import static io.mooring.testing.JsonClient.base64;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.mooring.api.etcdserverpb.RangeRequest;
import io.mooring.api.etcdserverpb.RangeStreamResponse;
import io.mooring.api.testing.Covers;
import io.mooring.registry.api.CatalogueRoutes.Route;
import io.mooring.testing.CatalogueClient;
import io.mooring.testing.CatalogueClient.Lines;
import io.mooring.testing.JsonClient;
import io.mooring.testing.MetricsPage;
import io.mooring.testing.RawClient;
import io.mooring.testing.TestNode;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.URLEncoder;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * The access table of the catalogue: every route, called by each kind of caller. bob has no
 * permissions, rita may read the instances of pay, and ann may also read and write their control
 * keys, and the namespace test. A route without a row fails the test.
 */
@Tag("gate")
class CatalogueAccessTest {

  private static final String CONTROL = "/mooring/registry/control/";
  private static final String PAY = "{'service':'pay','id':'p','by':'mallory'}";
  private static final String DB = "'service':'db','id':'d'";
  private static final String TEST = ",'namespace':'test'";

  /** The statuses for nobody, a bad token, bob, rita, ann and root. */
  private record Row(Route route, String query, String body, String statuses) {}

  private static final String ANY_USER = "401 401 200 200 200 200";
  private static final String ANN = "401 401 403 403 200 200";
  private static final String ROOT = "401 401 403 403 403 200";

  private static final List<Row> TABLE =
      List.of(
          new Row(Route.SERVICES, "", "", ANY_USER),
          new Row(Route.INSTANCES, "?ttl=true", "", ANY_USER),
          new Row(Route.INSTANCES, "?held=true", "", ANY_USER),
          new Row(Route.CHANGES, "", "", ANY_USER),
          new Row(Route.WATCH, "", "", ANY_USER),
          new Row(Route.CONTROLS, "", "", ANY_USER),
          new Row(Route.SKIPPED, "", "", ANY_USER),
          new Row(Route.PREFIXES, "", "", ANY_USER),
          new Row(Route.NAMESPACES, "", "", ANY_USER),
          new Row(Route.PROBLEMS, "", "", ANY_USER),
          new Row(Route.PROMETHEUS, "", "", ANY_USER),
          new Row(Route.PROMETHEUS, "?namespace=*", "", ANY_USER),
          new Row(Route.SERVICES, "?namespace=test", "", ANN),
          new Row(Route.INSTANCES, "?namespace=test", "", ANN),
          new Row(Route.CHANGES, "?namespace=test", "", ANN),
          new Row(Route.WATCH, "?namespace=test", "", ANN),
          new Row(Route.CONTROLS, "?namespace=test", "", ANN),
          new Row(Route.SKIPPED, "?namespace=test", "", ANN),
          new Row(Route.PROBLEMS, "?namespace=test", "", ANN),
          new Row(Route.PROMETHEUS, "?namespace=test", "", ANN),
          new Row(Route.WEIGHT, "", "{'service':'pay','id':'p','weight':3}", ANN),
          new Row(
              Route.REGISTER,
              "",
              "{" + DB + TEST + ",'endpoints':['tcp://h:1'],'checks':[{'ttl':'1h'}]}",
              ANN),
          new Row(
              Route.REGISTER,
              "",
              "{" + DB + ",'endpoints':['tcp://h:1'],'checks':[{'ttl':'1h'}]}",
              ROOT),
          new Row(Route.RENEW, "", "{" + DB + TEST + "}", ANN),
          new Row(Route.RENEW, "", "{" + DB + "}", ROOT),
          new Row(Route.DEREGISTER, "", "{" + DB + TEST + "}", ANN),
          new Row(Route.DEREGISTER, "", "{" + DB + "}", ROOT),
          new Row(Route.DRAIN, "", PAY, ANN),
          new Row(Route.DRAIN, "", "{'service':'secret','id':'s'}", ROOT),
          new Row(Route.UNDRAIN, "", "{'service':'pay','id':'p'}", ANN),
          new Row(Route.UNDRAIN, "", "{'service':'secret','id':'none'}", ROOT),
          new Row(Route.DELETE_CONTROL, "?service=pay&id=p", "", ANN),
          new Row(Route.DELETE_CONTROL, "?service=secret&id=none", "", ROOT));

  private static TestNode node;
  private static CatalogueClient nobody;
  private static CatalogueClient root;
  private static String afterEnabling;

  @BeforeAll
  static void start(@TempDir Path directory) {
    node = TestNode.start(directory, "memory", "--bcrypt-cost=4");
    nobody = new CatalogueClient(node.clientPort());
    root = nobody;
    nobody.register("pay", "p", "east", 0);
    nobody.put("/services/pay/hidden", "{'Addr':'h:1'}", 0);
    nobody.register("secret", "s", "east", 0);
    nobody.put("/microservices/secret/junk", "?", 0);
    nobody.put(CONTROL + "secret/s", "{'weight':5}", 0);
    Stream.of("root", "bob", "rita", "ann").forEach(CatalogueAccessTest::addUser);
    grant("rita", "READ", "/microservices/pay/");
    grant("ann", "READ", "/microservices/pay/");
    grant("ann", "READWRITE", CONTROL + "pay/");
    grant("ann", "READWRITE", "/namespaces/test/");
    try (Lines anonymous = nobody.watch("")) {
      anonymous.next();
      nobody.rpc("auth/enable", "{}");
      root = as("root");
      root.register("secret", "later", "east", 0);
      afterEnabling = anonymous.nextChange();
    }
  }

  @AfterAll
  static void stop() {
    node.close();
  }

  private static void addUser(String name) {
    root.rpc("auth/user/add", "{'name':'" + name + "','password':'p'}");
    root.rpc("auth/role/add", "{'name':'" + name + "'}");
    root.rpc("auth/user/grant", "{'user':'" + name + "','role':'" + name + "'}");
  }

  private static String range(String directory) {
    String end = directory.substring(0, directory.length() - 1) + "0";
    return "'key':'" + base64(directory) + "','range_end':'" + base64(end) + "'";
  }

  private static void grant(String role, String type, String directory) {
    String permission = "{'permType':'" + type + "'," + range(directory) + "}";
    root.rpc("auth/role/grant", "{'name':'" + role + "','perm':" + permission + "}");
  }

  private static CatalogueClient as(String user) {
    String login = "{'name':'" + user + "','password':'p'}";
    return nobody.with(
        "Authorization", "Bearer " + nobody.rpc("auth/authenticate", login).getString("token"));
  }

  @Test
  @Covers("G9")
  void theMetricsNameANamespaceButNoneOfItsServices() {
    String name = "{'namespace':'takeover','service':'merger','id':'d'";
    root.call("POST register", name + ",'endpoints':['tcp://h:1']}");
    root.delete("/namespaces/takeover/services/merger/d");
    assertThat(root.each("problems?namespace=takeover", "name")).containsExactly("merger");
    assertThat(MetricsPage.get(node.clientPort(), "/metrics"))
        .contains("_problems{problem=\"vanished\",registry_namespace=\"takeover\"} 1")
        .doesNotContain("merger");
  }

  @Test
  void onePrometheusUrlCoversEveryNamespaceThatItsUserMayRead() {
    for (String namespace : List.of("test", "other")) {
      root.put("/namespaces/" + namespace + "/services/web/w", "{'Addr':'" + namespace + ":1'}", 0);
    }
    String request = "GET /catalogue/v1/prometheus?namespace=*";
    assertThat(as("ann").http().send(request, "").body())
        .contains("test:1", "\"pay\"")
        .doesNotContain("other", "secret");
    assertThat(root.http().send(request + "&service=web", "").body())
        .contains("test:1", "other:1")
        .doesNotContain("\"pay\"");
  }

  @Test
  void aForbiddenNamespaceIsNamedWhetherOrNotItExists() {
    CatalogueClient rita = as("rita");
    for (String namespace : List.of("test", "tset")) {
      assertThat(rita.outcome("GET services?namespace=" + namespace, ""))
          .startsWith("403")
          .contains("may not read namespace " + namespace);
    }
  }

  @Test
  void onlyPermittedCallersGetPast() {
    assertThat(TABLE).extracting(Row::route).contains(Route.values());
    List<CatalogueClient> callers =
        List.of(
            nobody,
            nobody.with("Authorization", "AAAAAAAAAAAAAAAAAAAAAAAA.1"),
            as("bob"),
            as("rita"),
            as("ann"),
            root);
    for (Row row : TABLE) {
      String line = row.route.method + " " + row.route.path + row.query;
      assertThat(callers.stream().map(caller -> statusOf(caller, line, row.body)))
          .as("%s", row)
          .containsExactly(row.statuses.split(" "));
    }
  }

  @Test
  void aUserSeesOnlyTheKeysThatItMayRead() {
    CatalogueClient bob = as("bob");
    CatalogueClient rita = as("rita");
    for (String list : List.of("services", "instances", "changes", "controls", "skipped")) {
      assertThat(root.get(list).encode()).contains("secret");
      assertThat(rita.get(list).encode()).doesNotContain("secret", "hidden");
      assertThat(bob.get(list).getJsonArray(list)).isEmpty();
    }
    assertThat(rita.get("services").getMap())
        .containsEntry("totalInstances", 1)
        .containsEntry("totalSkipped", 0);
    assertThat(rita.each("instances?service=pay&id=hidden", "id")).isEmpty();

    CatalogueClient ann = as("ann");
    assertThat(ann.call("POST drain", PAY).getJsonObject("control").getString("by"))
        .isEqualTo("ann");
    assertThat(rita.each("instances", "status")).containsExactly("DRAINED");
    assertThat(rita.each("instances", "control")).containsOnlyNulls();
    assertThat(ann.outcome("POST drain", "{'service':'pay','id':'hidden'}")).startsWith("404");
  }

  @Test
  void aStreamFollowsThePermissionsOfItsUser() {
    assertThat(afterEnabling).as("a stream without a user ends").isEqualTo("error");
    addUser("eve");
    grant("eve", "READ", "/microservices/a/");
    try (Lines lines = as("eve").watch("")) {
      root.register("b", "unseen", "east", 0);
      root.register("a", "seen", "east", 0);
      assertThat(lines.nextChange()).isEqualTo("arrived seen");

      root.rpc("auth/role/revoke", "{'role':'eve'," + range("/microservices/a/") + "}");
      grant("eve", "READ", "/microservices/c/");
      root.register("a", "revoked", "east", 0);
      root.register("c", "granted", "east", 0);
      assertThat(lines.nextChange()).isEqualTo("arrived granted");

      root.rpc("auth/user/delete", "{'name':'eve'}");
      root.register("c", "late", "east", 0);
      assertThat(lines.nextChange()).isEqualTo("error");
    }
  }

  /** Adds a user with one permission, on a namespace, and logs it in. */
  private static CatalogueClient userOf(String namespace, String type) {
    String name = namespace + "-" + type;
    addUser(name);
    grant(name, type, "/namespaces/" + namespace + "/");
    return as(name);
  }

  private static String withCheck(String secret) {
    String check = "{'url':'http://h/?$','headers':{'A':'$'},'body':'$'}".replace("$", secret);
    return "{'endpoints':['tcp://h:1'],'Addr':'h:1','checks':[" + check + "]}";
  }

  /** Returns a response as text, with its values decoded. */
  private static String decoded(JsonObject response) {
    return Pattern.compile("(?<=\"(?:value|preview)\":\")[^\"]*")
        .matcher(response.encode())
        .replaceAll(value -> Matcher.quoteReplacement(JsonClient.text(value.group())));
  }

  @Test
  void onlyWritersOfAnInstanceSeeTheCredentialsOfItsChecks() {
    CatalogueClient owner = userOf("masks", "READWRITE");
    CatalogueClient caller = userOf("masks", "READ");
    grant("masks-READ", "READWRITE", "/masks/");
    String directory = "/namespaces/masks/services/pay/";
    owner.put(directory + "a", withCheck("hunter1"), 0);
    owner.put(directory + "a", withCheck("hunter2"), 0);
    String all = range(directory);
    String one = "'key':'" + base64(directory + "a") + "'";
    String read = "{'request_range':{" + all + "}}";
    String write = "{'request_put':{'key':'" + base64("/masks/a") + "'}}";
    grant("masks-READWRITE", "READWRITE", "/masks/");
    String query = URLEncoder.encode(base64(directory + "a"), UTF_8);
    Map<String, String> requests = new LinkedHashMap<>();
    requests.put("/v3/kv/range", "{" + all + "}");
    requests.put("/v3/kv/range?point", "{" + one + "}");
    requests.put("/v3/kv/range?sorted", "{" + all + ",'sort_target':'MOD','limit':1}");
    requests.put("/v3/kv/txn", "{'success':[{'request_txn':{'success':[" + read + "]}}]}");
    requests.put("/v3/kv/txn?writing", "{'success':[" + write + "," + read + "]}");
    String election = "{'name':'" + base64("/namespaces/masks/services/pay") + "'}";
    requests.put("/v3/election/leader", election);
    requests.put("/console/api/keys/history?key=" + query, "");
    requests.put("/console/api/keys/search?prefix=" + query, "");
    requests.put("/console/api/keys/changes?prefix=" + query, "");

    for (CatalogueClient user : List.of(root, owner, caller)) {
      List<JsonObject> responses = new ArrayList<>();
      requests.forEach((path, body) -> responses.add(user.call("POST " + path, body)));
      responses.add(user.get("instances?namespace=masks"));
      responses.add(user.get("changes?namespace=masks"));
      String watch = "{'create_request':{" + all + ",'prev_kv':true,'start_revision':1}}";
      try (Lines events = new Lines(user.open("POST /v3/watch", watch));
          Lines leaders = new Lines(user.open("POST /v3/election/observe", election))) {
        events.next();
        responses.add(events.next());
        responses.add(leaders.next());
        owner.put(directory + "a", withCheck("hunter3"), 0);
        responses.add(events.next());
        responses.add(leaders.next());
      }
      for (JsonObject response : responses) {
        if (user.equals(caller)) {
          assertThat(decoded(response)).contains("http://h/?*******").doesNotContain("hunter");
        } else {
          assertThat(decoded(response)).contains("http://h/?hunter").doesNotContain("*");
        }
      }
    }
    String token =
        nobody.rpc("auth/authenticate", "{'name':'masks-READ','password':'p'}").getString("token");
    try (RawClient grpc = RawClient.withToken(node.clientPort(), token)) {
      RangeRequest get =
          RangeRequest.newBuilder().setKey(ByteString.copyFromUtf8(directory + "a")).build();
      RangeStreamResponse type = RangeStreamResponse.getDefaultInstance();
      assertThat(grpc.first("etcdserverpb.KV/RangeStream", get, type).value().toString())
          .contains("http://h/?*******")
          .doesNotContain("hunter");
    }
  }

  @Test
  void theOrderOfValuesRevealsNoCredentials() {
    CatalogueClient owner = userOf("order", "READWRITE");
    CatalogueClient caller = userOf("order", "READ");
    String directory = "/namespaces/order/services/pay/";
    owner.put(directory + "a", withCheck("2"), 0);
    owner.put(directory + "b", withCheck("1"), 0);
    String lowest =
        "{" + range(directory) + ",'sort_target':'VALUE','sort_order':'ASCEND','limit':1}";
    assertThat(owner.rpc("kv/range", lowest).encode()).contains(base64(directory + "b"));
    assertThat(caller.rpc("kv/range", lowest).encode()).contains(base64(directory + "a"));

    String compare =
        "{'failure':[{'request_txn':{'compare':[{'key':'%s','target':'VALUE','result':'%s'}]}}]}";
    String less = compare.formatted(base64(directory + "a"), "LESS");
    assertThat(caller.outcome("POST /v3/kv/txn", less)).startsWith("403");
    owner.rpc("kv/txn", less);
    caller.rpc("kv/txn", compare.formatted(base64(directory + "a"), "EQUAL"));
    caller.rpc("kv/txn", compare.formatted(base64("/namespaces/order/config/a"), "LESS"));
  }

  private static String statusOf(CatalogueClient caller, String line, String body) {
    HttpResponse<InputStream> response = caller.open(line, body);
    try (InputStream unread = response.body()) {
      return Integer.toString(response.statusCode());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Test
  void aProgramMaySendItsPasswordUntilThatChanges() {
    addUser("prometheus");
    grant("prometheus", "READ", "/microservices/pay/");
    Function<String, CatalogueClient> with =
        login -> nobody.with("Authorization", "Basic " + base64(login));
    assertThat(with.apply("prometheus:p").each("services", "name")).containsExactly("pay");
    for (String wrong : List.of("prometheus:q", "prometheus", "nobody:p", ":")) {
      assertThat(with.apply(wrong).outcome("GET services", "")).as(wrong).startsWith("401");
    }
    root.rpc("auth/user/changepw", "{'name':'prometheus','password':'q'}");
    assertThat(with.apply("prometheus:p").outcome("GET services", "")).startsWith("401");
    assertThat(with.apply("prometheus:q").each("services", "name")).containsExactly("pay");
  }
}
