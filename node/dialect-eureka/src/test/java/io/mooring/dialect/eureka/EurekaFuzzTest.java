package io.mooring.dialect.eureka;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import io.mooring.api.error.EtcdException;
import io.mooring.fuzz.Fuzzer;
import io.mooring.fuzz.Mutator;
import io.mooring.registry.json.Fields;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.DecodeException;
import io.vertx.core.json.Json;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestReporter;

/**
 * Whatever a stranger sends is refused with a reason, or becomes an instance that can be stored,
 * read again, and listed in XML.
 */
class EurekaFuzzTest {

  private static final String INSTANCE =
      """
      {"app":"pay","hostName":"host","ipAddr":"10.0.0.7","instanceId":"a","status":"UP",
       "overriddenStatus":"UNKNOWN","port":{"$":8080,"@enabled":"true"},"securePort":443,
       "countryId":1,"dataCenterInfo":{"name":"Amazon","metadata":{"instance-id":"i-1"}},
       "leaseInfo":{"durationInSecs":20,"renewalIntervalInSecs":5},"lastDirtyTimestamp":"17",
       "vipAddress":"pay","appGroupName":"shop","metadata":{"build_id":7,"a b":"<&>"}}\
      """;

  private static final String BATCH =
      """
      {"replicationList":[{"appName":"PAY","id":"a","action":"Register","instanceInfo":%s},
       {"appName":"PAY","id":"a","action":"Heartbeat","status":"UP","lastDirtyTimestamp":17}]}\
      """
          .formatted(INSTANCE);

  private static final List<Object> ODD_VALUES =
      List.of("", " ", "x", "-1", "1e9", -1, 0, 70_000, 1.5, Long.MAX_VALUE, true, "\u0000\ud800");

  private int accepted;
  private int refused;

  @Test
  void registrationsInJson(TestReporter reporter) {
    Fuzzer.run(
        reporter,
        "Eureka's JSON",
        1_500,
        mutator -> attempt(() -> check(EurekaRegistration.parse(damaged(mutator, INSTANCE)))));
    assertBothOutcomes();
  }

  @Test
  void registrationsInXml(TestReporter reporter) {
    byte[] xml = xmlOf(new JsonObject(INSTANCE));
    List<byte[]> others =
        List.of(xml, "<![CDATA[x]]><!--y--><?z?>&#0;&amp;<a:b c='d'/><_.zzzz/>".getBytes(UTF_8));
    Fuzzer.run(
        reporter,
        "Eureka's XML",
        1_500,
        mutator ->
            attempt(() -> {
              JsonObject root = XmlReader.read(mutator.damage(xml, others));
              if (root.getValue("instance") instanceof JsonObject document) {
                check(EurekaRegistration.parse(document));
              }
            }));
    assertBothOutcomes();
  }

  @Test
  void batchesOfPeers(TestReporter reporter) {
    Fuzzer.run(
        reporter,
        "Eureka's batches",
        1_500,
        mutator ->
            attempt(() -> {
              for (Fields sent : PeerBatch.itemsOf(damaged(mutator, BATCH))) {
                EurekaRegistration registration = PeerBatch.Item.parse(sent).registration();
                if (registration != null) {
                  check(registration);
                }
              }
            }));
    assertBothOutcomes();
  }

  private void attempt(Runnable parse) {
    try {
      parse.run();
      accepted++;
    } catch (EtcdException refusal) {
      assertThat(ErrorResponses.replyFor(refusal.error()).status()).isEqualTo(400);
      refused++;
    } catch (DecodeException notJson) {
      // The pipeline refuses it before the dialect sees it.
    }
  }

  private void assertBothOutcomes() {
    assertThat(accepted).isGreaterThan(50);
    assertThat(refused).isGreaterThan(50);
  }

  private static void check(EurekaRegistration sent) {
    assertThat(sent.ttlSeconds()).isPositive();
    assertThatCode(
            () -> {
              JsonObject stored = new JsonObject(sent.fields().encode());
              assertThat(EurekaRegistration.parse(stored).fields()).isEqualTo(sent.fields());
              XmlReader.read(
                  xmlOf(stored.put("metadata", EurekaRegistration.toJson(sent.metadata()))));
            })
        .doesNotThrowAnyException();
    assertThat(sent.endpoints()).isNotEmpty();
  }

  private static byte[] xmlOf(JsonObject document) {
    StringBuilder out = new StringBuilder();
    XmlWriter.writeElement(out, "instance", document);
    return out.toString().getBytes(UTF_8);
  }

  /** Damaged bytes are seldom JSON, so most rounds replace a value instead. */
  private static JsonObject damaged(Mutator mutator, String text) {
    byte[] bytes = text.getBytes(UTF_8);
    if (mutator.random().nextInt(4) == 0) {
      Object decoded = Json.decodeValue(Buffer.buffer(mutator.damage(bytes, List.of(bytes))));
      return decoded instanceof JsonObject object ? object : new JsonObject();
    }
    JsonObject root = new JsonObject(text);
    List<JsonObject> objects = new ArrayList<>();
    collectObjects(root, objects);
    JsonObject owner = mutator.pick(objects);
    String name = mutator.pick(List.copyOf(owner.fieldNames()));
    switch (mutator.random().nextInt(6)) {
      case 0 -> owner.remove(name);
      case 1 -> owner.putNull(name);
      case 2 -> owner.put(name, JsonArray.of(mutator.pick(ODD_VALUES)));
      case 3 -> owner.put(name, JsonObject.of("$", mutator.pick(ODD_VALUES)));
      default -> owner.put(name, mutator.pick(ODD_VALUES));
    }
    return root;
  }

  private static void collectObjects(Object value, List<JsonObject> objects) {
    if (value instanceof JsonObject object) {
      objects.add(object);
      object.forEach(field -> collectObjects(field.getValue(), objects));
    } else if (value instanceof JsonArray array) {
      array.forEach(element -> collectObjects(element, objects));
    }
  }
}
