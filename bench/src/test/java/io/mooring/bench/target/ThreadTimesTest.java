package io.mooring.bench.target;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import org.junit.jupiter.api.Test;

class ThreadTimesTest {

  @Test
  void theShareIsThatOfTheBusiestThreadInItsOwnProcess() {
    ThreadTimes before =
        new ThreadTimes(Map.of(1L, Map.of(10L, 9_000L, 11L, 0L), 2L, Map.of(20L, 0L)));
    ThreadTimes after =
        new ThreadTimes(
            Map.of(1L, Map.of(10L, 9_100L, 11L, 400L, 12L, 300L), 2L, Map.of(20L, 200L)));
    assertThat(after.busiestShareSince(before)).hasValue(0.5);
    assertThat(after.busiestShareSince(after)).isEmpty();
  }
}
