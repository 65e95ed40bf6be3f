package io.mooring.member;

import static io.mooring.client.BlockingClient.await;
import static io.mooring.testing.TestCluster.until;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import io.mooring.api.etcdserverpb.StatusRequest;
import io.mooring.api.etcdserverpb.WatchCreateRequest;
import io.mooring.api.etcdserverpb.WatchRequest;
import io.mooring.api.etcdserverpb.WatchResponse;
import io.mooring.client.BlockingClient;
import io.mooring.client.ClientBuilder;
import io.mooring.client.Discovery;
import io.mooring.client.Get;
import io.mooring.client.MooringClient;
import io.mooring.client.Op;
import io.mooring.client.Put;
import io.mooring.client.Session;
import io.mooring.client.Txn;
import io.mooring.client.Watch;
import io.mooring.client.internal.Call;
import io.mooring.client.internal.Internals;
import io.mooring.client.internal.Rpc;
import io.mooring.member.control.ControlledMember;
import io.mooring.net.http.MemberFixture;
import io.mooring.testing.RawClient;
import io.mooring.testing.TestCluster;
import io.mooring.testing.Tools;
import io.mooring.testing.Users;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** What the clients of a read replica experience when it fails, stops or is partitioned. */
@Tag("gate")
class ReplicaClientsTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  @TempDir Path directory;
  private TestCluster cluster;
  private final List<AutoCloseable> clients = new ArrayList<>();

  enum Failure {
    SLOW,
    FULL,
    HUNG,
    DEAD,
    STOPPED
  }

  @BeforeEach
  void start() {
    cluster = new TestCluster(directory, TestCluster.SMALL, "http", TestCluster.QUICK);
    cluster.flags().put("initial-cluster-token", "0123456789abcdef".repeat(2));
    cluster.flags().put("bcrypt-cost", "4");
    cluster.found("a");
  }

  @AfterEach
  void close() throws Exception {
    for (AutoCloseable client : clients) {
      client.close();
    }
    cluster.close();
  }

  @Test
  void theClientWaitsForItsReplicaInsteadOfMovingToAMember() {
    ControlledMember replica = cluster.startReplica("r", "a");
    MooringClient client = connect(builder("r"));
    client.blocking().put("first", "");
    client.blocking().put("second", ""); // the member list was requested before the first

    cluster.kill(replica);

    assertThatThrownBy(() -> client.blocking().execute(Get.key("first"), Duration.ofSeconds(1)))
        .hasMessageContaining("timed out")
        .hasMessageNotContaining(":" + cluster.clientPort("a"));
  }

  @ParameterizedTest
  @EnumSource
  void theClientFailsOverWithoutLosingALeaseOrAnEvent(Failure failure) {
    ControlledMember first = cluster.startReplica("r1", "a");
    ControlledMember second = cluster.startReplica("r2", "a");
    MooringClient client = connect(builder("r1", "r2"));
    BlockingClient store = client.blocking();
    Session session = store.openSession(Duration.ofSeconds(30));
    List<String> events = new CopyOnWriteArrayList<>();
    store.watch(
        Watch.prefix("event"),
        update -> update.events().forEach(event -> events.add(event.key().toString())));
    assertThat(servedBy(client)).isEqualTo(first.memberId());
    cluster.put("a", "event0");
    // Successful reads must not keep the client on a full replica.
    Op<?> busy = failure == Failure.STOPPED ? Put.of("busy", "") : Get.key("busy");
    AtomicBoolean running = new AtomicBoolean(true);
    CompletableFuture<Void> calls =
        CompletableFuture.runAsync(
            () -> {
              while (running.get()) {
                store.execute(busy);
              }
            },
            task -> new Thread(task).start());

    try {
      switch (failure) {
        case SLOW -> first.slowDisk(TIMEOUT);
        case FULL -> first.fillDisk(true);
        case HUNG -> first.pause();
        case DEAD -> cluster.kill(first);
        case STOPPED -> cluster.stop("r1");
      }
      cluster.put("a", "event1");
      cluster.put("a", "event2");
      until(() -> events.size() >= 3);
      store.put("event3", "");
      until(() -> events.size() >= 4);
    } finally {
      running.set(false);
    }

    assertThat(calls).succeedsWithin(TIMEOUT);
    assertThat(servedBy(client)).isEqualTo(second.memberId());
    assertThat(events).containsExactly("event0", "event1", "event2", "event3");
    assertThat(session.state()).isEqualTo(Session.State.ACTIVE);
  }

  @Test
  void aStoppingReplicaEndsItsWatchesOverTime() {
    cluster.startReplica("r", "a");
    int count = 150;
    AtomicInteger created = new AtomicInteger();
    List<Status.Code> statuses = new CopyOnWriteArrayList<>();
    List<Long> endedNs = new CopyOnWriteArrayList<>();
    for (int i = 0; i < count; i++) {
      RawClient client = new RawClient(cluster.clientPort("r"));
      clients.add(client);
      client
          .watch(
              new StreamObserver<>() {
                @Override
                public void onNext(WatchResponse response) {
                  created.incrementAndGet();
                }

                @Override
                public void onError(Throwable error) {
                  endedNs.add(System.nanoTime());
                  statuses.add(Status.fromThrowable(error).getCode());
                }

                @Override
                public void onCompleted() {}
              })
          .onNext(
              WatchRequest.newBuilder()
                  .setCreateRequest(
                      WatchCreateRequest.newBuilder().setKey(ByteString.copyFromUtf8("key")))
                  .build());
    }
    until(() -> created.get() == count);
    long startNs = System.nanoTime();

    cluster.stop("r");

    until(() -> statuses.size() == count);
    assertThat(statuses).containsOnly(Status.Code.UNAVAILABLE);
    for (int i = 0; i < count; i++) { // at most 500 per second
      assertThat(Duration.ofNanos(endedNs.get(i) - startNs))
          .isGreaterThan(Duration.ofMillis(2L * i));
    }
  }

  @Test
  void clientsWithAPasswordKeepReadingFromAReplicaThatRestartsWithoutALeader() {
    Map<String, String> flags =
        Map.of(
            "read-replica",
            "true",
            "initial-cluster",
            cluster.initialCluster("a"),
            "listen-client-urls",
            "http://127.0.0.1:" + Tools.freePort());
    cluster.launch("r", flags).serving().join();
    Users.enable(cluster.client("r"), "secret");
    BlockingClient running = connect(builder("r").user("root", "secret")).blocking();
    int count = 200; // more than one page
    for (int batch = 0; batch < count; batch += 100) {
      running.execute(
          Txn.of(
              IntStream.range(batch, batch + 100)
                  .mapToObj(i -> instance(i))
                  .toArray(Op<?>[]::new)));
    }
    Discovery before = running.discover("pay");
    assertThat(before.instances()).hasSize(count);
    cluster.stop("a");
    cluster.stop("r");

    cluster.launch("r", flags);
    until(() -> MemberFixture.accepts(cluster.clientPort("r")));

    BlockingClient started = connect(builder("r").user("root", "secret")).blocking();
    for (BlockingClient store : List.of(running, started)) {
      assertThat(store.scan(Get.prefix("/services/").serializable())).hasSize(count);
    }
    Discovery during = started.discover("pay");
    assertThat(during.instances()).hasSize(count).isEqualTo(before.instances());
    assertThatThrownBy(() -> started.execute(Get.key("any"), Duration.ofMillis(500)))
        .hasMessageContaining("timed out");

    cluster.start("a");
    started.delete("/services/pay/i0");
    until(() -> before.instances().size() == count - 1 && during.instances().size() == count - 1);
  }

  private static Put instance(int number) {
    return Put.of(
        "/services/pay/i" + number,
        "{\"id\":\"i%s\",\"name\":\"pay\",\"endpoints\":[\"http://127.0.0.1:1\"]}"
            .formatted(number));
  }

  /** Returns a builder for a client that starts at the first of these endpoints. */
  private ClientBuilder builder(String... names) {
    ClientBuilder builder =
        MooringClient.builder()
            .endpoints(
                Stream.of(names).map(name -> "127.0.0.1:" + cluster.clientPort(name)).toList())
            .timeout(TIMEOUT);
    Internals.settings(builder).shuffleEndpoints = false;
    return builder;
  }

  private MooringClient connect(ClientBuilder builder) {
    MooringClient client = builder.build();
    clients.add(client);
    return client;
  }

  private static long servedBy(MooringClient client) {
    var status = Call.of(Rpc.STATUS, StatusRequest.getDefaultInstance());
    return await(Internals.transport(client).call(status)).getHeader().getMemberId();
  }
}
