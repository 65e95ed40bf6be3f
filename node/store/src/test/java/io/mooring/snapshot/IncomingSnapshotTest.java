package io.mooring.snapshot;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.api.storage.EngineConfig;
import io.mooring.api.storage.Snapshot;
import io.mooring.api.storage.Table;
import io.mooring.api.storage.WriteBatch;
import io.mooring.api.storage.transfer.HeapLimit;
import io.mooring.api.storage.transfer.TransferWriter;
import io.mooring.api.testing.Covers;
import io.mooring.apply.ApplyFixture;
import io.mooring.base.Check;
import io.mooring.eventloop.Loop;
import io.mooring.machine.Commands;
import io.mooring.machine.cluster.MemberTable;
import io.mooring.peer.SnapshotSink.Header;
import io.mooring.peer.SnapshotSink.Incoming;
import io.mooring.raft.core.Configuration;
import io.mooring.raft.core.EntryId;
import io.mooring.raft.core.Message;
import io.mooring.raft.core.SnapshotMetadata;
import io.mooring.storage.memory.MemoryEngineProvider;
import io.mooring.verify.StoreCorruption;
import io.vertx.core.Future;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Streams that break, come back and compete, on a simulated clock. */
class IncomingSnapshotTest implements EngineDirectories {

  private static final long ID = 7;
  private static final long LEAST_BYTES = 1_000_000;
  private static final long MARGIN_BYTES = 5_000_000;

  @TempDir private Path directory;
  private final List<byte[]> chunks = new ArrayList<>();
  private final List<Path> removed = new ArrayList<>();
  private ApplyFixture sender;
  private Loop caller;
  private Message.InstallSnapshot message;
  private IncomingSnapshot incoming;
  private long freeBytes = Long.MAX_VALUE;
  private long liveBytes;

  @BeforeEach
  void writeChunks() throws IOException {
    sender = new ApplyFixture(prepareNext());
    sender.add(Commands.found(1));
    sender.add(Commands.put("key", "value"));
    sender.run();
    readChunks();
    message =
        new Message.InstallSnapshot(
            1, 2, 1, new SnapshotMetadata(new EntryId(2, 1), Configuration.of(1)));
    caller = sender.scheduler.loop("peer");
    SnapshotService.EngineOpener opener =
        (in, listener, bytes) ->
            new MemoryEngineProvider().open(EngineConfig.of(in, listener, sender.pins));
    Loop transfer = sender.scheduler.loop("transfer");
    incoming =
        new IncomingSnapshot(
            transfer,
            bytes -> StandbyEngine.open(this, opener, cause -> {}, bytes),
            new SnapshotSpace(
                transfer, this::freeBytes, () -> liveBytes, () -> MARGIN_BYTES, () -> 0),
            (loop, snapshot) -> Future.succeededFuture(false),
            new InstallMeter());
  }

  private void readChunks() {
    chunks.clear();
    try (Snapshot snapshot = sender.engine.snapshot()) {
      TransferWriter writer = new TransferWriter(snapshot, 1);
      for (byte[] chunk = writer.nextChunk(); chunk != null; chunk = writer.nextChunk()) {
        chunks.add(chunk);
      }
    }
  }

  @AfterEach
  void close() {
    incoming.stop();
    sender.engine.close();
  }

  private @Nullable Incoming begin(long id, int firstChunk) {
    return incoming.begin(caller, new Header(message, LEAST_BYTES, id, firstChunk));
  }

  /** Sends a range of the chunks on a new stream. */
  private Incoming send(long id, int from, int to) {
    Incoming stream = Check.present(begin(id, from), "the stream was refused");
    for (int i = from; i < to; i++) {
      Future<Boolean> last = stream.loadChunk(chunks.get(i));
      sender.scheduler.runReady();
      assertThat(last.result()).as("%s", last.cause()).isEqualTo(i == chunks.size() - 1);
    }
    return stream;
  }

  @Test
  void aResumedStreamSkipsTheChunksThatAreLoaded() {
    send(ID, 0, 3).suspend();
    send(ID, 1, chunks.size()).suspend();
    Incoming third = send(ID, 2, chunks.size());
    sender.scheduler.advance(2 * IncomingSnapshot.RESUME_TIMEOUT_NS);
    assertThat(removed).isEmpty();
    assertThat(third.install().result()).isFalse();
    sender.scheduler.runReady();
    assertThat(removed).hasSize(1);
  }

  @Test
  @Covers("S24")
  void aSnapshotOfADamagedStoreIsRefusedWithoutAProofAgainstTheReceiver() {
    WriteBatch loss = sender.engine.begin();
    loss.tableDelete(Table.MEMBER, MemberTable.key(1));
    loss.commit(2, 1, 2, -1);
    readChunks();
    int last = chunks.size() - 1;
    Future<Boolean> loaded = send(ID, 0, last).loadChunk(chunks.get(last));
    sender.scheduler.runReady();
    assertThat(loaded.cause()).hasMessageContaining("do not match the stored checksum");
    assertThat(StoreCorruption.findInCauses(loaded.cause())).isNull();
    assertThat(removed).hasSize(1);
  }

