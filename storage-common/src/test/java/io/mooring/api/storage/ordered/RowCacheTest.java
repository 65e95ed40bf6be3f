package io.mooring.api.storage.ordered;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.api.storage.Version;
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

  @Test
  void aFullCacheEvictsForEachNewRow() {
    RowCache cache = new RowCache(32 << 10);
    for (int i = 0; i < 1_000; i++) {
      Row row = new Row(new Version(key(i), 2, 2, 0, 1, 0, new byte[300]), 300, Links.NONE, false);
      cache.offer(row, 2);
      assertThat(cache.newest(key(i))).isSameAs(row);
      assertThat(cache.usedBytes()).isLessThanOrEqualTo(32 << 10);
    }
  }

  private static byte[] key(int number) {
    return Integer.toString(number).getBytes(StandardCharsets.US_ASCII);
  }
}
