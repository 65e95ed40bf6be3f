package io.mooring.api.registry;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class InstanceRecordTest {

  private static final List<OverrideValue> CONTROLS =
      Stream.of(
              "{}", "{'drain':true}", "{'weight':5}", "{'weight':'7'}", "{'drain':true,'weight':5}")
          .map(text -> OverrideValue.parse(json(text)))
          .toList();

  private static final List<InstanceRecord> INSTANCES =
      List.of(
          value(true, "{'metadata':{'weight':'7','zone':'z'},'Addr':'h:1'}"),
          value(true, "{'metadata':{},'Addr':'h:1'}"),
          value(false, "{'metadata':{'weight':'100'},'status':'STARTING'}"),
          value(false, "{'metadata':{'weight':'100'},'status':'DRAINED'}"),
          value(false, "{'metadata':{},'status':'RESTING'}"),
          value(true, "{'metadata':{},'checks':[{'status':'critical'},{'status':'pending'}]}"),
          value(true, "{'metadata':{},'checks':[7,{'status':'pending'}],'other':[null]}"));

  @Test
  void aDrainAndAWeightKeepWhatTheyReplace() {
    assertSame(
        INSTANCES.get(0).toStoredForm(CONTROLS.get(4)),
        value(
            false,
            "{'metadata':{'weight':'5','zone':'z'},'Addr':'h:1','status':'DRAINED',"
                + "'overridden':{'status':'UP','weight':'7'}}"));
  }

  @Test
  void theStoredFormDoesNotDependOnEarlierControlValues() {
    for (InstanceRecord own : INSTANCES) {
      InstanceRecord uncontrolled = own.toStoredForm(OverrideValue.NONE);
      for (OverrideValue earlier : CONTROLS) {
        InstanceRecord written = own.toStoredForm(earlier);
        InstanceRecord stored = InstanceRecord.parse(written.encode(), written.isServing());
        assertSame(stored.toOwnForm(), own);
        assertThat(InstanceRecord.mayBeOverridden(stored.encode()))
            .isEqualTo(!stored.hasSameContent(uncontrolled));
        for (OverrideValue later : CONTROLS) {
          assertSame(stored.toOwnForm().toStoredForm(later), own.toStoredForm(later));
        }
      }
    }
  }

  @Test
  void theWorstCheckDecidesOnAnInstanceThatIsUpByItself() {
    assertThat(INSTANCES)
        .map(own -> own.toStoredForm(OverrideValue.NONE).status().name())
        .containsExactly("UP", "UP", "STARTING", "DRAINED", "DOWN", "DOWN", "STARTING");
  }

  @ParameterizedTest
  @ValueSource(strings = {"{}", "{'status':'UP'}", "{'status':7,'overridden':true}"})
  void anUndrainDoesNotPromoteWhatWasOnStandby(String odd) {
    InstanceRecord drained = value(false, odd).toStoredForm(CONTROLS.get(1));
    assertThat(drained.toOwnForm().isServing()).isFalse();
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "null", "drain", "{'drain':1}", "{'weight':0}", "{'weight':1.5}"})
  void aMalformedValueCountsAsNone(String control) {
    assertThatIllegalArgumentException().isThrownBy(() -> OverrideValue.parse(json(control)));
    assertThat(OverrideValue.parseOrNone(json(control))).isEqualTo(OverrideValue.NONE);
  }

  private static InstanceRecord value(boolean serving, String text) {
    return InstanceRecord.parse(json(text), serving);
  }

  private static void assertSame(InstanceRecord actual, InstanceRecord expected) {
    assertThat(actual.encode()).isEqualTo(expected.encode());
    assertThat(actual.isServing()).isEqualTo(expected.isServing());
  }

  private static String json(String text) {
    return text.replace('\'', '"');
  }
}
