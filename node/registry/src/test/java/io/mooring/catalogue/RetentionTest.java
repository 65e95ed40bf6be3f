package io.mooring.catalogue;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.time.Instant;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class RetentionTest {

  private static final long DAY_MS = Duration.ofDays(1).toMillis();

  private long nowNs = -5;
  private long unixMs = 20_000 * DAY_MS;
  private final Retention retention =
      new Retention(Duration.ofDays(7).toNanos(), () -> nowNs, () -> unixMs);

  private Retention.Cutoff afterDays(int days) {
    nowNs += Duration.ofDays(days).toNanos();
    unixMs += days * DAY_MS;
    return retention.observe(100);
  }

  @ParameterizedTest
  @ValueSource(ints = {-30, 0, 30})
  void aNewMarkLastsOnePeriodWhateverTheClockDoes(int stepDays) {
    retention.observe(10);
    Instant mark = Instant.ofEpochMilli(unixMs);
    retention.observe(11);
    unixMs += stepDays * DAY_MS;

    assertThat(afterDays(6).hasExpired(11, mark)).isFalse();
    Retention.Cutoff cutoff = afterDays(1);
    assertThat(cutoff.hasExpired(11, mark)).isTrue();
    assertThat(cutoff.hasExpired(12, mark)).isFalse();
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 30})
  void anInheritedMarkKeepsItsAge(int stepDays) {
    Instant mark = Instant.ofEpochMilli(unixMs - 4 * DAY_MS);
    retention.observe(10);
    unixMs += stepDays * DAY_MS;

    assertThat(afterDays(2).hasExpired(10, mark)).isFalse();
    assertThat(afterDays(1).hasExpired(10, mark)).isTrue();
  }

  @Test
  void anInheritedMarkThatLooksOldGetsAGracePeriod() {
    assertThat(retention.observe(10).hasExpired(10, Instant.EPOCH)).isFalse();
    assertThat(afterDays(1).hasExpired(10, Instant.EPOCH)).isTrue();
  }
}
