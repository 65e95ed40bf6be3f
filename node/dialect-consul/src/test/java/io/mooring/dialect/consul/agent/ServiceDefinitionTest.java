package io.mooring.dialect.consul.agent;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mooring.api.error.Code;
import io.mooring.api.error.EtcdException;
import io.mooring.catalogue.HealthCheck;
import io.mooring.catalogue.InstanceDraft;
import io.mooring.catalogue.Namespace;
import io.mooring.catalogue.Probe;
import io.mooring.dialect.consul.agent.AgentTable.NodeKey;
import io.mooring.dialect.consul.http.JsonFields;
import io.vertx.core.json.JsonObject;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

public class ServiceDefinitionTest {

  public static final String SPRING =
      """
      {"id":"pay/1","NAME":"pay","Port":8080,"Tags":["v1"],"Meta":{"secure":"true"},"Kind":null,
       "Weights":{"Passing":10,"Warning":1},"Connect":{"Native":false},
       "Checks":[{},{"TTL":1500000000}],
       "Check":{"HTTP":"http://localhost:8080/health","Interval":"10s","Args":null,
                "Header":{"A":["b","c"]},"deregister_critical_service_after":"2s"}}\
      """;

  private static ServiceDefinition parse(String json) {
    return ServiceDefinition.ofAgent(
        JsonFields.ofBody(new JsonObject(json)), new ConsulDetails.Node("10.0.0.7", "10.0.0.7"));
  }

  @Test
  void theCallerStandsForTheAgentsHost() {
    ServiceDefinition sent = parse(SPRING);
    HealthCheck http = sent.checks().get(0).check();

    assertThat(sent.details().nameIn(Namespace.DEFAULT).id()).isEqualTo("pay%2F1@10.0.0.7");
    assertThat(sent.endpoint()).isEqualTo("https://10.0.0.7:8080");
    assertThat(sent.metadata()).containsEntry("tags", "v1").containsEntry("weight", "10");
    assertThat(http.id()).isEqualTo("service:pay/1:1");
    assertThat(http.probe().url()).isEqualTo("http://10.0.0.7:8080/health");
    assertThat(http.probe().options().headers()).containsEntry("A", "b, c");
    assertThat(http.removeAfterMs()).isEqualTo(60_000);
    assertThat(sent.checks().get(1).check().ttlSeconds()).isEqualTo(2);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          HTTP | http://0.0.0.0:1/a        | http://10.0.0.7:1/a       | 0.0.0.0:1   |
          HTTP | http://[::]:1?a           | http://10.0.0.7:1?a       | [::]:1      |
          HTTP | https://localhost/        | https://10.0.0.7:443/     | localhost   | localhost
          HTTP | https://127.0.0.1:1       | https://10.0.0.7:1        | 127.0.0.1:1 | 127.0.0.1
          HTTP | http://localhost.example/ | http://localhost.example/ |             |
          TCP  | 0.0.0.0:1                 | tcp://10.0.0.7:1          |             |
          TCP  | :1                        | tcp://10.0.0.7:1          |             |
          """)
  void aCheckOfTheOwnHostConnectsToTheCallerAndKeepsItsName(
      String kind, String sent, String url, String hostHeader, String serverName) {
    JsonObject check = JsonObject.of(kind, sent, "Interval", "1s");
    Probe probe =
        parse(JsonObject.of("Name", "a", "Check", check).encode()).checks().get(0).check().probe();

    assertThat(probe.url()).isEqualTo(url);
    assertThat(probe.options().headers().get("Host")).isEqualTo(hostHeader);
    assertThat(probe.options().serverName()).isEqualTo(serverName == null ? "" : serverName);
  }

  @Test
  void aNodeTakesItsProbesAndTagsToItsNewAddress() {
    NodeKey agent = new NodeKey(Namespace.DEFAULT, "web");
    InstanceDraft node = NodeRecord.draft(agent, "10.0.0.7", Map.of(), null);
    NodeRecord.of(node).setInCatalog("", Map.of("lan", "10.0.0.7", "wan", "192.0.2.1"));
    for (String host : List.of("localhost", "gateway")) {
      JsonObject check = JsonObject.of("TCP", host + ":22", "Interval", "1s");
      NodeRecord.withCheck(
          node, CheckDefinition.ofAgent(JsonFields.ofBody(check), host, "10.0.0.7"));
    }

    NodeRecord.changeAddress(node, "fd00::8");

    assertThat(node.mainEndpoint().host()).isEqualTo("fd00::8");
    assertThat(node.checks())
        .extracting(check -> check.probe().url())
        .containsExactly("tcp://[fd00::8]:22", "tcp://gateway:22");
    assertThat(NodeRecord.of(node).taggedAddresses())
        .isEqualTo(Map.of("lan", "fd00::8", "wan", "192.0.2.1"));
  }

  @Test
  void aCheckThatPassesInConsulIsTaken() {
    String json =
        """
        {"Name":"a","Check":{"HTTP":"http://ann:p%40ss@localhost:1/a b/\u00e4","TCP":"h:2",
                             "Interval":"1s","Header":{"connection":["close"]}}}\
        """;
    Probe probe = parse(json).checks().get(0).check().probe();

    assertThat(probe.url()).isEqualTo("http://10.0.0.7:1/a%20b/%C3%A4");
    assertThat(probe.options().headers())
        .isEqualTo(Map.of("Authorization", "Basic YW5uOnBAc3M=", "Host", "localhost:1"));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      value = {
        "'Kind':'connect-proxy' | Service mesh is not supported",
        "'Connect':{'SidecarService':{}} | Service mesh is not supported",
        "'Check':{'Args':['ls'],'Interval':'1s'} | Unsupported check field Args",
        "'Check':{'TCP':'a:1'} | Interval must be > 0",
        "'Check':{'TTL':'5'} | must be a duration",
        "'Check':{'TTL':'5s','Status':'up'} | Invalid check status",
        "'Address':'0.0.0.0' | Invalid service address",
        "'Address':'a/b' | Invalid service address",
        "'SocketPath':'/a' | SocketPath and Ports are not supported",
        "'Port':'80' | Port must be an integer"
      })
  void whatCannotBeDoneIsRefused(String field, String reason) {
    assertThatThrownBy(() -> parse(("{'Name':'a'," + field + "}").replace('\'', '"')))
        .hasMessageContaining(reason);
  }

  @Test
  void aFieldOfAnyTypeIsTakenOrRefusedWithAReason() {
    List<String> values =
        List.of(
            "null", "-1", "1e99", "99999999999", "true", "\"\"", "\"\\n\"", "[]", "[null]", "{}");
    Matcher field =
        Pattern.compile("(?<=\":)(\"[^\"]*\"|\\w+|\\[\"[^]]*]|\\{[^{}]*})").matcher(SPRING);
    int taken = 0;
    for (int from = 0; field.find(from); from = field.start() + 1) {
      for (String value : values) {
        try {
          parse(SPRING.substring(0, field.start()) + value + SPRING.substring(field.end()));
          taken++;
        } catch (EtcdException clear) {
          assertThat(clear.error().code()).isEqualTo(Code.INVALID_ARGUMENT);
        }
      }
    }
    assertThat(taken).isPositive();
  }
}
