package io.mooring.loadclient;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class PacerTest {

  private static final long SECOND_NS = 1_000_000_000;

  private static List<Long> takeDue(Pacer pacer, long nowNs) {
    List<Long> times = new ArrayList<>();
    while (pacer.isDue(nowNs)) {
      times.add(pacer.take());
    }
    return times;
  }

  @Test
  void lateArrivalsKeepTheirScheduledTimesAndNoneFollowsTheEnd() {
    Pacer pacer = Pacer.even(4, 1_000, SECOND_NS);
    assertThat(takeDue(pacer, 999)).isEmpty();
    assertThat(takeDue(pacer, 1_000)).containsExactly(1_000L);
    assertThat(takeDue(pacer, 9 * SECOND_NS))
        .containsExactly(250_001_000L, 500_001_000L, 750_001_000L);
  }

  @Test
  void roundingAddsNoArrivals() {
    for (int rate : List.of(0, 1, 3, 7, 300, 33_333)) {
      assertThat(takeDue(Pacer.even(rate, 0, SECOND_NS), SECOND_NS)).hasSize(rate);
    }
  }

  @Test
  void poissonGapsAreExponential() {
    Pacer pacer = Pacer.poisson(500, new SplittableRandom(1));
    List<Long> times = takeDue(pacer, pacer.take() + 100 * SECOND_NS);
    long aboveMean =
        IntStream.range(1, times.size())
            .filter(i -> times.get(i) - times.get(i - 1) > SECOND_NS / 500)
            .count();
    assertThat(times).hasSizeBetween(49_000, 51_000);
    assertThat(Math.E * aboveMean / times.size()).isBetween(0.97, 1.03);
  }

  @Test
  void eachPeriodicSourceKeepsItsPhase() {
    Pacer pacer = Pacer.periodic(7, 5, new SplittableRandom(1));
    long[] dueNs = LongStream.generate(pacer::take).limit(21).toArray();
    assertThat(dueNs).isSorted();
    for (int i = 7; i < dueNs.length; i++) {
      assertThat(dueNs[i] - dueNs[i - 7]).isBetween(4_999_999_000L, 5_000_001_000L);
    }
    assertThat(pacer.lagNs(dueNs[0])).isZero();
    assertThat(pacer.lagNs(dueNs[14] + 6_000_000_000L)).isBetween(999_999_000L, 1_000_001_000L);
  }
}
