package io.mooring.it.capacity;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.StreamObserver;
import io.mooring.api.etcdserverpb.Compare;
import io.mooring.api.etcdserverpb.LeaseGrantRequest;
import io.mooring.api.etcdserverpb.LeaseGrantResponse;
import io.mooring.api.etcdserverpb.LeaseKeepAliveRequest;
import io.mooring.api.etcdserverpb.LeaseKeepAliveResponse;
import io.mooring.api.etcdserverpb.PutRequest;
import io.mooring.api.etcdserverpb.RequestOp;
import io.mooring.api.etcdserverpb.StatusRequest;
import io.mooring.api.etcdserverpb.StatusResponse;
import io.mooring.api.etcdserverpb.TxnRequest;
import io.mooring.api.testing.Covers;
import io.mooring.bench.load.ClientPool;
import io.mooring.bench.load.KeySpace;
import io.mooring.bench.load.Mix;
import io.mooring.bench.load.RegistryClients;
import io.mooring.bench.load.RegistryShape;
import io.mooring.bench.load.RetryStorm;
import io.mooring.it.cluster.Program;
import io.mooring.it.cluster.ServerCluster;
import io.mooring.loadclient.Endpoint;
import io.mooring.loadclient.GrpcConnector;
import io.mooring.testing.Calls;
import io.mooring.testing.RawClient;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What a cluster keeps under overload. */
class OverloadIT {

  private static final int STREAMS = 10_000;
  private static final int STORM_SECONDS = 16;

  /** The writes that a member admits before it notices the overload are late in any case. */
  private static final int ONSET_SECONDS = 6;

  private static final KeySpace KEYS = KeySpace.of(1_000, 256, 0);

  @TempDir Path temp;

