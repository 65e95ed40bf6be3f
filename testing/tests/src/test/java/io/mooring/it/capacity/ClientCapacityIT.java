package io.mooring.it.capacity;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.stub.StreamObserver;
import io.mooring.api.etcdserverpb.LeaseKeepAliveRequest;
import io.mooring.api.etcdserverpb.WatchCreateRequest;
import io.mooring.api.etcdserverpb.WatchRequest;
import io.mooring.api.etcdserverpb.WatchResponse;
import io.mooring.api.testing.Covers;
import io.mooring.it.ServerProcess;
import io.mooring.net.http.RawHttp2;
import io.mooring.testing.Calls;
import io.mooring.testing.JsonClient;
import io.mooring.testing.MetricsPage;
import io.mooring.testing.RawClient;
import io.mooring.testing.Tools;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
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

/** How many clients a member takes, and which of them gives way. */
@Tag("long")
@Covers({"O24", "O5", "J4"})
@EnabledOnOs(value = OS.LINUX, disabledReason = "needs many addresses on loopback, and 8,000 files")
class ClientCapacityIT {

  private static final String LEAK = "127.0.0.2";
  private static final String OTHER = "127.0.0.3";
  private static final String RENEW = "Lease/LeaseKeepAlive";

  @TempDir Path temp;
  private final List<AutoCloseable> clients = new ArrayList<>();

  @AfterEach
  void disconnect() throws Exception {
    for (AutoCloseable client : clients) {
      client.close();
    }
    clients.clear();
  }

  @ParameterizedTest
  @ValueSource(strings = {"lmdb", "rocksdb", "memory"})
  void aSmallStoreLendsItsMemoryAndTakesItBackForTheLargestDelete(String engine) throws Exception {
    try (ServerProcess member = Stores.start(temp, engine, 256, "--unsafe-no-fsync");
        RawClient writer = Stores.connect(member)) {
      Stores.awaitWrites(writer);
      try (RawClient watching = Stores.connect(member)) {
        assertThat(new Watchers(watching).create(120_000)).isEqualTo(120_000);
      }
      Stores.await().until(() -> metric(member, "held") < 1 << 20);
      for (int i = 0; i < 8_000; i++) {
        renew(connect(member, LEAK));
      }
      assertThat(metric(member, "evictions_total")).isZero();

      int keys = Stores.fill(writer, 160_000, 0);
      if (!engine.equals("memory")) {
        String refusal = Stores.deleteBelow(writer, keys).status().getDescription();
        Matcher fitting =
            Pattern.compile("\\d{6}").matcher(String.valueOf(refusal).replace(",", ""));
        assertThat(fitting.find()).as(refusal).isTrue();
        keys = Integer.parseInt(fitting.group());
      }

      assertThat(Stores.deleteBelow(writer, keys).value().getDeleted())
          .isEqualTo(keys)
          .isGreaterThan(80_000);
      assertThat(metric(member, "evictions_total")).isPositive();
      assertThat(MetricsPage.of(member.clientPort()).value("mooring_client_connections"))
          .as("those that fit beside the delete")
          .isGreaterThan(1_500);
      renew(connect(member, OTHER));
      member.awaitOutput("the last was " + LEAK);
      assertThat(member.output()).doesNotContain("released twice");
    }
  }

