package io.mooring.member;

import static io.mooring.testing.TestCluster.retry;
import static io.mooring.testing.TestCluster.until;

import com.google.protobuf.Message;
import io.mooring.api.etcdserverpb.Member;
import io.mooring.api.etcdserverpb.RangeRequest;
import io.mooring.config.NodeConfig;
import io.mooring.config.Settings;
import io.mooring.member.bootstrap.ClusterInit;
import io.mooring.member.bootstrap.RevisionBump;
import io.mooring.member.bootstrap.StoppedMember;
import io.mooring.member.datadir.DataDirectory;
import io.mooring.member.datadir.DirectoryFile;
import io.mooring.member.datadir.EngineGenerations;
import io.mooring.member.datadir.Engines;
import io.mooring.member.datadir.FormatFile;
import io.mooring.member.datadir.MemberFolder;
import io.mooring.testing.TestCluster;
import io.mooring.testing.Tools;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;

/**
 * Machines whose members have the same flags at every start, as under a supervisor. A start does
 * not wait, and a disk can be taken out and put back. A {@link TestCluster} runs the members.
 */
final class Machines implements AutoCloseable {

  private final Path directory;
  private final TestCluster cluster;
  private final HttpClient http =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

  Machines(Path directory) {
    this(directory, "http");
  }

  Machines(Path directory, String peerScheme) {
    this.cluster = new TestCluster(directory, TestCluster.SMALL, peerScheme, TestCluster.QUICK);
    this.directory = directory;
  }

  /** Sets a flag for all later starts. */
  Machines flag(String name, String value) {
    cluster.flags().put(name, value);
    return this;
  }

  /** Makes some machines the initial-cluster of all later starts. */
  void list(Machine... listed) {
    String[] names = Stream.of(listed).map(it -> it.name).toArray(String[]::new);
    flag("initial-cluster", cluster.initialCluster(names));
  }

  Machine add(String name) {
    return new Machine(name);
  }

  /** Runs what {@code mooring init} does, with the common flags and these. */
  long init(Duration timeout, Map<String, String> flags) {
    Map<String, String> given = new HashMap<>(cluster.flags());
    given.putAll(flags);
    NodeConfig config = EmbeddedMember.settings(given).config();
    return ClusterInit.run(config, MemberTls.read(config.tls().peers()), timeout, reason -> {});
  }

  /** Starts some members, and waits until they serve. */
  static void serve(Machine... machines) {
    Stream.of(machines).forEach(Machine::start);
    Stream.of(machines).forEach(Machine::awaitServing);
  }

  @Override
  public void close() {
    cluster.close();
  }

  /** One member, with its addresses and its disk. */
  @SuppressWarnings("NullAway.Init") // set by start
  final class Machine {
    final String name;
    final String peerUrl;
    final int clientPort = Tools.freePort();
    final int metricsPort = Tools.freePort();
    final Path dataDir;

    /** Flags of this machine alone. */
    final Map<String, String> flags = new HashMap<>();

    private TestCluster.Life life;

    private Machine(String name) {
      this.name = name;
      this.peerUrl = cluster.peerUrl(name);
      this.dataDir = directory.resolve(name);
    }

    void start() {
      Map<String, String> given = new HashMap<>();
      given.put("listen-client-urls", "http://127.0.0.1:" + clientPort);
      given.put("listen-metrics-urls", "http://127.0.0.1:" + metricsPort);
      given.put("initial-advertise-peer-urls", peerUrl);
      given.putAll(flags);
      life = cluster.launch(name, given);
    }

    /** Waits until the member has taken an id, and has made a data directory for it. */
    void awaitOpen() {
      until(() -> Files.exists(dataDir.resolve("FORMAT")));
    }

    void awaitServing() {
      until(life.serving()::isDone);
      life.serving().join();
    }

    boolean serves() {
      return life.member().isRunning();
    }

    boolean leads() {
      return life.member().isLeader();
    }