  /**
   * Each write compares all keys, so the apply thread is what limits the rate. A plain put costs
   * little more than its refusal. At twice the best rate of those, two cores may not even read the
   * calls in time, and what is answered in time is a matter of their speed. The length of the onset
   * depends on the machine, too, so the gate checks this in simulated time.
   */
  @Test
  @Tag("alone")
  @Covers({"O14", "O15"})
  @Tag("capacity")
  void aRetryStormLeavesUsefulWork() throws Exception {
    Compare.Builder allExist =
        Compare.newBuilder()
            .setKey(KeySpace.deleteAllRequest().getKey())
            .setRangeEnd(KeySpace.deleteAllRequest().getRangeEnd())
            .setResult(Compare.CompareResult.GREATER)
            .setVersion(0);
    PutRequest.Builder put = PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("storm"));
    TxnRequest write =
        TxnRequest.newBuilder()
            .addCompare(allExist)
            .addSuccess(RequestOp.newBuilder().setRequestPut(put))
            .build();
    assertThat(survivesStorm(1, Program.STEADY_LEADER, Mix.repeating(write)))
        .as("answers in time, of all that was written")
        .isGreaterThan(0.5);
  }

  /** A put of this size costs far more than its rejection, so admission control decides. */
  @Test
  @Tag("alone")
  @Covers({"O14", "O15"})
  @Tag("capacity")
  void aRetryStormOfPutsLeavesUsefulWorkAndTheLeader() throws Exception {
    Mix puts = Mix.parse("put", KeySpace.of(1_000, 8 << 10, 0));
    assertThat(survivesStorm(3, "--election-timeout=500", puts))
        .as("answers in time, of all that was written")
        .isGreaterThan(0.5);
  }

  @Test
  @Tag("alone")
  @Covers({"O14", "O15"})
  @Tag("gate")
  void aRetryStormThatTakesAllProcessorsLeavesTheLeaderAndTheLeases() throws Exception {
    // With both CPUs saturated, a member can be descheduled for a whole second.
    survivesStorm(3, Program.STEADY_LEADER, Mix.parse("put", KEYS));
  }

  /**
   * Checks that the leader and the leases stay, and returns the part of the writes after the onset
   * that was answered in time.
   */
  private double survivesStorm(int memberCount, String electionTimeout, Mix write)
      throws Exception {
    // Proxies would stall with this JVM, which generates the storm.
    List<Program> programs =
        Collections.nCopies(memberCount, Program.mooring("lmdb", electionTimeout));
    try (ServerCluster cluster = ServerCluster.startDirect(temp, programs);
        GrpcConnector connector = new GrpcConnector(2, GrpcConnector.Credentials.NONE);
        // The instances are other programs, which the storm's own event loops must not hold up.
        GrpcConnector bystanders = new GrpcConnector(1, GrpcConnector.Credentials.NONE)) {
      int leader = cluster.awaitLeader();
      List<Endpoint> members =
          cluster.clientPorts().stream()
              .map(port -> new Endpoint("127.0.0.1", port, false))
              .toList();

      double[] rates = new double[STORM_SECONDS];
      try (ClientPool load = ClientPool.connect(connector, members, KEYS, 1_024, 1)) {
        load.prepare(1);
        load.run(write, 0, 3, ClientPool.PhaseListener.NONE);
        double best = load.run(write, 0, 3, ClientPool.PhaseListener.NONE).succeededCalls() / 3.0;
        Arrays.fill(rates, 2 * best);
      }
      long term = cluster.term(leader);
      RegistryShape shape = RegistryShape.quiet(300, 10, 6, RegistryShape.Style.JAVA).withTtl(6);
      try (RegistryClients instances = new RegistryClients(bystanders, members, shape);
          RawClient client = Stores.connect(cluster.process(leader))) {
        instances.register().thenCompose(done -> instances.watch()).get(1, TimeUnit.MINUTES);

        long beganNs = System.nanoTime();
        CompletableFuture<Mark> afterOnset =
            CompletableFuture.supplyAsync(
                () -> Mark.now(client, beganNs),
                CompletableFuture.delayedExecutor(ONSET_SECONDS, TimeUnit.SECONDS));
        RetryStorm.Outcome storm = RetryStorm.run(connector, members, write, rates);

        assertThat(Arrays.stream(storm.failed()).sum()).as("it was an overload").isPositive();
        Stores.awaitWrites(client);
        double written = (double) (revision(client) - afterOnset.join().revision);
        long inTime = Arrays.stream(storm.succeeded()).skip(afterOnset.join().second).sum();
        assertThat(instances.outcome(1).get(1, TimeUnit.MINUTES).expired()).isZero();
        assertThat(cluster.term(leader)).isEqualTo(term);
        return inTime / written;
      }
    }
  }

  /** A revision, and the first whole second of the storm after it. */
  private record Mark(long revision, long second) {
    static Mark now(RawClient client, long beganNs) {
      long reached =
          Stores.await()
              .until(
                  () ->
                      client.call(
                          "etcdserverpb.Maintenance/Status",
                          StatusRequest.getDefaultInstance(),
                          StatusResponse.getDefaultInstance()),
                  status -> status.ok())
              .value()
              .getHeader()
              .getRevision();
      return new Mark(reached, 1 + TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - beganNs));
    }
  }

  private static long revision(RawClient client) {
    return Calls.put(client, "probe", "").value().getHeader().getRevision();
  }

  @Test
  @Covers("O9")
  @Tag("gate")
  void tenThousandStreamsRenewTheirLeasesThroughAFollower() {
    try (ServerCluster cluster = ServerCluster.start(temp, Stores.program("lmdb", 256), 3);
        RawClient client = Stores.connect(cluster.process((cluster.awaitLeader() + 1) % 3))) {
      long term = cluster.term(0);
      Counter<LeaseGrantResponse> granted = new Counter<>(LeaseGrantResponse::getTTL);
      for (int id = 1; id <= STREAMS; id++) {
        LeaseGrantRequest grant = LeaseGrantRequest.newBuilder().setID(id).setTTL(300).build();
        ClientCalls.asyncUnaryCall(
            client.open(
                "etcdserverpb.Lease/LeaseGrant", grant, LeaseGrantResponse.getDefaultInstance()),
            grant,
            granted);
        if (id % 1_000 == 0) {
          granted.await(id);
        }
      }
      Counter<LeaseKeepAliveResponse> renewed = new Counter<>(LeaseKeepAliveResponse::getTTL);
      List<StreamObserver<LeaseKeepAliveRequest>> streams =
          Stream.generate(() ->
                  client.stream(
                      "etcdserverpb.Lease/LeaseKeepAlive",
                      LeaseKeepAliveRequest.getDefaultInstance(),
                      LeaseKeepAliveResponse.getDefaultInstance(),
                      renewed))
              .limit(STREAMS)
              .toList();

      for (int round = 1; round <= 3; round++) {
        for (int i = 0; i < STREAMS; i++) {
          streams.get(i).onNext(LeaseKeepAliveRequest.newBuilder().setID(i + 1).build());
        }
        renewed.await(round * STREAMS);
      }

      assertThat(cluster.term(0)).isEqualTo(term);
    }
  }

  /** Counts the answers that show a living lease. */
  private static final class Counter<R> implements StreamObserver<R> {
    private final ToLongFunction<R> ttl;
    private final AtomicInteger living = new AtomicInteger();
    private volatile @Nullable Throwable failure;

    Counter(ToLongFunction<R> ttl) {
      this.ttl = ttl;
    }

    void await(int count) {
      Stores.await()
          .untilAsserted(() -> assertThat(living).as("last failure: %s", failure).hasValue(count));
    }

    @Override
    public void onNext(R answer) {
      living.addAndGet(ttl.applyAsLong(answer) > 0 ? 1 : 0);
    }

    @Override
    public void onError(Throwable cause) {
      failure = cause;
    }

    @Override
    public void onCompleted() {}
  }
}
