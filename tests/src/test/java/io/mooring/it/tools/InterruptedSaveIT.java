package io.mooring.it.tools;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.mooring.api.etcdserverpb.SnapshotRequest;
import io.mooring.api.etcdserverpb.SnapshotResponse;
import io.mooring.api.etcdserverpb.StatusRequest;
import io.mooring.api.etcdserverpb.StatusResponse;
import io.mooring.it.ServerProcess;
import io.mooring.net.http.MemberFixture;
import io.mooring.net.http.WireFixture;
import io.mooring.read.ReplyBuffer;
import io.vertx.core.Future;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Ends {@code mooring snapshot save} as Ctrl-C does, while the member sends the snapshot. */
class InterruptedSaveIT {

  private static final SnapshotResponse PART =
      SnapshotResponse.newBuilder().setBlob(ByteString.copyFrom(new byte[1000])).build();

  @Test
  void leavesNoFile(@TempDir Path directory) throws Exception {
    try (WireFixture member =
        new WireFixture(
            (routes, loop) ->
                routes
                    .unary(
                        "/etcdserverpb.Maintenance/Status",
                        StatusRequest.parser(),
                        (context, request) ->
                            Future.succeededFuture(
                                ReplyBuffer.of(StatusResponse.getDefaultInstance())))
                    .serverStream(
                        "/etcdserverpb.Maintenance/Snapshot",
                        SnapshotRequest.parser(),
                        (context, request, replies) -> replies.send(ReplyBuffer.of(PART))))) {
      List<String> command = new ArrayList<>(ServerProcess.javaCommand());
      command.addAll(List.of("snapshot", "save", directory.resolve("backup.db").toString()));
      command.add("--endpoints=127.0.0.1:" + member.port());
      Process save = new ProcessBuilder(command).redirectErrorStream(true).start();
      try {
        MemberFixture.await(() -> directory.toFile().list().length == 1);
        save.destroy();
        assertThat(save.waitFor(20, TimeUnit.SECONDS)).isTrue();
        assertThat(directory).isEmptyDirectory();
      } finally {
        save.destroyForcibly();
      }
    }
  }
}
