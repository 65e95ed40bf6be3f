package io.mooring.testing;

import static org.assertj.core.api.Assertions.assertThat;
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
import io.mooring.base.Resources;
import io.mooring.config.CommandLineParser;
import io.mooring.member.control.ControlledMember;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A cluster inside the JVM of a test, on the memory engine. Its members are known by their names,
 * which are also their tags. They can stop, return and join, and a test controls their clocks,
 * network and disks. {@code ServerCluster} has members in processes.
 */
public final class TestCluster implements AutoCloseable {

  private static final Duration LIMIT = Duration.ofSeconds(60);

  /** Null gives each start a temporary directory. */
  private final @Nullable Path directory;

  private final long memoryBytes;
  private final Map<String, String> sharedFlags;
  private final Map<String, String> peerUrls = new ConcurrentHashMap<>();
  private final Map<String, ControlledMember> running = new ConcurrentSkipListMap<>();
  private final Map<ControlledMember, RawClient> clients = new ConcurrentHashMap<>();
  private final Queue<Throwable> faults = new ConcurrentLinkedQueue<>();

  /** Prepares a cluster with quick elections, whose members keep their data in a directory. */
  public TestCluster(Path directory) {
    this(
        directory,
        Resources.PROCESS.heapBytes(),
        Map.of(
            "heartbeat-interval",
            "50",
            "election-timeout",
            "500",
            "strict-reconfig-check",
            "false"));
  }

  private TestCluster(@Nullable Path directory, long memoryBytes, Map<String, String> sharedFlags) {
    this.directory = directory;
    this.memoryBytes = memoryBytes;
    this.sharedFlags = sharedFlags;
  }

  /** Starts small members that keep no data: m0, m1 and so on. */
  public static TestCluster of(int size, Map<String, String> flags) {
    TestCluster cluster = new TestCluster(null, 64 << 20, flags);
    try {
      cluster.found(IntStream.range(0, size).mapToObj(i -> "m" + i).toArray(String[]::new));
      return cluster;
    } catch (RuntimeException e) {
      cluster.close();
      throw e;
    }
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

  private CompletableFuture<Void> launch(String name, String... more) {
    Map<String, String> flags = new HashMap<>();
    flags.put("name", name);
    flags.put("storage-engine", "memory");
    flags.put("unsafe-no-fsync", "true");
    flags.put("listen-peer-urls", peerUrl(name));
    if (directory != null) {
      flags.put("data-dir", directory.resolve(name).toString());
    }
    flags.putAll(sharedFlags);
    flags.putAll(CommandLineParser.parse(more).flags());
    ControlledMember member = new ControlledMember(flags, memoryBytes, 1, name, faults::add);
    running.put(name, member);
    // Shorter than the election timeout of the tests that want no timed election.
    return member.start().orTimeout(45, TimeUnit.SECONDS);
  }

  public void stop(String name) {
    ControlledMember member = running.remove(name);
    Optional.ofNullable(clients.remove(member)).ifPresent(RawClient::close);
    member.close();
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
            () ->
                some.stream().filter(m -> m.isRunning() && m.leaderId() == m.memberId()).findAny(),
            Optional::isPresent)
        .orElseThrow();
  }

  /** Sets the clocks of all members ahead. */
  public void advance(Duration time) {
    all().stream().map(ControlledMember::prepareAdvance).toList().forEach(CompletableFuture::join);
    all().stream().map(member -> member.advance(time)).toList().forEach(CompletableFuture::join);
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
    return running.get(name).clientUrls().get(0).getPort();
  }

  public RawClient client(String name) {
    return client(running.get(name));
  }

  public RawClient client(ControlledMember member) {
    return clients.computeIfAbsent(
        member, same -> new RawClient(member.clientUrls().get(0).getPort()));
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
    clients.values().forEach(RawClient::close);
    all().forEach(ControlledMember::kill);
    assertThat(faults).allMatch(fault -> fault.getMessage().contains("permanently removed"));
  }
}
