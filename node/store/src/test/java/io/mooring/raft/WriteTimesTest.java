package io.mooring.raft;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class WriteTimesTest {

  private static final long MS = 1_000_000;

  private final WriteTimes times = new WriteTimes() {};

  @Test
  void everyStageHasItsTime() {
    assertThat(times.describe(7_000 * MS))
        .isEqualTo("all of it waiting for a leader or for earlier writes");
    times.recordProposed(2 * MS);
    assertThat(times.describe(7_000 * MS))
        .isEqualTo("2 ms waiting, then not committed by a quorum within 6998 ms");
    times.recordCommitted(642 * MS, 610 * MS);
    assertThat(times.describe(650 * MS))
        .isEqualTo("2 ms waiting, 640 ms in consensus (local log: 610 ms), 8 ms until applied");
  }
}
