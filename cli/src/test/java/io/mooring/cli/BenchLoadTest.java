package io.mooring.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.mooring.api.etcdserverpb.AuthEnableRequest;
import io.mooring.api.etcdserverpb.AuthEnableResponse;
import io.mooring.api.etcdserverpb.AuthUserAddRequest;
import io.mooring.api.etcdserverpb.AuthUserAddResponse;
import io.mooring.api.etcdserverpb.AuthUserGrantRoleRequest;
import io.mooring.api.etcdserverpb.AuthUserGrantRoleResponse;
import io.mooring.api.etcdserverpb.DeleteRangeRequest;
import io.mooring.api.etcdserverpb.DeleteRangeResponse;
import io.mooring.api.etcdserverpb.LeaseLeasesRequest;
import io.mooring.api.etcdserverpb.LeaseLeasesResponse;
import io.mooring.api.etcdserverpb.LeaseRevokeRequest;
import io.mooring.api.etcdserverpb.LeaseRevokeResponse;
import io.mooring.api.etcdserverpb.PutRequest;
import io.mooring.api.etcdserverpb.RangeRequest;
import io.mooring.api.etcdserverpb.RangeResponse;
import io.mooring.api.mvccpb.KeyValue;
import io.mooring.api.registry.InstanceRecord;
import io.mooring.backup.BackupKeys;
import io.mooring.bench.load.BackupData;
import io.mooring.bench.load.ClientPool;
import io.mooring.bench.load.Distribution;
import io.mooring.bench.load.FanOut;
import io.mooring.bench.load.KeySpace;
import io.mooring.bench.load.KeyWatchers;
import io.mooring.bench.load.Mix;
import io.mooring.bench.load.OpenLoopTraffic;
import io.mooring.bench.load.PeriodicCompactor;
import io.mooring.bench.load.Recorder;
import io.mooring.bench.load.RegistryClients;
import io.mooring.bench.load.RegistryShape;
import io.mooring.bench.load.RegistryShape.Style;
import io.mooring.loadclient.Endpoint;
import io.mooring.loadclient.GrpcConnector;
import io.mooring.loadclient.GrpcConnector.Credentials;
import io.mooring.net.tls.CertificateAuthority.Use;
import io.mooring.net.tls.TestAuthority;
import io.mooring.testing.TestNode;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import org.HdrHistogram.Histogram;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Runs every operation of {@code mooring bench} against a member, which must answer all rightly.
 */
@Tag("benchmarks")
class BenchLoadTest {

  private static final KeySpace SPACE = KeySpace.of(1_200, 300, 8);

  @TempDir private static Path directory;

  private static TestNode member;
  private static GrpcConnector connector;
  private static ClientPool load;

  @BeforeAll
  static void start() throws IOException {
    member = TestNode.start(directory, "memory");
    connector = new GrpcConnector(1, Credentials.NONE);
    Endpoint endpoint = new Endpoint("127.0.0.1", member.clientPort(), false);
    load = ClientPool.connect(connector, List.of(endpoint), SPACE, 8, 1);
    load.prepare(1);
  }

