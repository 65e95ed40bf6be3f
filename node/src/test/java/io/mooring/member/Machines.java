package io.mooring.member;

import static io.mooring.testing.TestCluster.until;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.mooring.api.etcdserverpb.Member;
import io.mooring.api.etcdserverpb.MemberAddRequest;
import io.mooring.api.etcdserverpb.MemberAddResponse;
import io.mooring.api.etcdserverpb.MemberRemoveRequest;
import io.mooring.api.etcdserverpb.MemberRemoveResponse;
import io.mooring.api.etcdserverpb.MoveLeaderRequest;
import io.mooring.api.etcdserverpb.MoveLeaderResponse;
import io.mooring.api.etcdserverpb.PutRequest;
import io.mooring.api.etcdserverpb.PutResponse;
import io.mooring.api.etcdserverpb.RangeRequest;
import io.mooring.api.etcdserverpb.RangeResponse;
import io.mooring.base.Resources;
import io.mooring.config.NodeConfig;
import io.mooring.config.Settings;
import io.mooring.member.bootstrap.ClusterInit;
import io.mooring.member.bootstrap.StoppedMember;
import io.mooring.member.datadir.DataDirectory;
import io.mooring.member.datadir.DirectoryFile;
import io.mooring.member.datadir.EngineGenerations;
import io.mooring.member.datadir.Engines;
import io.mooring.member.datadir.FormatFile;
import io.mooring.member.datadir.MemberFolder;
import io.mooring.testing.RawClient;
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
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Machines whose members have the same flags at every start, as under a supervisor. A start does
 * not wait, and a disk can be taken out and put back. The members run in this process.
 */
final class Machines implements AutoCloseable {

  private final Path directory;
  private final String peerScheme;
  private final HttpClient http =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
  private final List<Machine> all = new ArrayList<>();
  private final Map<String, String> commonFlags =
      new HashMap<>(
          Map.of(
              "storage-engine", "memory",
              "unsafe-no-fsync", "true",
              "heartbeat-interval", "50",
              "election-timeout", "500",
              "strict-reconfig-check", "false"));

  Machines(Path directory) {
    this(directory, "http");
  }

  Machines(Path directory, String peerScheme) {
    this.peerScheme = peerScheme;
    this.directory = directory;
  }

  /** Sets a flag for all later starts. */
  Machines flag(String name, String value) {
    commonFlags.put(name, value);
    return this;
  }

  /** Makes some machines the initial-cluster of all later starts. */
  void list(Machine... listed) {
    flag(
        "initial-cluster",
        Stream.of(listed).map(it -> it.name + "=" + it.peerUrl).collect(Collectors.joining(",")));
  }

  Machine add(String name) {
    Machine machine = new Machine(name);
    all.add(machine);
    return machine;
  }

  /** Runs what {@code mooring init} does, with the common flags and these. */
  long init(Duration timeout, Map<String, String> flags) {
    Map<String, String> given = new HashMap<>(commonFlags);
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
    all.forEach(Machine::kill);
  }

  /** One member, with its addresses and its disk. */
  @SuppressWarnings("NullAway.Init") // set by start
  final class Machine {
    final String name;
    final String peerUrl = peerScheme + "://127.0.0.1:" + Tools.freePort();
    final int clientPort = Tools.freePort();
    final int metricsPort = Tools.freePort();
    final Path dataDir;

    /** Flags of this machine alone. */
    final Map<String, String> flags = new HashMap<>();

    private EmbeddedMember member;
    private CompletableFuture<Void> serving;
    private CompletableFuture<String> end;

    private Machine(String name) {
      this.name = name;
      this.dataDir = directory.resolve(name);
    }

    void start() {
      Map<String, String> given = new HashMap<>(commonFlags);
      given.put("name", name);
      given.put("data-dir", dataDir.toString());
      given.put("listen-client-urls", "http://127.0.0.1:" + clientPort);
      given.put("listen-metrics-urls", "http://127.0.0.1:" + metricsPort);
      given.put("listen-peer-urls", peerUrl);
      given.put("initial-advertise-peer-urls", peerUrl);
      given.putAll(flags);
      CompletableFuture<String> reason = new CompletableFuture<>();
      end = reason;
      member =
          new EmbeddedMember(
              EmbeddedMember.settings(given),
              new Resources(64L << 20, 1),
              new EmbeddedMember.Listener() {
                @Override
                public void failed(EmbeddedMember.Fault fault) {
                  reason.complete(fault.reason().text());
                }

                @Override
                public void removed() {
                  reason.complete("permanently removed");
                }
              });
      serving = member.start();
      var unused =
          serving.handle((done, failure) -> failure != null && reason.complete(failure.toString()));
    }

