package io.mooring.it.faults;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.grpc.Status;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.StreamObserver;
import io.mooring.api.etcdserverpb.CompactionRequest;
import io.mooring.api.etcdserverpb.CompactionResponse;
import io.mooring.api.etcdserverpb.DeleteRangeRequest;
import io.mooring.api.etcdserverpb.DeleteRangeResponse;
import io.mooring.api.etcdserverpb.LeaseGrantRequest;
import io.mooring.api.etcdserverpb.LeaseGrantResponse;
import io.mooring.api.etcdserverpb.PutRequest;
import io.mooring.api.etcdserverpb.PutResponse;
import io.mooring.api.etcdserverpb.RangeRequest;
import io.mooring.api.etcdserverpb.RangeResponse;
import io.mooring.api.etcdserverpb.StatusRequest;
import io.mooring.api.etcdserverpb.StatusResponse;
import io.mooring.api.testing.Covers;
import io.mooring.it.ServerProcess;
import io.mooring.it.cluster.Program;
import io.mooring.testing.JsonClient;
import io.mooring.testing.RawClient;
import io.mooring.testing.Tools;
import io.vertx.core.json.JsonObject;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * A member with a heap of 96 MB. Neither the data of the memory engine nor a burst of large writes
 * makes the JVM run out of memory.
 */
@Tag("gate")
class HeapQuotaIT {

  private static final int VALUE_BYTES = 1_000_000;

  /** A number of values that used to crash the process. */
  private static final int DEADLY = 66;

  private static final int ROUNDS = 3;

  @TempDir Path temp;

  private static final int BURST = 200;

  private ServerProcess start() {
    return start("memory");
  }

  private ServerProcess start(String engine) {
    int port = Tools.freePort();
    List<String> command = new ArrayList<>(ServerProcess.javaCommand());
    command.add(command.indexOf("-jar"), "-Xmx96m"); // the last -Xmx wins
    command.addAll(
        List.of(
            "--data-dir=" + temp.resolve("data"),
            "--storage-engine=" + engine,
            Program.MANUAL_COMPACTION,
            "--listen-client-urls=" + ServerProcess.url(port),
            "--advertise-client-urls=" + ServerProcess.url(port),
            "--listen-peer-urls=" + ServerProcess.url(Tools.freePort())));
    return ServerProcess.run(command, Map.of(), port).whenReady("ready to serve client requests");
  }

  @Test
  @Covers("M12")
  void fullStoreRefusesWritesServesReadsAndRecoversAcrossKills() {
    for (int round = 0; round < ROUNDS; round++) {
      int stored;
      try (ServerProcess server = start();
          RawClient client = new RawClient(server.clientPort())) {
        stored = fill(client);
        StatusResponse status =
            ok(
                client,
                "Maintenance/Status",
                StatusRequest.getDefaultInstance(),
                StatusResponse.getDefaultInstance());
        assertThat(status.getDbSizeQuota())
            .as("a later round begins with one value, and writes it once more")
            .isBetween((long) stored * VALUE_BYTES, (stored + 2L) * VALUE_BYTES);
        server.kill9();
      }
      try (ServerProcess server = start();
          RawClient client = new RawClient(server.clientPort())) {
        RangeRequest last = RangeRequest.newBuilder().setKey(key(stored - 1)).build();
        RangeResponse found = ok(client, "KV/Range", last, RangeResponse.getDefaultInstance());
        assertThat(found.getKvs(0).getValue().size()).isEqualTo(VALUE_BYTES);
        assertThat(put(client, stored).getCode()).isEqualTo(Status.Code.RESOURCE_EXHAUSTED);
        makeRoom(client, stored);
        Awaitility.await().atMost(Duration.ofSeconds(20)).until(() -> put(client, 0).isOk());
      }
    }
  }

  /** The console sorts a prefix's keys by lease if there are fewer of them than leases. */
  @Test
  void theConsoleListsLeasedKeysThatDoNotFitInTheHeap() {
    int keys = 1_200;
    try (ServerProcess server = start("lmdb");
        RawClient client = new RawClient(server.clientPort())) {
      for (int id = 1; id <= keys + 2; id++) {
        LeaseGrantRequest grant = LeaseGrantRequest.newBuilder().setID(id).setTTL(900).build();
        ok(client, "Lease/LeaseGrant", grant, LeaseGrantResponse.getDefaultInstance());
      }
      for (int id = 1; id <= keys; id++) {
        ByteString key = ByteString.copyFromUtf8("/large/" + id + "x".repeat(80_000));
        PutRequest put = PutRequest.newBuilder().setKey(key).setLease(id).build();
        ok(client, "KV/Put", put, PutResponse.getDefaultInstance());
      }
      JsonClient http = new JsonClient(server.clientPort());
      http.put("/large/z/1", "", 1);

      String query = JsonObject.of("prefix", JsonClient.base64("/large/")).encode();
      JsonObject locks = http.post("/console/api/locks/list", query).body();

      assertThat(locks.getInteger("total")).isOne();
    }
  }

