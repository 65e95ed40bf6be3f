package io.mooring.dialect.eureka;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mooring.api.error.EtcdException;
import io.vertx.core.json.DecodeException;
import io.vertx.core.json.JsonObject;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;

class EurekaRegistrationTest {

  private static final String PYTHON =
      """
      {"app":"pay","hostName":"host_1","ipAddr":"10.0.0.7","instanceId":"","overriddenstatus":"UP",
       "port":{"$":"8080","@enabled":true},"securePort":{"$":443,"@enabled":"false"},"sid":null,
       "dataCenterInfo":{"@class":"com.example.Any","name":"MyOwn"},"lastDirtyTimestamp":"17",
       "leaseInfo":{"durationInSecs":20,"renewalIntervalInSecs":0},"unknown":{},
       "metadata":{"@class":"x","build_id":7,"a b":"<&>","1x$:":true}}\
      """;

  private static EurekaRegistration parse(String json) {
    return EurekaRegistration.parse(new JsonObject(json));
  }

  private static String xml(EurekaRegistration sent) {
    StringBuilder out = new StringBuilder();
    XmlWriter.writeElement(
        out,
        "instance",
        sent.fields().copy().put("metadata", EurekaRegistration.toJson(sent.metadata())));
    return out.toString();
  }

  private static EurekaRegistration fromXml(String xml) {
    return EurekaRegistration.parse(
        XmlReader.read(xml.getBytes(UTF_8)).getValue("instance") instanceof JsonObject instance
            ? instance
            : new JsonObject());
  }

  @Test
  void takesTheFormsOfAllClients() {
    EurekaRegistration sent = parse(PYTHON);

    assertThat(sent.id()).isEqualTo("host_1");
    assertThat(sent.app()).isEqualTo("PAY");
    assertThat(sent.override()).isEqualTo(InstanceStatus.UP);
    assertThat(sent.dirtyMs()).isEqualTo(17);
    assertThat(sent.ttlSeconds()).as("a duration below the interval").isEqualTo(45);
    assertThat(sent.endpoints()).containsExactly("tcp://10.0.0.7:8080", "http://host_1:8080");
    assertThat(sent.metadata()).containsOnlyKeys("build_id", "a b", "1x$:");
    assertThat(sent.fields().encode()).doesNotContain("com.example", "unknown", "sid");
  }

  @Test
  void xmlHasEurekasNamesAndIsReadBack() {
    EurekaRegistration sent = parse(PYTHON);

    assertThat(xml(sent))
        .contains(
            "<port enabled=\"true\">8080</port>",
            "<build__id>7</build__id>",
            "<a_.0020b>&lt;&amp;&gt;</a_.0020b>",
            "<_.0031x_-_.003a>true<");
    assertThat(fromXml(xml(sent)).fields()).isEqualTo(sent.fields());
    assertThat(fromXml(xml(sent)).metadata()).isEqualTo(sent.metadata());
  }

  @Test
  void noMetadataBreakTheXml() {
    Random random = new Random(2);
    for (int round = 0; round < 500; round++) {
      EurekaRegistration sent = parse(PYTHON);
      int[] chars = random.ints(6, 0, random.nextBoolean() ? 128 : 0x10000).toArray();
      String text = new String(chars, 0, chars.length);
      sent.metadata().put(text, text);

      assertThat(fromXml(xml(sent)).metadata()).containsKey(text);
    }
  }

  @Test
  void xmlHasNoEntities() {
    assertThatThrownBy(() -> fromXml("<!DOCTYPE a [<!ENTITY e 'x'>]><instance>&e;</instance>"))
        .hasMessageContaining("DOCTYPE");
    assertThatThrownBy(() -> fromXml("<instance>&e;</instance>"))
        .hasMessageContaining("well-formed");
    assertThatThrownBy(() -> fromXml("<a>".repeat(10_000))).hasMessageContaining("too deeply");
  }

  @Test
  void aDamagedDocumentIsTakenOrRefusedWithAReason() {
    Random random = new Random(3);
    String alphabet = "<>/&\"{}[]:,$@-019 atrue";
    int refused = 0;
    for (int round = 0; round < 4_000; round++) {
      boolean json = round % 2 == 0;
      StringBuilder text = new StringBuilder(json ? PYTHON : xml(parse(PYTHON)));
      int at = random.nextInt(text.length());
      text.replace(
          at, at + random.nextInt(9), "" + alphabet.charAt(random.nextInt(alphabet.length())));
      try {
        EurekaRegistration sent = json ? parse(text.toString()) : fromXml(text.toString());
        assertThat(sent.endpoints()).isNotEmpty();
        assertThat(EurekaRegistration.parse(sent.fields()).fields()).isEqualTo(sent.fields());
      } catch (EtcdException | DecodeException clear) {
        refused++;
      }
    }
    assertThat(refused).isBetween(1_000, 3_900);
  }

  @Test
  void takesTheOddValuesThatEurekaTakes() {
    EurekaRegistration sent =
        parse(
            """
            {"app":"pay","hostName":"host ","ipAddr":"10.0.0.7","dataCenterInfo":{"name":"MyOwn"},
             "port":{"$":80,"@enabled":1},"securePort":{"$":-1,"@enabled":"false"},
             "leaseInfo":{"durationInSecs":120.0},"lastDirtyTimestamp":"1700000000000000000"}\
            """);

    assertThat(sent.endpoints()).containsExactly("tcp://10.0.0.7:80", "http://host:80");
    assertThat(sent.fields().getJsonObject("port").getString("@enabled")).isEqualTo("true");
    assertThat(sent.ttlSeconds()).isEqualTo(120);
    assertThat(sent.dirtyMs()).isEqualTo(1_700_000_000_000_000_000L);
  }

  @Test
  void anyHostNameIsKeptAndTheEndpointsGetAHost() {
    Map<String, String> hosts =
        Map.of(
            "büro-7",
            "xn--bro-7-kva",
            "web:9000",
            "web",
            "http://web/",
            "web",
            "my host",
            "10.0.0.7",
            "[::1]",
            "[::1]");
    hosts.forEach((hostName, host) -> {
      EurekaRegistration sent =
          EurekaRegistration.parse(new JsonObject(PYTHON).put("hostName", hostName));
      assertThat(sent.fields().getString("hostName")).isEqualTo(hostName);
      assertThat(sent.endpoints()).last().isEqualTo("http://" + host + ":8080");
    });
  }

  @Test
  void xmlMayBeInLatin1() {
    byte[] xml = "<?xml version='1.0' encoding='iso-8859-1'?><a>büro</a>".getBytes(ISO_8859_1);
    assertThat(XmlReader.read(xml).getString("a")).isEqualTo("büro");
  }
}
