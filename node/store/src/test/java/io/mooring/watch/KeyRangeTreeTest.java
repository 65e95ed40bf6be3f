package io.mooring.watch;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.mooring.api.testing.Covers;
import io.mooring.machine.mvcc.KeyRange;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Random;
import java.util.function.IntUnaryOperator;
import org.junit.jupiter.api.Test;

class KeyRangeTreeTest {

  private static List<Integer> at(KeyRangeTree<Integer> tree, byte[] key) {
    List<Integer> found = new ArrayList<>();
    tree.visit(key, found::add);
    found.sort(null);
    return found;
  }

  @Test
  @Covers("P15")
  void findsTheSameValuesAsAList() {
    for (long seed = 1; seed <= 200; seed++) {
      compareWithList(seed);
    }
  }

  /** Ascending, descending, and from both ends towards the middle. */
  @Test
  void noOrderOfRangesDeepensTheTree() {
    int count = 4096;
    List<IntUnaryOperator> orders =
        List.of(i -> i, i -> count - i, i -> i % 2 == 0 ? i : 2 * count - i);
    for (IntUnaryOperator order : orders) {
      KeyRangeTree<Integer> tree = new KeyRangeTree<>();
      List<KeyRangeTree.Entry<Integer>> entries = new ArrayList<>();
      for (int i = 0; i < count; i++) {
        String prefix = String.format(Locale.ROOT, "%05d", order.applyAsInt(i));
        KeyRange range =
            KeyRange.of(ByteString.copyFromUtf8(prefix), ByteString.copyFromUtf8(prefix + "~"));
        entries.add(tree.add(range, i));
      }
      assertThat(tree.height()).as("the bound of an AVL tree").isLessThanOrEqualTo(17);
      entries.stream().filter(entry -> entry.value() % 256 != 0).forEach(tree::remove);
      assertThat(tree.ranges()).hasSize(16);
      assertThat(tree.height()).isLessThanOrEqualTo(5);
    }
  }

  private static void compareWithList(long seed) {
    Random random = new Random(seed);
    KeyRangeTree<Integer> tree = new KeyRangeTree<>();
    List<KeyRangeTree.Entry<Integer>> entries = new ArrayList<>();
    List<KeyRange> ranges = new ArrayList<>();
    for (int step = 0; step < 300; step++) {
      if (entries.isEmpty() || random.nextInt(5) < 3) {
        KeyRange range =
            KeyRange.of(
                ByteString.copyFrom(key(random)),
                ByteString.copyFrom(random.nextInt(3) == 0 ? key(random) : end(random)));
        if (!range.isEmpty()) {
          entries.add(tree.add(range, step));
          ranges.add(range);
        }
      } else {
        int removed = random.nextInt(entries.size());
        tree.remove(entries.remove(removed));
        ranges.remove(removed);
      }
      byte[] probe = key(random);
      List<Integer> expected = new ArrayList<>();
      for (int i = 0; i < ranges.size(); i++) {
        if (ranges.get(i).contains(probe)) {
          expected.add(entries.get(i).value());
        }
      }
      expected.sort(null);
      assertThat(at(tree, probe)).as("seed %d step %d", seed, step).isEqualTo(expected);
      assertThat(tree.size()).isEqualTo(ranges.size());
    }
    List<Integer> all = new ArrayList<>();
    tree.visitAll(all::add);
    assertThat(all).hasSize(ranges.size());
    assertThat(tree.ranges()).as("seed %d", seed).hasSizeBetween(1, ranges.size());
    entries.forEach(tree::remove);
    assertThat(tree.size()).isZero();
    assertThat(tree.ranges()).isEmpty();
  }

  private static byte[] key(Random random) {
    byte[] key = new byte[1 + random.nextInt(3)];
    byte[] alphabet = {0, 1, 'a', 'b', (byte) 0x7f, (byte) 0x80, (byte) 0xff};
    for (int i = 0; i < key.length; i++) {
      key[i] = alphabet[random.nextInt(alphabet.length)];
    }
    return key;
  }

  private static byte[] end(Random random) {
    return random.nextBoolean() ? new byte[0] : new byte[] {0};
  }
}
