package io.mooring.snapshot;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.api.storage.transfer.TransferReader;
import io.mooring.apply.ApplyFixture;
import io.mooring.base.Check;
import io.mooring.base.Limits;
import io.mooring.base.MemoryAccount;
import io.mooring.base.MemoryUse;
import io.mooring.base.Resources;
import io.mooring.machine.Commands;
import io.mooring.peer.SnapshotSource.Outgoing;
import io.mooring.simulated.SimScheduler.SimLoop;
import io.vertx.core.Future;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Receivers that are slow or stuck, on a simulated clock. */
class OutgoingSnapshotTest {

  private static final long MINUTE_NS = TimeUnit.MINUTES.toNanos(1);

  @TempDir private Path directory;
  private ApplyFixture member;
  private SimLoop work;
  private SimLoop readers;
  private SimLoop caller;

  @BeforeEach
  void fill() {
    member = new ApplyFixture(directory);
    work = member.scheduler.loop("transfer");
    readers = member.scheduler.loop("range-reader");
    caller = member.scheduler.loop("peer");
    member.driver.start();
    member.add(Commands.found(1));
    for (int i = 0; i < 30; i++) {
      member.add(Commands.put("key" + i, new byte[ReadAhead.CHUNK_BYTES], 0));
    }
    member.run();
  }

  @AfterEach
  void close() {
    member.engine.close();
    assertThat(member.fatals).isEmpty();
  }

  private Outgoing open() {
    return result(source(Limits.SNAPSHOT_SEND_RATE_BYTES).open(caller));
  }

  private OutgoingSnapshot source(long bytesPerSecond) {
    MemoryAccount readAhead =
        new MemoryAccount(MemoryUse.SNAPSHOT_READ_AHEAD.limitBytes(Resources.PROCESS.heapBytes()));
    return new OutgoingSnapshot(
        work, readers::execute, member.driver, bytesPerSecond, readAhead, () -> {});
  }

  private <T> T result(Future<T> future) {
    member.scheduler.runReady();
    assertThat(future.succeeded()).as("%s", future.cause()).isTrue();
    return future.result();
  }

  /** Expires pins every minute, as the background task does. */
  private void pass(long minutes) {
    for (long minute = 0; minute < minutes; minute++) {
      member.scheduler.advance(MINUTE_NS);
      member.pins.expire(member.scheduler.nowNs());
    }
  }

  /** Each chunk that the receiver takes is progress, however slow it is. */
  @Test
  void aTransferMayTakeHoursWhileItMakesProgress() {
    Outgoing snapshot = open();
    int chunks = 0;
    try (TransferReader reader = TransferReader.verifying()) {
      while (!reader.complete()) {
        reader.accept(Check.present(result(snapshot.next()), "the snapshot ended too early"));
        chunks++;
        pass(9);
      }
      assertThat(reader.finish().appliedIndex()).isEqualTo(member.driver.view().appliedIndex());
    }
    assertThat(chunks).isGreaterThan(10);
    assertThat(member.pins.brokenCount()).isZero();
    snapshot.close();
    member.scheduler.runReady();
    assertThat(member.pins.count()).isZero();
  }

  @Test
  void allTransfersShareOneRate() {
    OutgoingSnapshot source = source(10L * ReadAhead.CHUNK_BYTES);
    AtomicInteger first = new AtomicInteger();
    AtomicInteger second = new AtomicInteger();
    pass(1); // idle time is not saved up
    Outgoing one = result(source.open(caller));
    Outgoing other = result(source.open(caller));
    readAll(one, first);
    readAll(other, second);
    member.scheduler.advance(TimeUnit.SECONDS.toNanos(2));
    assertThat(first.get()).isBetween(9, 12);
    assertThat(second.get()).isBetween(9, 12);
  }

  private static void readAll(Outgoing snapshot, AtomicInteger wholeChunks) {
    snapshot
        .next()
        .onSuccess(chunk -> {
          if (chunk != null) {
            wholeChunks.addAndGet(chunk.length >= ReadAhead.CHUNK_BYTES ? 1 : 0);
            readAll(snapshot, wholeChunks);
          }
        });
  }

  @Test
  void aStuckReceiverDoesNotHoldResourcesForLong() {
    Outgoing snapshot = open();
    result(snapshot.next());
    assertThat(member.pins.count()).isEqualTo(1);
    pass(11);
    assertThat(member.pins.count()).isZero();
    assertThat(member.engine.stats().openSnapshots()).isZero();
    Future<byte[]> tooLate = snapshot.next();
    member.scheduler.runReady();
    assertThat(tooLate.failed()).isTrue();
  }
}
