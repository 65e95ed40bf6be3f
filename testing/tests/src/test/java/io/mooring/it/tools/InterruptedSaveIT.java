package io.mooring.it.tools;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.mooring.api.etcdserverpb.SnapshotRequest;
import io.mooring.api.etcdserverpb.SnapshotResponse;
import io.mooring.api.etcdserverpb.StatusRequest;
import io.mooring.api.etcdserverpb.StatusResponse;
import io.mooring.it.ServerProcess;
import io.mooring.net.http.WireFixture;
import io.mooring.read.ReplyBuffer;
import io.vertx.core.Future;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Ends {@code mooring snapshot save} by a signal, while the member sends the snapshot. */
@Tag("gate")
class InterruptedSaveIT {

  private static final SnapshotResponse PART =
      SnapshotResponse.newBuilder().setBlob(ByteString.copyFrom(new byte[1000])).build();

  @TempDir Path directory;

  private final List<Process> saves = new ArrayList<>();
  private final Semaphore downloads = new Semaphore(0);
  private WireFixture member;

  @BeforeEach
  void start() throws Exception {
    member =
        new WireFixture((routes, loop) ->
            routes
                .unary(
                    "/etcdserverpb.Maintenance/Status",
                    StatusRequest.parser(),
                    (context, request) ->
                        Future.succeededFuture(ReplyBuffer.of(StatusResponse.getDefaultInstance())))
                .serverStream(
                    "/etcdserverpb.Maintenance/Snapshot",
                    SnapshotRequest.parser(),
                    (context, request, replies) -> {
                      replies.send(ReplyBuffer.of(PART));
                      downloads.release();
                    }));
  }

  @AfterEach
  void stop() throws Exception {
    saves.forEach(Process::destroyForcibly);
    member.close();
  }

  @Test
  void ctrlCLeavesNoFile() throws Exception {
    Process save = beginSave("backup.db");
    save.destroy();
    assertThat(save.waitFor(20, TimeUnit.SECONDS)).isTrue();
    assertThat(directory).isEmptyDirectory();
  }

  @Test
  void theNextSaveDeletesThePartOfAKilledOneOnly() throws Exception {
    Process killed = beginSave("killed.db");
    beginSave("running.db");
    assertThat(targetsOfParts()).containsExactlyInAnyOrder("killed", "running");
    assertThat(killed.destroyForcibly().waitFor(20, TimeUnit.SECONDS)).isTrue();

    beginSave("next.db");

    assertThat(targetsOfParts()).containsExactlyInAnyOrder("running", "next");
  }

  /** Returns when the command has created its file, and has asked for the snapshot. */
  private Process beginSave(String name) throws Exception {
    List<String> command = new ArrayList<>(ServerProcess.javaCommand());
    command.addAll(List.of("snapshot", "save", directory.resolve(name).toString()));
    command.add("--endpoints=127.0.0.1:" + member.port());
    Process save = new ProcessBuilder(command).redirectErrorStream(true).start();
    saves.add(save);
    assertThat(downloads.tryAcquire(60, TimeUnit.SECONDS)).isTrue();
    return save;
  }

  private List<String> targetsOfParts() {
    return Stream.of(directory.toFile().list())
        .map(name -> name.replaceFirst("\\..*", ""))
        .toList();
  }
}
