package io.mooring.member;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.api.storage.EngineException;
import org.junit.jupiter.api.Test;

class FatalReasonTest {

  @Test
  void aFullDiskIsReportedEvenAsTheCauseOfACause() {
    EngineException full =
        new EngineException(EngineException.Kind.FULL, "No space left on device", null);
    assertThat(FatalReason.of("raft", new IllegalStateException("installing failed", full)))
        .isEqualTo(new FatalReason("No space left on device", false));
  }

  @Test
  void aDefectIsReportedWithItsComponent() {
    assertThat(FatalReason.of("apply", new IllegalStateException("two installations at once")))
        .isEqualTo(
            new FatalReason(
                "internal error in apply: java.lang.IllegalStateException: two installations at"
                    + " once",
                true));
  }
}
