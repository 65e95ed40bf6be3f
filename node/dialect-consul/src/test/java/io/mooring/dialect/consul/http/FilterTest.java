package io.mooring.dialect.consul.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mooring.api.error.EtcdException;
import io.mooring.dialect.consul.agent.ServiceEntry;
import io.vertx.core.json.JsonObject;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class FilterTest {

  private static final JsonObject PAY =
      new JsonObject(
          """
          {"Service":{"Service":"pay","Port":80,"Tags":["v1","a b"],
                      "Meta":{"zone":"eu-1","a.b":"c"}},
           "Checks":[{"Status":"passing"},{"Status":"warning"}]}\
          """);

  private static boolean test(String filter) {
    return Filter.parse(filter, ServiceEntry.SAMPLE.toHealthJson(), bytes -> {}).test(PAY);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "Service.Service == a hunter2",
        "Service.Service hunter2 a",
        "Service.Service == \"hunter2\\q\""
      })
  void aSyntaxErrorGivesThePositionInsteadOfTheText(String filter) {
    assertThatThrownBy(() -> test(filter))
        .hasMessageContaining("at position")
        .hasMessageNotContaining("hunter2");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "Service.Service == pay",
        "Service.Port == 80 and Service.Meta.zone != `eu-2`",
        "\"a b\" in Service.Tags",
        "v2 not in Service.Tags",
        "Service.Meta contains zone",
        "Service.Meta[\"a.b\"] == c",
        "eu in Service.Meta.zone",
        "Service.Meta.none != x",
        "Service.Tags is not empty",
        "Checks.Status == warning",
        "Service.Connect.Native != true and Service.Connect.Native == false",
        "Service.Proxy.DestinationServiceName == `` and Service.Proxy.Upstreams is empty",
        "Service.TaggedAddresses.lan_ipv4.Port != 1",
        "Service.Meta.zone matches \"^eu-[0-9]{1}$\"",
        "Service.Port == 1 and Service.Port == 2 or not (Service.Port == 3)"
      })
  void selects(String filter) {
    assertThat(test(filter)).isTrue();
    assertThat(test("not (" + filter + ")")).isFalse();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "ServiceMeta.zone == a",
        "Service.Meta.a.b == c",
        "Service.Port",
        "Service.Proxy.Other == 1",
        "Node.Connect.Native == true",
        "Service.Port > 1",
        "(Service.Port == 1",
        "Service.Port == 1 2",
        "Service.Service matches `(`",
        "Service.Service matches `((a{999}){999}){999}`"
      })
  void isNeverIgnored(String filter) {
    assertThatThrownBy(() -> test(filter)).isInstanceOf(EtcdException.class);
  }

  @Test
  void eachShapeOfAServiceHasTheFieldsOfTheMesh() {
    JsonObject flat = ServiceEntry.SAMPLE.toCatalogJson();
    JsonObject service = ServiceEntry.SAMPLE.serviceJson();

    assertThat(Filter.parse("ServiceConnect.Native == false", flat, bytes -> {})).accepts(flat);
    assertThat(Filter.parse("Proxy.LocalServicePort != 0", service, bytes -> {})).rejects(service);
  }

  @Test
  void anyTextIsTakenOrRefusedWithAReason() {
    String[] words =
        "Service Checks Meta Tags Port . . . ( ) [ ] == != in not is empty"
            .concat(" and or matches contains `a(` \"\\q\" \" 1")
            .split(" ");
    Random random = new Random(1);
    int refused = 0;
    for (int round = 0; round < 20_000; round++) {
      String text =
          random
              .ints(1 + random.nextInt(6), 0, words.length)
              .mapToObj(i -> words[i])
              .collect(Collectors.joining(" "));
      try {
        assertThat(test("not (" + text + ")")).isNotEqualTo(test(text));
      } catch (EtcdException clear) {
        refused++;
      }
    }
    assertThat(refused).isLessThan(20_000);
    assertThatThrownBy(() -> test("(".repeat(4_000))).hasMessageContaining("too deeply");
  }

  @Test
  void regularExpressionsAreBoundedTogetherAndCounted() {
    String match = "Service.ID matches `%s`";
    String group = match.formatted("(" + "a".repeat(4_000) + "){1000}");
    String many = String.join(" or ", Collections.nCopies(30, match.formatted("a{1000}")));
    String classes = match.formatted("\\pL".repeat(1_000));
    for (String large : List.of(group, many, classes)) {
      assertThatThrownBy(() -> test(large)).hasMessageContaining("expression is too large");
    }
    AtomicLong reserved = new AtomicLong();
    String usual = match.formatted("^(web|api)-[0-9a-f]{8}-[0-9a-f]{4}-[0-9a-f]{12}$");
    Filter.parse(usual, ServiceEntry.SAMPLE.toHealthJson(), reserved::addAndGet);
    assertThat(reserved).hasValueGreaterThan(10_000);
  }

  @ParameterizedTest
  @ValueSource(strings = {"(a?a?a?a?a?a?a?){1000}", "(^^^^^^^^^^^^^^^^){1000}", "(()()()()){1000}"})
  void noExpressionOverflowsTheStack(String expression) {
    assertThatThrownBy(() -> test("Service.Service matches `" + expression + "`"))
        .hasMessageContaining("too large");
    assertThat(test("Service.Service matches `" + expression.replace("1000", "100") + "`"))
        .isTrue();
  }

  @ParameterizedTest
  @ValueSource(strings = {"\u1c80", "\\x{01C88}", "[a-\u2000]", "[\\x{ff}-\\x{ffff}]"})
  void noExpressionCompilesForEver(String letters) {
    assertThatThrownBy(() -> test("Service.Service matches `(?i)" + letters + "`"))
        .hasMessageContaining("U+1C80");
    assertThat(test("Service.Service matches `pay|" + letters + "`")).isTrue();
    assertThat(test("Service.Service matches `(?i)PAY|a-\u4e00|[\u4e00-\u9fa5\u0430-\u044f\\pL]`"))
        .isTrue();
  }
}
