package io.mooring.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.base.MemoryAccount;
import io.mooring.base.Resources;
import io.mooring.net.http.DirectConsensus;
import io.mooring.simulated.SimScheduler;
import io.vertx.core.Future;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class StoreScansTest {

  private final ArrayDeque<Runnable> reads = new ArrayDeque<>();
  private final SimScheduler scheduler = new SimScheduler(1);
  private final SimScheduler.SimLoop loop = scheduler.loop("client");
  private boolean readersBusy;

  /** To free a large temporary file takes seconds, in which a loop would serve no client. */
  @Test
  void aReaderThreadClosesTheSnapshot(@TempDir Path directory) throws Exception {
    try (DirectConsensus member = new DirectConsensus(directory)) {
      StoreScans scans =
          new StoreScans(
              Resources.PROCESS,
              new MemoryAccount(128 << 20),
              task -> !readersBusy && reads.add(task),
              member.pins(),
              directory);
      Future<OutgoingDatabase> opened = scans.database(loop, member.view(), "3.7.0", () -> false);
      while (!opened.isComplete()) {
        read();
      }
      assertThat(member.pins().count()).isEqualTo(1);
      readersBusy = true;
      opened.result().close();
      opened.result().onTooSlow(() -> {}); // too late to matter, so it leaves no timer
      assertThat(scheduler.pendingTimers()).isEqualTo(1); // only the attempt to close
      assertThat(member.pins().count()).isEqualTo(1);
      readersBusy = false;
      scheduler.advance(TimeUnit.SECONDS.toNanos(1));
      read();
      assertThat(member.pins().count()).isZero();
    }
  }

  /** A member that is far behind gets the whole state from its leader, in a new engine. */
  @Test
  void theErrorSaysWhyASnapshotEnds(@TempDir Path directory) throws Exception {
    Future<OutgoingDatabase> opened;
    try (DirectConsensus member = new DirectConsensus(directory)) {
      StoreScans scans =
          new StoreScans(
              Resources.PROCESS,
              new MemoryAccount(128 << 20),
              reads::add,
              member.pins(),
              directory);
      opened = scans.database(loop, member.view(), "3.7.0", () -> false);
      while (!opened.isComplete()) {
        read();
      }
    }
    Future<OutgoingDatabase.Message> next;
    do { // the first pages may have been ready before
      next = opened.result().next();
      read();
    } while (next.succeeded());
    assertThat(next.cause()).hasMessageContaining("received the whole state from its leader");
  }

  private void read() {
    reads.remove().run();
    scheduler.runReady();
  }
}
