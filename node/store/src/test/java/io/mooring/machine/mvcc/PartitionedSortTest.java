package io.mooring.machine.mvcc;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.mooring.api.etcdserverpb.RangeRequest;
import io.mooring.api.etcdserverpb.RangeRequest.SortOrder;
import io.mooring.api.etcdserverpb.RangeRequest.SortTarget;
import io.mooring.api.mvccpb.KeyValue;
import io.mooring.api.storage.EngineConfig;
import io.mooring.api.storage.EngineException;
import io.mooring.api.storage.MvccEngine;
import io.mooring.api.storage.PinRegistry;
import io.mooring.api.storage.Revision;
import io.mooring.api.storage.Snapshot;
import io.mooring.api.storage.WriteBatch;
import io.mooring.api.testing.Seed;
import io.mooring.storage.memory.MemoryEngineProvider;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** All parts together are the sorted range, however little memory each part may use. */
class PartitionedSortTest {

  private static final int KEYS = 700;
  private static final long PART_BYTES = 4_000;

  @TempDir Path directory;

  @Test
  @Tag("gate")
  void allPartsTogetherEqualTheWholeRange() {
    long seed = Seed.of("seed");
    Random random = new Random(seed);
    EngineConfig config =
        EngineConfig.of(directory, PartitionedSortTest::failed, new PinRegistry());
    try (MvccEngine engine = new MemoryEngineProvider().open(config)) {
      fill(engine, random);
      try (Snapshot snapshot = engine.snapshot()) {
        for (int i = 0; i < 300; i++) {
          RangeRequest request = request(random);
          RangeQuery query = RangeQuery.of(request);
          if (query.needsSort()) {
            List<KeyValue> whole = new ArrayList<>();
            RangeResult expected =
                query.run(snapshot, 2, encoded -> whole.add(KeyValueCodec.parse(encoded)));
            List<KeyValue> parts = new ArrayList<>();
            RangeResult result = inParts(query, snapshot, parts);
            String about = "seed " + seed + ", " + request;
            assertThat(parts).as(about).isEqualTo(whole);
            assertThat(result).as(about).isEqualTo(expected);
          }
        }
      }
    }
  }

  private static RangeResult inParts(RangeQuery query, Snapshot snapshot, List<KeyValue> into) {
    PartitionedSort parts = new PartitionedSort(query, 2, PART_BYTES);
    RangeResult result = null;
    while (result == null) {
      result = parts.next(snapshot, 500, encoded -> into.add(KeyValueCodec.parse(encoded)));
      assertThat(parts.heldBytes()).isLessThanOrEqualTo(PART_BYTES);
    }
    return result;
  }

  private static RangeRequest request(Random random) {
    ByteString open = ByteString.copyFrom(new byte[1]);
    return RangeRequest.newBuilder()
        .setKey(open)
        .setRangeEnd(open)
        .setSortTargetValue(random.nextInt(SortTarget.values().length - 1))
        .setSortOrderValue(random.nextInt(SortOrder.values().length - 1))
        .setLimit(random.nextBoolean() ? 0 : random.nextInt(KEYS + 50))
        .setKeysOnly(random.nextInt(4) == 0)
        .setMinModRevision(random.nextInt(4) == 0 ? 2 : 0)
        .build();
  }

  private static void fill(MvccEngine engine, Random random) {
    WriteBatch batch = engine.begin();
    for (int i = 0; i < KEYS; i++) {
      KeyValue kv =
          KeyValue.newBuilder()
              .setKey(ByteString.copyFromUtf8(String.format(Locale.ROOT, "k%03d", i)))
              .setValue(ByteString.copyFromUtf8("v".repeat(random.nextInt(60))))
              .setCreateRevision(2)
              .setModRevision(2)
              .setVersion(1 + random.nextInt(9))
              .build();
      batch.put(
          new Revision(2, i), kv.getKey().toByteArray(), 2, kv.getVersion(), 0, kv.toByteArray());
    }
    batch.commit(1, 1, 2, -1);
  }

  private static void failed(EngineException cause) {
    throw new AssertionError(cause);
  }
}
