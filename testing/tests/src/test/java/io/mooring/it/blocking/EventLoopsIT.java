package io.mooring.it.blocking;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.grpc.netty.GrpcSslContexts;
import io.mooring.api.testing.Covers;
import io.mooring.api.testing.Volume;
import io.mooring.client.Get;
import io.mooring.client.MooringClient;
import io.mooring.console.ConsoleAccessTest;
import io.mooring.it.ServerProcess;
import io.mooring.it.cluster.Program;
import io.mooring.it.cluster.Puts;
import io.mooring.it.cluster.ServerCluster;
import io.mooring.it.registry.table.Site;
import io.mooring.member.AccessTableTest;
import io.mooring.member.datadir.EngineGenerations;
import io.mooring.testing.Calls;
import io.mooring.testing.JsonClient;
import io.mooring.testing.RawClient;
import io.mooring.testing.Tools;
import io.mooring.testing.Users;
import io.mooring.testing.WatchTape;
import io.mooring.testkit.ClusterMember;
import io.mooring.testkit.MooringCluster;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.util.InsecureTrustManagerFactory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.xbill.DNS.DClass;
import org.xbill.DNS.Message;
import org.xbill.DNS.Name;
import org.xbill.DNS.Section;
import org.xbill.DNS.SimpleResolver;
import org.xbill.DNS.Type;

/**
 * No event loop touches a file, sleeps, parks, resolves a name or reads an engine's files, from the
 * start of a member to its stop. The load comes from the tables that must have every RPC and route.
 */
@Covers("J1")
@DisabledOnOs(
    value = OS.WINDOWS,
    disabledReason = "BlockingCalls names classes of the JDK for Unix")
class EventLoopsIT {

  private static final List<String> ENGINES = List.of("lmdb", "rocksdb", "memory");

  @TempDir Path directory;
  private BlockingCalls calls;

  @BeforeEach
  void prepareAgent() throws Exception {
    calls = new BlockingCalls(directory);
  }

  @Test
  void noneBlocksUnderEveryApiOnEachEngine() throws Exception {
    List<String> options = new ArrayList<>(ServerProcess.QUICK_START);
    options.addAll(calls.jvmOptions());
    MooringCluster.Builder builder =
        MooringCluster.builder().dns().childProcess(options.toArray(String[]::new));
    for (int member = 0; member < ENGINES.size(); member++) {
      builder.flag(member, "storage-engine", ENGINES.get(member));
    }
    try (Site site = new Site(ENGINES.size(), builder)) {
      List<ClusterMember> members = site.cluster.members();
      if (Volume.isShort()) {
        site.sendEverySample(members.subList(0, 2)); // the engines that read files
      } else {
        members.forEach(member -> site.sendEverySample(List.of(member)));
      }
      for (ClusterMember member : members) {
        // Its caches are empty afterwards, so reads need the engine's files.
        member.stop();
        member.restart();
        readEverything(member);
        askDns(member);
        JsonClient http = new JsonClient(member.clientUrl());
        readPages(http);
        ConsoleAccessTest.callEveryRoute(http);
        try (RawClient client = new RawClient(member.clientUrl().getPort())) {
          AccessTableTest.callEveryRpc(client);
        }
      }
      site.cluster.advance(Duration.ofDays(1)); // all leases expire
      site.cluster.compact();
    }
    assertThat(calls.found()).isEmpty();
  }

  private static void readEverything(ClusterMember member) throws Exception {
    try (MooringClient client =
        MooringClient.builder()
            .urls(List.of(member.clientUrl()))
            .discoverMembers(false)
            .timeout(Duration.ofMinutes(1))
            .build()) {
      for (var key : client.execute(Get.prefix("/data/")).join().keyValues()) {
        assertThat(client.history(key.key(), 3).join()).isNotEmpty();
      }
    }
    try (RawClient client = new RawClient(member.clientUrl().getPort())) {
      String instance = "{\"Addr\":\"127.0.0.1:80\"}";
      long revision =
          Calls.put(client, "/services/pay/a", instance).value().getHeader().getRevision();
      WatchTape.ofAllKeys(client, 1).awaitRevision(revision);
    }
  }

  private static void askDns(ClusterMember member) throws IOException {
    SimpleResolver resolver = new SimpleResolver(member.dnsAddress());
    Name name = Name.fromString("pay.service.mooring.");
    Message query = Message.newQuery(org.xbill.DNS.Record.newRecord(name, Type.SRV, DClass.IN));
    for (boolean tcp : List.of(false, true)) {
      resolver.setTCP(tcp);
      await().until(() -> !resolver.send(query).getSection(Section.ANSWER).isEmpty());
    }
  }

  private static void readPages(JsonClient http) {
    for (String page :
        List.of(
            "/readyz", "/livez", "/health", "/metrics", "/version", "/debug/vars", "/console/")) {
      await(page).pollDelay(Duration.ZERO).until(() -> http.get(page).statusCode() == 200);
    }
    http.put("through the gateway", "", 0);
  }

