package io.mooring.net.grpc;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.api.testing.Covers;
import io.mooring.base.Limits;
import io.mooring.base.MemoryAccount;
import io.mooring.eventloop.SlowReaders;
import io.mooring.simulated.SimScheduler;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/** A reply that its client does not take loses its call. The clock is simulated. */
class SlowReadersTest {

  private static final long LIMIT_NS = TimeUnit.SECONDS.toNanos(Limits.UNREAD_REPLY_SECONDS);

  private final SimScheduler sim = new SimScheduler(1);
  private final SlowReaders replies = new SlowReaders(sim.loop("client"));
  private final MemoryAccount memory = new MemoryAccount(100);
  private final List<String> reset = new ArrayList<>();

  @Test
  @Covers("O22")
  void onlyRepliesWithoutProgressAreReset() {
    replies.monitor(memory, LIMIT_NS, () -> reset.add("stuck"));
    SlowReaders.Reader slow = replies.monitor(memory, LIMIT_NS, () -> reset.add("slow"));
    replies.monitor(memory, LIMIT_NS, () -> reset.add("written")).stopMonitoring();
    sim.advance(LIMIT_NS / 2);
    assertThat(reset).isEmpty();
    for (int i = 0; i < 4; i++) {
      slow.recordProgress();
      sim.advance(LIMIT_NS / 2);
    }
    assertThat(reset).containsExactly("stuck");
    sim.advance(LIMIT_NS);
    assertThat(reset).containsExactly("stuck", "slow");
    assertThat(sim.pendingTimers()).isZero();
  }

  @Test
  @Covers("O22")
  void aSlowReaderIsClosedEarlyOnlyIfItsMemoryIsShort() {
    replies.monitor(memory, SlowReaders.NO_TIMEOUT, () -> reset.add("resting"));
    replies.monitor(new MemoryAccount(100), SlowReaders.NO_TIMEOUT, () -> reset.add("elsewhere"));
    SlowReaders.Reader reading =
        replies.monitor(memory, SlowReaders.NO_TIMEOUT, () -> reset.add("reading"));
    reading.setBeforeCheck(reading::recordProgress);
    sim.advance(10 * LIMIT_NS);
    assertThat(reset).isEmpty();

    replies.monitor(memory, SlowReaders.NO_TIMEOUT, () -> reset.add("new"));
    assertThat(memory.tryAcquire(101)).isFalse();
    sim.advance(TimeUnit.SECONDS.toNanos(Limits.SLOW_READER_SECONDS - 1));
    assertThat(reset).containsExactly("resting");
    sim.advance(LIMIT_NS);
    assertThat(reset).containsExactly("resting", "new");
  }
}
