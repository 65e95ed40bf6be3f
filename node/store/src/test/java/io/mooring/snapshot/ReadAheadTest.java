package io.mooring.snapshot;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.api.storage.EngineException;
import io.mooring.api.storage.PinRegistry.Pin;
import io.mooring.api.storage.Snapshot;
import io.mooring.api.storage.transfer.ChunkEncoder;
import io.mooring.api.storage.transfer.RecordBuffer;
import io.mooring.api.storage.transfer.TransferWriter;
import io.mooring.apply.ApplyFixture;
import io.mooring.base.Check;
import io.mooring.base.MemoryAccount;
import io.mooring.eventloop.Loop;
import io.mooring.machine.Commands;
import io.vertx.core.Future;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CancellationException;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A state of about twenty ranges. Each test decides when a reader thread runs which task. */
class ReadAheadTest {

  private static final int VALUE_BYTES = 10_000;

  /** Three chunks for each range, which has about five. */
  private static final long MAX_BYTES =
      3L * SnapshotService.PARALLEL_RANGES * ReadAhead.CHUNK_BYTES;

  @TempDir private Path directory;
  private final List<Runnable> tasks = new ArrayList<>();
  private ApplyFixture member;
  private final MemoryAccount memory = new MemoryAccount(MAX_BYTES);
  private ReadAhead ranges;

  @BeforeEach
  void fill() {
    member = new ApplyFixture(directory);
    member.driver.start();
    member.add(Commands.found(1));
    for (int i = 0; i < 20 * ReadAhead.RANGE_BYTES / VALUE_BYTES; i++) {
      member.add(Commands.put("key" + i, new byte[VALUE_BYTES], 0));
    }
    member.run();
    Pin pin = Check.present(member.pins.tryPin(member.engine, 1, "transfer", 0), "no pin");
    Loop work = member.scheduler.loop("transfer");
    ranges = new ReadAhead(work, tasks::add, member.engine.snapshot(), pin, memory);
  }

  @AfterEach
  void close() {
    ranges.stop(new CancellationException());
    assertThat(memory.usedBytes()).isZero();
    member.engine.close();
  }

  private void run(int task) {
    tasks.remove(task).run();
    member.scheduler.runReady();
  }

  @Test
  void rangesThatAreReadInAnyOrderMakeTheSameStream() {
    Random random = new Random(5);
    ChunkEncoder encoder = new ChunkEncoder();
    int mostTasks = 0;
    RecordBuffer records;
    do {
      Future<@Nullable RecordBuffer> next = ranges.next();
      member.scheduler.runReady();
      while (!next.isComplete()) {
        mostTasks = Math.max(mostTasks, tasks.size());
        run(random.nextInt(tasks.size()));
      }
      records = next.result();
      assertThat(records == null ? encoder.end() : encoder.chunk(records)).isNotEmpty();
    } while (records != null);
    assertThat(encoder.contentDigest()).isEqualTo(digestOfOneThread());
    assertThat(mostTasks).isEqualTo(SnapshotService.PARALLEL_RANGES);
    assertThat(member.engine.stats().openSnapshots()).isZero();
  }

  @Test
  void whatWasSentCanBeDroppedBeforeTheEnd() {
    byte[] digest = digestOfOneThread();
    ChunkEncoder encoder = new ChunkEncoder();
    RecordBuffer records;
    int chunks = 0;
    do {
      Future<@Nullable RecordBuffer> next = ranges.next();
      member.scheduler.runReady();
      while (!next.isComplete()) {
        run(0);
      }
      assertThat(next.cause()).isNull();
      records = next.result();
      assertThat(records == null ? encoder.end() : encoder.chunk(records)).isNotEmpty();

      long compactRevision = Math.max(1, 10 * (++chunks - 10)); // a chunk has up to 26 revisions
      member.add(Commands.compact(compactRevision));
      member.run();
      member.pins.breakBelow(compactRevision);
      while (member.engine.maintain()) {}
    } while (records != null);

    assertThat(member.engine.reclaimedRevision()).isGreaterThan(500);
    assertThat(encoder.contentDigest()).isEqualTo(digest);
  }

  private byte[] digestOfOneThread() {
    try (Snapshot snapshot = member.engine.snapshot()) {
      TransferWriter writer = new TransferWriter(snapshot, Integer.MAX_VALUE);
      while (writer.nextChunk() != null) {}
      return writer.contentDigest();
    }
  }

  @Test
  void readingStopsWhileNothingIsTaken() {
    assertThat(ranges.next().failed()).isFalse();
    run(0);
    assertThat(ranges.next().failed()).isFalse();
    int chunks = 0;
    for (; !tasks.isEmpty(); chunks++) {
      run(0);
    }
    assertThat(chunks)
        .as("with the one that was taken")
        .isEqualTo(1 + 3 * SnapshotService.PARALLEL_RANGES);
    assertThat(member.engine.stats().openSnapshots()).isZero();
  }

  @Test
  void snapshotAndPinAreNotClosedUnderAReader() {
    Future<@Nullable RecordBuffer> next = ranges.next();
    ranges.stop(new CancellationException());
    member.scheduler.runReady();
    assertThat(next.failed()).isTrue();
    assertThat(member.engine.stats().openSnapshots()).isEqualTo(1);
    for (int i = 0; i < SnapshotService.PARALLEL_RANGES; i++) {
      assertThat(member.pins.count()).isEqualTo(1);
      run(0);
    }
    assertThat(tasks).isEmpty();
    assertThat(member.pins.count()).isZero();
    assertThat(member.engine.stats().openSnapshots()).isZero();
  }

  @Test
  void nothingIsDeliveredOnceThePinHasExpired() {
    Future<@Nullable RecordBuffer> next = ranges.next();
    member.pins.expire(2 * OutgoingSnapshot.PIN_TIMEOUT_NS);
    run(0);
    assertThat(next.cause()).hasMessageContaining("pin");
  }

  @Test
  void aFaultInALaterRangeFailsTheTransfer() {
    Future<@Nullable RecordBuffer> next = ranges.next();
    member.engine.close();
    run(3);
    assertThat(next.cause()).isInstanceOf(EngineException.class);
    assertThat(ranges.next().cause()).isSameAs(next.cause());
  }
}
