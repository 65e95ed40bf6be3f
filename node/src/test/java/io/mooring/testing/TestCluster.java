package io.mooring.testing;

import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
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
import io.mooring.base.Resources;
import io.mooring.config.CommandLineParser;
import io.mooring.member.control.ControlledMember;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.awaitility.core.ConditionFactory;
import org.jspecify.annotations.Nullable;

/**
 * A cluster inside the JVM of a test, by default on the memory engine. Its members are known by
 * their names, which are also their tags. They can stop, return and join, and a test controls their
 * clocks, network and disks. {@code ServerCluster} has members in processes.
 *
 * <p>A running member that exits fails the test, unless {@code remove} caused it or {@code
 * awaitEnd} expected it.
 */
public final class TestCluster implements AutoCloseable {

  /**
   * One start of a member.
   *
   * @param end says why the start has failed, or why the member has stopped by itself
   */
  public record Life(
      ControlledMember member, CompletableFuture<Void> serving, CompletableFuture<String> end) {}

  public static final Resources SMALL = new Resources(64L << 20, 1);

  /** For tests that wait for elections. On a busy machine, these flags also cause some. */
  public static final Map<String, String> QUICK =
      Map.of(
          "heartbeat-interval", "50",
          "election-timeout", "500",
          "strict-reconfig-check", "false");

  /** No stall of a busy machine causes an election. A lease then has a TTL of at least 5 s. */
  public static final String STEADY_ELECTION_TIMEOUT_MS = "3000";

  private static final Duration LIMIT = Duration.ofSeconds(60);

  /** Null gives each start a temporary directory. */
  private final @Nullable Path directory;

  private final Resources resources;
  private final String peerScheme;
  private final Map<String, String> sharedFlags =
      new HashMap<>(
          Map.of(
              "storage-engine", "memory",
              "unsafe-no-fsync", "true",
              "election-timeout", STEADY_ELECTION_TIMEOUT_MS));
  private final Map<String, String> peerUrls = new ConcurrentHashMap<>();
  private final Map<String, ControlledMember> running = new ConcurrentSkipListMap<>();
  private final Map<ControlledMember, RawClient> clients = new ConcurrentHashMap<>();
  private final Map<ControlledMember, Throwable> faults = new ConcurrentHashMap<>();
  private final Set<Path> dataDirs = ConcurrentHashMap.newKeySet();

  /** Not names or ids: the next life of a removed member has the same, and must not end. */
  private final Set<ControlledMember> removed = ConcurrentHashMap.newKeySet();

  /** Prepares a cluster with a steady leader, whose members keep their data in a directory. */
  public TestCluster(Path directory) {
    this(
        directory,
        new Resources(Resources.PROCESS.heapBytes(), 1),
        "http",
        Map.of("strict-reconfig-check", "false"));
  }

  /** Prepares a cluster with these resources and flags; its leader is steady by default. */
  public TestCluster(
      @Nullable Path directory, Resources resources, String peerScheme, Map<String, String> flags) {
    this.directory = directory;
    this.resources = resources;
    this.peerScheme = peerScheme;
    sharedFlags.putAll(flags);
  }

  /** Prepares a cluster for a test that waits for elections, or for the loss of a leader. */
  public static TestCluster quick(Path directory) {
    TestCluster cluster = new TestCluster(directory);
    cluster.sharedFlags.putAll(QUICK);
    return cluster;
  }

  /** Starts small members that keep no data: m0, m1 and so on. */
  public static TestCluster of(int size, Map<String, String> flags) {
    TestCluster cluster = new TestCluster(null, SMALL, "http", flags);
    try {
      cluster.found(IntStream.range(0, size).mapToObj(i -> "m" + i).toArray(String[]::new));
      return cluster;
    } catch (RuntimeException e) {
      cluster.close();
      throw e;
    }
  }

  public static void until(Callable<Boolean> condition) {
    patiently().until(condition);
  }

  private static ConditionFactory patiently() {
    return await().atMost(LIMIT).pollInSameThread().pollInterval(Duration.ofMillis(20));
  }

  /** The flags of all later starts, which a test may change. */
  public Map<String, String> flags() {
    return sharedFlags;
  }

  /** Starts a new cluster. */
  public void found(String... names) {
    Map<String, String> flags = Map.of("initial-cluster", initialCluster(names));
    Stream.of(names).map(name -> serve(name, flags)).toList().forEach(CompletableFuture::join);
  }

