package io.mooring.api.storage.ordered;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.api.storage.Version;
import io.mooring.api.storage.heap.RowSort;
import io.mooring.api.storage.tck.Seeds;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

/** Compares {@link Space#compareKeys} and {@link RowSort} with the JDK's order of byte arrays. */
class KeyOrderTest {

  /** The bytes at which signed and unsigned order differ, and the one that pads short keys. */
  private static final byte[] BYTES = {0, 0, 1, 0x7f, (byte) 0x80, (byte) 0xff};

  @Test
  void keysInBuffersCompareAsTheirBytes() {
    Seeds.run(
        3,
        random -> {
          List<byte[]> keys = relatedKeys(200, random);
          for (byte[] left : keys) {
            ByteBuffer direct = ByteBuffer.allocateDirect(3 + left.length + 2).position(3);
            direct.put(left).flip().position(3);
            for (byte[] right : keys) {
              assertThat(Integer.signum(Space.compareKeys(direct, ByteBuffer.wrap(right))))
                  .isEqualTo(Integer.signum(Arrays.compareUnsigned(left, right)));
            }
          }
        });
  }

  @Test
  void rowsAreSortedByKeyAndEqualOnesKeepTheirOrder() {
    Seeds.run(50, random -> assertSorts(relatedKeys(random.nextInt(2_000), random)));
  }

  /** Each round of the sort separates only one of these keys from the others. */
  @Test
  void keysThatDifferAlongTheirWholeLengthDoNotExhaustTheStack() {
    List<byte[]> keys = new ArrayList<>();
    for (int i = 0; i < 6_000; i++) {
      byte[] key = new byte[4 * i + 1];
      key[4 * i] = 1;
      keys.add(key);
    }
    Collections.shuffle(keys, new Random(1));
    assertSorts(keys);
  }

  private static void assertSorts(List<byte[]> keys) {
    Row[] rows = new Row[keys.size()];
    Arrays.setAll(
        rows, i -> new Row(new Version(keys.get(i), 1, i + 1, 0, 1, 0, null), 0, null, false));
    Row[] expected = rows.clone();
    Arrays.sort(expected, (left, right) -> Arrays.compareUnsigned(left.key, right.key));

    RowSort.byKey(rows);

    assertThat(revisions(rows)).isEqualTo(revisions(expected));
  }

  private static long[] revisions(Row[] rows) {
    return Arrays.stream(rows).mapToLong(row -> row.main).toArray();
  }

  /** Returns keys of which each begins like an earlier one; many are equal, or prefixes. */
  private static List<byte[]> relatedKeys(int count, Random random) {
    List<byte[]> keys = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      byte[] earlier = i == 0 ? new byte[1 + random.nextInt(20)] : keys.get(random.nextInt(i));
      int kept = Math.max(1, earlier.length - random.nextInt(4));
      byte[] key = Arrays.copyOf(earlier, kept + random.nextInt(7));
      for (int at = kept; at < key.length; at++) {
        key[at] = BYTES[random.nextInt(BYTES.length)];
      }
      keys.add(key);
    }
    return keys;
  }
}
