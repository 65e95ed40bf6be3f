package io.mooring.api.storage.ordered;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.api.storage.Version;
import java.nio.charset.StandardCharsets;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class RowCacheTest {

  @Test
  void aScanOfManyKeysReplacesNothingButAKeyThatIsReadAgainGetsIn() {
    RowCache cache = new RowCache(32 << 10);
    IntStream.range(1, 10_000).forEach(i -> cache.shouldAdmit(key(i)));
    assertThat(IntStream.range(10_000, 20_000).filter(i -> cache.shouldAdmit(key(i))).count())
        .isLessThan(10);
    assertThat(cache.shouldAdmit(key(7))).isFalse();
    assertThat(cache.shouldAdmit(key(7))).isTrue();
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

  @Test
  void evenReadsOfAStoreWithFewKeysInASlotReplaceFewRowsAndAHotKeyGetsIn() {
    RowCache cache = new RowCache(1 << 20);
    Random random = new Random(1);
    int admitted = 0;
    for (int i = 0; i < 200_000; i++) {
      byte[] key = key(random.nextInt(10_000));
      if (cache.newest(key) == null && cache.shouldAdmit(key)) {
        cache.offer(
            new Row(new Version(key, 2, 2, 0, 1, 0, new byte[850]), 850, Links.NONE, false), 2);
        admitted++;
      }
    }

    assertThat(admitted).isLessThan(4_000);
    assertThat(IntStream.range(0, 65).anyMatch(i -> cache.shouldAdmit(key(-1)))).isTrue();
  }

  private static byte[] key(int number) {
    return Integer.toString(number).getBytes(StandardCharsets.US_ASCII);
  }
}
