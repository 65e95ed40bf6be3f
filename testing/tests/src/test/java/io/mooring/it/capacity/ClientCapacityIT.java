package io.mooring.it.capacity;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.mooring.api.etcdserverpb.LeaseKeepAliveRequest;
import io.mooring.api.testing.Covers;
import io.mooring.api.v3lockpb.LockRequest;
import io.mooring.api.v3lockpb.LockResponse;
import io.mooring.client.Codec;
import io.mooring.client.Hold;
import io.mooring.client.MooringClient;
import io.mooring.client.PrefixCache;
import io.mooring.client.Watch;
import io.mooring.it.ServerProcess;
import io.mooring.it.cluster.Program;
import io.mooring.it.cluster.ServerCluster;
import io.mooring.net.http.RawHttp2;
import io.mooring.testing.Calls;
import io.mooring.testing.JsonClient;
import io.mooring.testing.MetricsPage;
import io.mooring.testing.RawClient;
import io.mooring.testing.Tools;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.net.Socket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** How many clients a member takes, what it refuses, and how the refused ones recover. */
@Covers({"O24", "O5", "J4"})
@EnabledOnOs(value = OS.LINUX, disabledReason = "needs many addresses on loopback, and 8,000 files")
@Tag("capacity")
class ClientCapacityIT {

  private static final String LEAK = "127.0.0.2";
  private static final String OTHER = "127.0.0.3";
  private static final int KEYS = 160_000;

  @TempDir Path temp;

  private final List<Host> hosts = new ArrayList<>();

  @AfterEach
  void disconnect() throws IOException {
    for (Host host : hosts) {
      host.close();
    }
    hosts.clear();
  }

  private Host host(ServerProcess member, String address) {
    Host host = new Host(address, member.clientPort(), null);
    hosts.add(host);
    return host;
  }

  @ParameterizedTest
  @ValueSource(strings = {"lmdb", "rocksdb", "memory"})
  void aGrowingStoreLeavesClientsWhatTheyHaveBorrowed(String engine) throws Exception {
    try (ServerProcess member = Stores.start(temp, engine, 256, "--unsafe-no-fsync");
        RawClient writer = Stores.connect(member)) {
      Stores.awaitWrites(writer);
      try (RawClient watching = Stores.connect(member)) {
        assertThat(new Watchers(watching).create(120_000)).isEqualTo(120_000);
      }
      Stores.await().until(() -> heldBytes(member) < 1 << 20);
      Host proxy = host(member, LEAK);
      List<Renewals> fleet = new ArrayList<>();
      for (int i = 0; i < 8_000; i++) {
        fleet.add(Renewals.on(proxy.http2()));
      }

      int keys = engine.equals("memory") ? fillHeap(writer) : fillDisk(writer);
      assertThat(Stores.deleteBelow(writer, keys).value().getDeleted()).isEqualTo(keys);

      for (Renewals instance : fleet) {
        instance.send();
      }
      for (Renewals instance : fleet) {
        instance.awaitAnswer();
      }
      Renewals.on(host(member, OTHER).http2());
      member.awaitOutput("clients are using");
      disconnect();
      Stores.awaitWrites(writer);
      Stores.await().until(() -> Stores.deleteBelow(writer, Math.min(KEYS, keys + 80_000)).ok());
      assertThat(member.output()).doesNotContain("released twice");
    }
  }

  /** Returns the number of keys, all of which can be deleted at once. */
  private static int fillHeap(RawClient writer) {
    int keys = 0;
    RawClient.Reply<?> reply = Stores.putKeys(writer, keys, 0);
    while (reply.ok()) {
      keys += Stores.TXN_KEYS;
      reply = Stores.putKeys(writer, keys, 0);
    }
    assertThat(reply.status().getDescription()).contains("the largest consumer is " + LEAK);
    assertThat(keys).isGreaterThan(10_000);
    return keys;
  }

  /** No put is refused. Returns the number of keys that can be deleted at once. */
  private static int fillDisk(RawClient writer) {
    assertThat(Stores.fill(writer, KEYS, 0)).isEqualTo(KEYS);
    int fitting = fittingKeys(writer);
    assertThat(fitting).isBetween(1_000, 80_000);
    return fitting * 9 / 10; // what clients hold varies with their calls
  }