  @Test
  @Tag("full")
  void noneBlocksWhileMembersAreReplacedAndRepaired() throws IOException {
    String[] agent = calls.jvmOptions().toArray(String[]::new);
    List<Program> programs =
        Program.mixed("--max-held-log-bytes=0").stream()
            .map(program -> program.withJvmFlags(agent))
            .toList();
    try (ServerCluster cluster = ServerCluster.startDirect(directory, programs);
        Puts puts = new Puts(cluster, 60_000)) {
      puts.outgrowLog(cluster.awaitLeader()); // so each engine sends a snapshot and loads one
      for (int member = 0; member < programs.size(); member++) {
        int leader = (member + 1) % programs.size();
        cluster.makeLeader(leader);
        cluster.remove(leader, cluster.memberId(member));
        cluster.awaitEnd(member);
        cluster.wipe(member);
        cluster.announce(leader, member);
        cluster.restart(member);
        cluster.process(member).awaitOutput("installed the Raft snapshot");
        cluster.process(member).awaitOutput("ready to serve");
      }

      cluster.kill9(0);
      Path store = new EngineGenerations(cluster.dataDir(0)).live();
      Files.writeString(store.resolve("data.mdb"), "damaged");
      cluster.restart(0);
      cluster.process(0).awaitOutput("ready to serve");
      assertThat(cluster.dataDir(0).resolve("member/REPAIRED")).exists();
    }
    assertThat(calls.found()).isEmpty();
  }

  /** The program adds its log, and here TLS, host names, users and an audit log. */
  @Test
  @Tag("gate")
  void noneBlocksInTheProgramWithTheSettingsOfProduction() throws Exception {
    Map<String, Integer> peerPorts = new TreeMap<>();
    ENGINES.forEach(engine -> peerPorts.put(engine, Tools.freePort()));
    SslContext tls =
        GrpcSslContexts.forClient().trustManager(InsecureTrustManagerFactory.INSTANCE).build();
    try (ServerProcess lmdb = start("lmdb", peerPorts);
        ServerProcess rocksdb = start("rocksdb", peerPorts);
        ServerProcess memory = start("memory", peerPorts)) {
      List<ServerProcess> members = List.of(lmdb, rocksdb, memory);
      members.forEach(member -> member.awaitOutput("ready to serve"));
      for (ServerProcess member : members) {
        try (RawClient client = RawClient.secure(member.clientPort(), tls)) {
          if (member == lmdb) {
            Users.enable(client, "secret");
          }
          AccessTableTest.callEveryRpc(client.as(Users.logIn(client, "root", "secret")));
        }
      }
      for (ServerProcess member : members) {
        member.sigterm();
        assertThat(member.awaitEnd()).isZero();
      }
    }
    assertThat(calls.found()).isEmpty();
  }

  private ServerProcess start(String engine, Map<String, Integer> peerPorts) {
    int port = Tools.freePort();
    List<String> command = new ArrayList<>(ServerProcess.jvm());
    command.addAll(calls.jvmOptions());
    command.addAll(
        List.of(
            "-jar",
            ServerProcess.jar().toString(),
            "--name=" + engine,
            "--storage-engine=" + engine,
            "--data-dir=" + directory.resolve(engine),
            "--audit-log=" + directory.resolve(engine + ".audit"),
            "--preset=registry",
            "--election-timeout=5000",
            "--auto-tls",
            "--peer-auto-tls",
            "--listen-client-urls=https://localhost:" + port,
            "--advertise-client-urls=https://localhost:" + port,
            "--listen-peer-urls=https://localhost:" + peerPorts.get(engine),
            "--initial-advertise-peer-urls=https://localhost:" + peerPorts.get(engine),
            ENGINES.stream()
                .map(name -> name + "=https://localhost:" + peerPorts.get(name))
                .collect(Collectors.joining(",", "--initial-cluster=", ""))));
    return ServerProcess.run(command, Map.of(), port);
  }

  @Test
  @Tag("planted")
  void aPlantedCallOfEachKindIsFound() throws IOException {
    List<String> command = ServerProcess.testClassCommand(PlantedCalls.class);
    command.addAll(command.indexOf("-cp"), calls.jvmOptions());
    command.add(directory.toString());
    try (ServerProcess planted = ServerProcess.run(command, Map.of(), 0)) {
      assertThat(planted.awaitEnd(120)).as(planted.output()).isZero();
    }
    assertThat(String.join("\n", calls.found()))
        .contains(
            "Files.writeString",
            "Thread.sleep",
            "LockSupport.parkNanos",
            "FromNameService",
            "LmdbCursor",
            "RocksCursor")
        .doesNotContain("getLastModifiedTime");
  }
}
