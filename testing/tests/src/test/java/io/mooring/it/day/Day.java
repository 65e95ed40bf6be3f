package io.mooring.it.day;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.api.testing.Volume;
import io.mooring.cli.Terminal;
import io.mooring.client.BlockingClient;
import io.mooring.client.ClientBuilder;
import io.mooring.client.MemberStatus;
import io.mooring.client.MooringClient;
import io.mooring.client.Tls;
import io.mooring.client.internal.TlsSource;
import io.mooring.it.cluster.PeerNet;
import io.mooring.it.cluster.Program;
import io.mooring.it.cluster.ServerCluster;
import io.mooring.it.day.Condition.Operation;
import io.mooring.testing.JsonClient;
import io.mooring.testing.MetricsPage;
import io.mooring.testing.Tools;
import io.vertx.core.Vertx;
import io.vertx.core.net.PemKeyCertOptions;
import io.vertx.core.net.PemTrustOptions;
import java.net.URI;
import java.net.http.HttpClient;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiConsumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;
import org.jspecify.annotations.Nullable;

/** A cluster under some {@link Condition}s, its clients, and the state that the steps share. */
final class Day implements AutoCloseable {

  static final int LEADER = 0;
  static final int FOLLOWER = 1;

  /** The follower that is behind the slow link or the firewall, and that restarts. */
  static final int REMOTE = 2;

  static final List<Integer> VOTERS = List.of(LEADER, FOLLOWER, REMOTE);
  static final Duration STEP_LIMIT = Duration.ofMinutes(Volume.of(3, 5));

  /** Most of a member's timeouts derive from this one. A busy machine does not reach it. */
  static final Duration ELECTION_TIMEOUT = Duration.ofSeconds(5);

  private static final int LEARNER = 3;
  private static final Duration CLIENT_TIMEOUT = STEP_LIMIT.multipliedBy(2);
  private static final List<String> ENGINES = List.of("rocksdb", "memory", "lmdb", "lmdb", "lmdb");

  private record Listener(Api api, int member) {}

  /** The instances of the service that stays registered all day. */
  final List<Api.Instance> pay = new CopyOnWriteArrayList<>();

  private final Path directory;
  private final List<Condition> conditions;
  private final Map<Listener, Integer> ports = new ConcurrentHashMap<>();
  private final Map<Integer, MooringClient> pinned = new ConcurrentHashMap<>();
  private final List<MooringClient> clients = new CopyOnWriteArrayList<>();
  private final AtomicLong expectedBytes = new AtomicLong();
  private final AtomicInteger instancePorts = new AtomicInteger(9_000);
  private final AtomicInteger restarts = new AtomicInteger();
  private final AtomicInteger replicaRestarts = new AtomicInteger();
  private final HttpClient http;
  private @Nullable ServerCluster cluster;

