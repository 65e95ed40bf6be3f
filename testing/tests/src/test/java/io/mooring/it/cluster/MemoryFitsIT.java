package io.mooring.it.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.stub.StreamObserver;
import io.mooring.api.etcdserverpb.DeleteRangeRequest;
import io.mooring.api.etcdserverpb.DeleteRangeResponse;
import io.mooring.api.etcdserverpb.PutRequest;
import io.mooring.api.etcdserverpb.RangeRequest;
import io.mooring.api.etcdserverpb.RangeResponse;
import io.mooring.api.etcdserverpb.TxnRequest;
import io.mooring.api.etcdserverpb.TxnResponse;
import io.mooring.api.etcdserverpb.WatchCreateRequest;
import io.mooring.api.etcdserverpb.WatchRequest;
import io.mooring.api.etcdserverpb.WatchResponse;
import io.mooring.api.testing.Covers;
import io.mooring.base.MemoryUse;
import io.mooring.testing.JsonClient;
import io.mooring.testing.MetricsPage;
import io.mooring.testing.RawClient;
import io.mooring.testing.Tools;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.URLEncoder;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Three members with 256 MiB have a nearly full catalogue. Clients of all APIs make each of them
 * hold all that they can, at the same time, and then comes a delete close to the limit of a
 * revision. A member exits at an OutOfMemoryError.
 */
@Tag("capacity")
class MemoryFitsIT {

  private static final int MEMBERS = 3;
  private static final int KIB = 1 << 10;
  private static final int MIB = 1 << 20;
  private static final Duration TIMEOUT = Duration.ofSeconds(180);

  /** Their delete takes 66 MiB, and a revision may have 76. */
  private static final int KEYS = 120_000;

  private static final int TXN_KEYS = 120;
  private static final int INSTANCES = 1_200;
  private static final int LARGE_VALUES = 8;

  /** The leader keeps three watchers of its own, for Consul's sessions and its KV. */
  private static final int OWN_WATCHERS_BYTES = 3 * 580;

  /** The accounts that the clients fill. */
  private static final List<MemoryUse> ABUSED =
      List.of(
          MemoryUse.WATCHERS,
          MemoryUse.WAITING_QUERIES,
          MemoryUse.REPLIES,
          MemoryUse.GATEWAY_REQUESTS,
          MemoryUse.LARGE_HTTP,
          MemoryUse.WATCH_RESPONSES);

  private record Ports(int client, int consul, int eureka) {}

  private final ExecutorService threads = Executors.newCachedThreadPool();
  private final Queue<AutoCloseable> clients = new ConcurrentLinkedQueue<>();

  @AfterEach
  void disconnect() throws Exception {
    threads.shutdownNow();
    for (AutoCloseable client = clients.poll(); client != null; client = clients.poll()) {
      client.close();
    }
  }

  @Test
  @Covers({"J4", "G7"})
  void membersSurviveAllApisAtOnceAndALargeDelete(@TempDir Path temp) throws Exception {
    List<Integer> dialectPorts = Stream.generate(Tools::freePort).limit(2 * MEMBERS).toList();
    List<Program> programs =
        IntStream.range(0, MEMBERS)
            .mapToObj(i -> program(dialectPorts.get(i), dialectPorts.get(MEMBERS + i)))
            .toList();
    try (ServerCluster cluster = ServerCluster.start(temp, programs)) {
      List<Ports> members =
          IntStream.range(0, MEMBERS)
              .mapToObj(i ->
                  new Ports(
                      cluster.clientPorts().get(i),
                      dialectPorts.get(i),
                      dialectPorts.get(MEMBERS + i)))
              .toList();
      Ports leader = members.get(cluster.awaitLeader());
      RawClient writer = connect(leader);
      fill(writer, leader);

      List<Runnable> abuse = new ArrayList<>();
      members.forEach(member -> abuse.addAll(abuseOf(member)));
      abuse.add(() -> IntStream.range(0, 2).forEach(round -> putLargeValues(writer)));
      atOnce(abuse);
      deleteAllKeys(writer);

      for (int i = 0; i < MEMBERS; i++) {
        RawClient reader = connect(members.get(i));
        Awaitility.await().atMost(TIMEOUT).until(() -> hasNoKeys(reader));
        assertThat(cluster.isAlive(i)).as(cluster::outputs).isTrue();
      }
      disconnect();
      members.forEach(MemoryFitsIT::assertRefusedAndRecovered);
      assertThat(cluster.outputs()).doesNotContain("OutOfMemory", "released twice");
    }
  }