  /** Adds a member through the first of the present ones, and starts it. */
  public void join(String name, boolean learner, String... present) {
    add(name, learner, present[0]);
    startAdded(name, present);
  }

  /** Starts a member that was added to the present ones. */
  public void startAdded(String name, String... present) {
    String[] all = Stream.concat(Stream.of(present), Stream.of(name)).toArray(String[]::new);
    start(name, "--initial-cluster=" + initialCluster(all), "--initial-cluster-state=existing");
  }

  /** Adds a member without starting it. */
  public MemberAddResponse add(String name, boolean learner, String through) {
    MemberAddRequest add =
        MemberAddRequest.newBuilder().addPeerURLs(peerUrl(name)).setIsLearner(learner).build();
    return call(through, "Cluster/MemberAdd", add, MemberAddResponse.getDefaultInstance());
  }

  /** Starts a read replica whose settings list these members, and returns when it serves. */
  public ControlledMember startReplica(String name, String... members) {
    Life life = launchReplica(name, members);
    life.serving().orTimeout(45, TimeUnit.SECONDS).join();
    return life.member();
  }

  /** Like {@link #startReplica}, but does not wait. */
  public Life launchReplica(String name, String... members) {
    return launch(name, Map.of("read-replica", "true", "initial-cluster", initialCluster(members)));
  }

  public ControlledMember member(String name) {
    return running.get(name);
  }

  /** Starts a member, and returns when it serves. */
  public void start(String name, String... more) {
    serve(name, CommandLineParser.parse(more).flags()).join();
  }

  private CompletableFuture<Void> serve(String name, Map<String, String> more) {
    // Shorter than the election timeout of the tests that want no timed election.
    return launch(name, more).serving().orTimeout(45, TimeUnit.SECONDS);
  }

  /** Starts a member, and does not wait. */
  public Life launch(String name, Map<String, String> more) {
    Map<String, String> flags = new HashMap<>();
    flags.put("name", name);
    flags.put("listen-peer-urls", peerUrl(name));
    if (directory != null) {
      flags.put("data-dir", directory.resolve(name).toString());
    }
    flags.putAll(sharedFlags);
    flags.putAll(more);
    Optional.ofNullable(flags.get("data-dir")).map(Path::of).ifPresent(dataDirs::add);
    CompletableFuture<Throwable> fault = new CompletableFuture<>();
    ControlledMember member =
        new ControlledMember(
            flags, resources.heapBytes(), resources.processors(), name, fault::complete);
    CompletableFuture<String> end =
        fault.thenApply(cause -> {
          faults.put(member, cause);
          return cause.getMessage();
        });
    running.put(name, member);
    CompletableFuture<Void> serving = member.start();
    var _ = serving.handle((done, cause) -> cause != null && end.complete(cause.toString()));
    return new Life(member, serving, end);
  }

  /** Waits until a member has ended by itself, and returns why. That end then fails no test. */
  public String awaitEnd(Life life) {
    until(life.end()::isDone);
    kill(life.member());
    faults.remove(life.member());
    return life.end().join();
  }

  public void stop(String name) {
    ControlledMember member = running.get(name);
    forget(member);
    member.close();
  }

  /** Ends a member without a hand-over, and waits until it is closed. */
  public void kill(ControlledMember member) {
    forget(member);
    member.kill();
  }

  private void forget(ControlledMember member) {
    running.values().remove(member);
    Optional.ofNullable(clients.remove(member)).ifPresent(RawClient::close);
  }

  /** Returns the members in the order of their names. */
  public List<ControlledMember> all() {
    return List.copyOf(running.values());
  }

  public List<ControlledMember> besides(ControlledMember one) {
    return all().stream().filter(member -> member != one).toList();
  }

  public ControlledMember leader() {
    return leaderOf(all());
  }

  /** Waits until one of these members leads. */
  public static ControlledMember leaderOf(List<ControlledMember> some) {
    return await()
        .pollDelay(Duration.ZERO)
        .pollInterval(Duration.ofMillis(10))
        .until(
            () -> some.stream().filter(ControlledMember::isLeader).findAny(), Optional::isPresent)
        .orElseThrow();
  }

  /** Sets the clocks of all members ahead. */
  public void advance(Duration time) {
    all().stream().map(ControlledMember::prepareAdvance).toList().forEach(CompletableFuture::join);
    all().stream().map(member -> member.advance(time)).toList().forEach(CompletableFuture::join);
  }

