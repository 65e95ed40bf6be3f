package io.mooring.backup.bolt;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mooring.api.testing.Seed;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.zip.GZIPInputStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Written databases read back as they were, and damaged ones are refused with the place. */
class BoltFileTest {

  @TempDir Path directory;

  /** What bbolt 1.5 itself accepts, with its check of all pages, and so must not change. */
  @Test
  void writesTheBytesThatBboltHasChecked() throws Exception {
    Map<String, Map<byte[], byte[]>> content = random(7, 2_000, 60, 9_000);
    content.put("empty", new TreeMap<>(Arrays::compareUnsigned));
    byte[] file = BoltFiles.of(content);
    assertThat(HexFormat.of().formatHex(MessageDigest.getInstance("SHA-256").digest(file)))
        .isEqualTo("9a3d7942c1338690477889e5bdff3a6cbeb77ff027dc3fb64c5a2d7c6d8d0a38");
  }

  @Test
  void readsBackWhatWasWritten() throws IOException {
    long firstSeed = Seed.of("seed");
    int[][] shapes = {{0, 10, 10}, {1, 10, 10}, {30, 9_000, 10}, {3_000, 20, 300}, {300, 2_000, 9}};
    for (int i = 0; i < shapes.length; i++) {
      long seed = firstSeed + i;
      Map<String, Map<byte[], byte[]>> content =
          random(seed, shapes[i][0], shapes[i][1], shapes[i][2]);
      assertThat(read(store(BoltFiles.of(content)))).as("seed " + seed).isEqualTo(text(content));
    }
  }

  /**
   * A file that bbolt has written in three transactions, with pages of 8 KiB, a freelist, free
   * pages, a value on several pages, and buckets inside the page that names them.
   */
  @Test
  void readsFilesOfBbolt() throws IOException {
    Map<String, Map<String, String>> read = read(store(sample()));
    assertThat(read.keySet()).containsExactly("empty", "large", "many", "small");
    assertThat(read.get("empty")).isEmpty();
    assertThat(read.get("small")).isEqualTo(Map.of(hex("a"), hex("1"), hex("b"), ""));
    assertThat(read.get("large")).containsEntry(hex("x"), "00".repeat(30_000)).hasSize(2);
    assertThat(read.get("many"))
        .hasSize(150)
        .containsEntry(hex("k000000"), hex("changed"))
        .containsEntry(hex("k000596"), hex("value 596"));
  }

  /** The older meta describes the database before the last transaction. */
  @Test
  void usesTheOtherMetaIfTheNewestIsDamaged() throws IOException {
    byte[] file = sample();
    int newest =
        ByteBuffer.wrap(file, 64, 1).get() > ByteBuffer.wrap(file, 8192 + 64, 1).get() ? 0 : 8192;
    file[newest + 40] ^= 1;
    assertThat(read(store(file)).get("many")).containsEntry(hex("k000000"), hex("value 0"));
    file[8192 - newest + 40] ^= 1;
    assertThatThrownBy(() -> read(store(file)))
        .isInstanceOf(BoltException.class)
        .hasMessageContaining("meta pages (0 and 1) are corrupted");
  }

  @Test
  void refusesDamageWithItsPlace() throws IOException {
    byte[] file = BoltFiles.of(random(3, 500, 20, 100));
    int page = 5 * TreeLayout.PAGE_BYTES;
    assertDamaged(
        file,
        page,
        "corrupted at page 5 (offset 20480, bucket b0): its header identifies it as page");
    assertDamaged(file, page + 8, "page 5 (offset 20480, bucket b0): type");
    assertDamaged(file, page + 14, "page 5 (offset 20480, bucket b0): invalid");
    assertDamaged(file, page + 16 + 14, "page 5 (offset 20480, bucket b0): an entry extends past");
    byte[] cut = Arrays.copyOf(file, file.length - 1);
    assertThatThrownBy(() -> read(store(cut)))
        .hasMessageContaining("truncated: the database is " + file.length + " bytes, but the file");
  }

  /** Whatever is damaged, reading ends, and with no other exception than the one for damage. */
  @Test
  void survivesAnyDamage() throws IOException {
    long seed = Seed.of("seed");
    Random random = new Random(seed);
    byte[] file = sample();
    int refused = 0;
    for (int i = 0; i < 500; i++) {
      byte[] damaged = file.clone();
      for (int j = random.nextInt(4); j >= 0; j--) {
        // Most bytes of a page are free; the first ones say where everything is.
        int page = random.nextInt(file.length / 8192);
        damaged[page * 8192 + random.nextInt(200)] = (byte) random.nextInt();
      }
      try {
        read(store(damaged));
      } catch (BoltException e) {
        refused++;
      } catch (RuntimeException e) {
        throw new AssertionError("seed " + seed + ", round " + i, e);
      }
    }
    assertThat(refused).as("seed " + seed).isPositive();
  }

  private void assertDamaged(byte[] file, int offset, String message) {
    byte[] damaged = file.clone();
    damaged[offset] ^= 0x55;
    assertThatThrownBy(() -> read(store(damaged)))
        .isInstanceOf(BoltException.class)
        .hasMessageContaining(message);
  }

  private static Map<String, Map<byte[], byte[]>> random(
      long seed, int entries, int maxKeyBytes, int maxValueBytes) {
    Random random = new Random(seed);
    Map<String, Map<byte[], byte[]>> content = new TreeMap<>();
    for (int bucket = 0; bucket < 3; bucket++) {
      Map<byte[], byte[]> bytes = new TreeMap<>(Arrays::compareUnsigned);
      for (int i = 0; i < entries; i++) {
        byte[] key = new byte[1 + random.nextInt(maxKeyBytes)];
        byte[] value = new byte[random.nextInt(random.nextInt(20) == 0 ? maxValueBytes : 50)];
        random.nextBytes(key);
        random.nextBytes(value);
        bytes.put(key, value);
      }
      content.put("b" + bucket, bytes);
    }
    return content;
  }

  private Path store(byte[] file) throws IOException {
    return Files.write(directory.resolve("db"), file);
  }

  private static byte[] sample() throws IOException {
    try (InputStream in =
        new GZIPInputStream(BoltFileTest.class.getResourceAsStream("several-transactions.db.gz"))) {
      return in.readAllBytes();
    }
  }

  /** Returns everything in hexadecimal digits. */
  private static Map<String, Map<String, String>> read(Path file) throws IOException {
    Map<String, Map<String, String>> content = new LinkedHashMap<>();
    try (BoltReader database = BoltReader.open(file)) {
      for (String bucket : database.buckets()) {
        Map<String, String> entries = new LinkedHashMap<>();
        database.read(bucket, (key, value) -> entries.put(hex(key), hex(value)));
        content.put(bucket, entries);
      }
    }
    return content;
  }

  private static Map<String, Map<String, String>> text(Map<String, Map<byte[], byte[]>> content) {
    Map<String, Map<String, String>> text = new LinkedHashMap<>();
    content.forEach((name, entries) -> {
      Map<String, String> all = new LinkedHashMap<>();
      entries.forEach((k, v) -> all.put(hex(ByteBuffer.wrap(k)), hex(ByteBuffer.wrap(v))));
      text.put(name, all);
    });
    return text;
  }

  private static String hex(ByteBuffer bytes) {
    byte[] copy = new byte[bytes.remaining()];
    bytes.duplicate().get(copy);
    return HexFormat.of().formatHex(copy);
  }

  private static String hex(String text) {
    return hex(ByteBuffer.wrap(text.getBytes(StandardCharsets.UTF_8)));
  }
}
