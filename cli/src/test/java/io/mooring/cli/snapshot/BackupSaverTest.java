package io.mooring.cli.snapshot;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.mooring.api.etcdserverpb.SnapshotRequest;
import io.mooring.api.etcdserverpb.SnapshotResponse;
import io.mooring.api.etcdserverpb.StatusRequest;
import io.mooring.api.etcdserverpb.StatusResponse;
import io.mooring.base.StartupException;
import io.mooring.eventloop.Loop;
import io.mooring.member.bootstrap.RemoteCluster;
import io.mooring.net.http.MemberFixture;
import io.mooring.net.http.WireFixture;
import io.mooring.read.ReplyBuffer;
import io.mooring.service.call.ReplyStream;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** {@code mooring snapshot save} with a member whose answers the test decides. */
class BackupSaverTest {

  private static final byte[] PAGES = new byte[1000];
  private static final Duration SHORT = Duration.ofMillis(600);

  @TempDir Path directory;
  private final ByteArrayOutputStream notes = new ByteArrayOutputStream();
  private final BlockingQueue<Snapshot> snapshots = new LinkedBlockingQueue<>();
  private volatile boolean vanished;
  private BackupSaver.Wait wait = BackupSaver.Wait.REAL;
  private WireFixture member;

  /** A call of Maintenance.Snapshot. */
  private record Snapshot(Loop loop, ReplyStream replies) {
    void sendPages() {
      loop.execute(() -> replies.send(message(PAGES)));
    }

    void finish() throws Exception {
      byte[] digest = MessageDigest.getInstance("SHA-256").digest(PAGES);
      loop.execute(() -> {
        replies.send(message(digest));
        replies.end();
      });
    }

    private static ReplyBuffer message(byte[] bytes) {
      return ReplyBuffer.of(
          SnapshotResponse.newBuilder().setBlob(ByteString.copyFrom(bytes)).build());
    }
  }

  @BeforeEach
  void start() throws Exception {
    member =
        new WireFixture((routes, memberLoop) ->
            routes
                .unary(
                    "/etcdserverpb.Maintenance/Status",
                    StatusRequest.parser(),
                    (context, request) -> status())
                .serverStream(
                    "/etcdserverpb.Maintenance/Snapshot",
                    SnapshotRequest.parser(),
                    (context, request, replies) ->
                        snapshots.add(new Snapshot(context.loop(), replies))));
  }

  @AfterEach
  void stop() throws Exception {
    member.close();
  }

  @Test
  void aLargeStoreMayTakeAnyTimeToPrepare() throws Exception {
    // Each wait, and each note, stands for a twelfth of the time in which a member must send.
    AtomicInteger skipped = new AtomicInteger();
    wait =
        (activity, timeoutNs) ->
            skipped.incrementAndGet() > 36 && BackupSaver.Wait.REAL.tryAcquire(activity, timeoutNs);
    CompletableFuture<Void> saved = save(Duration.ofMinutes(2));
    Snapshot snapshot = snapshots.poll(20, TimeUnit.SECONDS);
    MemberFixture.await(() -> notes.toString(StandardCharsets.UTF_8).lines().count() >= 36);
    snapshot.sendPages();
    snapshot.finish();
    saved.get(20, TimeUnit.SECONDS);
    assertThat(directory.resolve("backup.db")).hasSize(PAGES.length + 32L);
  }

  @Test
  void aMemberThatVanishesBeforeItSendsIsGivenUp() throws Exception {
    CompletableFuture<Void> saved = save(SHORT);
    snapshots.poll(20, TimeUnit.SECONDS);
    vanished = true;
    assertThatThrownBy(() -> saved.get(20, TimeUnit.SECONDS))
        .hasCauseInstanceOf(StartupException.class)
        .hasMessageContaining("received no data from the member for ");
    assertThat(directory).isEmptyDirectory();
  }

