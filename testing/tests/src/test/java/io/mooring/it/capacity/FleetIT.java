package io.mooring.it.capacity;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.mooring.auth.KeyFiles;
import io.mooring.client.ClientBuilder;
import io.mooring.client.Get;
import io.mooring.client.KeyRange;
import io.mooring.client.MooringClient;
import io.mooring.client.MooringException;
import io.mooring.client.Permission;
import io.mooring.client.Put;
import io.mooring.client.Session;
import io.mooring.client.Tls;
import io.mooring.client.VertxClients;
import io.mooring.client.Watch;
import io.mooring.client.WatchEvent;
import io.mooring.client.WatchListener;
import io.mooring.client.WatchUpdate;
import io.mooring.it.ServerProcess;
import io.mooring.net.tls.CertificateAuthority.Use;
import io.mooring.net.tls.TestAuthority;
import io.mooring.testing.JsonClient;
import io.mooring.testing.MetricsPage;
import io.mooring.testing.Sources;
import io.mooring.testing.Tools;
import io.vertx.core.Vertx;
import io.vertx.core.json.JsonObject;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.IntConsumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * G2 with a user for each service: 1,000 programs of 300 users renew leases of 10 s and watch, on
 * members with the production guide's settings. They lose no lease and no event while members
 * restart and die. {@code PasswordSharingTest} is the short form.
 *
 * <p>This JVM stands in for 1,000 machines, but shares the members' CPUs. It therefore uses {@link
 * NativeClientTls}: with the JDK's TLS, its own handshakes take longer than a TTL. {@code
 * -Dfleet.jdkTls=true} selects the JDK's TLS that applications use, for a smaller {@code
 * -Dfleet.programs}.
 */
@Tag("alone")
@Tag("fleet")
class FleetIT {

  private static final int PROGRAMS = Integer.getInteger("fleet.programs", 1_000);
  private static final int USERS = PROGRAMS * 3 / 10;
  private static final Duration TTL = Duration.ofSeconds(10);
  private static final Duration LIMIT = Duration.ofSeconds(60);
  private static final long TRAINING_LIMIT_SECONDS = 600;
  private static final String TICK = "/config/tick";
  private static final String PASSWORD = "secret";

  /** Of the default cost. Members remember passwords by user, so each user costs a hash. */
  private static final String HASH = "$2a$10$MooringFleetOfProgramukg.UTdjy.x56KNefAX/cHQYvg160bPO";

  @TempDir Path directory;
  private final List<Member> members = Stream.of("a", "b", "c").map(Member::new).toList();
  private final Vertx vertx = Vertx.vertx();
  private final ExecutorService callbacks = Executors.newFixedThreadPool(2);
  private final ExecutorService starters = Executors.newFixedThreadPool(6);
  private final Queue<Program> programs = new ConcurrentLinkedQueue<>();
  private final Queue<String> watchFaults = new ConcurrentLinkedQueue<>();
  private String tokens;
  private SSLContext clientTls;

  /** The launcher's training takes minutes, which are no part of a member's start. */
  @BeforeAll
  static void train() {
    try (ServerProcess training = launch(List.of(), "only", 0)) {
      assertThat(training.awaitEnd(TRAINING_LIMIT_SECONDS)).as(training::output).isZero();
    }
  }

  @AfterEach
  void close() {
    starters.shutdownNow();
    running().forEach(Member::kill);
    vertx.close().await(); // and all clients
    callbacks.shutdown();
  }

  @Test
  void simpleTokens() {
    tokens = "simple";
    survivesRestartsAndKills();
  }

  @Test
  void signedTokens() throws Exception {
    tokens = "jwt,sign-method=EdDSA,ttl=5m,priv-key=" + new KeyFiles(directory).privateKey("EdDSA");
    survivesRestartsAndKills();
  }