  private static Program program(int consulPort, int eurekaPort) {
    return Program.mooring(
            "lmdb",
            "--unsafe-no-fsync",
            "--listen-consul=127.0.0.1:" + consulPort,
            "--listen-eureka=127.0.0.1:" + eurekaPort)
        .withJvmFlags("-Xmx256m");
  }

  private RawClient connect(Ports member) {
    RawClient client = new RawClient(member.client, TIMEOUT.toMillis());
    clients.add(client);
    return client;
  }

  private void atOnce(List<Runnable> tasks) {
    tasks.stream()
        .map(task -> CompletableFuture.runAsync(task, threads))
        .toList()
        .forEach(CompletableFuture::join);
  }

  // The data.

  private void fill(RawClient writer, Ports leader) {
    List<Runnable> writers = new ArrayList<>();
    for (int part = 0; part < 4; part++) {
      int first = part * KEYS / 4;
      writers.add(() -> {
        for (int from = first; from < first + KEYS / 4; from += TXN_KEYS) {
          write(
              writer,
              IntStream.range(from, from + TXN_KEYS)
                  .mapToObj(i -> put(String.format(Locale.ROOT, "/k/%0397d", i), "")));
        }
      });
    }
    atOnce(writers);
    for (int from = 0; from < INSTANCES; from += 40) {
      write(writer, IntStream.range(from, from + 40).mapToObj(MemoryFitsIT::instance));
    }
    putLargeValues(writer);
    JsonClient consul = new JsonClient(leader.consul);
    Awaitility.await()
        .atMost(TIMEOUT)
        .until(() -> consul.send("PUT /v1/kv/rules", "r".repeat(400 * KIB)).statusCode() == 200);
  }

  private static PutRequest instance(int number) {
    String service = "s" + number % 10;
    JsonObject value =
        JsonObject.of("id", "i" + number, "name", service)
            .put("endpoints", JsonArray.of("http://10.0.0.1:" + (1 + number)))
            .put("metadata", JsonObject.of("padding", "m".repeat(20 * KIB)));
    return put("/services/" + service + "/i" + number, value.encode());
  }

  private static void putLargeValues(RawClient writer) {
    for (int i = 0; i < LARGE_VALUES; i++) {
      write(writer, Stream.of(put("/large/" + i, "v".repeat(MIB / 2))));
    }
  }

  private static PutRequest put(String key, String value) {
    return PutRequest.newBuilder().setKey(bytes(key)).setValue(bytes(value)).build();
  }

  private static ByteString bytes(String text) {
    return ByteString.copyFromUtf8(text);
  }

  /** Repeats a write that is refused, or that meets an election on a loaded machine. */
  private static void write(RawClient writer, Stream<PutRequest> puts) {
    TxnRequest.Builder txn = TxnRequest.newBuilder();
    puts.forEach(put -> txn.addSuccessBuilder().setRequestPut(put));
    Awaitility.await()
        .pollDelay(Duration.ZERO)
        .pollInSameThread()
        .atMost(TIMEOUT)
        .until(() ->
            writer.call("etcdserverpb.KV/Txn", txn.build(), TxnResponse.getDefaultInstance()).ok());
  }

  private static void deleteAllKeys(RawClient writer) {
    DeleteRangeRequest delete =
        DeleteRangeRequest.newBuilder().setKey(bytes("/k/")).setRangeEnd(bytes("/k0")).build();
    Awaitility.await()
        .pollDelay(Duration.ZERO)
        .atMost(TIMEOUT)
        .until(
            () ->
                writer.call(
                    "etcdserverpb.KV/DeleteRange",
                    delete,
                    DeleteRangeResponse.getDefaultInstance()),
            RawClient.Reply::ok);
  }

  private static boolean hasNoKeys(RawClient reader) {
    RangeRequest first =
        RangeRequest.newBuilder()
            .setKey(bytes("/k/"))
            .setRangeEnd(bytes("/k0"))
            .setCountOnly(true)
            .build();
    RawClient.Reply<RangeResponse> reply =
        reader.call("etcdserverpb.KV/Range", first, RangeResponse.getDefaultInstance());
    return reply.ok() && reply.value().getCount() == 0;
  }

  // The abuse. Each kind alone asks for more than the pool has.

