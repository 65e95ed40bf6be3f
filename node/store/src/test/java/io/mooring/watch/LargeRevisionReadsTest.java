package io.mooring.watch;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.api.storage.MvccEngine;
import io.mooring.base.MemoryLedger;
import io.mooring.base.Resources;
import io.mooring.read.ReaderPool;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Each test begins when the first attempt of a read has just failed. */
class LargeRevisionReadsTest {

  private final List<String> events = new ArrayList<>();
  private HubWorld world;
  private LargeRevisionReads reads;
  private boolean wanted = true;

  @BeforeEach
  void failARead(@TempDir Path directory) {
    MemoryLedger ledger = new MemoryLedger(Resources.PROCESS.heapBytes());
    WatchLimits limits = WatchLimits.of(Resources.PROCESS, ledger, 1 << 20, 600_000_000_000L);
    world = new HubWorld(1, directory, limits);
    reads = new LargeRevisionReads(world.hub, new RecordingPool());
    world.client.execute(() -> reads.submit(new FailingOnce()));
    world.sim.runReady();
  }

  @AfterEach
  void close() {
    world.engine.close();
  }

  @Test
  void theFailureIsReportedAndTheReadRepeatedAfterAPause() {
    assertThat(events).containsExactly("failed: planted");
    assertThat(reads.isIdle()).isFalse();

    world.sim.advance(2 * CatchUp.RETRY_NS);

    assertThat(events).containsExactly("failed: planted", "done at attempt 2");
    assertThat(reads.isIdle()).isTrue();
  }

  @Test
  void theReadIsDroppedIfItsWatchersLeaveMeanwhile() {
    wanted = false;

    world.sim.advance(2 * CatchUp.RETRY_NS);

    assertThat(events).containsExactly("failed: planted", "dropped");
    assertThat(reads.isIdle()).isTrue();
  }

  private final class RecordingPool implements ReaderPool {

    @Override
    public boolean offer(Runnable task) {
      world.reader.execute(task);
      return true;
    }

    @Override
    public void reportFailure(MvccEngine engine, Throwable cause) {
      events.add("failed: " + cause.getMessage());
    }
  }

  private final class FailingOnce implements LargeRevisionReads.Read<Integer> {

    private int attempts;

    @Override
    public boolean isNeeded() {
      return wanted;
    }

    @Override
    public Integer read(MvccEngine engine) {
      if (++attempts == 1) {
        throw new StackOverflowError("planted");
      }
      return attempts;
    }

    @Override
    public void onResult(Integer attempt) {
      events.add("done at attempt " + attempt);
    }

    @Override
    public void onDropped() {
      events.add("dropped");
    }
  }
}
