package io.mooring.member;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.api.storage.EngineConfig;
import io.mooring.api.storage.PinRegistry;
import io.mooring.api.testing.Covers;
import io.mooring.base.MemoryUse;
import io.mooring.raft.core.RaftLimits;
import io.mooring.storage.memory.MemoryEngineProvider;
import java.nio.file.Path;
import java.util.stream.LongStream;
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
  void theAccountsLeaveASixteenthOfTheHeapWithEveryEngine(long heap) {
    long catalogueBytes = MemoryUse.CATALOGUE.limitBytes(heap);
    for (long quotaBytes : new long[] {0, new MemoryEngineProvider().defaultQuotaBytes(heap)}) {
      assertThat(MemberMemory.ledger(heap, catalogueBytes, quotaBytes).totalBytes())
          .isEqualTo(heap - heap / 16);
    }
  }

  @ParameterizedTest
  @MethodSource("heaps")
  void logAndEngineStayWithinWhatIsSetAsideForThem(long heap) {
    RaftLimits log = RaftLimits.DEFAULT.within(heap);
    assertThat(log.maxUncommittedBytes() + log.maxBacklogBytes())
        .isLessThanOrEqualTo(MemoryUse.LOG.limitBytes(heap));
    EngineConfig engine =
        EngineConfig.of(Path.of("unused"), cause -> {}, new PinRegistry(), 0, heap);
    assertThat(engine.maxBacklogBytes()).isLessThanOrEqualTo(MemoryUse.STORE.limitBytes(heap));
  }
}