  private List<Runnable> abuseOf(Ports member) {
    String watch =
        JsonObject.of(
                "create_request",
                JsonClient.key("/large/")
                    .put("range_end", JsonClient.base64("/large0"))
                    .put("start_revision", 1))
            .encode();
    String unfinished = post("/v3/kv/put", 2 * MIB, "{\"value\":\"" + "A".repeat(MIB));
    String filter = URLEncoder.encode("Service.ID matches `(xxxxxxxxxx){1000}`", UTF_8);
    String forEver = "index=1000000000&wait=10m";
    return List.of(
        () -> createWatchers(member),
        () -> askForRangesWithoutReading(member),
        () -> repeat(30, member.client, post("/v3/watch", watch.length(), watch)),
        () -> repeat(30, member.client, unfinished),
        () -> repeat(80, member.consul, get("/v1/kv/rules?" + forEver + "&reader=<n>")),
        () ->
            repeat(
                20, member.consul, get("/v1/health/service/s1?" + forEver + "&filter=" + filter)),
        () -> repeat(20, member.consul, get("/v1/catalog/service/s2?near=<n>")),
        () -> repeat(3, member.eureka, get("/eureka/apps")),
        () -> repeat(3, member.client, get("/catalogue/v1/instances?limit=1000")));
  }

  private void createWatchers(Ports member) {
    int count = 4_000;
    CountDownLatch answered = new CountDownLatch(count);
    StreamObserver<WatchRequest> stream =
        connect(member)
            .watch(
                new StreamObserver<>() {
                  @Override
                  public void onNext(WatchResponse response) {
                    answered.countDown();
                  }

                  @Override
                  public void onError(Throwable cause) {
                    onCompleted();
                  }

                  @Override
                  public void onCompleted() {
                    while (answered.getCount() > 0) {
                      answered.countDown();
                    }
                  }
                });
    WatchCreateRequest create =
        WatchCreateRequest.newBuilder().setKey(bytes("w".repeat(10 * KIB))).build();
    for (int i = 0; i < count; i++) {
      stream.onNext(WatchRequest.newBuilder().setCreateRequest(create).build());
    }
    Awaitility.await().atMost(TIMEOUT).until(() -> answered.getCount() == 0);
  }

  private void askForRangesWithoutReading(Ports member) {
    RawClient client = connect(member);
    RangeRequest range =
        RangeRequest.newBuilder()
            .setKey(bytes("/large/"))
            .setRangeEnd(bytes("/large0"))
            .setSerializable(true)
            .build();
    for (int i = 0; i < 25; i++) {
      ClientCall<RangeRequest, RangeResponse> call =
          client.open("etcdserverpb.KV/Range", range, RangeResponse.getDefaultInstance());
      call.start(new ClientCall.Listener<>() {}, new Metadata());
      call.sendMessage(range);
      call.halfClose();
    }
  }

  private static String get(String path) {
    return "GET " + path + " HTTP/1.1\r\nHost: localhost\r\n\r\n";
  }

  private static String post(String path, int length, String body) {
    return "POST "
        + path
        + " HTTP/1.1\r\nHost: localhost\r\nContent-Length: "
        + length
        + "\r\n\r\n"
        + body;
  }

  /** Sends a request on many connections, with their number for {@code <n>}, and reads nothing. */
  private void repeat(int count, int port, String request) {
    for (int i = 0; i < count; i++) {
      Socket socket = new Socket();
      clients.add(socket);
      try {
        socket.setReceiveBufferSize(4 * KIB);
        socket.connect(new InetSocketAddress("127.0.0.1", port));
        socket.getOutputStream().write(request.replace("<n>", Integer.toString(i)).getBytes(UTF_8));
      } catch (IOException closed) {
        // The member may close a client for which it has no memory.
      }
    }
  }

  private static void assertRefusedAndRecovered(Ports member) {
    Awaitility.await()
        .atMost(TIMEOUT)
        .ignoreExceptions()
        .untilAsserted(() -> {
          MetricsPage metrics = MetricsPage.of(member.client);
          assertThat(ABUSED)
              .filteredOn(use -> metric(metrics, "refusals_total", use) > 0)
              .hasSizeGreaterThanOrEqualTo(3);
          for (MemoryUse use : ABUSED) {
            assertThat(metric(metrics, "used_bytes", use))
                .as(use.label())
                .isLessThanOrEqualTo(use == MemoryUse.WATCHERS ? OWN_WATCHERS_BYTES : 0);
          }
          assertThat(new JsonClient(member.consul).get("/v1/health/service/s1").statusCode())
              .isEqualTo(200);
        });
  }

  private static double metric(MetricsPage metrics, String name, MemoryUse use) {
    return metrics.value("mooring_memory_" + name + "{account=\"" + use.label() + "\"}");
  }
}