  /** Without a limit on requests in progress, 32 such writes at once ended the process. */
  @ParameterizedTest
  @ValueSource(strings = {"lmdb", "memory"})
  @Covers("O6")
  void aBurstOfLargeWritesIsAnswered(String engine) throws Exception {
    List<RawClient> clients = new ArrayList<>();
    try (ServerProcess server = start(engine)) {
      CountDownLatch answered = new CountDownLatch(BURST);
      Map<String, Integer> results = new ConcurrentHashMap<>();
      ByteString value = ByteString.copyFrom(new byte[VALUE_BYTES]);
      for (int i = 0; i < BURST; i++) {
        if (i % 50 == 0) {
          clients.add(new RawClient(server.clientPort()));
        }
        PutRequest put = PutRequest.newBuilder().setKey(key(i)).setValue(value).build();
        ClientCalls.asyncUnaryCall(
            clients.get(i / 50).open("etcdserverpb.KV/Put", put, PutResponse.getDefaultInstance()),
            put,
            new ResultCounter(results, answered));
      }
      try (RawClient other = new RawClient(server.clientPort())) {
        PutRequest small = PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("s")).build();
        ok(other, "KV/Put", small, PutResponse.getDefaultInstance());
      }
      assertThat(answered.await(60, TimeUnit.SECONDS)).as("%s", results).isTrue();
      assertThat(server.isAlive()).as(server.output()).isTrue();
      // The memory engine is full before the end of the burst.
      assertThat(results.keySet())
          .isSubsetOf(
              engine.equals("memory")
                  ? Set.of("OK", "etcdserver: mvcc: database space exceeded")
                  : Set.of("OK"));
    } finally {
      clients.forEach(RawClient::close);
    }
  }

  private record ResultCounter(Map<String, Integer> results, CountDownLatch answered)
      implements StreamObserver<PutResponse> {
    @Override
    public void onNext(PutResponse value) {}

    @Override
    public void onError(Throwable t) {
      count(String.valueOf(Status.fromThrowable(t).getDescription()));
    }

    @Override
    public void onCompleted() {
      count("OK");
    }

    private void count(String result) {
      results.merge(result, 1, Integer::sum);
      answered.countDown();
    }
  }

  /** Puts values until the store is full; returns the number of successful puts. */
  private static int fill(RawClient client) {
    for (int i = 0; i < DEADLY; i++) {
      Status status = put(client, i);
      if (!status.isOk()) {
        assertThat(status.getDescription()).isEqualTo("etcdserver: mvcc: database space exceeded");
        assertThat(i).isGreaterThan(10);
        return i;
      }
    }
    throw new AssertionError("no quota");
  }

  private static void makeRoom(RawClient client, int stored) {
    DeleteRangeRequest all =
        DeleteRangeRequest.newBuilder().setKey(key(0)).setRangeEnd(key(stored)).build();
    long revision =
        ok(client, "KV/DeleteRange", all, DeleteRangeResponse.getDefaultInstance())
            .getHeader()
            .getRevision();
    CompactionRequest compact =
        CompactionRequest.newBuilder().setRevision(revision).setPhysical(true).build();
    ok(client, "KV/Compact", compact, CompactionResponse.getDefaultInstance());
  }

  private static ByteString key(int number) {
    return ByteString.copyFromUtf8(String.format(Locale.ROOT, "key/%04d", number));
  }

  private static Status put(RawClient client, int number) {
    PutRequest put =
        PutRequest.newBuilder()
            .setKey(key(number))
            .setValue(ByteString.copyFrom(new byte[VALUE_BYTES]))
            .build();
    return client.call("etcdserverpb.KV/Put", put, PutResponse.getDefaultInstance()).status();
  }

  private static <R extends Message> R ok(
      RawClient client, String method, Message request, R reply) {
    return client.call("etcdserverpb." + method, request, reply).value();
  }
}
