package io.mooring.dialect.consul;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.api.error.Code;
import io.mooring.api.error.EtcdException;
import io.mooring.catalogue.InstanceDraft;
import io.mooring.catalogue.InstanceName;
import io.mooring.catalogue.Namespace;
import io.mooring.dialect.consul.agent.AgentTable;
import io.mooring.dialect.consul.agent.ConsulDetails;
import io.mooring.dialect.consul.agent.ServiceDefinition;
import io.mooring.dialect.consul.agent.ServiceDefinition.OtherChecks;
import io.mooring.dialect.consul.agent.ServiceDefinitionTest;
import io.mooring.dialect.consul.agent.ServiceEntry;
import io.mooring.dialect.consul.catalog.CatalogRegistration;
import io.mooring.dialect.consul.http.Filter;
import io.mooring.dialect.consul.http.JsonFields;
import io.mooring.dialect.consul.kv.TxnOperation;
import io.mooring.dialect.consul.session.ConsulSession;
import io.mooring.fuzz.Fuzzer;
import io.mooring.fuzz.Mutator;
import io.mooring.registry.json.Fields;
import io.vertx.core.json.Json;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestReporter;

/** Whatever a client sends is taken, or refused as invalid: no parser fails in another way. */
class ConsulFuzzTest {

  private static final String CATALOG =
      """
      {"Node":"n","Address":"10.0.0.2","NodeMeta":{"rack":"a"},"SkipNodeUpdate":false,
       "Service":{"Service":"db","ID":"d","Port":5432,
       "Tags":["a"],"Meta":{"k":"v"},"TaggedAddresses":{"lan":{"Address":"h","Port":1}}},
       "Check":{"CheckID":"disk","Name":"Disk","ServiceID":"d","Status":"warning","Output":"low"}}\
      """;

  private static final String SESSION =
      """
      {"Name":"job","Node":"n","TTL":"15s","LockDelay":"1s","Behavior":"delete",
       "NodeChecks":["serfHealth"]}\
      """;

  private static final String OPERATION =
      """
      {"Verb":"lock","Key":"a/b","Value":"MQ==","Flags":1,"Index":2,
       "Session":"00000000-0000-0000-0000-000000000000"}\
      """;

  private static final List<String> FILTERS =
      List.of(
          "Service.Port == 80 and not (Service.Meta[\"a.b\"] != `c` or v1 in Service.Tags)",
          "Checks.Status is not empty or Node.Node not matches \"^(a|b){1,3}\\\\d$\"",
          "Service.Meta not contains zone");

  private static final JsonArray ODD_VALUES =
      new JsonArray(
          """
          [null, true, 0, -1, 1.5, 1e99, 65536, 9223372036854775807, 99999999999999999999, "", " ",
           "-1s", "2562047h", "[::1]", "a:b:c", "http://", "%", [], [null], [[]], [{}],
           {}, {"":[]}]\
          """);

  private final AtomicInteger taken = new AtomicInteger();

  @Test
  void definitionsOfAgents(TestReporter reporter) {
    ConsulDetails.Node node = new ConsulDetails.Node("10.0.0.7", "10.0.0.7");
    fuzzBodies(
        reporter,
        ServiceDefinitionTest.SPRING,
        body -> readsBack(ServiceDefinition.ofAgent(body, node)));
  }

  @Test
  void definitionsOfTheCatalog(TestReporter reporter) {
    fuzzBodies(
        reporter,
        CATALOG,
        body -> {
          CatalogRegistration sent = new CatalogRegistration(body);
          ServiceDefinition service = sent.service("");
          if (service != null) {
            readsBack(service);
          }
          InstanceDraft node;
          try {
            node =
                sent.toDraft(
                    new AgentTable.NodeKey(Namespace.DEFAULT, sent.node()), null, "", false);
          } catch (IllegalArgumentException brokenRule) {
            return; // the registrar refuses it as invalid
          }
          assertThat(node.checks()).hasSameSizeAs(sent.nodeChecks());
        });
  }

  @Test
  void definitionsOfSessions(TestReporter reporter) {
    ConsulSession.Owner owner = new ConsulSession.Owner("", "default");
    fuzzBodies(
        reporter,
        SESSION,
        body -> {
          ConsulSession session = ConsulSession.parse(body, "id", "node", owner);
          assertThat(session.leaseTtlSeconds()).isBetween(0L, 2 * 86_400L);
          assertThat(session.lockDelayNs()).isBetween(0L, 60_000_000_000L);
        });
  }

  @Test
  void operationsOfTransactions(TestReporter reporter) {
    fuzzBodies(
        reporter,
        OPERATION,
        body -> assertThat(TxnOperation.parse(body, "/root/").key()).startsWith("/root/"));
  }

  @Test
  void filters(TestReporter reporter) {
    JsonObject sample = ServiceEntry.SAMPLE.toHealthJson();
    List<byte[]> valid = FILTERS.stream().map(filter -> filter.getBytes(UTF_8)).toList();
    Fuzzer.run(
        reporter,
        "filters",
        2_000,
        mutator -> {
          String text = new String(mutator.damage(mutator.pick(valid), valid), UTF_8);
          takenOrInvalid(() -> {
            Predicate<JsonObject> filter = Filter.parse(text, sample, bytes -> {});
            assertThat(filter.test(sample.copy())).isEqualTo(filter.test(sample));
          });
        });
    assertThat(taken).hasPositiveValue();
  }

  private static void readsBack(ServiceDefinition sent) {
    InstanceName name = sent.details().nameIn(Namespace.DEFAULT);
    InstanceDraft draft;
    try {
      draft = sent.toDraft(name, null, OtherChecks.KEEP);
    } catch (IllegalArgumentException brokenRule) {
      return; // the registrar refuses it as invalid
    }
    assertThat(ConsulDetails.of(draft)).isEqualTo(sent.details());
  }

  private void fuzzBodies(TestReporter reporter, String valid, Consumer<Fields> parse) {
    Fuzzer.run(
        reporter,
        "bodies",
        1_000,
        mutator -> {
          JsonObject body = new JsonObject(valid);
          damage(body, mutator);
          takenOrInvalid(() -> parse.accept(JsonFields.ofBody(new JsonObject(Json.encode(body)))));
        });
    assertThat(taken).hasPositiveValue();
  }

  /** Damages one field at any depth. Damaged bytes of a whole body would seldom be JSON. */
  private static void damage(JsonObject json, Mutator mutator) {
    String name = mutator.pick(new ArrayList<>(json.fieldNames()));
    Object value = json.getValue(name);
    boolean keepsType = mutator.random().nextInt(4) > 0;
    if (keepsType && value instanceof JsonObject nested && !nested.isEmpty()) {
      damage(nested, mutator);
    } else if (keepsType && value instanceof String text) {
      byte[] bytes = text.getBytes(UTF_8);
      json.put(name, new String(mutator.damage(bytes, List.of(bytes)), UTF_8));
    } else {
      json.put(name, ODD_VALUES.getValue(mutator.random().nextInt(ODD_VALUES.size())));
    }
  }

  private void takenOrInvalid(Runnable parse) {
    try {
      parse.run();
      taken.incrementAndGet();
    } catch (EtcdException refusal) {
      // Consul answers 500 to a session's TTL that is out of range.
      boolean ofTtl = refusal.error().text().startsWith("Invalid Session TTL");
      assertThat(refusal.error().code()).isEqualTo(ofTtl ? Code.INTERNAL : Code.INVALID_ARGUMENT);
    }
  }
}