  @ParameterizedTest
  @ValueSource(longs = {-(5 << 20), -(10 << 20) + 1, 5 << 20})
  void theErrorForASnapshotNearTheHeapLimitStatesALargerSize(long excessBytes) {
    long limitBytes = HeapLimit.PROCESS.maxBytes();
    Incoming stream = incoming.begin(caller, new Header(message, limitBytes + excessBytes, ID, 0));
    Future<Boolean> loaded = stream.loadChunk(chunks.get(0));
    sender.scheduler.runReady();
    Matcher sizes =
        Pattern.compile("needs at least (\\d+) MiB .* room for only (\\d+) MiB")
            .matcher(loaded.cause().getMessage());
    assertThat(sizes.find()).as("%s", loaded.cause()).isTrue();
    assertThat(Long.parseLong(sizes.group(1))).isGreaterThan(Long.parseLong(sizes.group(2)));
  }

  @Test
  void aReplacedStreamHasNoEffect() {
    Incoming first = send(ID, 0, 3);
    send(ID, 3, 4);
    assertThat(first.loadChunk(chunks.get(3)).failed()).isTrue();
    first.abandon();
    send(ID, 4, chunks.size());
  }

  @Test
  void aStreamThatLeavesAGapIsRefused() {
    send(ID, 0, 2).suspend();
    Future<Boolean> loaded = send(ID, 3, 3).loadChunk(chunks.get(3));
    sender.scheduler.runReady();
    assertThat(loaded.failed()).isTrue();
    assertThat(removed).hasSize(1);
  }

  @Test
  void anotherSnapshotReplacesOnlyASuspendedOne() {
    Incoming first = send(ID, 0, 3);
    assertThat(begin(ID + 1, 0)).isNull();
    first.suspend();
    assertThat(begin(ID + 1, 3)).isNull();
    send(ID + 1, 0, chunks.size());
    assertThat(removed).hasSize(1);
  }

  @Test
  void aSnapshotThatIsNotResumedIsDeleted() {
    send(ID, 0, 3).suspend();
    sender.scheduler.advance(IncomingSnapshot.RESUME_TIMEOUT_NS + 1);
    assertThat(removed).hasSize(1);
    assertThat(begin(ID, 3)).isNull();
  }

  /** Sends one chunk, which the member must refuse for lack of space. */
  private void assertRefused(Incoming stream, int chunk) {
    Future<Boolean> loaded = stream.loadChunk(chunks.get(chunk));
    sender.scheduler.runReady();
    assertThat(loaded.cause())
        .hasMessageStartingWith("not enough disk space for the Raft snapshot");
    stream.abandon();
  }

  @Test
  void aSnapshotThatWouldLeaveTheDiskFullIsRefusedAtOnce() {
    freeBytes = MARGIN_BYTES + LEAST_BYTES - 1;
    assertRefused(send(ID, 0, 0), 0);
    assertThat(removed).as("no engine was opened").isEmpty();
    assertThat(incoming.isPending(1)).isTrue();
    assertThat(incoming.isPending(2)).as("it has caught up from the log").isFalse();
  }

  @Test
  void theSpaceOfTheOldStateCountsButNotForTheLoadItself() {
    liveBytes = 100 * MARGIN_BYTES;
    freeBytes = MARGIN_BYTES / 5 + LEAST_BYTES - 1;
    assertRefused(send(ID, 0, 0), 0);
    freeBytes++;
    send(ID + 1, 0, chunks.size());
  }

  @Test
  void aLoadThatRunsOutOfSpaceIsGivenUpAndRepeatedOnlyWithMore() {
    failLoadWith(MARGIN_BYTES + 2 * LEAST_BYTES);
    assertRefused(send(ID + 1, 0, 0), 0);
    assertThat(removed).as("no further engine was opened").hasSize(1);
    freeBytes += LEAST_BYTES / 4;
    send(ID + 2, 0, chunks.size());
  }

  @Test
  void aLoadIsRepeatedWithTheSameSpaceAfterAWhile() {
    failLoadWith(MARGIN_BYTES + 2 * LEAST_BYTES);
    sender.scheduler.advance(SnapshotSpace.RETRY_NS);
    send(ID + 1, 0, chunks.size());
  }

  private void failLoadWith(long bytes) {
    freeBytes = bytes;
    Incoming stream = send(ID, 0, 2);
    freeBytes = MARGIN_BYTES - 1;
    assertRefused(stream, 2);
    assertThat(removed).hasSize(1);
    freeBytes = bytes;
  }

  @Override
  public long freeBytes() {
    return freeBytes;
  }

  @Override
  public Path live() {
    return directory;
  }

  @Override
  public Path prepareNext() throws IOException {
    return Files.createTempDirectory(directory, "engine");
  }

  @Override
  public void markComplete(EntryId last) {
    throw new AssertionError("Raft has accepted no snapshot");
  }

  @Override
  public void switchToNext() {
    throw new AssertionError("Raft has accepted no snapshot");
  }

  @Override
  public void remove(Path engine) {
    removed.add(engine);
  }
}