  Day(Path directory, List<Condition> conditions) {
    this.directory = directory;
    this.conditions = conditions;
    HttpClient.Builder builder = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1);
    if (isUnder(Condition.MUTUAL_TLS)) {
      List<String> names = new ArrayList<>(List.of("--dir=" + directory.resolve("certs")));
      processes().forEach(member -> names.add("m" + member + "=127.0.0.1"));
      new Terminal().output("cert member", names);
      new Terminal().output("cert client root", names.get(0));
      builder.sslContext(sslContext());
    }
    http = builder.build();
  }

  /** Starts the members, and imposes the conditions once all of them are connected. */
  void start() {
    List<Program> programs = VOTERS.stream().map(this::program).toList();
    cluster =
        isUnder(Condition.DIRECT)
            ? ServerCluster.startDirect(directory, programs)
            : ServerCluster.start(directory, programs);
    VOTERS.forEach(this::awaitReady);
    cluster.makeLeader(LEADER);
    if (isUnder(Condition.LEARNER)) {
      cluster.restart(cluster.announceLearner(LEADER, program(LEARNER)));
    }
    if (isUnder(Condition.READ_REPLICA)) {
      cluster.addReplica(program(members().size()));
    }
    processes().forEach(this::awaitReady);
    impose();
    assertThat(cluster.awaitLeader()).isEqualTo(LEADER);
  }

  private Program program(int member) {
    List<String> flags = new ArrayList<>();
    flags.add("--election-timeout=" + ELECTION_TIMEOUT.toMillis());
    flags.add("--warning-unary-request-duration=" + ELECTION_TIMEOUT.toSeconds() + "s");
    flags.add("--warning-apply-duration=" + ELECTION_TIMEOUT.toSeconds() + "s");
    flags.add("--max-held-log-bytes=0"); // a few megabytes of writes then require a snapshot
    if (isUnder(Condition.MUTUAL_TLS)) {
      flags.add("--certs-dir=" + directory.resolve("certs/m" + member));
    }
    if (isReplica(member)) {
      flags.add("--read-replica");
    }
    flags.add("--region=" + regionOf(member));
    Stream.of(Api.values()).forEach(api -> flags.addAll(api.flags(this, member)));
    Program program =
        Program.mooring(ENGINES.get(member), flags.toArray(String[]::new)).withJvmFlags("-Xmx256m");
    for (Condition condition : conditions) {
      program = condition.adapt(program);
    }
    return program;
  }

  private void awaitReady(int member) {
    cluster().process(member).awaitOutput("ready to serve client requests");
  }

  private void impose() {
    awaitConnections();
    conditions.forEach(condition -> condition.impose(this));
    // A firewall closes connections, and members replace them with ones in the other direction.
    VOTERS.forEach(member -> store(member).get("/any"));
    awaitConnections();
  }

  private void awaitConnections() {
    for (int member : processes()) {
      int peers = isReplica(member) ? members().size() : members().size() - 1;
      await("connections of m" + member)
          .until(() -> metrics(member).total("etcd_network_active_peers") == peers);
    }
  }

  /**
   * Stops the remote member, runs an action, starts the member and waits until it has caught up.
   * Opens the firewall for as long as the operation needs it.
   */
  void restartRemote(Operation operation, Runnable meanwhile) {
    restarts.incrementAndGet();
    cluster().sigterm(REMOTE);
    try {
      meanwhile.run();
    } finally {
      boolean prevented = prevents(operation);
      if (prevented) {
        net().allowNewConnections();
      }
      cluster().restart(REMOTE);
      for (int process : processes()) {
        if (isReplica(process) && operation == Operation.RESTART) {
          cluster().sigterm(process);
          cluster().restart(process);
          replicaRestarts.incrementAndGet();
        }
      }
      processes().forEach(this::awaitReady);
      long index = status(LEADER).raftAppliedIndex();
      await("catch-up").until(() -> status(REMOTE).raftAppliedIndex() >= index);
      if (prevented) {
        impose();
      }
      awaitConnections();
    }
  }

  private MemberStatus status(int member) {
    return BlockingClient.await(client(LEADER).cluster().status(url(member)));
  }

  int restarts() {
    return restarts.get();
  }

  int replicaRestarts() {
    return replicaRestarts.get();
  }

  ServerCluster cluster() {
    return Objects.requireNonNull(cluster);
  }

  PeerNet net() {
    return cluster().net();
  }

  MetricsPage metrics(int member) {
    return MetricsPage.of(cluster().clientPorts().get(member));
  }

  /** Returns the voting members and the learner, if there is one. */
  List<Integer> members() {
    return IntStream.range(0, isUnder(Condition.LEARNER) ? 4 : 3).boxed().toList();
  }

  /** Returns the members and the read replica, if there is one. */
  List<Integer> processes() {
    int count = members().size() + (isUnder(Condition.READ_REPLICA) ? 1 : 0);
    return IntStream.range(0, count).boxed().toList();
  }

  boolean isReplica(int process) {
    return process == members().size();
  }

  /** Returns the member whose clients are in the {@link Condition#REMOTE_REGION}. */
  int remoteRegionMember() {
    return isUnder(Condition.READ_REPLICA) ? FOLLOWER : REMOTE;
  }

  /** Returns the process that a member's clients connect to. */
  int servedBy(int member) {
    return member == FOLLOWER && isUnder(Condition.READ_REPLICA) ? members().size() : member;
  }

  void forEachPair(BiConsumer<Integer, Integer> action) {
    for (int from : processes()) {
      processes().stream().filter(to -> to != from).forEach(to -> action.accept(from, to));
    }
  }

  boolean isUnder(Condition condition) {
    return conditions.contains(condition);
  }

  boolean prevents(Operation operation) {
    return conditions.stream().anyMatch(condition -> condition.prevents(operation));
  }

  /** Returns the region of a process, which is empty for all but the remote region's. */
  String regionOf(int process) {
    return isUnder(Condition.REMOTE_REGION) && process == servedBy(remoteRegionMember())
        ? "remote"
        : "";
  }

  boolean serves(Api api) {
    return conditions.stream().noneMatch(condition -> condition.disables(api));
  }

  /** Returns the enabled APIs that have a capability. */
  List<Api> enabled(Set<Api> apis) {
    return apis.stream().filter(this::serves).toList();
  }

  /** Adds payload to the current step's budget for traffic between members. */
  void expectBytes(long bytes) {
    expectedBytes.addAndGet(bytes);
  }

  /** Expects a write to be forwarded to the leader, and sent once to each other running member. */
  void expectWrite(int through, long bytes) {
    long running = processes().stream().filter(cluster()::isAlive).count();
    expectBytes(bytes * (through == LEADER ? running - 1 : running));
  }

  long expectedBytes() {
    return expectedBytes.get();
  }

  /** Returns a number that identifies a new instance, and is its port. Nothing connects to it. */
  int nextInstancePort() {
    return instancePorts.incrementAndGet();
  }

  /** Returns the port at which a member's clients reach an API that has its own listener. */
  int port(Api api, int member) {
    return listenPort(api, servedBy(member));
  }

  int listenPort(Api api, int process) {
    return ports.computeIfAbsent(new Listener(api, process), listener -> Tools.freePort());
  }

  String urlOfPort(int port) {
    return (isUnder(Condition.MUTUAL_TLS) ? "https" : "http") + "://127.0.0.1:" + port;
  }

  /** Returns the URL that a member's clients use. */
  String url(int member) {
    return advertisedUrl(servedBy(member));
  }

  String advertisedUrl(int member) {
    return urlOfPort(cluster().clientPorts().get(member));
  }

  /** Returns the client URLs of all members, starting with the learner or the remote member. */
  List<String> endpoints() {
    return members().stream().sorted((a, b) -> b - a).map(this::url).toList();
  }

  /** Returns an HTTP client, which never retries. */
  JsonClient http(String url) {
    return new JsonClient(
        http,
        URI.create(url),
        CLIENT_TIMEOUT,
        Map.of("Content-Type", "application/json", "Accept", "application/json"));
  }

  /** Returns the shared Java client that uses only this member. */
  MooringClient client(int member) {
    return pinned.computeIfAbsent(member, key -> connect(List.of(url(member)), CLIENT_TIMEOUT));
  }

  BlockingClient store(int member) {
    return client(member).blocking();
  }

  /** Returns a new Java client, which is closed with the cluster at the latest. */
  MooringClient connect(List<String> endpoints, Duration sessionTtl) {
    ClientBuilder builder =
        MooringClient.builder()
            .endpoints(endpoints)
            .discoverMembers(endpoints.size() > 1)
            .timeout(CLIENT_TIMEOUT)
            .failoverTimeout(CLIENT_TIMEOUT)
            .sessionTtl(sessionTtl);
    if (isUnder(Condition.MUTUAL_TLS)) {
      builder.tls(
          Tls.trusting(clientFile("client-ca.crt"))
              .withCertificate(clientFile("client.crt"), clientFile("client.key")));
    }
    MooringClient client = builder.build();
    clients.add(client);
    return client;
  }

  /** Runs a command that must succeed without a warning, and returns its output. */
  String mooring(List<String> endpoints, String command) {
    Terminal terminal = new Terminal();
    String output = terminal.output(command, options(endpoints));
    assertThat(terminal.err().lines())
        .as("warnings of %s at %s", command, endpoints)
        .allMatch(line -> line.startsWith("Scanning ")); // the progress of du
    return output;
  }

  /**
   * Runs a command that collects data from all members. If members cannot connect to each other, it
   * may return partial output, but must then say so.
   */
  String survey(List<String> endpoints, String command) {
    if (!prevents(Operation.QUERY_PEERS)) {
      return mooring(endpoints, command);
    }
    Terminal terminal = new Terminal();
    int exitCode = terminal.run(command, options(endpoints));
    assertThat(terminal.err().lines()).allMatch(line -> line.contains(" did not respond"));
    assertThat(exitCode).as(command).isBetween(0, terminal.err().isEmpty() ? 0 : 1);
    return terminal.out();
  }

  /** Returns the connection options of a command. */
  List<String> options(List<String> endpoints) {
    List<String> options = new ArrayList<>();
    options.add("--endpoints=" + String.join(",", endpoints));
    options.add("--command-timeout=" + CLIENT_TIMEOUT.toSeconds() + "s");
    if (isUnder(Condition.MUTUAL_TLS)) {
      options.add("--certs-dir=" + clientFile(""));
    }
    return options;
  }

  Path file(String name) {
    return directory.resolve(name);
  }

  private Path clientFile(String name) {
    return directory.resolve("certs/clients/root").resolve(name);
  }

  private SSLContext sslContext() {
    Vertx vertx = Vertx.vertx();
    try {
      return TlsSource.newContext(
          new PemKeyCertOptions()
              .setCertPath(clientFile("client.crt").toString())
              .setKeyPath(clientFile("client.key").toString())
              .getKeyManagerFactory(vertx)
              .getKeyManagers(),
          new PemTrustOptions()
              .addCertPath(clientFile("client-ca.crt").toString())
              .getTrustManagerFactory(vertx)
              .getTrustManagers());
    } catch (Exception e) {
      throw new IllegalStateException(e);
    } finally {
      vertx.close().await();
    }
  }

  /** Waits for a result that arrives asynchronously. With {@code until}, a failed call is fatal. */
  static ConditionFactory await(String what) {
    return Awaitility.await(what)
        .pollInSameThread()
        .pollDelay(Duration.ZERO)
        .pollInterval(Duration.ofMillis(100))
        .atMost(STEP_LIMIT.multipliedBy(3).dividedBy(4));
  }

  @Override
  @SuppressWarnings("try") // the statement only closes the cluster
  public void close() {
    try (ServerCluster members = cluster) {
      clients.forEach(MooringClient::close);
    }
  }
}