    /** Waits until the member has taken an id, and has made a data directory for it. */
    void awaitOpen() {
      until(() -> Files.exists(dataDir.resolve("FORMAT")));
    }

    void awaitServing() {
      until(serving::isDone);
      serving.join();
    }

    boolean serves() {
      return member.isRunning();
    }

    boolean leads() {
      return member.isLeader();
    }

    /** Has the leader hand over to this member. */
    void takeLead() {
      MoveLeaderRequest move = MoveLeaderRequest.newBuilder().setTargetID(id()).build();
      until(
          () -> {
            all.stream()
                .filter(other -> other != this && other.member != null && other.leads())
                .forEach(leader -> leader.tryToHandOver(move));
            return leads();
          });
    }

    private void tryToHandOver(MoveLeaderRequest move) {
      try (RawClient client = new RawClient(clientPort)) {
        client.call(
            "etcdserverpb.Maintenance/MoveLeader", move, MoveLeaderResponse.getDefaultInstance());
      }
    }

    boolean hasEnded() {
      return end.isDone();
    }

    /** Waits until the member has ended by itself, and returns why. */
    String awaitEnd() {
      until(end::isDone);
      kill();
      return end.join();
    }

    /** Ends the member without a hand-over, and waits until it is closed. */
    void kill() {
      if (member != null) {
        member.close(false);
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
        stopped.recover();
      }
    }

    /** Leaves in the data directory only those records that earlier releases write. */
    void forgetStarts() throws IOException {
      FormatFile format = Objects.requireNonNull(MemberFolder.format(dataDir));
      try (DataDirectory opened = DataDirectory.open(dataDir, format)) {
        opened.store(new DirectoryFile(opened.directories().ids(), false));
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
      return Objects.requireNonNull(member.running()).core();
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
      return member.info().memberId();
    }

    long clusterId() {
      return member.info().clusterId();
    }

    /** The members as this one has applied them. */
    List<Member> members() {
      return Objects.requireNonNull(member.running()).core().raft().view().members().list();
    }

    void addMember(Machine other, boolean learner) {
      call(
          "Cluster/MemberAdd",
          MemberAddRequest.newBuilder().addPeerURLs(other.peerUrl).setIsLearner(learner).build(),
          MemberAddResponse.getDefaultInstance());
    }

    void removeMember(long id) {
      call(
          "Cluster/MemberRemove",
          MemberRemoveRequest.newBuilder().setID(id).build(),
          MemberRemoveResponse.getDefaultInstance());
    }

    void put(String key) {
      put(key, 0);
    }

    void put(String key, int valueBytes) {
      PutRequest put =
          PutRequest.newBuilder()
              .setKey(ByteString.copyFromUtf8(key))
              .setValue(ByteString.copyFrom(new byte[valueBytes]))
              .build();
      call("KV/Put", put, PutResponse.getDefaultInstance());
    }

    /** All keys, by a linearizable read. */
    List<String> keys() {
      ByteString zero = ByteString.copyFrom(new byte[1]);
      RangeRequest range =
          RangeRequest.newBuilder().setKey(zero).setRangeEnd(zero).setKeysOnly(true).build();
      return call("KV/Range", range, RangeResponse.getDefaultInstance()).getKvsList().stream()
          .map(kv -> kv.getKey().toStringUtf8())
          .toList();
    }

    /** Makes a call, and repeats it while leaders change. */
    <R extends Message> R call(String method, Message request, R type) {
      List<R> replies = new ArrayList<>();
      try (RawClient client = new RawClient(clientPort)) {
        until(
            () -> {
              RawClient.Reply<R> reply = client.call("etcdserverpb." + method, request, type);
              return reply.ok() && replies.add(reply.value());
            });
      }
      return replies.get(0);
    }
  }
}