  private void survivesRestartsAndKills() {
    found();
    MooringClient root = client().user("root", PASSWORD).build();
    long firstRevision = root.put(TICK, "").join().revision();

    vertx.setPeriodic(
        1_000,
        timer -> {
          var _ = root.put(TICK, ""); // the key's version counts those that succeed
        });
    inParallel(PROGRAMS, number -> programs.add(new Program(number, firstRevision)));
    awaitOneTtl();

    for (Member member : members) {
      member.stop();
      awaitOneTtl(); // a start takes processors that the others would not share in production
      member.start();
      member.awaitReady();
    }
    assertNothingLost(root, "a rolling restart");

    Member killed = leader();
    killed.kill();
    assertNothingLost(root, "the death of the leader");

    Member next = leader();
    killed.start();
    killed.awaitReady();
    next.kill();
    assertNothingLost(root, "a death right after a return");
  }

  /** Waits until every lease has been renewed or lost. */
  private void awaitOneTtl() {
    await()
        .pollDelay(TTL.plusSeconds(2))
        .atMost(LIMIT)
        .until(() ->
            programs.stream().noneMatch(one -> one.session.state() == Session.State.SUSPENDED));
  }

  private void assertNothingLost(MooringClient root, String scenario) {
    awaitOneTtl();
    assertThat(programs.stream().filter(one -> one.session.state().isFinal()).count())
        .as("leases lost in %s", scenario)
        .isZero();
    assertThat(root.execute(Get.prefix("/services/").countOnly()).join().count())
        .as("keys after %s", scenario)
        .isEqualTo(PROGRAMS);
    root.put(TICK, "").join();
    long version = root.get(TICK).join().orElseThrow().version();
    await("all events of " + scenario)
        .atMost(LIMIT)
        .until(() ->
            !watchFaults.isEmpty() || programs.stream().allMatch(one -> one.version >= version));
    assertThat(watchFaults).as(scenario).isEmpty();
    assertThat(running().mapToDouble(member -> member.metric("mooring_login_hashes_total")).sum())
        .as("hashes in %s", scenario)
        .isLessThan(USERS / 10.0); // a member also serves if its first fetch is late
  }

  private void found() {
    TestAuthority peerCa = new TestAuthority(directory, "peers");
    peerCa.write("peer-ca.crt");
    peerCa.write("peer", peerCa.issue("member", Use.PEER));
    TestAuthority clientCa = new TestAuthority(directory, "clients");
    clientCa.write("server", clientCa.issue("member", Use.SERVER));
    clientTls =
        Boolean.getBoolean("fleet.jdkTls")
            ? clientCa.client()
            : NativeClientTls.trusting(directory.resolve("server.crt"));
    members.forEach(Member::start);
    members.forEach(Member::awaitReady);

    int port = members.get(0).clientPort;
    JsonClient gateway = new JsonClient(port, clientCa.client());
    try (MooringClient admin = client().build()) {
      admin.auth().addRole("app").join();
      Permission all = Permission.of(Permission.Access.READ_WRITE, KeyRange.prefix("/"));
      admin.auth().grantPermission("app", all).join();
      addUser(gateway, "root", "root");
      inParallel(USERS, number -> addUser(gateway, "s" + number, "app"));
      admin.auth().enable().join();
    }
  }

  private static void addUser(JsonClient gateway, String name, String role) {
    gateway.rpc("auth/user/add", JsonObject.of("name", name));
    gateway.rpc(
        "auth/user/changepw",
        JsonObject.of("name", name, "hashedPassword", JsonClient.base64(HASH)));
    gateway.rpc("auth/user/grant", JsonObject.of("user", name, "role", role));
  }

  private void inParallel(int count, IntConsumer work) {
    IntStream.range(0, count)
        .mapToObj(number -> CompletableFuture.runAsync(() -> work.accept(number), starters))
        .toList()
        .forEach(CompletableFuture::join);
  }

