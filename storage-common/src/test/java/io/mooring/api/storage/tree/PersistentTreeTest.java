package io.mooring.api.storage.tree;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.api.testing.Seed;
import io.mooring.api.testing.Volume;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Random;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Compares the tree with the JDK's sorted map, for random orders and for the worst ones. */
class PersistentTreeTest {

  private record Frozen(PersistentTree<Integer> tree, TreeMap<byte[], Integer> model) {}

  @ParameterizedTest
  @ValueSource(ints = {3, 40, 400, 20_000})
  void behavesAsASortedMapAndOldTreesNeverChange(int keySpace) {
    for (int round = 0; round < Volume.of(1, 4); round++) {
      long seed = Seed.of("seed") + round;
      try {
        runAgainstModel(new Random(seed), keySpace);
      } catch (Throwable failure) {
        throw new AssertionError("seed " + seed + " keySpace " + keySpace, failure);
      }
    }
  }

  /** As the overlay loses merged rows: some were replaced or removed, and two runs may follow. */
  @ParameterizedTest
  @ValueSource(ints = {3, 40, 5_000})
  void removesExactlyTheEntriesThatStillHaveTheGivenValues(int keySpace) {
    Random random = new Random(Seed.of("seed"));
    TreeMap<byte[], byte[]> model = new TreeMap<>(Arrays::compareUnsigned);
    TreeEditor<byte[]> editor = PersistentTree.<byte[]>empty().edit();
    for (int round = 0; round < 40; round++) {
      List<byte[]> values = new ArrayList<>(model.values());
      for (int left = random.nextInt(keySpace); left > 0; left--) {
        byte[] key = bigEndian(random.nextInt(keySpace));
        if (round % 4 != 0 && random.nextInt(10) == 0) {
          assertThat(editor.remove(key)).isSameAs(model.remove(key));
        } else if (round % 4 != 0) {
          assertThat(editor.put(key, key)).isSameAs(model.put(key, key));
        }
      }
      Collections.rotate(values, random.nextInt(keySpace));
      values = values.subList(0, round % 8 == 0 ? values.size() : values.size() / 2);
      PersistentTree<byte[]> before = editor.freeze();
      int sizeBefore = model.size();

      editor.removeValues(values, value -> value);

      values.forEach(value -> model.remove(value, value));
      PersistentTree<byte[]> after = editor.freeze();
      assertThat(validate(after, new int[1])).isEqualTo(model.size());
      model.forEach((key, value) -> assertThat(after.get(key)).isSameAs(value));
      assertThat(validate(before, new int[1])).isEqualTo(sizeBefore);
    }
  }

  @Test
  void keysInOrderLeaveFullNodesBehind() {
    TreeEditor<Integer> editor = PersistentTree.<Integer>empty().edit();
    for (int i = 0; i < 64 * 64; i++) {
      editor.put(bigEndian(i), i);
    }
    int[] leaves = new int[1];
    assertThat(validate(editor.freeze(), leaves)).isEqualTo(64 * 64);
    assertThat(leaves[0]).isEqualTo(64 * 64 / TreeNode.MAX_ENTRIES);
  }