  public String initialCluster(String... names) {
    return Stream.of(names).map(it -> it + "=" + peerUrl(it)).collect(Collectors.joining(","));
  }

  public String peerUrl(String name) {
    return peerUrls.computeIfAbsent(name, first -> peerScheme + "://127.0.0.1:" + Tools.freePort());
  }

  public int clientPort(String name) {
    return running.get(name).clientUrls().get(0).getPort();
  }

  public RawClient client(String name) {
    return client(running.get(name));
  }

  public RawClient client(ControlledMember member) {
    return clients.computeIfAbsent(
        member, same -> new RawClient(member.clientUrls().get(0).getPort()));
  }

  /** Makes a call once; a refusal is an {@link IllegalStateException}. */
  public <R extends Message> R call(String name, String method, Message request, R type) {
    return client(name).call("etcdserverpb." + method, request, type).value();
  }

  /** Repeats a call while it is refused, as it is while leaders change. */
  public static <T> T retry(Callable<T> call) {
    return patiently().ignoreException(IllegalStateException.class).until(call, reply -> true);
  }

  public StatusResponse status(String name) {
    StatusRequest status = StatusRequest.getDefaultInstance();
    return call(name, "Maintenance/Status", status, StatusResponse.getDefaultInstance());
  }

  public long id(String name) {
    return status(name).getHeader().getMemberId();
  }

  /** Has the leader hand over to a member. */
  public void lead(String name) {
    ControlledMember next = running.get(name);
    String path = "etcdserverpb.Maintenance/MoveLeader";
    MoveLeaderRequest move = MoveLeaderRequest.newBuilder().setTargetID(next.memberId()).build();
    until(() -> {
      for (ControlledMember other : besides(next)) {
        if (other.isLeader()) {
          client(other).call(path, move, MoveLeaderResponse.getDefaultInstance());
        }
      }
      return next.isLeader();
    });
  }

  /** Removes a member. If it runs, it may end for that reason. */
  public MemberRemoveResponse remove(long memberId, String through) {
    all().stream().filter(it -> it.isRunning() && it.memberId() == memberId).forEach(removed::add);
    MemberRemoveRequest remove = MemberRemoveRequest.newBuilder().setID(memberId).build();
    return call(through, "Cluster/MemberRemove", remove, MemberRemoveResponse.getDefaultInstance());
  }

  /** The members as one of them has applied them. */
  public List<Member> members(String name) {
    MemberListRequest list = MemberListRequest.getDefaultInstance();
    return call(name, "Cluster/MemberList", list, MemberListResponse.getDefaultInstance())
        .getMembersList();
  }

  public void put(String name, String key) {
    put(name, key, 0);
  }

  /** Writes a key, and repeats that while leaders change. */
  public void put(String name, String key, int valueBytes) {
    ByteString value = ByteString.copyFrom(new byte[valueBytes]);
    PutRequest put =
        PutRequest.newBuilder().setKey(ByteString.copyFromUtf8(key)).setValue(value).build();
    retry(() -> call(name, "KV/Put", put, PutResponse.getDefaultInstance()));
  }

  /** All keys that a member has applied. */
  public List<String> keys(String name) {
    return keys(name, RangeRequest.newBuilder().setSerializable(true));
  }

  /** All keys, by a read with these options. */
  public List<String> keys(String name, RangeRequest.Builder options) {
    ByteString zero = ByteString.copyFrom(new byte[1]);
    RangeRequest all = options.setKey(zero).setRangeEnd(zero).build();
    return call(name, "KV/Range", all, RangeResponse.getDefaultInstance()).getKvsList().stream()
        .map(kv -> kv.getKey().toStringUtf8())
        .toList();
  }

  /**
   * Kills all members. Fails if one has served and then ended by itself, unless the test has caused
   * that with {@link #remove} or has expected it with {@link #awaitEnd}.
   */
  @Override
  public void close() {
    all().forEach(this::kill);
    faults.forEach((member, fault) -> {
      if (!removed.contains(member) || !fault.getMessage().contains("permanently removed")) {
        throw new AssertionError(
            "member " + Long.toHexString(member.memberId()) + " has ended", fault);
      }
    });
    for (Path dataDir : dataDirs) {
      List<String> unlisted = DataFiles.unlisted(dataDir);
      if (!unlisted.isEmpty()) {
        throw new AssertionError("the enum DataFile lacks " + unlisted);
      }
    }
  }
}
