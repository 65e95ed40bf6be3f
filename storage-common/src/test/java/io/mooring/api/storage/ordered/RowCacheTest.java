package io.mooring.api.storage.ordered;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.charset.StandardCharsets;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class RowCacheTest {

  @Test
  void aScanOfManyKeysReplacesNothingButAKeyThatIsReadAgainGetsIn() {
    RowCache cache = new RowCache(32 << 10);
    IntStream.range(1, 10_000).forEach(i -> cache.admits(key(i)));
    assertThat(IntStream.range(10_000, 20_000).filter(i -> cache.admits(key(i))).count())
        .isLessThan(10);
    assertThat(cache.admits(key(7))).isFalse();
    assertThat(cache.admits(key(7))).isTrue();
  }

  private static byte[] key(int number) {
    return Integer.toString(number).getBytes(StandardCharsets.US_ASCII);
  }
}