    /** Has the leader hand over to this member. */
    void takeLead() {
      cluster.lead(name);
    }

    boolean hasEnded() {
      return life.end().isDone();
    }

    /** Waits until the member has ended by itself, and returns why. */
    String awaitEnd() {
      return cluster.awaitEnd(life);
    }

    /** Ends the member without a hand-over, and waits until it is closed. */
    void kill() {
      if (life != null) {
        cluster.kill(life.member());
      }
    }

    /** Leaves the machine with an empty disk, and returns the old one. */
    Path loseDisk() {
      kill();
      try {
        Path old = Files.createTempDirectory(directory, "disk").resolve(name);
        return Files.move(dataDir, old);
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }

    /** Does what {@code mooring recover} does when it is confirmed. */
    void recover() {
      Settings settings = Settings.resolve(Map.of("data-dir", dataDir.toString()), Map.of());
      try (StoppedMember stopped =
          StoppedMember.open(NodeConfig.read(settings, Engines.find().names()))) {
        stopped.recover(
            RevisionBump.byClock(Instant.now()).resumeAt(stopped.survivor().revision()));
      }
    }

    /** Leaves in the data directory only those records that earlier releases write. */
    void forgetStarts() throws IOException {
      FormatFile format = Objects.requireNonNull(MemberFolder.format(dataDir));
      try (DataDirectory opened = DataDirectory.open(dataDir, format)) {
        opened.store(new DirectoryFile(opened.directoryFile().ids(), false));
      }
    }

    /** Stops the member, and overwrites all but the headers of its store. */
    void damageStore() throws IOException {
      kill();
      garble(new EngineGenerations(dataDir).live());
    }

    /** Stops the member, and overwrites the entries of its log. */
    void damageLog() throws IOException {
      kill();
      garble(dataDir.resolve("member/log"));
    }

    private static void garble(Path directory) throws IOException {
      try (Stream<Path> files = Files.list(directory)) {
        for (Path file : files.filter(Files::isRegularFile).toList()) {
          byte[] bytes = Files.readAllBytes(file);
          Arrays.fill(bytes, Math.min(150, bytes.length), bytes.length, (byte) 0x55);
          Files.write(file, bytes);
        }
      }
    }

    MemberCore core() {
      return life.member().core();
    }

    void putBack(Path disk) throws IOException {
      loseDisk();
      Files.move(disk, dataDir);
    }

    /** Returns status and text of a page of the metrics URL; empty if that does not answer. */
    String probe(String path) throws InterruptedException {
      URI url = URI.create("http://127.0.0.1:" + metricsPort + path);
      try {
        HttpResponse<String> page =
            http.send(HttpRequest.newBuilder(url).build(), HttpResponse.BodyHandlers.ofString());
        return page.statusCode() + " " + page.body();
      } catch (IOException e) {
        return "";
      }
    }

    /** Waits until the member says why it is not ready. */
    void awaitNotReady(String reason) {
      until(() -> probe("/readyz").matches("(?s)503 .*" + reason + ".*"));
    }

    long id() {
      return life.member().memberId();
    }

    long clusterId() {
      return life.member().clusterId();
    }

    /** The members as this one has applied them. */
    List<Member> members() {
      return core().raft().view().members().list();
    }

    void addMember(Machine other, boolean learner) {
      retry(() -> cluster.add(other.name, learner, name));
    }

    void removeMember(long id) {
      retry(() -> cluster.remove(id, name));
    }

    void put(String key) {
      put(key, 0);
    }

    void put(String key, int valueBytes) {
      cluster.put(name, key, valueBytes);
    }

    /** All keys, by a linearizable read. */
    List<String> keys() {
      return retry(() -> cluster.keys(name, RangeRequest.newBuilder().setKeysOnly(true)));
    }

    /** Makes a call, and repeats it while leaders change. */
    <R extends Message> R call(String method, Message request, R type) {
      return retry(() -> cluster.call(name, method, request, type));
    }
  }
}
