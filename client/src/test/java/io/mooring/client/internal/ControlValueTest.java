package io.mooring.client.internal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ControlValueTest {

  private static final List<ControlValue> CONTROLS =
      Stream.of(
              "{}", "{'drain':true}", "{'weight':5}", "{'weight':'7'}", "{'drain':true,'weight':5}")
          .map(text -> ControlValue.parse(json(text)))
          .toList();

  private static final List<InstanceValue> INSTANCES =
      List.of(
          value(true, "{'metadata':{'weight':'7','zone':'z'},'Addr':'h:1'}"),
          value(true, "{'metadata':{},'Addr':'h:1'}"),
          value(false, "{'metadata':{'weight':'100'},'status':'STARTING'}"),
          value(false, "{'metadata':{'weight':'100'},'status':'DRAINED'}"));

  @Test
  void aDrainAndAWeightKeepWhatTheyReplace() {
    assertThat(CONTROLS.get(4).applyTo(INSTANCES.get(0)))
        .isEqualTo(
            value(
                false,
                "{'metadata':{'weight':'5','zone':'z'},'Addr':'h:1','status':'DRAINED',"
                    + "'overridden':{'status':'UP','weight':'7'}}"));
  }

  @Test
  void theResultDoesNotDependOnEarlierControlValues() {
    for (InstanceValue own : INSTANCES) {
      assertThat(ControlValue.NONE.applyTo(own)).isSameAs(own);
      for (ControlValue earlier : CONTROLS) {
        InstanceValue stored = earlier.applyTo(own);
        assertThat(earlier.applyTo(stored)).isSameAs(stored);
        assertThat(ControlValue.mayBeOverridden(stored.json())).isEqualTo(!stored.equals(own));
        for (ControlValue later : CONTROLS) {
          assertThat(later.applyTo(stored)).isEqualTo(later.applyTo(own));
        }
      }
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"{}", "{'status':'UP'}", "{'status':7,'overridden':true}"})
  void anUndrainDoesNotPromoteWhatWasOnStandby(String odd) {
    InstanceValue drained = CONTROLS.get(1).applyTo(value(false, odd));
    assertThat(ControlValue.NONE.applyTo(drained).serving()).isFalse();
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "null", "drain", "{'drain':1}", "{'weight':0}", "{'weight':1.5}"})
  void aMalformedValueCountsAsNone(String control) {
    assertThatIllegalArgumentException().isThrownBy(() -> ControlValue.parse(json(control)));
    assertThat(ControlValue.parseOrNone(json(control))).isEqualTo(ControlValue.NONE);
  }

  private static InstanceValue value(boolean serving, String text) {
    return new InstanceValue(serving, json(text));
  }

  private static String json(String text) {
    return text.replace('\'', '"');
  }
}