  private static int fittingKeys(RawClient writer) {
    String refusal = String.valueOf(Stores.deleteBelow(writer, KEYS).status().getDescription());
    Matcher fitting = Pattern.compile("at most (\\d+) keys").matcher(refusal);
    assertThat(fitting.find()).as(refusal).isTrue();
    return Integer.parseInt(fitting.group(1));
  }

  @Test
  @Covers("M16")
  void theClientsOfAFollowerLimitADeleteThroughTheLeader() {
    Program program = Stores.program("lmdb", 128, "--unsafe-no-fsync", Program.STEADY_LEADER);
    try (ServerCluster cluster = ServerCluster.start(temp, program, 3)) {
      int leader = cluster.awaitLeader();
      ServerProcess follower = cluster.process((leader + 1) % 3);
      RawClient writer = host(cluster.process(leader), OTHER).client();
      Watchers leak = new Watchers(host(follower, LEAK).client());
      leak.leak();

      assertThat(Stores.fill(writer, KEYS, 0)).isEqualTo(KEYS);
      assertThat(Stores.deleteBelow(writer, 60_000).status().getDescription())
          .contains("in use by clients or the store", "limited by member");
      Stores.deleteBelow(writer, fittingKeys(writer) * 9 / 10).value();

      Calls.put(writer, Watchers.key(0), "still watched").value();
      Stores.await().until(() -> leak.events.get() > 0);
      assertThat(leak.cancelled).hasValue(0);
    }
  }

  @Test
  void aUserThatLeaksWatchersLeavesSomeForAnotherOnTheSameConnection() {
    try (ServerProcess member = Stores.start(temp, "lmdb", 64);
        RawClient proxy = Stores.connect(member)) {
      JsonClient json = new JsonClient(member.clientPort());
      json.rpc("auth/role/add", JsonObject.of("name", "root"));
      for (String user : List.of("root", "shop")) {
        json.rpc("auth/user/add", JsonObject.of("name", user, "password", "secret"));
        json.rpc("auth/user/grant", JsonObject.of("user", user, "role", "root"));
      }
      json.rpc("auth/enable", "{}");
      RawClient shop = proxy.as(token(json, "shop"));
      Watchers other = new Watchers(proxy.as(token(json, "root")));
      Watchers leak = new Watchers(shop);

      assertThat(leak.create(70_000)).isBetween(30_000, 69_000);
      assertThat(other.create(1_000)).isEqualTo(1_000);
      assertThat(leak.create(1_000)).isZero();

      assertThat(leak.cancelled).hasValue(0);
      assertThat(other.cancelled).hasValue(0);
      assertThat(Calls.put(shop, "still", "served").ok()).isTrue();
      member.awaitOutput("is user shop at 127.0.0.1");
    }
  }

  private static String token(JsonClient json, String user) {
    return json.rpc("auth/authenticate", JsonObject.of("name", user, "password", "secret"))
        .getString("token");
  }

  @Test
  void aConnectionThatLeaksStreamsStillRenewsAndLeavesSomeForOthers() throws IOException {
    try (ServerProcess member = Stores.start(temp, "lmdb", 64)) {
      RawHttp2 leak = host(member, LEAK).http2();
      for (int i = 0; i < 6_000; i++) {
        leak.open("Watch/Watch");
      }
      Renewals own = Renewals.on(leak);
      double streams = metric(member, "etcd_debugging_mvcc_watch_stream_total");

      Host other = host(member, OTHER);
      for (int i = 0; i < 150; i++) {
        Renewals.on(other.http2());
      }

      own.renew();
      assertThat(metric(member, "mooring_refusals_total{reason=\"calls\"}"))
          .isEqualTo(6_000 - streams);
      assertThat(metric(member, "etcd_debugging_mvcc_watch_stream_total")).isEqualTo(streams);
    }
  }

