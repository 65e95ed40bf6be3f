package io.mooring.eventloop;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class LingerTest {
  private static final long MS = 1_000_000;

  private final Linger linger = new Linger(20 * MS);

  private long afterManyTurns(int values, long lateNs) {
    for (int i = 0; i < 100; i++) {
      linger.afterTurn(values, lateNs);
    }
    return linger.afterTurn(values, lateNs);
  }

  @Test
  void itFollowsTheLatenessUpToItsLimitAndEndsWithIt() {
    assertThat(afterManyTurns(4, MS / 2)).isBetween(7 * MS, 8 * MS);
    assertThat(afterManyTurns(4, 3 * MS)).isEqualTo(20 * MS);
    assertThat(linger.afterTurn(0, 3 * MS)).as("nothing has come meanwhile").isZero();
    assertThat(afterManyTurns(4, MS / 10)).isZero();
  }

  @ParameterizedTest
  @CsvSource({
    "an idle loop, 4, 100000",
    "a single client, 1, 3000000",
    "large turns, 100, 3000000"
  })
  void othersNeverWait(String who, int values, long lateNs) {
    assertThat(afterManyTurns(values, lateNs)).as(who).isZero();
  }

  @Test
  void oneLongPauseIsNoLoad() {
    afterManyTurns(4, MS / 20);
    assertThat(linger.afterTurn(4, 500 * MS)).isZero();
  }
}
