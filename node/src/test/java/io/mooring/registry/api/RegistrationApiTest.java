package io.mooring.registry.api;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.mooring.testing.CatalogueClient;
import io.mooring.testing.CatalogueClient.Lines;
import io.mooring.testing.JsonClient;
import io.mooring.testing.MetricsPage;
import io.mooring.testing.TestNode;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The routes that write instances, on a member that probes nothing. */
@Tag("gate")
class RegistrationApiTest {

  private static TestNode node;
  private static CatalogueClient api;

  @BeforeAll
  static void start(@TempDir Path directory) {
    node = TestNode.start(directory, "memory");
    api = new CatalogueClient(node.clientPort());
  }

  @AfterAll
  static void stop() {
    node.close();
  }

  private static JsonObject register(String namespace, String service, String more) {
    return api.call(
            "POST register",
            "{'namespace':'%s','service':'%s','id':'a','endpoints':['http://10.0.0.7:80']%s}"
                .formatted(namespace, service, more))
        .getJsonObject("instance");
  }

  @Test
  void namespacesSeeNothingOfEachOther() {
    try (Lines lines = api.watch("namespace=two")) {
      lines.next();
      assertThat(register("one", "pay", ",'weight':7").getString("key"))
          .isEqualTo("/namespaces/one/services/pay/a");
      api.put("/namespaces/one/microservices/cart/k", "{'endpoints':['grpc://h:1']}", 0);
      api.put("/namespaces/one/services/pay/junk", "?", 0);
      api.put("/namespaces/default/services/pay/nowhere", "{'Addr':'h:1'}", 0);
      api.put("/namespaces/two/services/pay/b", "{'Addr':'h:1'}", 0);
      assertThat(lines.nextChange()).isEqualTo("arrived b");
    }
    api.call("POST drain", "{'namespace':'one','service':'pay','id':'a'}");
    assertThat(api.each("services?namespace=one", "name")).containsExactly("cart", "pay");
    assertThat(api.each("instances?namespace=two&service=pay", "status")).containsExactly("UP");
    assertThat(api.each("instances?service=pay", "id")).isEmpty();
    assertThat(api.each("namespaces", "name")).contains("one", "two");
    for (String list : List.of("controls", "skipped")) {
      assertThat(api.each(list + "?namespace=one", "key")).hasSize(1);
      assertThat(api.each(list + "?namespace=two", "key")).isEmpty();
    }
    assertThat(api.each("changes?namespace=two", "type")).containsExactly("arrived");
    await()
        .until(
            () -> api.each("instances?namespace=one&service=pay", "key"),
            List.of("/namespaces/one/mooring/registry/standby/pay/a")::equals);
  }

  @Test
  void renewalsAndRepeatedRegistrationsWriteNothing() {
    String ttl = ",'checks':[{'ttl':'1m'}]";
    String name = "{'namespace':'quiet','service':'job','id':'a'";
    long revision = register("quiet", "job", ttl).getLong("modRevision");
    api.call("POST renew", name + ",'reason':'another text'}");
    assertThat(register("quiet", "job", ttl).getLong("modRevision")).isEqualTo(revision);

    api.call("POST renew", name + ",'status':'critical','reason':'disk full'}");
    assertThat(api.each("problems?namespace=quiet", "reason"))
        .containsExactly("a is down: disk full");
    assertThat(api.each("problems?namespace=quiet", "since"))
        .containsExactly(api.each("changes?namespace=quiet", "time").get(0));
    api.call("POST renew", name + "}");
    assertThat(api.each("instances?namespace=quiet", "status")).containsExactly("UP");
    assertThat(api.outcome("POST renew", name + ",'check':'other'}")).startsWith("404");

    assertThat(api.call("POST deregister", name + "}").getBoolean("deleted")).isTrue();
    assertThat(api.each("problems?namespace=quiet", "reason"))
        .containsExactly("the last instance, a, left: deregistered");
    assertThat(
            api.rpc(
                    "kv/range",
                    JsonClient.key("/namespaces/quiet/mooring/registry/alive/job/a/ttl").encode())
                .getMap())
        .doesNotContainKey("kvs");
    assertThat(api.outcome("POST renew", name + "}")).startsWith("404");

    register("quiet", "job", "");
    assertThat(api.call("POST deregister", name + "}").getBoolean("deleted")).isTrue();
    assertThat(api.each("problems?namespace=quiet", "reason")).as("retired").isEmpty();

    register("quiet", "job", "");
    api.delete("/namespaces/quiet/services/job/a");
    assertThat(api.each("problems?namespace=quiet", "reason"))
        .containsExactly("the last instance, a, left: key deleted");
    assertThat(MetricsPage.get(node.clientPort(), "/metrics"))
        .contains(
            "mooring_catalogue_problems{problem=\"vanished\",registry_namespace=\"quiet\"} 1");
  }

