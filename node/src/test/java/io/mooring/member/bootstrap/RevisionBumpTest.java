package io.mooring.member.bootstrap;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RevisionBumpTest {

  @ParameterizedTest
  @CsvSource({
    "2028-01-01T00:00:00Z, 5",
    "2028-01-01T00:00:00Z, 3153599999999", // the clock has just passed the store
    "2028-01-01T00:00:00Z, 99000000000001", // the store is far ahead of the clock
    "1970-01-01T00:01:00Z, 5" // the clock is not set
  })
  void exceedsLostWritesAndAnEarlierRestore(Instant now, long revision) {
    long first = RevisionBump.byClock(now).resumeAt(revision);
    assertThat(first).isGreaterThanOrEqualTo(revision + RevisionBump.DEFAULT);
    assertThat(RevisionBump.byClock(now.plusSeconds(1)).resumeAt(revision))
        .isEqualTo(first + 100_000);
  }
}
