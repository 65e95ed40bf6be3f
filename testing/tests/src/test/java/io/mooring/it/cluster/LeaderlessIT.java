package io.mooring.it.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import io.mooring.api.etcdserverpb.PutRequest;
import io.mooring.api.etcdserverpb.PutResponse;
import io.mooring.api.etcdserverpb.RangeRequest;
import io.mooring.api.etcdserverpb.RangeResponse;
import io.mooring.api.etcdserverpb.StatusResponse;
import io.mooring.api.etcdserverpb.WatchCreateRequest;
import io.mooring.api.etcdserverpb.WatchRequest;
import io.mooring.api.etcdserverpb.WatchResponse;
import io.mooring.api.testing.Covers;
import io.mooring.testing.RawClient;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * The errors that clients get while there is no leader, or after a leader has failed. They have the
 * same texts as in etcd.
 */
@Tag("gate")
class LeaderlessIT {

  private static final Duration LIMIT = Duration.ofSeconds(20);
  private static final ByteString KEY = ByteString.copyFromUtf8("key");
  private static final PutRequest PUT = PutRequest.newBuilder().setKey(KEY).build();
  private static final RangeRequest GET =
      RangeRequest.newBuilder().setKey(KEY).setSerializable(true).build();

  @TempDir Path temp;

  /** A watch stream that records the number of its events and its end. */
  private static final class Stream implements StreamObserver<WatchResponse> {
    final CompletableFuture<Status> ended = new CompletableFuture<>();
    volatile int events;
    volatile boolean created;
    final StreamObserver<WatchRequest> requests;

    Stream(RawClient client) {
      requests = client.watch(this);
      requests.onNext(
          WatchRequest.newBuilder()
              .setCreateRequest(WatchCreateRequest.newBuilder().setKey(KEY))
              .build());
    }

    @Override
    @SuppressWarnings("NonAtomicVolatileUpdate") // one thread writes
    public void onNext(WatchResponse response) {
      created |= response.getCreated();
      events += response.getEventsCount();
    }

    @Override
    public void onError(Throwable cause) {
      ended.complete(Status.fromThrowable(cause));
    }

    @Override
    public void onCompleted() {
      ended.complete(Status.OK);
    }
  }

  @Test
  @Covers("F9")
  void callsThatRequireALeaderFailWithoutOne() {
    try (ServerCluster cluster = ServerCluster.start(temp, Program.mooring("memory"), 3)) {
      int member = (cluster.awaitLeader() + 1) % 3;
      int port = cluster.clientPorts().get(member);
      try (RawClient plain = new RawClient(port, 20_000);
          RawClient strict = RawClient.requiringLeader(port, 20_000)) {
        Stream patient = new Stream(plain);
        Stream demanding = new Stream(strict);
        Awaitility.await().atMost(LIMIT).until(() -> patient.created && demanding.created);
        assertThat(get(strict).isOk()).isTrue();

        cluster.net().isolate(member);
        Awaitility.await().atMost(LIMIT).until(() -> leaderless(cluster, member));
        assertNoLeader(get(strict));
        assertThat(get(plain).isOk()).as("may be answered by anybody").isTrue();
        assertNoLeader(new Stream(strict).ended.orTimeout(5, TimeUnit.SECONDS).join());
        assertNoLeader(demanding.ended.orTimeout(5, TimeUnit.SECONDS).join());
        assertThat(patient.ended).isNotDone();

        cluster.net().heal(false);
        cluster.awaitLeader();
        assertThat(get(strict).isOk()).isTrue();
        Stream again = new Stream(strict);
        Awaitility.await().atMost(LIMIT).until(() -> again.created);
        put(plain);
        Awaitility.await().atMost(LIMIT).until(() -> patient.events == 1 && again.events == 1);
        assertThat(again.ended).isNotDone();
      }
    }
  }

  /** Followers drop a dead leader at once, which must not show as "no leader". */
  @Test
  @Tag("alone") // the election must be short
  void callsThatRequireALeaderSurviveItsCrash() {
    try (ServerCluster cluster = ServerCluster.start(temp, Program.mooring("memory"), 3)) {
      int old = cluster.awaitLeader();
      int port = cluster.clientPorts().get((old + 1) % 3);
      try (RawClient strict = RawClient.requiringLeader(port, 20_000)) {
        put(strict);
        CompletableFuture<Void> failover =
            CompletableFuture.runAsync(() -> {
              cluster.kill9(old);
              cluster.awaitLeaderAmong((old + 1) % 3, (old + 2) % 3);
            });
        do {
          assertThat(get(strict).getCode()).isEqualTo(Status.Code.OK);
        } while (!failover.isDone());
        failover.join();
      }
    }
  }

  /**
   * Writes on their way to a leader are lost when that leader stops responding. The members that
   * sent them propose them again, once the log of the next leader shows that they are lost.
   */
  @Test
  @Covers("P23")
  void writesOnTheirWayToALostLeaderReachTheNextOne() {
    try (ServerCluster cluster = ServerCluster.start(temp, Program.mooring("memory"), 3)) {
      int old = cluster.awaitLeader();
      int[] others = {(old + 1) % 3, (old + 2) % 3};
      try (RawClient first = new RawClient(cluster.clientPorts().get(others[0]), 20_000);
          RawClient second = new RawClient(cluster.clientPorts().get(others[1]), 20_000)) {
        put(first);
        put(second);
        List<List<CompletableFuture<Status>>> writes = List.of(later(first), later(second));
        cluster.pause(old);
        assertThat(statuses(writes.get(0))).allMatch(Status::isOk);
        assertThat(statuses(writes.get(1))).allMatch(Status::isOk);
        cluster.resume(old);
        cluster.awaitLeader();
        put(first);
      }
    }
  }

  /**
   * Sends writes at intervals: before the leader stops, until after the members have noticed it.
   */
  private static List<CompletableFuture<Status>> later(RawClient client) {
    List<CompletableFuture<Status>> writes = new ArrayList<>();
    for (int delayMs = 0; delayMs <= 1_000; delayMs += 50) {
      writes.add(
          CompletableFuture.supplyAsync(
              () ->
                  client
                      .call("etcdserverpb.KV/Put", PUT, PutResponse.getDefaultInstance())
                      .status(),
              CompletableFuture.delayedExecutor(
                  delayMs, TimeUnit.MILLISECONDS, task -> new Thread(task).start())));
    }
    return writes;
  }

  private static List<Status> statuses(List<CompletableFuture<Status>> writes) {
    return writes.stream().map(CompletableFuture::join).toList();
  }

  private static boolean leaderless(ServerCluster cluster, int member) {
    StatusResponse status = cluster.status(member);
    return status != null && status.getLeader() == 0;
  }

  private static Status get(RawClient client) {
    return client.call("etcdserverpb.KV/Range", GET, RangeResponse.getDefaultInstance()).status();
  }

  private static void put(RawClient client) {
    assertThat(client.call("etcdserverpb.KV/Put", PUT, PutResponse.getDefaultInstance()).status())
        .isEqualTo(Status.OK);
  }

  private static void assertNoLeader(Status status) {
    assertThat(status.getCode()).isEqualTo(Status.Code.UNAVAILABLE);
    assertThat(status.getDescription()).isEqualTo("etcdserver: no leader");
  }
}
