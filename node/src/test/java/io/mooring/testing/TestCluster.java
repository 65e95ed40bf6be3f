package io.mooring.testing;

import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.mooring.api.etcdserverpb.Member;
import io.mooring.api.etcdserverpb.MemberAddRequest;
import io.mooring.api.etcdserverpb.MemberAddResponse;
import io.mooring.api.etcdserverpb.MemberListRequest;
import io.mooring.api.etcdserverpb.MemberListResponse;
import io.mooring.api.etcdserverpb.MemberRemoveRequest;
import io.mooring.api.etcdserverpb.MemberRemoveResponse;
import io.mooring.api.etcdserverpb.MoveLeaderRequest;
import io.mooring.api.etcdserverpb.MoveLeaderResponse;
import io.mooring.api.etcdserverpb.PutRequest;
import io.mooring.api.etcdserverpb.PutResponse;
import io.mooring.api.etcdserverpb.RangeRequest;
import io.mooring.api.etcdserverpb.RangeResponse;
import io.mooring.api.etcdserverpb.StatusRequest;
import io.mooring.api.etcdserverpb.StatusResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Several {@link TestNode}s, known by their names, that can stop, return and join. */
public final class TestCluster implements AutoCloseable {

  private static final Duration LIMIT = Duration.ofSeconds(60);

  private final Path directory;
  private final Map<String, String> peerUrls = new ConcurrentHashMap<>();
  private final Map<String, TestNode> nodes = new ConcurrentHashMap<>();
  private final Map<String, RawClient> clients = new ConcurrentHashMap<>();

  public TestCluster(Path directory) {
    this.directory = directory;
  }

  public static void until(Callable<Boolean> condition) {
    await().atMost(LIMIT).pollInSameThread().pollInterval(Duration.ofMillis(20)).until(condition);
  }

  /** Starts a new cluster. */
  public void found(String... names) {
    Stream.of(names)
        .map(name -> launch(name, initialCluster(names)))
        .toList()
        .forEach(CompletableFuture::join);
  }

  /** Adds a member through the first of the present ones, and starts it. */
  public void join(String name, boolean learner, String... present) {
    add(name, learner, present[0]);
    startAdded(name, present);
  }

  /** Starts a member that was added to the present ones. */
  public void startAdded(String name, String... present) {
    String[] all = Stream.concat(Stream.of(present), Stream.of(name)).toArray(String[]::new);
    start(name, initialCluster(all), "--initial-cluster-state=existing");
  }

  /** Adds a member without starting it. */
  public void add(String name, boolean learner, String through) {
    MemberAddRequest add =
        MemberAddRequest.newBuilder().addPeerURLs(peerUrl(name)).setIsLearner(learner).build();
    client(through)
        .call("etcdserverpb.Cluster/MemberAdd", add, MemberAddResponse.getDefaultInstance())
        .value();
  }

  /** Starts a member, and returns when it serves. */
  public void start(String name, String... more) {
    launch(name, more).join();
  }

  /** A start waits for a quorum without a limit, so it gets a thread of its own. */
  private CompletableFuture<Void> launch(String name, String... more) {
    return CompletableFuture.runAsync(() -> run(name, more), task -> new Thread(task).start())
        .orTimeout(LIMIT.toSeconds(), TimeUnit.SECONDS);
  }

  private void run(String name, String... more) {
    List<String> flags =
        new ArrayList<>(
            List.of(
                "--name=" + name,
                "--listen-peer-urls=" + peerUrl(name),
                "--initial-advertise-peer-urls=" + peerUrl(name),
                "--heartbeat-interval=50",
                "--election-timeout=500",
                "--strict-reconfig-check=false"));
    flags.addAll(List.of(more));
    TestNode node = TestNode.start(directory.resolve(name), "memory", flags.toArray(String[]::new));
    nodes.put(name, node);
    clients.put(name, new RawClient(node.clientPort()));
  }

  public void stop(String name) {
    Objects.requireNonNull(clients.remove(name)).close();
    Objects.requireNonNull(nodes.remove(name)).close();
  }

  private String initialCluster(String... names) {
    return Stream.of(names)
        .map(name -> name + "=" + peerUrl(name))
        .collect(Collectors.joining(",", "--initial-cluster=", ""));
  }

  private String peerUrl(String name) {
    return peerUrls.computeIfAbsent(name, first -> "http://127.0.0.1:" + Tools.freePort());
  }

  public int clientPort(String name) {
    return Objects.requireNonNull(nodes.get(name)).clientPort();
  }

  public RawClient client(String name) {
    return Objects.requireNonNull(clients.get(name));
  }

  public StatusResponse status(String name) {
    return client(name)
        .call(
            "etcdserverpb.Maintenance/Status",
            StatusRequest.getDefaultInstance(),
            StatusResponse.getDefaultInstance())
        .value();
  }

  public long id(String name) {
    return status(name).getHeader().getMemberId();
  }

  /** Makes one of two members the leader. */
  public void lead(String name, String other) {
    MoveLeaderRequest move = MoveLeaderRequest.newBuilder().setTargetID(id(name)).build();
    until(
        () -> {
          client(other)
              .call(
                  "etcdserverpb.Maintenance/MoveLeader",
                  move,
                  MoveLeaderResponse.getDefaultInstance());
          return status(name).getLeader() == id(name);
        });
  }

  public void remove(long memberId, String through) {
    client(through)
        .call(
            "etcdserverpb.Cluster/MemberRemove",
            MemberRemoveRequest.newBuilder().setID(memberId).build(),
            MemberRemoveResponse.getDefaultInstance())
        .value();
  }

  /** The members as one of them has applied them. */
  public List<Member> members(String name) {
    return client(name)
        .call(
            "etcdserverpb.Cluster/MemberList",
            MemberListRequest.getDefaultInstance(),
            MemberListResponse.getDefaultInstance())
        .value()
        .getMembersList();
  }

  /** Writes a key, and repeats that while leaders change. */
  public void put(String name, String key) {
    PutRequest put = PutRequest.newBuilder().setKey(ByteString.copyFromUtf8(key)).build();
    until(
        () -> client(name).call("etcdserverpb.KV/Put", put, PutResponse.getDefaultInstance()).ok());
  }

  /** All keys that a member has applied. */
  public List<String> keys(String name) {
    ByteString zero = ByteString.copyFrom(new byte[1]);
    RangeRequest all =
        RangeRequest.newBuilder().setKey(zero).setRangeEnd(zero).setSerializable(true).build();
    return client(name)
        .call("etcdserverpb.KV/Range", all, RangeResponse.getDefaultInstance())
        .value()
        .getKvsList()
        .stream()
        .map(kv -> kv.getKey().toStringUtf8())
        .toList();
  }

  @Override
  public void close() {
    List.copyOf(nodes.keySet()).forEach(this::stop);
  }
}
