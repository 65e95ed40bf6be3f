package io.mooring.backup;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.TextFormat;
import io.mooring.api.etcdserverpb.SnapshotResponse;
import io.mooring.api.internalpb.AuthCommand;
import io.mooring.api.internalpb.Command;
import io.mooring.api.storage.EngineConfig;
import io.mooring.api.storage.EngineListener;
import io.mooring.api.storage.MvccEngine;
import io.mooring.api.storage.PinRegistry;
import io.mooring.backup.bolt.BoltReader;
import io.mooring.base.BackPressure.Reason;
import io.mooring.base.Limits;
import io.mooring.base.MemoryAccount;
import io.mooring.base.Resources;
import io.mooring.base.WireBuffer;
import io.mooring.machine.Commands;
import io.mooring.machine.Machine;
import io.mooring.machine.auth.AuthTable;
import io.mooring.net.http.DirectConsensus;
import io.mooring.simulated.SimScheduler;
import io.mooring.storage.memory.MemoryEngineProvider;
import io.vertx.core.Future;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.zip.CRC32C;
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
      Future<OutgoingBackup> opened = scans.startBackup(loop, member.view(), "3.7.0", () -> false);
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
    Future<OutgoingBackup> opened;
    try (DirectConsensus member = new DirectConsensus(directory)) {
      StoreScans scans =
          new StoreScans(
              Resources.PROCESS,
              new MemoryAccount(128 << 20),
              reads::add,
              member.pins(),
              directory);
      opened = scans.startBackup(loop, member.view(), "3.7.0", () -> false);
      while (!opened.isComplete()) {
        read();
      }
    }
    Future<OutgoingBackup.Batch> next;
    do { // the first pages may have been ready before
      next = opened.result().next();
      read();
    } while (next.succeeded());
    assertThat(next.cause()).hasMessageContaining("installed a Raft snapshot during the backup");
  }

  @Test
  void compactedKeysOfSeveralSlicesAreEachSavedOnce(@TempDir Path directory) throws Exception {
    List<String> keys = List.of("a", "b", "c", "c\0", "d"); // the first slice ends with c
    try (DirectConsensus member = new DirectConsensus(directory.resolve("member"))) {
      keys.forEach(key -> member.applyNow(Commands.put(key, new byte[400_000], 0)));
      member.applyNow(Commands.compact(member.view().revision()));

      Path file = save(member, directory);

      assertThat(BackupKeys.read(file, key -> true))
          .map(kv -> kv.getKey().toStringUtf8())
          .containsExactlyElementsOf(keys);
      assertThat(BackupStatus.read(file).totalKey()).isEqualTo(keys.size());
    }
  }

  /** The verifier reads the latest state, which may be newer than the backup's. */
  @Test
  void laterWritesAndCompactionsDoNotChangeABackup(@TempDir Path directory) throws Exception {
    try (DirectConsensus member = new DirectConsensus(directory.resolve("member"))) {
      int slices = Integer.MAX_VALUE;
      for (int key = 0; key < 6; key++) {
        member.applyNow(Commands.put("old" + key, new byte[400_000], 0));
      }
      for (int slice = 0; slice < slices; slice++) {
        for (boolean compacts : List.of(false, true)) {
          member.applyNow(Commands.put("atCompaction", "value"));
          member.applyNow(Commands.compact(member.view().revision()));
          for (int key = 0; key < 4; key++) {
            member.applyNow(Commands.put("old" + key, new byte[400_000], 0));
          }
          member.applyNow(Commands.delete("atCompaction"));
          byte[] expected = Files.readAllBytes(save(member, directory));

          Future<OutgoingBackup> opened = startBackup(member, directory);
          for (int done = 0; done < slice && !opened.isComplete(); done++) {
            read();
          }
          slices = opened.isComplete() ? slice : slices;
          member.applyNow(Commands.put("later", "value"));
          if (compacts) {
            member.applyNow(Commands.compact(member.view().revision()));
          }

          assertThat(Files.readAllBytes(save(opened, directory)))
              .withFailMessage("differs after slice %s, compacts: %s", slice, compacts)
              .isEqualTo(expected);
          assertThat(member.pins().count()).isZero();
        }
      }
    }
  }

  @Test
  void theDatabaseHashIsTheCrcOfTheEntriesInABackup(@TempDir Path directory) throws Exception {
    try (DirectConsensus member = new DirectConsensus(directory.resolve("member"))) {
      member.applyNow(Commands.grant(7, 60));
      // Key order is not revision order, and the sizes are on both sides of a block and a slice.
      for (int valueBytes : List.of(9_000, 1_100_000, 0, 20_000, 9_001)) {
        member.applyNow(Commands.put("old" + valueBytes, new byte[valueBytes], 7));
      }
      member.applyNow(Commands.put("atCompaction", "value"));
      long compactRevision = member.view().revision();
      for (int valueBytes : List.of(9_000, 9_001, 1_100_000, 1)) {
        member.applyNow(Commands.put("old" + valueBytes, new byte[valueBytes], 0));
      }
      member.applyNow(Commands.delete("old0"));
      assertHashMatchesBackup(member, directory);
      member.applyNow(Commands.compact(compactRevision));
      assertHashMatchesBackup(member, directory);
    }
  }

  private void assertHashMatchesBackup(DirectConsensus member, Path directory) throws IOException {
    CRC32C crc = new CRC32C();
    EtcdDatabase.Sink sink =
        new EtcdDatabase.Sink() {
          @Override
          public void beginBucket(byte[] name) {
            crc.update(name);
          }

          @Override
          public void addEntry(ByteBuffer key, ByteBuffer value) {
            String name = UTF_8.decode(key.duplicate()).toString();
            if (!name.equals("consistent_index") && !name.equals("term")) {
              crc.update(key);
              crc.update(value);
            }
          }
        };
    SmallBuckets small = new SmallBuckets(member.view(), "3.7.0"); // a backup has no version
    small.listBeforeKeys(sink);
    try (BoltReader backup = BoltReader.open(save(member, directory))) {
      for (String bucket : List.of("key", "lease")) {
        sink.beginBucket(bucket.getBytes(UTF_8));
        backup.read(bucket, sink::addEntry);
      }
    }
    small.listAfterLeases(sink);
    StoreScans scans =
        new StoreScans(
            Resources.PROCESS, new MemoryAccount(128 << 20), reads::add, member.pins(), directory);

    assertThat(resultOf(scans.databaseHash(loop, member.view(), "3.7.0", () -> false)))
        .isEqualTo((int) crc.getValue());
    assertThat(member.pins().count()).isZero();
  }

  @Test
  void usersAndRolesSurviveABackup(@TempDir Path directory, @TempDir Path target) throws Exception {
    try (DirectConsensus member = new DirectConsensus(directory.resolve("member"))) {
      member.applyNow(Commands.put("a", "value"));
      applyAuth(member, "role_add { name: 'r' }");
      applyAuth(member, "role_grant_permission { name: 'r' perm { key: 'a' range_end: 'c' } }");
      applyAuth(member, "user_add { name: 'u' hashedPassword: 'cGFzcw==' }");
      applyAuth(member, "user_grant_role { user: 'u' role: 'r' }");
      applyAuth(member, "user_add { name: 'root' }");
      applyAuth(member, "user_grant_role { user: 'root' role: 'root' }");
      applyAuth(member, "enable {}");
      AuthTable before = member.view().auth();

      AuthTable after = restoreAuth(save(member, directory), target);

      assertThat(after.enabled()).isTrue();
      assertThat(after.revision()).isEqualTo(before.revision());
      assertThat(after.userNames()).containsExactly("root", "u");
      assertThat(after.user("u")).isEqualTo(before.user("u"));
      assertThat(after.role("r")).isEqualTo(before.role("r"));
      assertThat(after.credentialRevision("u")).as("older tokens end").isEqualTo(after.revision());
    }
  }

  private static void applyAuth(DirectConsensus member, String text) throws IOException {
    AuthCommand.Builder auth = AuthCommand.newBuilder();
    TextFormat.merge(text, auth);
    Command command = Command.newBuilder().setAuth(auth).build();
    assertThat(member.applyNow(command).rejection()).as(text).isNull();
  }

  private static AuthTable restoreAuth(Path file, Path target) throws IOException {
    EngineListener listener =
        cause -> {
          throw cause;
        };
    EngineConfig config = EngineConfig.of(target, listener, new PinRegistry());
    try (BoltReader database = BoltReader.open(file);
        MvccEngine engine = new MemoryEngineProvider().open(config)) {
      new DatabaseLoader(database, engine, count -> {})
          .load(List.of(), new DatabaseLoader.RevisionOptions(revision -> revision, false));
      return Machine.restore(engine).view(engine).auth();
    }
  }

  /** Takes a whole snapshot as a client does, and returns its file. */
  private Path save(DirectConsensus member, Path directory) throws IOException {
    return save(startBackup(member, directory), directory);
  }

  private Future<OutgoingBackup> startBackup(DirectConsensus member, Path directory) {
    StoreScans scans =
        new StoreScans(
            Resources.PROCESS, new MemoryAccount(128 << 20), reads::add, member.pins(), directory);
    return scans.startBackup(loop, member.view(), "3.7.0", () -> false);
  }

  private Path save(Future<OutgoingBackup> opened, Path directory) throws IOException {
    Path file = directory.resolve("snapshot.db");
    try (OutgoingBackup database = resultOf(opened);
        OutputStream out = Files.newOutputStream(file)) {
      OutgoingBackup.Batch batch;
      do {
        batch = resultOf(database.next());
        for (WireBuffer message : batch.messages()) {
          SnapshotResponse.parseFrom(message.toByteArray()).getBlob().writeTo(out);
        }
      } while (!batch.last());
    }
    read(); // closes the snapshot
    return file;
  }

  private <T> T resultOf(Future<T> future) {
    while (!future.isComplete()) {
      read();
    }
    assertThat(future.cause()).isNull();
    return future.result();
  }

  private void read() {
    reads.remove().run();
    scheduler.runReady();
  }

  @Test
  void theRefusalEndsWithItsCause(@TempDir Path directory) throws Exception {
    try (DirectConsensus member = new DirectConsensus(directory)) {
      StoreScans scans =
          new StoreScans(
              Resources.PROCESS,
              new MemoryAccount(128 << 20),
              reads::add,
              member.pins(),
              directory);
      for (int round = 0; round < 6; round++) {
        boolean abandoned = round % 2 == 0;
        List<Future<KvHash>> hashes = new ArrayList<>();
        AtomicBoolean ended = new AtomicBoolean();
        for (int i = 0; i < Limits.STORE_SCANS; i++) {
          hashes.add(scans.hashKv(loop, member.view(), 0, ended::get));
        }
        assertThat(hashes).noneMatch(Future::failed);
        assertThat(scans.hashKv(loop, member.view(), 0, ended::get).cause())
            .isSameAs(Reason.STORE_SCANS.exception());

        ended.set(abandoned);
        while (!reads.isEmpty()) {
          read();
        }
        assertThat(hashes).allMatch(abandoned ? Future::isComplete : Future::succeeded);
      }
    }
  }
}
