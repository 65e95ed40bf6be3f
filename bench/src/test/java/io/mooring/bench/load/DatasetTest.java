package io.mooring.bench.load;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.mooring.api.etcdserverpb.TxnRequest;
import io.mooring.api.mvccpb.KeyValue;
import io.mooring.bench.load.GeneratedData.Values;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.vertx.core.json.JsonObject;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.SplittableRandom;
import java.util.function.LongToIntFunction;
import java.util.zip.DeflaterOutputStream;
import org.junit.jupiter.api.Test;

/** The keys and values of a benchmark, and the choice among them. */
class DatasetTest {

  private final SplittableRandom random = new SplittableRandom(1);

  private static BackupData backup(String... keysAndValues) throws IOException {
    List<KeyValue> entries = new ArrayList<>();
    for (int i = 0; i < keysAndValues.length; i += 2) {
      entries.add(
          KeyValue.newBuilder()
              .setKey(ByteString.copyFromUtf8(keysAndValues[i]))
              .setValue(ByteString.copyFromUtf8(keysAndValues[i + 1]))
              .build());
    }
    return new BackupData(entries::forEach, Path.of(System.getProperty("java.io.tmpdir")));
  }

  /** Compresses as an engine does: in blocks of about 4 KiB, each by itself. */
  private double compressedShare(Values values) throws IOException {
    Dataset data = new GeneratedData(1_000, 850, values);
    ByteArrayOutputStream compressed = new ByteArrayOutputStream();
    for (int key = 0; key < data.count(); key += 5) {
      ByteBuf block = Unpooled.buffer();
      for (int i = key; i < key + 5; i++) {
        data.writeValue(block, i, random.nextLong());
      }
      try (DeflaterOutputStream out = new DeflaterOutputStream(compressed)) {
        out.write(ByteBufUtil.getBytes(block));
      }
    }
    return compressed.size() / (850.0 * data.count());
  }

  @Test
  void recordsCompressToAboutAQuarterAndRandomValuesNotAtAll() throws IOException {
    assertThat(compressedShare(Values.RECORDS)).isBetween(0.19, 0.27);
    assertThat(compressedShare(Values.RANDOM)).isGreaterThan(0.98);
  }

  @Test
  void aRecordIsTheNumberOfItsKeyAndAnInstance() {
    Dataset data = new GeneratedData(100, Values.RECORDS.defaultBytes(), Values.RECORDS);
    for (int i = 0; i < data.count(); i++) {
      ByteBuf out = Unpooled.buffer();
      data.writeValue(out, i, random.nextLong());
      String value = out.toString(US_ASCII);
      assertThat(value).hasSize(850).startsWith(String.format(Locale.ROOT, "%010d", i));
      assertThat(new JsonObject(value.substring(10)).fieldNames()).contains("id", "endpoints");
    }
  }

  @Test
  void aReplyIsComparedWithTheBackup() throws IOException {
    Dataset data = backup("a", "one", "b", "");
    byte[] reply = "bench/b/aone".getBytes(US_ASCII);
    assertThat(data.isCorrect(0, reply, 0, 9, 9, 3)).isTrue();
    assertThat(data.isCorrect(0, reply, 0, 9, 8, 3)).as("another value").isFalse();
    assertThat(data.isCorrect(1, reply, 0, 9, 0, 0)).as("another key").isFalse();
    assertThat(data.isCorrect(2, reply, 0, 10, 9, 3)).as("a key too many").isFalse();
  }

  @Test
  void messagesOfServersDoNotQuoteTheBackup() throws IOException {
    Dataset data = backup("secret", "value");
    assertThat(data.redact("no leader")).isEqualTo("no leader");
    assertThat(data.redact("refused bench/b/secret"))
        .startsWith("refused")
        .doesNotContain("secret");
    assertThat(data.redact("has ended:\nc2VjcmV0")).startsWith("has ended").doesNotContain("c2Vj");
  }

  @Test
  void aLargeValueGetsATransactionOfItsOwn() throws IOException {
    Dataset data = backup("a", "1", "b", "2", "c", "x".repeat(1 << 20), "d", "4");
    KeySpace space = new KeySpace(data, 1, Distribution.UNIFORM, true);
    List<Integer> puts = new ArrayList<>();
    for (int position = 0; position < data.count(); ) {
      ByteBuf out = Unpooled.buffer();
      position = Writes.putMany(out, space, LoadOrder.SORTED, position);
      puts.add(TxnRequest.parseFrom(out.nioBuffer()).getSuccessCount());
    }
    assertThat(puts).containsExactly(2, 1, 1);
  }

  /** Returns how often each of 1,000 keys is chosen in 200,000 times, in ascending order. */
  private int[] frequencies(Distribution distribution) {
    LongToIntFunction chooser = distribution.chooser(1_000);
    int[] counts = new int[1_000];
    for (int i = 0; i < 200_000; i++) {
      counts[chooser.applyAsInt(random.nextLong())]++;
    }
    Arrays.sort(counts);
    return counts;
  }

  @Test
  void zipfianKeysAreChosenInInverseProportionToTheirRank() {
    int[] counts = frequencies(Distribution.ZIPFIAN);
    assertThat(counts[0]).as("every key occurs").isPositive();
    assertThat(counts[999] / 200_000.0).isBetween(0.12, 0.15);
    assertThat((double) counts[998] / counts[980]).as("rank 2 by rank 20").isBetween(9.0, 11.0);
    assertThat(frequencies(Distribution.UNIFORM)[999]).isLessThan(300);
  }
}
