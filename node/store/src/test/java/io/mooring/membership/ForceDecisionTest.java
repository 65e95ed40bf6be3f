package io.mooring.membership;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.membership.ForceDecision.PreviousStart;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class ForceDecisionTest {

  /** Returns for each of some starts, with or without the flag, whether it acts. */
  private static List<Boolean> starts(PreviousStart first, boolean... flags) {
    List<Boolean> acted = new ArrayList<>();
    PreviousStart previous = first;
    for (boolean flag : flags) {
      acted.add(ForceDecision.takesEffect(flag, previous));
      previous = PreviousStart.of(flag);
    }
    return acted;
  }

  @Test
  void aFlagThatStaysActsOnceAndAgainAfterAStartWithoutIt() {
    assertThat(starts(PreviousStart.WITHOUT_FLAG, true, true, true, false, true))
        .containsExactly(true, false, false, false, true);
  }

  @Test
  void aFlagThatMayHaveActedBeforeDoesNot() {
    assertThat(starts(PreviousStart.UNKNOWN, true, true, false, true))
        .containsExactly(false, false, false, true);
  }
}
