package io.mooring.registry.json;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mooring.registry.json.Fields.NameMatching;
import io.mooring.registry.json.Fields.TypeHandling;
import io.vertx.core.json.JsonObject;
import java.util.Map;
import org.junit.jupiter.api.Test;

class FieldsTest {

  private static Fields read(NameMatching names, TypeHandling types, String json) {
    return new Fields(
        new JsonObject(json.replace('\'', '"')),
        new Fields.Syntax(
            names, types, fault -> new IllegalStateException(fault.kind() + ": " + fault.text())));
  }

  @Test
  void namesMatchAsTheSyntaxSaysAlsoInNestedObjects() {
    String json = "{'id':'lower','ID':'upper','check_id':'c','Name':null,'in':{'PORT':1}}";
    assertThat(read(NameMatching.EXACT, TypeHandling.STRICT, json).has("Id")).isFalse();

    Fields fields = read(NameMatching.ANY_CASE_OR_UNDERSCORES, TypeHandling.STRICT, json);
    assertThat(fields.text("ID")).isEqualTo("upper");
    assertThat(fields.text("CheckID")).isEqualTo("c");
    assertThat(fields.object("In").number("Port", 0)).isEqualTo(1);
    assertThatThrownBy(() -> fields.required("name")).hasMessage("MISSING: name is missing");
  }

  @Test
  void aStrictReaderRefusesEveryOtherType() {
    Fields fields =
        read(NameMatching.EXACT, TypeHandling.STRICT, "{'n':-1,'t':'7','a':['x',1],'m':{'k':1}}");
    assertThatThrownBy(() -> fields.text("n")).hasMessage("TYPE: n must be a string");
    assertThatThrownBy(() -> fields.number("t", 0, 9, 0)).hasMessageStartingWith("TYPE");
    assertThatThrownBy(() -> fields.number("n", 0, 9, 0))
        .hasMessage("RANGE: n must be an integer from 0 to 9");
    assertThatThrownBy(() -> fields.isTrue("t")).hasMessageStartingWith("TYPE");
    assertThatThrownBy(() -> fields.texts("a")).hasMessage("TYPE: a must be an array of strings");
    assertThatThrownBy(() -> fields.strings("m")).hasMessageStartingWith("TYPE");
    assertThatThrownBy(() -> fields.durationNs("n")).hasMessageStartingWith("DURATION");
  }

  @Test
  void aConvertingReaderTakesScalarsInEitherForm() {
    Fields fields =
        read(
            NameMatching.EXACT,
            TypeHandling.CONVERTED,
            "{'n':7,'t':'7','b':'true','e':'','m':{'k':1}}");
    assertThat(fields.text("n")).isEqualTo("7");
    assertThat(fields.number("t", 0, 9, 0)).isEqualTo(7);
    assertThat(fields.isTrue("b")).isTrue();
    assertThat(fields.number("e", 5)).isEqualTo(5);
    assertThat(fields.strings("e")).isEmpty();
    assertThat(fields.strings("m")).isEqualTo(Map.of("k", "1"));
    assertThatThrownBy(() -> fields.text("m")).hasMessage("TYPE: m must be a string");
  }

  @Test
  void toATolerantReaderAnotherTypeIsAbsent() {
    Fields fields =
        read(
            NameMatching.EXACT,
            TypeHandling.TOLERANT,
            "{'n':1.5,'t':'7','a':['x',1],'m':{'k':[]}}");
    assertThat(fields.text("n", "none")).isEqualTo("none");
    assertThat(fields.number("n", 3)).isEqualTo(3);
    assertThat(fields.number("t", 1, 9, 0)).isEqualTo(7);
    assertThat(fields.texts("a")).containsExactly("x");
    assertThat(fields.object("a").isEmpty()).isTrue();
    assertThat(fields.strings("m")).isEqualTo(Map.of("k", "[]"));
  }

  @Test
  void zeroValuesAndDurationsAreThoseOfGo() {
    Fields fields =
        read(
            NameMatching.EXACT,
            TypeHandling.STRICT,
            "{'z':{'a':0,'b':'','c':[],'d':false},'s':'1m','n':5}");
    assertThat(fields.has("z")).isTrue();
    assertThat(fields.isSet("z")).isFalse();
    assertThat(fields.isSet("n")).isTrue();
    assertThat(fields.durationNs("s")).isEqualTo(60_000_000_000L);
    assertThat(fields.durationNs("n")).isEqualTo(5);
  }
}