  /**
   * Keys that are prefixes of others, end in zeros, or differ only after the prefix and the head.
   */
  @ParameterizedTest
  @ValueSource(ints = {0, 7, 300})
  void keysWithEqualHeadsKeepTheirOrder(int commonBytes) {
    Random random = new Random(commonBytes);
    TreeMap<byte[], Integer> model = new TreeMap<>(Arrays::compareUnsigned);
    PersistentTree<Integer> tree = PersistentTree.empty();
    for (int i = 0; i < 20_000; i++) {
      byte[] key = new byte[commonBytes + random.nextInt(14)];
      for (int at = commonBytes; at < key.length; at++) {
        key[at] = (byte) -random.nextInt(2);
      }
      assertThat(tree.get(key)).isEqualTo(model.get(key));
      byte[] next = model.ceilingKey(key);
      if (i > 12_000 && next != null) {
        assertThat(tree.valueAt(tree.rank(key))).isEqualTo(model.remove(next));
        tree = tree.remove(next);
      } else {
        model.put(key, i);
        tree = tree.put(key, i);
      }
    }
    compareRange(tree.cursor(), model);
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 48, 49, 48 * 48, 48 * 48 + 1, 20_000})
  void aTreeBuiltFromSortedEntriesBehavesLikeAnyOther(int entries) {
    TreeBuilder<Integer> builder = new TreeBuilder<>();
    for (int i = 0; i < entries; i++) {
      builder.add(bigEndian(i), i);
    }
    PersistentTree<Integer> tree = builder.build();
    assertThat(validate(tree, new int[1])).isEqualTo(entries);
    TreeEditor<Integer> editor = tree.edit();
    for (int i = entries - 1; i >= 0; i--) {
      assertThat(editor.get(bigEndian(i))).isEqualTo(i);
      assertThat(editor.remove(bigEndian(i))).isEqualTo(i);
      if (i % 100 == 0) {
        validate(editor.freeze(), new int[1]);
      }
    }
    assertThat(editor.size()).isZero();
    assertThat(validate(tree, new int[1])).isEqualTo(entries);
  }

  @Test
  void emptiesCompletelyFromEitherEnd() {
    for (boolean fromTheEnd : new boolean[] {false, true}) {
      TreeEditor<Integer> editor = PersistentTree.<Integer>empty().edit();
      for (int i = 0; i < 10_000; i++) {
        editor.put(bigEndian(i), i);
      }
      for (int i = 0; i < 10_000; i++) {
        int key = fromTheEnd ? 9_999 - i : i;
        assertThat(editor.remove(bigEndian(key))).isEqualTo(key);
        if (i % 1_000 == 0) {
          validate(editor.freeze(), new int[1]);
        }
      }
      PersistentTree<Integer> empty = editor.freeze();
      assertThat(empty.isEmpty()).isTrue();
      assertThat(empty.cursor().next()).isFalse();
    }
  }

  @Test
  void anEmptyKeyAndUnsignedOrder() {
    PersistentTree<String> tree =
        PersistentTree.<String>empty()
            .put(new byte[] {(byte) 0xff}, "ff")
            .put(new byte[] {}, "")
            .put(new byte[] {0x7f}, "7f")
            .put(new byte[] {(byte) 0x80}, "80")
            .put(new byte[] {0}, "00")
            .put(new byte[] {0, 0}, "0000");
    List<String> walked = new ArrayList<>();
    for (TreeCursor<String> c = tree.cursor(); c.next(); ) {
      walked.add(c.value());
    }
    assertThat(walked).containsExactly("", "00", "0000", "7f", "80", "ff");
  }

  private static void runAgainstModel(Random random, int keySpace) {
    TreeMap<byte[], Integer> model = new TreeMap<>(Arrays::compareUnsigned);
    TreeEditor<Integer> editor = PersistentTree.<Integer>empty().edit();
    List<Frozen> frozen = new ArrayList<>();
    int operations = 30_000;
    boolean shrinking = false;
    for (int i = 0; i < operations; i++) {
      if (i % 5_000 == 0) {
        shrinking = !shrinking && i > 0;
      }
      byte[] key = key(random, keySpace);
      if (random.nextInt(10) < (shrinking ? 8 : 2)) {
        assertThat(editor.remove(key)).isEqualTo(model.remove(key));
      } else {
        assertThat(editor.put(key, i)).isEqualTo(model.put(key, i));
      }
      if (random.nextInt(3_000) == 0) {
        frozen.add(new Frozen(editor.freeze(), new TreeMap<>(model)));
      }
      if (random.nextInt(500) == 0) {
        compareRange(editor.cursor(key, null), model.tailMap(key, true));
      }
    }
    frozen.add(new Frozen(editor.freeze(), model));
    for (Frozen one : frozen) {
      assertThat(validate(one.tree, new int[1])).isEqualTo(one.model.size());
      compareRange(one.tree.cursor(), one.model);
      for (int i = 0; i < 50; i++) {
        compareLookups(one, key(random, keySpace), key(random, keySpace));
      }
    }
  }

  private static void compareLookups(Frozen one, byte[] key, byte[] other) {
    assertThat(one.tree.get(key)).isEqualTo(one.model.get(key));
    assertThat(one.tree.rank(key)).isEqualTo(one.model.headMap(key, false).size());
    if (one.model.ceilingKey(key) != null) {
      assertThat(one.tree.valueAt(one.tree.rank(key)))
          .isEqualTo(one.model.ceilingEntry(key).getValue());
    }
    if (Arrays.compareUnsigned(key, other) <= 0) {
      NavigableMap<byte[], Integer> range = one.model.subMap(key, true, other, false);
      assertThat(one.tree.count(key, other)).isEqualTo(range.size());
      compareRange(one.tree.cursor(key, other), range);
    } else {
      assertThat(one.tree.count(key, other)).isZero();
      assertThat(one.tree.cursor(key, other).next()).isFalse();
    }
    assertThat(one.tree.count(key, null)).isEqualTo(one.model.tailMap(key, true).size());
  }

  private static void compareRange(TreeCursor<Integer> cursor, Map<byte[], Integer> expected) {
    for (Map.Entry<byte[], Integer> entry : expected.entrySet()) {
      assertThat(cursor.next()).isTrue();
      if (!Arrays.equals(cursor.key(), entry.getKey())) {
        assertThat(cursor.key()).isEqualTo(entry.getKey());
      }
      assertThat(cursor.value()).isEqualTo(entry.getValue());
    }
    assertThat(cursor.next()).isFalse();
    assertThat(cursor.next()).isFalse();
  }

  /** Keys of one to three bytes, so that prefixes of each other are common. */
  private static byte[] key(Random random, int keySpace) {
    int number = random.nextInt(keySpace);
    byte[] bytes = new byte[1 + number % 3];
    for (int i = 0; i < bytes.length; i++) {
      bytes[i] = (byte) (number >>> (8 * (bytes.length - 1 - i)));
    }
    return bytes;
  }

  private static byte[] bigEndian(int number) {
    return new byte[] {
      (byte) (number >>> 24), (byte) (number >>> 16), (byte) (number >>> 8), (byte) number
    };
  }

  /** Checks the invariants of every node, and returns the number of entries. */
  private static long validate(PersistentTree<?> tree, int[] leaves) {
    long entries = validate(tree, tree.root, 1, null, null, leaves);
    assertThat(entries).isEqualTo(tree.size());
    return entries;
  }

  @SuppressWarnings("ReferenceEquality") // nodes are compared by identity
  private static long validate(
      PersistentTree<?> tree, TreeNode node, int depth, byte[] low, byte[] high, int[] leafCount) {
    boolean leaf = node instanceof TreeNode.Leaf;
    if (leaf != (depth == tree.height) || (node.count == 0 && node != tree.root)) {
      throw new IllegalStateException("depth " + depth + " of " + tree.height + ", " + node.count);
    }
    for (int i = leaf ? 0 : 1; i < node.count; i++) {
      byte[] lower = i == 0 || (!leaf && i == 1) ? low : node.keys[i - 1];
      boolean ascending =
          lower == null || Arrays.compareUnsigned(lower, node.keys[i]) < (i == 0 ? 1 : 0);
      if (!ascending || (high != null && Arrays.compareUnsigned(node.keys[i], high) >= 0)) {
        throw new IllegalStateException("order broken at " + i + " of " + node.count);
      }
    }
    if (leaf) {
      leafCount[0]++;
      return node.count;
    }
    TreeNode.Branch branch = (TreeNode.Branch) node;
    long entries = 0;
    for (int i = 0; i < branch.count; i++) {
      byte[] childLow = i == 0 ? low : branch.keys[i];
      byte[] childHigh = i + 1 < branch.count ? branch.keys[i + 1] : high;
      entries += validate(tree, branch.child(i), depth + 1, childLow, childHigh, leafCount);
    }
    if (entries != branch.size) {
      throw new IllegalStateException("branch size " + branch.size + ", below " + entries);
    }
    return entries;
  }
}
