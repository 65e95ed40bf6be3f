package io.mooring.bench.load;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class LoadOrderTest {

  @ParameterizedTest
  @ValueSource(ints = {1, 10, 1_023, 1_024, 1_025, 100_000})
  void eachKeyComesOnce(int count) {
    for (LoadOrder order : LoadOrder.values()) {
      assertThat(IntStream.range(0, count).map(i -> order.key(i, count)).sorted().toArray())
          .isEqualTo(IntStream.range(0, count).toArray());
    }
  }

  @Test
  void aTransactionOfScatteredKeysReachesAllPartsOfTheStore() {
    int count = 1_000_000;
    assertThat(
            IntStream.range(0, 100)
                .map(i -> LoadOrder.SCATTERED.key(i, count) / 100_000)
                .distinct())
        .hasSize(10);
  }
}