  @Test
  void aMemberThatStopsSendingIsGivenUp() throws Exception {
    CompletableFuture<Void> saved = save(SHORT);
    snapshots.poll(20, TimeUnit.SECONDS).sendPages();
    assertThatThrownBy(() -> saved.get(20, TimeUnit.SECONDS))
        .hasCauseInstanceOf(StartupException.class)
        .hasMessageContaining("received no data from the member for ");
    assertThat(directory).isEmptyDirectory();
  }

  @Test
  void aDamagedSnapshotLeavesNoFile() throws Exception {
    CompletableFuture<Void> saved = save(Duration.ofMinutes(2));
    Snapshot snapshot = snapshots.poll(20, TimeUnit.SECONDS);
    snapshot.sendPages();
    snapshot.sendPages();
    snapshot.finish();
    assertThatThrownBy(() -> saved.get(20, TimeUnit.SECONDS))
        .hasCauseInstanceOf(StartupException.class)
        .hasMessageEndingWith("snapshot save: the downloaded backup is incomplete or corrupt");
    assertThat(directory).isEmptyDirectory();
  }

  @Test
  void aFileThatCannotBeWrittenIsReportedBeforeTheMemberPreparesASnapshot() {
    Path file = directory.resolve("x".repeat(300));
    assertThatThrownBy(() -> run(file, Duration.ofMinutes(2)))
        .isInstanceOf(StartupException.class)
        .hasMessageStartingWith("snapshot save: " + file + ": FileSystemException ");
    assertThat(snapshots).isEmpty();
  }

  /** Each of them writes a whole file, and the last one gets the name. */
  @Test
  @Tag("gate")
  void twoCommandsMaySaveToTheSameFile() throws Exception {
    CompletableFuture<Void> first = save(Duration.ofMinutes(2));
    Snapshot slow = snapshots.poll(20, TimeUnit.SECONDS);
    slow.sendPages();
    MemberFixture.await(() -> directory.toFile().list().length == 1);
    CompletableFuture<Void> second = save(Duration.ofMinutes(2));
    Snapshot fast = snapshots.poll(20, TimeUnit.SECONDS);
    fast.sendPages();
    fast.finish();
    second.get(20, TimeUnit.SECONDS);
    assertThat(directory.resolve("backup.db")).hasSize(PAGES.length + 32L);
    slow.finish();
    first.get(20, TimeUnit.SECONDS);
    assertThat(directory.toFile().list()).containsExactly("backup.db");
    assertThat(directory.resolve("backup.db")).hasSize(PAGES.length + 32L);
  }

  @Test
  void thePlaceOfTheFileIsCheckedFirst() {
    assertThatThrownBy(() -> run(directory, SHORT))
        .isInstanceOf(StartupException.class)
        .hasMessageEndingWith(directory + " is a directory");
    assertThatThrownBy(() -> run(directory.resolve("none/backup.db"), SHORT))
        .isInstanceOf(StartupException.class)
        .hasMessageEndingWith("none: no such directory");
    assertThat(snapshots).isEmpty();
  }

  private Future<ReplyBuffer> status() {
    return vanished
        ? Promise.<ReplyBuffer>promise().future()
        : Future.succeededFuture(ReplyBuffer.of(StatusResponse.getDefaultInstance()));
  }

  private CompletableFuture<Void> save(Duration silence) {
    return CompletableFuture.runAsync(() -> run(directory.resolve("backup.db"), silence));
  }

  private void run(Path file, Duration silence) {
    PrintStream out = new PrintStream(new ByteArrayOutputStream(), true, StandardCharsets.UTF_8);
    PrintStream err = new PrintStream(notes, true, StandardCharsets.UTF_8);
    try (RemoteCluster cluster =
        new RemoteCluster(
            Map.of("endpoints", "127.0.0.1:" + member.port()), Duration.ofSeconds(30))) {
      BackupSaver.run(file, cluster, out, err, silence, wait, bytes -> {});
    }
  }
}