  @Test
  void aLoneClientGetsAllConnectionsAndQueriesAndOthersStillGetSome() throws IOException {
    int consul = Tools.freePort();
    try (ServerProcess member =
        Stores.start(
            temp, "lmdb", 96, "--max-connections=88", "--listen-consul=127.0.0.1:" + consul)) {
      Host proxy = host(member, LEAK);
      Host other = host(member, OTHER);
      Renewals early = Renewals.on(other.http2());
      List<Socket> queries = new ArrayList<>();
      for (int i = 0; i < 66; i++) {
        queries.add(proxy.query(consul, "blue"));
      }
      String waiting = "mooring_client_share_held{resource=\"waiting_queries\"}";
      Stores.await().until(() -> metric(member, waiting) == 66);

      assertThat(Host.status(proxy.query(consul, "blue"))).isEqualTo("429");
      queries.add(other.query(consul, "blue"));
      Stores.await().until(() -> metric(member, waiting) == 67);
      new JsonClient(consul).send("PUT /v1/kv/flag?ns=blue", "on");
      for (Socket query : queries) {
        assertThat(Host.status(query)).isEqualTo("200");
      }

      int connections = 67;
      while (proxy.connect()) {
        connections++;
      }
      assertThat(connections).as("beside the few of this test").isBetween(80, 88);
      Renewals.on(other.http2());
      early.renew();
    }
  }

  @Test
  void clientsThatGetNoWatcherRecoverAndKeepTheirPlacesInQueues() throws Exception {
    try (ServerProcess member = Stores.start(temp, "lmdb", 64);
        MooringClient client =
            MooringClient.builder()
                .endpoints(ServerProcess.url(member.clientPort()))
                .timeout(Duration.ofSeconds(5))
                .sessionTtl(Duration.ofSeconds(60))
                .build();
        RawClient neighbour = Stores.connect(member)) {
      client.blocking().watch(Watch.key("/keeps/the/stream"), update -> {});
      Hold first = client.blocking().acquire(client.lock("/lock"));
      // Two connections use up the share of the address, which the other clients have too.
      Host leaking = host(member, "127.0.0.1");
      new Watchers(leaking.client()).leak();
      new Watchers(leaking.client()).leak();

      Watchers refused = new Watchers(neighbour);
      assertThat(refused.create(1)).isZero();
      assertThat(Status.fromThrowable(refused.failure).getCode())
          .isEqualTo(Status.Code.UNAVAILABLE);
      String watch = "{\"create_request\":{\"key\":\"YQ==\"}}";
      assertThat(new JsonClient(member.clientPort()).send("POST /v3/watch", watch).statusCode())
          .isEqualTo(429);

      PrefixCache<String> cache = client.cache("/settings/", Codec.STRING);
      CompletableFuture<Hold> second = client.lock("/lock").acquire();
      awaitQueue(member, 2);
      CompletableFuture<Boolean> third = CompletableFuture.supplyAsync(() -> lock(neighbour));
      awaitQueue(member, 3);
      first.close();
      Stores.await().until(second::isDone);
      assertThat(third).isNotDone();
      second.join().close();
      assertThat(third.join()).isTrue();

      Calls.put(neighbour, "/settings/colour", "blue").value();
      leaking.close();
      Stores.await().until(() -> cache.get("/settings/colour").equals(Optional.of("blue")));
    }
  }

  private static boolean lock(RawClient client) {
    LockRequest request =
        LockRequest.newBuilder().setName(ByteString.copyFromUtf8("/lock")).build();
    return client.call("v3lockpb.Lock/Lock", request, LockResponse.getDefaultInstance()).ok();
  }

  private static void awaitQueue(ServerProcess member, int length) {
    JsonObject keys = JsonClient.key("/lock/").put("range_end", JsonClient.base64("/lock0"));
    JsonClient json = new JsonClient(member.clientPort());
    Stores.await().until(() -> json.rpc("kv/range", keys).getJsonArray("kvs").size() == length);
  }

  private static double heldBytes(ServerProcess member) {
    return metric(member, "mooring_client_share_held{resource=\"memory\"}");
  }

  private static double metric(ServerProcess member, String series) {
    return MetricsPage.of(member.clientPort()).value(series);
  }

  /** A stream of renewals. */
  private record Renewals(RawHttp2 connection, int stream) {

    /** Opens one, and returns it once it has answered. */
    static Renewals on(RawHttp2 connection) throws IOException {
      Renewals renewals = new Renewals(connection, connection.open("Lease/LeaseKeepAlive"));
      renewals.renew();
      return renewals;
    }

    void renew() throws IOException {
      send();
      awaitAnswer();
    }

    void send() throws IOException {
      connection.message(stream, 0, LeaseKeepAliveRequest.newBuilder().setID(1).build());
      connection.send();
    }

    void awaitAnswer() throws IOException {
      assertThat(connection.readAnswer()).isEqualTo(stream);
    }
  }
}