  @AfterAll
  static void stop() throws IOException {
    ClientPool.deleteKeysAndLeases(
        connector, new Endpoint("127.0.0.1", member.clientPort(), false), SPACE);
    load.close();
    connector.close();
    member.close();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "put",
        "get",
        "get-serializable",
        "range-10",
        "range-1200",
        "range-1200-paged",
        "range-1200-streamed",
        "range-10-counted",
        "txn",
        "compare-and-put",
        "delete",
        "lease",
        "renew",
        "renew-each",
        "renew=40,range-10=35,get=15,put=10"
      })
  void everyAnswerIsRight(String operations) throws IOException {
    Mix mix = Mix.parse(operations, SPACE);
    Recorder closed = load.run(mix, 0, 0.2, ClientPool.PhaseListener.NONE);
    assertThat(closed.failures()).isEmpty();
    assertThat(closed.allLatencies().getTotalCount()).isPositive();
  }

  @Test
  void aFixedRateIsKeptAndEveryArrivalIsCounted() throws IOException {
    Recorder paced = load.run(Mix.parse("get", SPACE), 100, 0.5, ClientPool.PhaseListener.NONE);
    assertThat(paced.failures()).isEmpty();
    assertThat(paced.allLatencies().getTotalCount()).isEqualTo(50);
  }

  @Test
  void cleaningDeletesInPartsAndRevokesEveryLease(@TempDir Path own) throws IOException {
    KeySpace space = KeySpace.of(25_000, 10, 300);
    try (TestNode node = TestNode.start(own, "memory")) {
      Endpoint endpoint = new Endpoint("127.0.0.1", node.clientPort(), false);
      try (ClientPool twoClients = ClientPool.connect(connector, List.of(endpoint), space, 2, 1)) {
        twoClients.prepare(1);
      }
      long filledRevision = countAll(endpoint).getHeader().getRevision();
      ClientPool.deleteKeysAndLeases(connector, endpoint, space);
      // Finding nothing to remove is no failure.
      ClientPool.deleteKeysAndLeases(connector, endpoint, space);
      RangeResponse keys = countAll(endpoint);
      assertThat(keys.getCount()).isZero();
      assertThat(keys.getHeader().getRevision()).isEqualTo(filledRevision + 3);
      LeaseLeasesResponse leases =
          connector.call(
              endpoint,
              "/etcdserverpb.Lease/LeaseLeases",
              LeaseLeasesRequest.getDefaultInstance(),
              LeaseLeasesResponse.parser());
      assertThat(leases.getLeasesList()).isEmpty();
    }
  }

  @Test
  void everyAnswerIsRightWithTheKeysOfABackup(@TempDir Path own) throws IOException {
    List<KeyValue> entries = new ArrayList<>();
    for (int i = 0; i < 600; i++) {
      // Keys before and after the digits, which are prefixes of each other; values from empty on.
      String key = (i < 300 ? "/" : "z") + "k".repeat(i);
      entries.add(
          KeyValue.newBuilder()
              .setKey(ByteString.copyFromUtf8(key))
              .setValue(ByteString.copyFromUtf8("9".repeat(i)))
              .build());
    }
    KeySpace space =
        new KeySpace(
            new BackupData(entries::forEach, Path.of(System.getProperty("java.io.tmpdir"))),
            4,
            Distribution.ZIPFIAN,
            false);
    Mix mix =
        Mix.parse(
            "put,get,delete,range-10,range-600-paged,range-600-streamed,range-10-counted", space);
    try (TestNode node = TestNode.start(own, "memory")) {
      List<Endpoint> endpoints = List.of(new Endpoint("127.0.0.1", node.clientPort(), false));
      try (ClientPool clients = ClientPool.connect(connector, endpoints, space, 4, 1);
          FanOut fanOut = FanOut.open(connector, endpoints, space, 2, 1)) {
        clients.prepare(1);
        Recorder recorder = clients.run(mix, 200, 0.5, ClientPool.PhaseListener.NONE);
        assertThat(recorder.failures()).isEmpty();
        assertThat(recorder.allLatencies().getTotalCount()).isEqualTo(100);
        assertThat(
                fanOut.run(100, 0.3, ClientPool.PhaseListener.NONE).toLastWatcher().getTotalCount())
            .isEqualTo(30);
      }
      ClientPool.deleteKeysAndLeases(connector, endpoints.get(0), space);
      assertThat(countAll(endpoints.get(0)).getCount()).isZero();
    }
  }

  private static RangeResponse countAll(Endpoint server) throws IOException {
    ByteString zero = ByteString.copyFrom(new byte[1]);
    RangeRequest all =
        RangeRequest.newBuilder().setKey(zero).setRangeEnd(zero).setCountOnly(true).build();
    return connector.call(server, "/etcdserverpb.KV/Range", all, RangeResponse.parser());
  }

  @Test
  void usersAndCertificatesWork(@TempDir Path own) throws IOException {
    TestAuthority authority = new TestAuthority(own, "clients");
    authority.write("server", authority.issue("server", Use.SERVER));
    authority.write("client", authority.issue("client", Use.CLIENT));
    Path trusted = authority.write("ca.crt");
    Credentials credentials =
        new Credentials(trusted, own.resolve("client.crt"), own.resolve("client.key"), "root:pw");
    try (TestNode node =
            TestNode.start(
                own.resolve("data"),
                "memory",
                "--listen-client-urls=https://127.0.0.1:0",
                "--client-cert-auth",
                "--cert-file=" + own.resolve("server.crt"),
                "--key-file=" + own.resolve("server.key"),
                "--trusted-ca-file=" + trusted);
        GrpcConnector secure = new GrpcConnector(1, credentials)) {
      Endpoint endpoint = new Endpoint("127.0.0.1", node.clientPort(), true);
      String auth = "/etcdserverpb.Auth/";
      secure.call(
          endpoint,
          auth + "UserAdd",
          AuthUserAddRequest.newBuilder().setName("root").setPassword("pw").build(),
          AuthUserAddResponse.parser());
      secure.call(
          endpoint,
          auth + "UserGrantRole",
          AuthUserGrantRoleRequest.newBuilder().setUser("root").setRole("root").build(),
          AuthUserGrantRoleResponse.parser());
      secure.call(
          endpoint,
          auth + "AuthEnable",
          AuthEnableRequest.getDefaultInstance(),
          AuthEnableResponse.parser());
      secure.logIn(endpoint);
      try (ClientPool users = ClientPool.connect(secure, List.of(endpoint), SPACE, 2, 1)) {
        users.prepare(1);
        Recorder recorder =
            users.run(Mix.parse("put", SPACE), 0, 0.1, ClientPool.PhaseListener.NONE);
        assertThat(recorder.failures()).isEmpty();
        assertThat(recorder.allLatencies().getTotalCount()).isPositive();
      }
    }
  }

  @Test
  void everyWatcherOfTheRegistrySeesEveryChange() {
    Endpoint endpoint = new Endpoint("127.0.0.1", member.clientPort(), false);
    RegistryClients registry =
        new RegistryClients(connector, List.of(endpoint), RegistryShape.oneService(50, 10));
    registry.register().join();
    registry.watch().join();
    registry.deploy(20);
    registry.updateAtRate(100, 1).join();
    RegistryClients.Outcome outcome = registry.outcome(10).join();
    registry.finish().join();
    assertThat(outcome.missed()).isZero();
    assertThat(outcome.expired()).isZero();
    assertThat(outcome.latencies().getTotalCount()).isEqualTo(120);
  }

  @ParameterizedTest
  @EnumSource(names = {"GO", "JAVA"})
  void quietClientsOutliveTheirTtlAndTheirConnections(Style style) {
    Endpoint endpoint = new Endpoint("127.0.0.1", member.clientPort(), false);
    RegistryShape shape = new RegistryShape(100, 5, 20, 6, style, 6, "/services/s%d/", 200, 0, 8);
    RegistryClients registry =
        new RegistryClients(connector, List.of(endpoint, endpoint, endpoint), shape);
    registry.connect(8).join();
    registry.register().join();
    registry.watch().join();
    registry.reregister(10, 1).join();
    registry.reconnect();
    registry.reregister(10, 7).join();
    RegistryClients.Outcome outcome = registry.outcome(10).join();
    assertThat(outcome.missed()).isZero();
    assertThat(outcome.expired()).isZero();
    assertThat(registry.takeLatencies().join().getTotalCount()).isEqualTo(80 * 4);
    assertThat(registry.renewalCount()).isPositive();
    registry.finish().join();
  }

  @Test
  void normalTrafficGetsEveryResponseAndEventAcrossAReconnect() {
    Endpoint endpoint = new Endpoint("127.0.0.1", member.clientPort(), false);
    RegistryClients registry =
        new RegistryClients(connector, List.of(endpoint), RegistryShape.fleet(200).unrenewed());
    registry.register().join();
    registry.watch().join();
    OpenLoopTraffic traffic = new OpenLoopTraffic(registry);
    traffic.start(2_000, Integer.MAX_VALUE);
    awaitResponsesOfEachKind(traffic);
    registry.reconnect();
    awaitResponsesOfEachKind(traffic);

    assertThat(traffic.stop(30).join()).as("requests without a response").isZero();
    assertThat(registry.outcome(30).join().warnings("member")).isEmpty();
    assertThat(registry.takeLatencies().join().getTotalCount())
        .as("each replacement reaches the 20 watchers of its service")
        .isEqualTo(20 * registry.outcome(0).join().replaced());
    registry.finish().join();
  }

  @Test
  void periodicRenewalsOutliveTheTtlAndReportAnEndedLease() throws IOException {
    Endpoint endpoint = new Endpoint("127.0.0.1", member.clientPort(), false);
    RegistryShape shape =
        new RegistryShape(20, 1, 0, 3, Style.UNRENEWED, 6, "/services/periodic%d/", 200, 0, 8);
    try (RegistryClients registry = new RegistryClients(connector, List.of(endpoint), shape)) {
      OpenLoopTraffic traffic = new OpenLoopTraffic(registry);
      traffic.renewPeriodically(10);
      registry.register(0, 10).join();
      traffic.renewPeriodically(20);
      registry.register(10, 15).join();

      // Four rounds take longer than the TTL.
      Histogram renewals = new Histogram(3);
      await()
          .atMost(Duration.ofMinutes(1))
          .until(() -> {
            renewals.add(traffic.takeLatencies().join().get(OpenLoopTraffic.Request.RENEW));
            return renewals.getTotalCount() > 4 * 15;
          });
      assertThat(registry.outcome(0).join().expired()).isZero();

      ByteString key = ByteString.copyFromUtf8("/services/periodic0/12");
      RangeRequest get = RangeRequest.newBuilder().setKey(key).build();
      RangeResponse instance =
          connector.call(endpoint, "/etcdserverpb.KV/Range", get, RangeResponse.parser());
      connector.call(
          endpoint,
          "/etcdserverpb.Lease/LeaseRevoke",
          LeaseRevokeRequest.newBuilder().setID(instance.getKvs(0).getLease()).build(),
          LeaseRevokeResponse.parser());
      await().atMost(Duration.ofMinutes(1)).until(() -> registry.outcome(0).join().expired() == 1);
      registry.finish().join();
    }
  }

  @Test
  void renewingInstancesHaveTheRecordsOfTheJavaClient() throws IOException {
    Endpoint endpoint = new Endpoint("127.0.0.1", member.clientPort(), false);
    RegistryClients registry =
        new RegistryClients(connector, List.of(endpoint), RegistryShape.growing(10));
    registry.register().join();
    RangeRequest list =
        RangeRequest.newBuilder()
            .setKey(ByteString.copyFromUtf8("/services/s00000/"))
            .setRangeEnd(ByteString.copyFromUtf8("/services/s000000"))
            .build();
    RangeResponse found =
        connector.call(endpoint, "/etcdserverpb.KV/Range", list, RangeResponse.parser());
    registry.finish().join();

    assertThat(found.getKvsList())
        .hasSize(10)
        .allSatisfy(key -> {
          InstanceRecord instance = InstanceRecord.parse(key.getValue().toStringUtf8(), true);
          assertThat(key.getLease()).isNotZero();
          assertThat(instance.hasClientLayout()).isTrue();
          assertThat(instance.via()).isEmpty();
        });
  }

  private static void awaitResponsesOfEachKind(OpenLoopTraffic traffic) {
    await()
        .until(() ->
            traffic.takeLatencies().join().values().stream()
                .allMatch(it -> it.getTotalCount() > 0));
  }

  @Test
  void aKeyThatAnotherClientDeletesCountsAsAVanishedInstance() throws IOException {
    Endpoint endpoint = new Endpoint("127.0.0.1", member.clientPort(), false);
    RegistryClients registry =
        new RegistryClients(connector, List.of(endpoint), RegistryShape.quiet(20, 3, 2, Style.GO));
    registry.register().join();
    registry.watch().join();
    connector.call(
        endpoint,
        "/etcdserverpb.KV/DeleteRange",
        DeleteRangeRequest.newBuilder()
            .setKey(ByteString.copyFromUtf8("/services/s00000/7"))
            .build(),
        DeleteRangeResponse.parser());
    registry.deploy(1); // who has this change has the deletion
    assertThat(registry.outcome(10).join().expired()).isOne();
    registry.finish().join();
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2})
  void everyWatcherSeesEveryChange(int loops) throws IOException {
    Endpoint endpoint = new Endpoint("127.0.0.1", member.clientPort(), false);
    try (GrpcConnector several = new GrpcConnector(loops, Credentials.NONE);
        FanOut fanOut = FanOut.open(several, List.of(endpoint), SPACE, 25, loops)) {
      FanOut.Outcome full = fanOut.run(0, 0.3, ClientPool.PhaseListener.NONE);
      assertThat(full.missed()).isZero();
      assertThat(full.failure()).isEmpty();
      assertThat(full.toLastWatcher().getTotalCount()).isPositive();
      FanOut.Outcome paced = fanOut.run(100, 0.5, ClientPool.PhaseListener.NONE);
      assertThat(paced.missed()).isZero();
      assertThat(paced.toFirstWatcher().getTotalCount()).isEqualTo(50);
      assertThat(paced.toLastWatcher().getTotalCount()).isEqualTo(50);
      assertThat(paced.toLastWatcher().getMean())
          .isGreaterThanOrEqualTo(paced.toFirstWatcher().getMean());
    }
  }

  @Test
  void aWrongAnswerCountsAsAFailure() throws IOException {
    // The keys have values of 300 bytes, so that this key space finds each of them wrong.
    Mix other = Mix.parse("get", KeySpace.of(1_200, 301, 8));
    Recorder recorder = load.run(other, 100, 0.1, ClientPool.PhaseListener.NONE);
    assertThat(recorder.succeededCalls()).isZero();
    assertThat(recorder.failures())
        .containsKey("incorrect response: a key has another key's value");
  }

  @Test
  void eachPutOfALeasedKeyReachesOneWatcher(@TempDir Path own) throws IOException {
    KeySpace space = new KeySpace(SPACE.data(), 8, Distribution.UNIFORM, true);
    try (TestNode node = TestNode.start(own.resolve("data"), "memory")) {
      Endpoint endpoint = new Endpoint("127.0.0.1", node.clientPort(), false);
      try (ClientPool clients = ClientPool.connect(connector, List.of(endpoint), space, 4, 1);
          KeyWatchers watchers = new KeyWatchers(connector, List.of(endpoint), space, 17, 0)) {
        clients.prepare(1);
        long filled = countAll(endpoint).getHeader().getRevision();
        Recorder puts =
            clients.run(
                Mix.parse("put,compare-and-put", space), 0, 0.2, ClientPool.PhaseListener.NONE);
        long changes = countAll(endpoint).getHeader().getRevision() - filled;

        assertThat(puts.failures()).isEmpty();
        assertThat(changes).isPositive().isEqualTo(puts.allLatencies().getTotalCount());
        await().until(watchers::events, events -> events == space.count() + changes);
        assertThat(keysAt(endpoint, 0).stream().map(KeyValue::getLease).distinct())
            .hasSize(8)
            .doesNotContain(0L);
      }
    }
  }

  @Test
  void compactionKeepsTheHistoryOfOnePeriod() throws IOException {
    Endpoint endpoint = new Endpoint("127.0.0.1", member.clientPort(), false);
    PeriodicCompactor compaction = new PeriodicCompactor(connector, 100);
    ClientPool.PhaseListener phase =
        compaction.wrapListener(200, List.of(endpoint), ClientPool.PhaseListener.NONE);
    long first = countAll(endpoint).getHeader().getRevision();
    phase.mayStop(0, 0);
    assertThat(compaction.takeWarnings()).isEmpty();
    load.prepare(1);
    phase.mayStop(99, 0);
    assertThat(compaction.takeWarnings()).isEmpty();
    assertThat(keysAt(endpoint, first - 1)).isNotEmpty();

    phase.mayStop(100, 0);
    assertThat(compaction.takeWarnings()).isEmpty();
    assertThatThrownBy(() -> keysAt(endpoint, first - 1)).hasMessageContaining("compacted");
    assertThat(keysAt(endpoint, first)).isNotEmpty();
  }

  @Test
  void aRunningServerIsNeverCompacted(@TempDir Path own) throws IOException {
    try (TestNode node = TestNode.start(own.resolve("data"), "memory")) {
      Endpoint endpoint = new Endpoint("127.0.0.1", node.clientPort(), false);
      String output =
          new Terminal()
              .output(
                  "bench put --keys=100 --clients=4 --rounds=1 --seconds=1 --warm-up=1",
                  "--endpoints=" + endpoint,
                  "--output=" + own.resolve("a.html"));

      assertThat(output).containsPattern("Throughput +[1-9]");
      assertThat(keysAt(endpoint, 2)).hasSize(100);
    }
  }

  private static List<KeyValue> keysAt(Endpoint server, long revision) throws IOException {
    ByteString zero = ByteString.copyFrom(new byte[1]);
    RangeRequest all =
        RangeRequest.newBuilder().setKey(zero).setRangeEnd(zero).setRevision(revision).build();
    return connector
        .call(server, "/etcdserverpb.KV/Range", all, RangeResponse.parser())
        .getKvsList();
  }

  @Test
  void aBackupReadInPartsHasTheSameKeys(@TempDir Path own) throws IOException {
    Path backup = own.resolve("backup.db");
    Map<String, String> expected = new TreeMap<>();
    SplittableRandom random = new SplittableRandom(1);
    try (TestNode node = TestNode.start(own.resolve("data"), "memory")) {
      Endpoint endpoint = new Endpoint("127.0.0.1", node.clientPort(), false);
      for (int i = 0; i < 150; i++) {
        String name = "key" + random.nextInt(30);
        ByteString key = ByteString.copyFromUtf8(name);
        if (random.nextInt(3) == 0) {
          expected.remove(name);
          var delete = DeleteRangeRequest.newBuilder().setKey(key).build();
          connector.send(endpoint, "/etcdserverpb.KV/DeleteRange", delete).join();
        } else {
          String value = i + "v".repeat(random.nextInt(500));
          expected.put(name, value);
          var put = PutRequest.newBuilder().setKey(key).setValue(ByteString.copyFromUtf8(value));
          connector.send(endpoint, "/etcdserverpb.KV/Put", put.build()).join();
        }
      }
      new Terminal().output("snapshot save", backup.toString(), "--endpoints=" + endpoint);
    }

    Collection<KeyValue> whole = BackupKeys.read(backup, key -> true);
    assertThat(whole)
        .map(entry -> entry.getValue().toStringUtf8())
        .containsExactlyElementsOf(expected.values());
    for (long heapBytes : List.of(1L, 1_000L, 4_000L, Long.MAX_VALUE)) {
      List<KeyValue> parts = new ArrayList<>();
      BackupKeys.forEach(backup, heapBytes, parts::add);
      assertThat(parts).as("in %s bytes", heapBytes).containsExactlyElementsOf(whole);
    }
  }
}
