package io.mooring.backup;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class BackupStatusTest {

  @ParameterizedTest
  @CsvSource({
    "999, 999 B",
    "1000, 1.0 kB",
    "9960, 10 kB",
    "20480, 20 kB",
    "24576, 25 kB",
    "1560576, 1.6 MB",
    "21500000, 22 MB",
    "8589934592, 8.6 GB"
  })
  void theSizeIsRoundedAsByEtcdutl(long bytes, String size) {
    assertThat(new BackupStatus(0xfe01cf57, 10, 7, bytes, "3.6.0").simple())
        .isEqualTo("fe01cf57, 10, 7, " + size + ", 3.6.0");
  }

  @Test
  void aColumnIsAsWideAsItsNameOrItsValue() {
    assertThat(new BackupStatus(0xfe01cf57, 10, 7, 2_100_000, "").table().lines())
        .containsExactly(
            "┌──────────┬──────────┬────────────┬────────────┬─────────┐",
            "│   HASH   │ REVISION │ TOTAL KEYS │ TOTAL SIZE │ VERSION │",
            "├──────────┼──────────┼────────────┼────────────┼─────────┤",
            "│ fe01cf57 │       10 │          7 │     2.1 MB │         │",
            "└──────────┴──────────┴────────────┴────────────┴─────────┘");
  }
}