  @Test
  void aWeightOverridesTheRegisteredOneUntilItIsRemoved() {
    String name = "{'namespace':'weights','service':'pay','id':'a'";
    register("weights", "pay", ",'weight':7");
    api.call("POST weight", name + ",'weight':3}");
    assertThat(register("weights", "pay", ",'weight':8").getInteger("weight")).isEqualTo(3);
    api.call("POST weight", name + "}");
    await().until(() -> api.each("instances?namespace=weights", "weight"), List.of(8)::equals);
  }

  @Test
  void theInstanceOfARunningProgramIsLeftAlone() {
    api.rpc("lease/grant", "{'ID':9,'TTL':600}");
    api.put("/services/owned/a", "{'Addr':'h:1'}", 9);
    assertThat(api.outcome("POST deregister", "{'service':'owned','id':'a'}"))
        .startsWith("409")
        .contains("drain it");
    assertThat(
            api.outcome("POST register", "{'service':'owned','id':'a','endpoints':['tcp://h:2']}"))
        .startsWith("409");
    assertThat(register("leased", "db", ",'lease':'9'").getJsonObject("lease").getString("id"))
        .endsWith("09");
    api.rpc("lease/revoke", "{'ID':9}");
    assertThat(api.each("problems?namespace=leased", "reason"))
        .containsExactly("the last instance, a, left: lease revoked");
  }

  @Test
  void metadataCannotReplaceALabelThatPrometheusObeys() throws IOException {
    register("scraped", "pay", ",'metadata':{'__address__':'x','a.b':'c','management.port':'81'}");
    try (InputStream body = api.open("GET prometheus?namespace=scraped", "").body()) {
      JsonObject group = new JsonArray(Buffer.buffer(body.readAllBytes())).getJsonObject(0);
      assertThat(group.getJsonArray("targets")).containsExactly("10.0.0.7:81");
      assertThat(group.getJsonObject("labels").getMap())
          .containsEntry("__meta_mooring_metadata_a_b", "c")
          .doesNotContainKey("__address__");
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      textBlock =
          """
          'namespace':'A'                                          | lowercase letters
          'service':'a/b'                                          | '/'
          'endpoints':['h:1']                                      | a URL with a scheme
          'endpoints':['tcp://h']                                  | with ports
          'endpoints':'tcp://h:1'                                  | an array of strings
          'metadata':{'a':1}                                       | only string values
          'metadata':{'a':'\\ud800'}                               | Unicode
          'weight':0                                               | an integer
          'lease':'77'                                             | lease not found
          'checks':[{}]                                            | needs a
          'checks':[{'ttl':'1s','tll':'x'}]                        | unknown parameter
          'checks':[{'ttl':'5'}]                                   | a duration
          'checks':[{'ttl':'5s'},{'ttl':'6s'}]                     | each
          'checks':[{'ttl':'5s','url':'tcp://h:1'}]                | not both
          'checks':[{'url':'file:///etc/passwd'}]                  | the check URL
          'checks':[{'url':'http://u:p@h/'}]                       | without credentials
          'checks':[{'url':'http://h/a b'}]                        | the check URL
          'checks':[{'url':'http://h/','interval':'10ms'}]         | between 1s
          'checks':[{'url':'http://h/','headers':{'A':'b\\r\\nc'}}] | printable
          'checks':[{'url':'tcp://10.0.0.7:1'}]                    | --health-check-networks
          """)
  void badInputIsNamedAndStoresNothing(String field, String error) {
    String body = "{'namespace':'bad','service':'s','endpoints':['tcp://h:1']," + field + "}";
    assertThat(api.outcome("POST register", body)).startsWith("40").contains(error);
    assertThat(api.each("instances?namespace=bad", "id")).isEmpty();
  }
}
