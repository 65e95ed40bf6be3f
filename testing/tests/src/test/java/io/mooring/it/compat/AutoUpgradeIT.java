package io.mooring.it.compat;

import static io.mooring.testing.TestCluster.until;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.mooring.api.etcdserverpb.PutRequest;
import io.mooring.api.etcdserverpb.PutResponse;
import io.mooring.api.etcdserverpb.RangeRequest;
import io.mooring.api.etcdserverpb.RangeResponse;
import io.mooring.it.Release;
import io.mooring.it.ServerProcess;
import io.mooring.member.datadir.DataDirectory;
import io.mooring.testing.RawClient;
import io.mooring.testing.Tools;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * A cluster that an earlier release has founded moves to initial-cluster-state auto or join, and
 * back.
 */
@Tag("long")
class AutoUpgradeIT {

  private static final String READY = "ready to serve client requests";
  private static final ByteString KEY = ByteString.copyFromUtf8("key");

  @TempDir Path temp;

  private final int[] clientPorts = IntStream.range(0, 3).map(i -> Tools.freePort()).toArray();
  private final int[] peerPorts = IntStream.range(0, 3).map(i -> Tools.freePort()).toArray();
  private final Map<Integer, ServerProcess> members = new HashMap<>();

  @AfterEach
  void stop() {
    members.values().forEach(ServerProcess::close);
  }

  @Test
  void aLostDiskIsRecognizedAndReplacedAndTheEarlierReleaseOpensTheResult() throws IOException {
    List<String> earlier = Release.DIALECTS.command(temp);
    List<String> current = ServerProcess.javaCommand();
    IntStream.range(0, 3).forEach(member -> start(member, earlier, "new"));
    members.values().forEach(member -> member.awaitOutput(READY));
    put(0);
    for (int member = 0; member < 3; member++) {
      start(member, current, member == 0 ? "new" : "auto").awaitOutput(READY);
    }

    members.values().forEach(ServerProcess::kill9);
    DataDirectory.remove(temp.resolve("m0"));
    ServerProcess emptied = start(0, current, "new");
    emptied.awaitOutput("cannot reach member");
    start(1, current, "auto");
    assertThat(emptied.awaitEnd()).isOne();
    assertThat(emptied.output()).contains("with another data directory");

    start(2, current, "join");
    start(0, current, "join").awaitOutput(READY);
    start(0, earlier, "new").awaitOutput(READY);
    members.get(1).kill9();
    assertThat(count(0)).as("read with the vote of the replacement").isOne();
  }

  /** Stops a member if it runs, and starts it with a program. */
  private ServerProcess start(int member, List<String> program, String state) {
    ServerProcess former = members.get(member);
    if (former != null) {
      former.close();
    }
    String cluster =
        IntStream.range(0, 3)
            .mapToObj(i -> "m" + i + "=" + ServerProcess.url(peerPorts[i]))
            .collect(Collectors.joining(","));
    List<String> command = new ArrayList<>(program);
    command.addAll(
        List.of(
            "--name=m" + member,
            "--data-dir=" + temp.resolve("m" + member),
            "--listen-client-urls=" + ServerProcess.url(clientPorts[member]),
            "--advertise-client-urls=" + ServerProcess.url(clientPorts[member]),
            "--listen-peer-urls=" + ServerProcess.url(peerPorts[member]),
            "--initial-advertise-peer-urls=" + ServerProcess.url(peerPorts[member]),
            "--initial-cluster=" + cluster,
            "--initial-cluster-state=" + state,
            "--heartbeat-interval=50",
            "--election-timeout=500"));
    ServerProcess started = ServerProcess.run(command, Map.of(), clientPorts[member]);
    members.put(member, started);
    return started;
  }

  private void put(int member) {
    PutRequest put = PutRequest.newBuilder().setKey(KEY).build();
    try (RawClient client = new RawClient(clientPorts[member])) {
      until(() -> client.call("etcdserverpb.KV/Put", put, PutResponse.getDefaultInstance()).ok());
    }
  }

  private long count(int member) {
    RangeRequest range = RangeRequest.newBuilder().setKey(KEY).build();
    List<RangeResponse> replies = new ArrayList<>();
    try (RawClient client = new RawClient(clientPorts[member])) {
      until(
          () -> {
            RawClient.Reply<RangeResponse> reply =
                client.call("etcdserverpb.KV/Range", range, RangeResponse.getDefaultInstance());
            return reply.ok() && replies.add(reply.value());
          });
    }
    return replies.get(0).getCount();
  }
}
