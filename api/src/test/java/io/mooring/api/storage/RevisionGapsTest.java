package io.mooring.api.storage;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.HashSet;
import java.util.Random;
import java.util.Set;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class RevisionGapsTest {

  @Test
  void arithmeticMatchesCountingTheWrites() {
    Random random = new Random(1);
    for (int run = 0; run < 50; run++) {
      RevisionGaps gaps = RevisionGaps.NONE;
      Set<Long> empty = new HashSet<>();
      Set<Long> skipped = new HashSet<>();
      long revision = 1;
      for (int i = 0; i < 4; i++) {
        long after = revision + random.nextInt(3);
        revision = after + 1 + random.nextInt(4);
        gaps = gaps.with(after, revision);
        LongStream.rangeClosed(after + 1, revision).forEach(empty::add);
        LongStream.range(after + 1, revision).forEach(skipped::add);
      }
      assertThat(RevisionGaps.decode(gaps.encode())).isEqualTo(gaps);
      for (long from = 1; from <= revision + 1; from++) {
        assertThat(gaps.contains(from)).isEqualTo(skipped.contains(from));
        for (int count = 1; count < 6; count++) {
          long later =
              LongStream.iterate(from + 1, it -> it + 1)
                  .filter(it -> !empty.contains(it))
                  .skip(count - 1)
                  .findFirst()
                  .orElseThrow();
          long oldestUndone =
              LongStream.iterate(from, it -> it - 1)
                  .filter(it -> !empty.contains(it))
                  .skip(count - 1)
                  .findFirst()
                  .orElseThrow();
          assertThat(gaps.plus(from, count)).as("%s from %s", gaps, from).isEqualTo(later);
          assertThat(gaps.minus(from, count))
              .as("%s from %s", gaps, from)
              .isEqualTo(oldestUndone - 1);
          assertThat(gaps.count(from, later)).isEqualTo(count);
        }
      }
    }
  }
}