  /**
   * The clients share their threads. They pin the certificate, which spares them a signature check
   * in each handshake.
   */
  private ClientBuilder client() {
    return VertxClients.runOn(vertx, MooringClient.builder())
        .endpoints(members.stream().map(Member::clientUrl).toList())
        .executor(callbacks)
        .tls(Tls.of(clientTls));
  }

  private Stream<Member> running() {
    return members.stream().filter(member -> member.process != null);
  }

  private Member leader() {
    return await()
        .atMost(LIMIT)
        .until(() -> running().filter(Member::leads).findAny(), Optional::isPresent)
        .orElseThrow();
  }

  /** Runs the launcher, since its training and warm-up decide what the first handshakes cost. */
  private static ServerProcess launch(List<String> flags, String training, int clientPort) {
    List<String> command = new ArrayList<>(List.of(Sources.root().resolve("mooring").toString()));
    command.addAll(flags);
    Map<String, String> environment =
        Map.of(
            "JAVA_HOME",
            System.getProperty("java.home"),
            "MOORING_JAVA_OPTS",
            "-Xmx1g",
            "MOORING_TRAINING",
            training);
    return ServerProcess.run(command, environment, clientPort);
  }

  private static String url(int port) {
    return "https://127.0.0.1:" + port;
  }

  /** Keeps a key under a lease, and expects each version of {@link #TICK} in turn. */
  private final class Program implements WatchListener {
    final Session session;
    volatile long version;

    Program(int number, long firstRevision) {
      String user = "s" + number % USERS;
      MooringClient client = client().user(user, PASSWORD).build();
      session = client.openSession(TTL).join();
      Put instance = Put.of("/services/" + user + "/" + number, "{\"Addr\":\"127.0.0.1:80\"}");
      client.execute(instance.withLease(session.leaseId())).join();
      client.watch(Watch.key(TICK).fromRevision(firstRevision), this);
    }

    @Override
    public void onUpdate(WatchUpdate update) {
      for (WatchEvent event : update.events()) {
        long next = event.keyValue().version();
        if (next != version + 1) {
          watchFaults.add("version " + next + " after " + version);
        }
        version = next;
      }
    }

    @Override
    public void onError(MooringException error) {
      watchFaults.add(error.toString());
    }
  }

  /** Unlike a member of a {@code ServerCluster}, it has TLS and the default timeouts. */
  private final class Member {
    final String name;
    final int clientPort = Tools.freePort();
    final int peerPort = Tools.freePort();
    final int metricsPort = Tools.freePort();
    ServerProcess process;

    Member(String name) {
      this.name = name;
    }

    String clientUrl() {
      return url(clientPort);
    }

    void start() {
      String founders =
          members.stream()
              .map(one -> one.name + "=" + url(one.peerPort))
              .collect(Collectors.joining(","));
      List<String> flags =
          List.of(
              "--name=" + name,
              "--data-dir=" + directory.resolve(name),
              "--listen-client-urls=" + clientUrl(),
              "--advertise-client-urls=" + clientUrl(),
              "--listen-peer-urls=" + url(peerPort),
              "--initial-advertise-peer-urls=" + url(peerPort),
              "--listen-metrics-urls=" + ServerProcess.url(metricsPort),
              "--initial-cluster=" + founders,
              "--certs-dir=" + directory,
              "--client-cert-auth=false",
              "--preset=registry",
              "--quota-backend-bytes=2GiB",
              "--audit-log=" + directory.resolve(name + ".audit"),
              "--auth-token=" + tokens,
              "--bcrypt-cost=4"); // only for the empty passwords that HASH replaces
      process = launch(flags, "off", clientPort);
    }

    void awaitReady() {
      process.awaitOutput("ready to serve client requests");
    }

    void stop() {
      process.sigterm();
      process.awaitEnd();
      kill();
    }

    void kill() {
      process.close();
      process = null;
    }

    boolean leads() {
      return metric("etcd_server_is_leader") == 1;
    }

    double metric(String series) {
      return MetricsPage.of(metricsPort).value(series);
    }
  }
}
