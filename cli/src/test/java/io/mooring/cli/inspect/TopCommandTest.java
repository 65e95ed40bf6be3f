package io.mooring.cli.inspect;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.grpc.stub.StreamObserver;
import io.mooring.api.etcdserverpb.PutRequest;
import io.mooring.api.etcdserverpb.PutResponse;
import io.mooring.api.etcdserverpb.WatchCreateRequest;
import io.mooring.api.etcdserverpb.WatchRequest;
import io.mooring.api.etcdserverpb.WatchResponse;
import io.mooring.cli.Terminal;
import io.mooring.testing.RawClient;
import io.mooring.testing.TestCluster;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("gate")
class TopCommandTest {

  @TempDir Path directory;
  private TestCluster cluster;

  @BeforeEach
  void start() {
    cluster = new TestCluster(directory);
    cluster.flags().putAll(Map.of("console", "false", "bcrypt-cost", "4"));
    cluster.found("a", "b", "c");
  }

  @AfterEach
  void stop() {
    cluster.close();
  }

  @Test
  void itSumsTheMembersAndNamesThoseThatAreMissing() {
    terminal().output("user add root:pw");
    terminal().output("user add ann:pw");
    terminal().output("user grant-role root root");
    try (RawClient onB = new RawClient(cluster.clientPort("b"));
        RawClient onC = new RawClient(cluster.clientPort("c"))) {
      watch(onB);
      watch(onC);
      TestCluster.until(() -> busiest("--sort=watchers").getLong("watchers") == 2);
    }
    TestCluster.until(() -> busiest("--sort=watchers").getLong("watchers") == 0);

    try (RawClient shortLived = new RawClient(cluster.clientPort("c"))) {
      PutRequest put =
          PutRequest.newBuilder()
              .setKey(ByteString.copyFromUtf8("k"))
              .setValue(ByteString.copyFrom(new byte[1_000_000]))
              .build();
      shortLived.call("etcdserverpb.KV/Put", put, PutResponse.getDefaultInstance()).value();
    }
    assertThat(busiest("--sort=bytes").getDouble("received_bytes_per_second"))
        .isGreaterThan(10_000);

    terminal().output("lease grant 1h");
    terminal().output("auth enable --user root:pw");
    assertThatThrownBy(() -> terminal().run("top")).hasMessageContaining("requires --user");
    assertThatThrownBy(() -> terminal().run("top --user ann:pw")).hasMessage("permission denied");
    assertThatThrownBy(() -> terminal().run("top --sort size")).hasMessageContaining("must be");

    terminal().output("lease grant 1h --user ann:pw");
    terminal().output("lease grant 1h --user ann:pw");
    assertThat(terminal().output("top --sort leases --user root:pw").replaceAll(" +", " "))
        .as("each lease counts once")
        .isEqualTo("USER LEASES\nann 2\n- 1\n");
    assertThatThrownBy(() -> terminal().run("top --sort leases --user ann:pw"))
        .hasMessage("permission denied");

    cluster.stop("b");
    cluster.stop("c");
    Terminal withoutQuorum = terminal();
    assertThat(withoutQuorum.run("top --user root:pw")).isEqualTo(1);
    assertThat(withoutQuorum.out()).startsWith("USER ").contains("127.0.0.1");
    assertThat(withoutQuorum.err().lines())
        .containsExactlyInAnyOrder(
            "mooring: member b did not respond, so its clients are not included",
            "mooring: member c did not respond, so its clients are not included");
  }

  @Test
  void itShowsAClientThatOnlyHoldsConnections() throws IOException {
    InetAddress loopback = InetAddress.getLoopbackAddress();
    List<Socket> idle = new ArrayList<>();
    try {
      for (int i = 0; i < 20; i++) {
        idle.add(new Socket(loopback, cluster.clientPort(i % 2 == 0 ? "b" : "c")));
      }
      TestCluster.until(() -> busiest("--sort=connections").getLong("connections") > 20);
    } finally {
      for (Socket socket : idle) {
        socket.close();
      }
    }
  }

  @Test
  void itSaysWhatToEnable() {
    cluster.stop("a");
    cluster.flags().put("enable-grpc-gateway", "false");
    cluster.start("a");
    for (String command : List.of("top", "du")) {
      assertThatThrownBy(() -> terminal().run(command))
          .hasMessageContaining("--enable-grpc-gateway=true");
    }
  }

  @Test
  void anAuditedCallIsCountedForItsUser() {
    cluster.stop("a");
    cluster.flags().put("audit-log", directory.resolve("audit.log").toString());
    cluster.start("a");
    terminal().output("user add root:pw");
    terminal().output("user add operator:pw");
    terminal().output("user grant-role root root");
    terminal().output("user grant-role operator root");
    terminal().output("auth enable --user root:pw");

    terminal().output("snapshot save --user operator:pw", directory.resolve("backup").toString());

    assertThat(terminal().output("top -w json --user root:pw").lines().map(JsonObject::new))
        .filteredOn(client -> "operator".equals(client.getString("user")))
        .singleElement()
        .satisfies(
            client -> assertThat(client.getDouble("sent_bytes_per_second")).isGreaterThan(500));
  }

  private static void watch(RawClient client) {
    WatchCreateRequest.Builder create =
        WatchCreateRequest.newBuilder().setKey(ByteString.copyFromUtf8("other"));
    client
        .watch(
            new StreamObserver<>() {
              @Override
              public void onNext(WatchResponse response) {}

              @Override
              public void onError(Throwable closed) {}

              @Override
              public void onCompleted() {}
            })
        .onNext(WatchRequest.newBuilder().setCreateRequest(create).build());
  }

  private JsonObject busiest(String sort) {
    List<String> lines = terminal().output("top -w json --limit 1", sort).lines().toList();
    assertThat(lines).hasSize(1);
    return new JsonObject(lines.get(0));
  }

  private Terminal terminal() {
    return new Terminal()
        .environment(Map.of("ETCDCTL_ENDPOINTS", "127.0.0.1:" + cluster.clientPort("a")));
  }
}
