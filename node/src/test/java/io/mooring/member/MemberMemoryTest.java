package io.mooring.member;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import io.mooring.api.storage.EngineConfig;
import io.mooring.api.storage.EngineProvider;
import io.mooring.api.storage.MvccEngine;
import io.mooring.api.storage.PinRegistry;
import io.mooring.api.storage.RevisionGaps;
import io.mooring.api.testing.Covers;
import io.mooring.base.MemoryUse;
import io.mooring.machine.View;
import io.mooring.machine.auth.AuthTable;
import io.mooring.machine.cluster.AlarmTable;
import io.mooring.machine.cluster.MemberTable;
import io.mooring.machine.lease.Lease;
import io.mooring.machine.lease.LeaseTable;
import io.mooring.member.datadir.ConfiguredEngine;
import io.mooring.raft.core.RaftLimits;
import io.mooring.storage.lmdb.LmdbEngineProvider;
import io.mooring.storage.memory.MemoryEngineProvider;
import io.mooring.storage.rocksdb.RocksEngineProvider;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

@Covers("J4")
class MemberMemoryTest {

  /** From the smallest heap to 64 GiB, in steps of a quarter. */
  static LongStream heaps() {
    long largest = 64L << 30;
    return LongStream.concat(
        LongStream.iterate(
            EmbeddedMember.MIN_MEMORY_BYTES, heap -> heap < largest, heap -> heap + heap / 4),
        LongStream.of(largest));
  }

  @ParameterizedTest
  @MethodSource("heaps")
  void theAccountsLeaveASixteenthOfTheHeapWithEveryEngineAndSetting(long heap) {
    for (EngineProvider engine :
        List.of(new MemoryEngineProvider(), new LmdbEngineProvider(), new RocksEngineProvider())) {
      for (long catalogueBytes : new long[] {MemoryUse.CATALOGUE.limitBytes(heap), heap}) {
        for (String cache : List.of("1MiB", "1TiB")) {
          assertThat(fit(heap, catalogueBytes, engine, cache).ledger().totalBytes())
              .isEqualTo(heap - heap / 16);
        }
      }
    }
  }

  private static MemberMemory fit(
      long heap, long catalogueBytes, EngineProvider engine, String cache) {
    return new MemberMemory(
        heap,
        catalogueBytes,
        1 << 20,
        new ConfiguredEngine(engine, Map.of("cache-bytes", cache), true));
  }

  @Test
  void clientsCannotBorrowTheHeapThatLeasesUse(@TempDir Path directory) {
    LmdbEngineProvider provider = new LmdbEngineProvider();
    EngineConfig config = EngineConfig.of(directory, cause -> {}, new PinRegistry());
    try (MvccEngine engine = provider.open(config)) {
      LeaseTable.Editor leases = LeaseTable.EMPTY.edit();
      for (long id = 1; id <= 65_536; id++) { // the limit with this heap
        leases.put(new Lease(id, 60, 0, id));
      }
      AtomicReference<View> view = new AtomicReference<>(View.of(engine));
      MemberMemory memory = fit(64 << 20, 8 << 20, provider, "1MiB");
      memory.lendIdleStore(view::get, () -> 0, () -> 0);
      long beforeBytes = memory.ledger().usedBytes(MemoryUse.REVISION);

      view.set(
          new View(
              0,
              0,
              1,
              -1,
              RevisionGaps.NONE,
              engine,
              leases.freeze(),
              AlarmTable.EMPTY,
              MemberTable.EMPTY,
              AuthTable.DISABLED,
              List.of()));

      assertThat(memory.ledger().usedBytes(MemoryUse.REVISION) - beforeBytes)
          .isCloseTo(14L << 20, within(1024L));
    }
  }

  @Test
  void theEngineGetsTheCacheThatTheLedgerHasSetAside() {
    MemberMemory fitting = fit(256 << 20, 32 << 20, new LmdbEngineProvider(), "32MiB");
    MemberMemory lowered = fit(256 << 20, 32 << 20, new LmdbEngineProvider(), "128MiB");

    assertThat(fitting.engine().options()).containsEntry("cache-bytes", "33554432");
    assertThat(Long.parseLong(lowered.engine().options().get("cache-bytes")))
        .isLessThan(128 << 20)
        .isEqualTo(2 * lowered.ledger().usedBytes(MemoryUse.STORE_CACHE));
  }

  @ParameterizedTest
  @MethodSource("heaps")
  void logAndEngineStayWithinWhatIsSetAsideForThem(long heap) {
    RaftLimits log = RaftLimits.DEFAULT.forHeap(heap);
    assertThat(log.maxUncommittedBytes() + log.maxBacklogBytes())
        .isLessThanOrEqualTo(MemoryUse.LOG.limitBytes(heap));
    EngineConfig engine =
        EngineConfig.of(Path.of("unused"), cause -> {}, new PinRegistry(), 0, heap);
    assertThat(engine.maxBacklogBytes()).isLessThanOrEqualTo(MemoryUse.STORE.limitBytes(heap));
  }
}