  @Test
  void aUserThatLeaksWatchersLosesSomeToAnotherAtTheSameAddress() {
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

      assertThat(leak.create(1_000)).isLessThan(100);
      assertThat(leak.cancelled.get()).isBetween(900, 1_100);
      assertThat(other.cancelled).hasValue(0);
      assertThat(Calls.put(shop, "still", "served").ok()).isTrue();
      member.awaitOutput("is the user shop at 127.0.0.1");
    }
  }

  private static String token(JsonClient json, String user) {
    return json.rpc("auth/authenticate", JsonObject.of("name", user, "password", "secret"))
        .getString("token");
  }

  @Test
  void leakedStreamsGiveWayAndTheRenewalsOfTheirConnectionGoOn() throws IOException {
    try (ServerProcess member = Stores.start(temp, "lmdb", 64)) {
      RawHttp2 leak = connect(member, LEAK);
      for (int i = 0; i < 6_000; i++) {
        leak.open("Watch/Watch");
      }
      int renewals = renew(leak);

      for (int i = 0; i < 300; i++) {
        renew(connect(member, OTHER));
      }

      renew(leak, renewals);
      assertThat(metric(member, "evictions_total")).isGreaterThan(300);
      Stores.await()
          .until(
              () -> {
                MetricsPage page = MetricsPage.of(member.clientPort());
                return page.value("etcd_debugging_mvcc_watch_stream_total") + 301
                    <= page.value("mooring_client_streams");
              });
    }
  }

  @Test
  void leakedConnectionsAndQueriesGiveWayAtTheirLimits() throws IOException {
    int consul = Tools.freePort();
    try (ServerProcess member =
        Stores.start(
            temp, "lmdb", 96, "--max-connections=40", "--listen-consul=127.0.0.1:" + consul)) {
      List<Socket> queries = new ArrayList<>();
      for (int i = 0; i < 30; i++) {
        queries.add(query(consul, LEAK));
      }
      Stores.await()
          .until(
              () ->
                  MetricsPage.of(member.clientPort())
                          .value("mooring_client_share_held{resource=\"waiting_queries\"}")
                      == 30);
      assertThat(status(query(consul, LEAK))).isEqualTo("429");
      Socket other = query(consul, OTHER);
      member.awaitOutput("30 blocking queries, so the largest holders have lost 1 ");
      new JsonClient(consul).send("PUT /v1/kv/flag", "on");
      assertThat(status(other)).isEqualTo("200");
      List<String> statuses = new ArrayList<>();
      for (Socket query : queries) {
        statuses.add(status(query));
      }
      assertThat(statuses).containsOnly("200", "429").containsOnlyOnce("429");

      RawHttp2 renewing = connect(member, LEAK);
      int renewals = renew(renewing);
      for (int i = 0; i < 15; i++) {
        renew(connect(member, OTHER));
      }
      assertThat(socket(member.clientPort(), LEAK).getInputStream().read()).isEqualTo(-1);
      renew(renewing, renewals);
    }
  }

  private Socket query(int port, String from) throws IOException {
    Socket socket = socket(port, from);
    socket
        .getOutputStream()
        .write(
            "GET /v1/kv/flag?index=1 HTTP/1.1\r\nHost: localhost\r\n\r\n"
                .getBytes(StandardCharsets.UTF_8));
    return socket;
  }

  private static String status(Socket query) throws IOException {
    return new String(query.getInputStream().readNBytes(12), StandardCharsets.UTF_8).substring(9);
  }

  private Socket socket(int port, String from) throws IOException {
    Socket socket =
        new Socket(InetAddress.getLoopbackAddress(), port, InetAddress.getAllByName(from)[0], 0);
    socket.setSoTimeout(Stores.TIMEOUT_MS);
    clients.add(socket);
    return socket;
  }

  private RawHttp2 connect(ServerProcess member, String from) throws IOException {
    return new RawHttp2(socket(member.clientPort(), from), new byte[0]);
  }

  /** Opens a stream of renewals, and returns its id once that has answered. */
  private static int renew(RawHttp2 connection) throws IOException {
    int stream = connection.open(RENEW);
    renew(connection, stream);
    return stream;
  }

  private static void renew(RawHttp2 connection, int stream) throws IOException {
    connection.message(stream, 0, LeaseKeepAliveRequest.newBuilder().setID(1).build());
    connection.send();
    assertThat(connection.readAnswer()).isEqualTo(stream);
  }

  private static double metric(ServerProcess member, String name) {
    return MetricsPage.of(member.clientPort())
        .value("mooring_client_share_" + name + "{resource=\"memory\"}");
  }

  /** One watch stream. */
  private static final class Watchers implements StreamObserver<WatchResponse> {
    final AtomicInteger cancelled = new AtomicInteger();
    private final AtomicInteger created = new AtomicInteger();
    private final AtomicInteger refused = new AtomicInteger();
    private final StreamObserver<WatchRequest> requests;

    Watchers(RawClient client) {
      requests = client.watch(this);
    }

    /** Returns how many of them the member has created. */
    int create(int count) {
      created.set(0);
      refused.set(0);
      for (int i = 0; i < count; i++) {
        ByteString key = ByteString.copyFromUtf8("/services/pay/" + i);
        requests.onNext(
            WatchRequest.newBuilder()
                .setCreateRequest(WatchCreateRequest.newBuilder().setKey(key))
                .build());
      }
      Stores.await().until(() -> created.get() + refused.get() == count);
      return created.get();
    }

    @Override
    public void onNext(WatchResponse response) {
      if (response.getCreated()) {
        (response.getCanceled() ? refused : created).incrementAndGet();
      } else if (response.getCancelReason().contains("too many watchers")) {
        cancelled.incrementAndGet();
      }
    }

    @Override
    public void onError(Throwable cause) {}

    @Override
    public void onCompleted() {}
  }
}
