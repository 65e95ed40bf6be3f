package io.mooring.raft;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.diagnostics.SlowRequest.Cause;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SlowWriteCauseTest {

  /** The times are since the arrival of a write that took 1,000; -1 for a stage never reached. */
  @ParameterizedTest
  @CsvSource({
    "-1, -1, 0, QUEUE",
    "900, 950, 40, QUEUE",
    "10, -1, 0, QUORUM",
    "10, 990, 20, QUORUM",
    "10, 990, 900, DISK",
    "10, 50, 30, APPLY"
  })
  void theLongestStageIsTheCause(long proposed, long committed, long logged, Cause expected) {
    WriteTimes times = new WriteTimes() {};
    if (proposed >= 0) {
      times.recordProposed(proposed);
    }
    if (committed >= 0) {
      times.recordCommitted(committed, logged);
    }
    assertThat(Cause.ofWrite(1_000, times)).isEqualTo(expected);
  }
}
