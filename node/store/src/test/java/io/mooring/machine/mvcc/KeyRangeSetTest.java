package io.mooring.machine.mvcc;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.mooring.api.testing.Seed;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

class KeyRangeSetTest {

  private static KeyRange range(String from, String to) {
    return KeyRange.of(ByteString.copyFromUtf8(from), ByteString.copyFromUtf8(to));
  }

  @Test
  void rangesThatTouchCoverTheirUnion() {
    KeyRangeSet set = KeyRangeSet.of(List.of(range("b", "c"), range("a", "b"), range("x", "\0")));
    assertThat(set.covers(range("a", "c"))).isTrue();
    assertThat(set.covers(range("a", "c\0"))).isFalse();
    assertThat(set.covers(range("a", "\0"))).isFalse();
    assertThat(set.covers(range("y", "\0"))).isTrue();
    assertThat(set.covers(range("w", "\0"))).isFalse();
    assertThat(set.covers(range("bz", ""))).isTrue();
    assertThat(set.covers(range("c", ""))).isFalse();
  }

  @Test
  void findsTheNextRangeAfterAKey() {
    KeyRangeSet set = KeyRangeSet.of(List.of(range("b", "d"), range("f", "")));
    assertThat(set.startAfter(new byte[] {'a'})).containsExactly('b');
    assertThat(set.startAfter(new byte[] {'b'})).containsExactly('f');
    assertThat(set.startAfter(new byte[] {'d'})).containsExactly('f');
    assertThat(set.startAfter(new byte[] {'g'})).isNull();
  }

  @Test
  void anEmptyRangeNeedsItsStart() {
    KeyRangeSet set = KeyRangeSet.of(List.of(range("b", "c")));
    assertThat(set.covers(range("b", "a"))).isTrue();
    assertThat(set.covers(range("c", "b"))).isFalse();
  }

  /** Compares with the ranges themselves, key by key, over all keys of up to two letters. */
  @Test
  void equalsTheRangesItWasMadeOf() {
    long seed = Seed.of("seed");
    Random random = new Random(seed);
    List<String> keys = new ArrayList<>();
    for (char a = 'a'; a <= 'f'; a++) {
      keys.add(String.valueOf(a));
      for (char b = 'a'; b <= 'f'; b++) {
        keys.add("" + a + b);
      }
    }
    for (int round = 0; round < 300; round++) {
      List<KeyRange> ranges = new ArrayList<>();
      for (int i = random.nextInt(6); i > 0; i--) {
        int from = random.nextInt(keys.size());
        int to = from + 1 + random.nextInt(8);
        String end = random.nextInt(4) == 0 ? "" : to < keys.size() ? keys.get(to) : "\0";
        ranges.add(range(keys.get(from), end));
      }
      KeyRangeSet set = KeyRangeSet.of(ranges);
      for (String key : keys) {
        byte[] bytes = key.getBytes(StandardCharsets.UTF_8);
        assertThat(set.contains(ByteBuffer.wrap(bytes)))
            .as("seed %d, key %s", seed, key)
            .isEqualTo(ranges.stream().anyMatch(range -> range.contains(bytes)));
      }
    }
  }
}
