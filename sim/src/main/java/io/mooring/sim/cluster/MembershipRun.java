package io.mooring.sim.cluster;

import static io.mooring.sim.cluster.ReferenceStore.that;
import static io.mooring.sim.cluster.Settings.MS;
import static io.mooring.sim.cluster.Settings.SECOND;

import com.google.protobuf.ByteString;
import io.mooring.api.etcdserverpb.PutRequest;
import io.mooring.api.etcdserverpb.PutResponse;
import io.mooring.api.etcdserverpb.RangeRequest;
import io.mooring.api.etcdserverpb.RangeResponse;
import io.mooring.machine.cluster.MemberTable;
import io.mooring.membership.NewcomerDecision.Place;
import io.mooring.sim.cluster.Server.Disk;
import io.mooring.simulated.SimScheduler.SimLoop;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * One seed of a cluster whose {@link Server}s have the same flags at every start. Among crashes,
 * pauses and partitions, disks are emptied and newcomers start. Three of four seeds have
 * initial-cluster-state auto. The others have new, and there a lost disk returns in the end.
 *
 * <p>Beside the rules of Raft, which the {@link World} checks, there is one cluster id (R31), a
 * voter is removed only after its disk is lost (R32), a newcomer keeps up before it asks to vote
 * (R33), and a member id is heard from one directory (R30). When the faults have ended, every
 * server votes (P23), and has every acknowledged write (P5).
 */
public final class MembershipRun {

  private static final long FAULTS_NS = 90 * SECOND;

  /** Newcomers join one after another, and a stalled one is dropped after five minutes. */
  private static final long CONVERGE_NS = 600 * SECOND;

  private static final long STALL_NS = 400 * SECOND;
  private static final long TICK_NS = 200 * MS;
  private static final int MOST_SERVERS = 5;

  /** A member keeps up if it has applied what was committed so many ticks before. */
  private static final int LAG_TICKS = 25;

  final World world;
  final boolean auto;
  final SortedMap<String, List<String>> founders = new TreeMap<>();

  /** The loop of the supervisors, of the faults, and of the calls between servers. */
  final SimLoop loop;

  private final SplittableRandom random;
  private final List<Server> servers = new ArrayList<>();
  private final Map<Server, Disk> lostDisks = new LinkedHashMap<>();
  private final Set<Long> lostIds = new HashSet<>();
  private final Set<Server> cutOff = new HashSet<>();
  private final Map<Server, Long> downUntilNs = new HashMap<>();
  private final Map<Server, Long> stalledUntilNs = new HashMap<>();
  private final Map<Server, Long> laggedNs = new HashMap<>();
  private final Map<Long, Long> heardDirectories = new HashMap<>();
  private final Set<Long> formerVoters = new HashSet<>();
  private final List<Long> commitIndexes = new ArrayList<>();
  private final Set<String> acknowledged = new TreeSet<>();
  private long clusterId;
  private boolean calm;

  private MembershipRun(World world) {
    this.world = world;
    this.random = world.random.split();
    this.auto = world.seed % 4 != 0;
    this.loop = world.scheduler.loop("servers");
    world.members().forEach(world::bury); // the servers bring their own
    for (int i = 0; i < world.settings.voters(); i++) {
      Server founder = addServer();
      founders.put(founder.name(), List.of(founder.url));
    }
    world.network.accepts = this::accepts;
  }

  /**
   * Runs a seed.
   *
   * @return how often each kind of event occurred
   * @throws AssertionError if a rule was broken, with the end of the trace
   */
  public static Map<String, Integer> of(long seed) throws IOException {
    SplittableRandom random = new SplittableRandom(seed);
    Settings settings = Settings.ofMembership(random);
    Path root = Run.directory();
    try (World world = new World(seed, root, random, settings)) {
      try {
        new MembershipRun(world).all();
        return world.counts;
      } catch (RuntimeException | AssertionError failed) {
        throw new AssertionError(
            "%s%n%nThe last events of the run:%n%s%n%nMembership seed %d, %s"
                .formatted(Run.reason(failed), world.trace.tail(), seed, settings),
            failed);
      }
    } finally {
      EngineStorage.delete(root);
    }
  }

  private void all() {
    try {
      servers.forEach(server -> downUntilNs.put(server, random.nextLong(5 * SECOND)));
      loop.execute(this::tick);
      loop.execute(this::faultLater);
      world.run(FAULTS_NS);
      heal();
      world.await("every server votes", CONVERGE_NS, this::allVote);
      servers.forEach(this::checkWrites);
    } finally {
      lostDisks.values().forEach(MembershipRun::close);
    }
  }

  private Server addServer() {
    Server server = new Server(this, servers.size() + 1);
    servers.add(server);
    return server;
  }

  /** The founders of a cluster with initial-cluster-state new. */
  List<io.mooring.api.etcdserverpb.Member> fixedFounders() {
    return servers.stream()
        .map(
            server ->
                io.mooring.api.etcdserverpb.Member.newBuilder()
                    .setID(server.number)
                    .addPeerURLs(server.url)
                    .build())
        .toList();
  }

  @Nullable Server serverAt(String url) {
    return servers.stream().filter(server -> server.url.equals(url)).findAny().orElse(null);
  }

  @Nullable Server serverOf(long memberId) {
    for (Server server : servers) {
      if (server.disk.member != null && server.disk.member.id == memberId) {
        return server;
      }
    }
    return null;
  }

  boolean hasLostItsDisk(Server server) {
    return lostDisks.containsKey(server);
  }

  // The network.

  boolean reaches(Server from, Server to) {
    return cutOff.contains(from) == cutOff.contains(to);
  }

  /** Sends a request and its answer, either of which may be lost. */
  <T> Future<T> call(
      Server from,
      SimLoop caller,
      @Nullable Server to,
      long timeoutNs,
      Function<Server, Future<T>> serve) {
    Promise<T> answer = caller.promise();
    caller.timer(timeoutNs, () -> answer.tryFail("no answer in time"));
    if (to != null) {
      pass(
          from,
          to,
          () ->
              serve
                  .apply(to)
                  .onComplete(
                      value -> pass(to, from, () -> answer.tryComplete(value)),
                      cause -> pass(to, from, () -> answer.tryFail(cause))));
    }
    return answer.future();
  }

  private void pass(Server from, Server to, Runnable task) {
    if (reaches(from, to) && (calm || random.nextInt(100) >= world.settings.lossPercent())) {
      loop.timer(1 + random.nextLong(world.settings.delayNs()), task);
    }
  }

  /** A message of Raft needs the connection of a running process, which has greeted. */
  private boolean accepts(Network.Link link) {
    Server from = serverOf(link.from());
    Server to = serverOf(link.to());
    if (from == null || to == null || !connect(from, to)) {
      return false;
    }
    long directory = from.disk.ids.getOwn();
    that(
        heardDirectories.computeIfAbsent(link.from(), id -> directory) == directory,
        () -> "R30 member " + link.from() + " is heard from a second data directory");
    return true;
  }

  private boolean connect(Server from, Server to) {
    return from.process() != null && reaches(from, to) && to.greetedBy(from);
  }

  // What goes on all the time.

  private void tick() {
    commitIndexes.add(world.reference.last().index());
    for (Server server : servers) {
      long startNs =
          Math.max(downUntilNs.getOrDefault(server, 0L), stalledUntilNs.getOrDefault(server, 0L));
      if (!server.up() && world.nowNs() >= startNs) {
        server.start();
      }
      pingOthers(server);
      observeLag(server);
    }
    checkRemovals();
    if (!calm && !world.members().isEmpty()) {
      write(world.anyMember(), "key-" + commitIndexes.size());
    }
    loop.timer(TICK_NS, this::tick);
  }

  private void pingOthers(Server server) {
    Server.Running process = server.process();
    for (Server other : servers) {
      if (process != null && !other.equals(server)) {
        MemberTable members = process.life().raft.view().members();
        if (members.voters().isEmpty() || members.usesPeerUrl(List.of(other.url), 0)) {
          connect(server, other);
        }
      }
    }
  }

  private void write(Member through, String key) {
    PutRequest request = PutRequest.newBuilder().setKey(ByteString.copyFromUtf8(key)).build();
    world.transport.call(
        through,
        (life, context) -> life.kv.put(context, request),
        PutResponse.parser(),
        answer -> {
          if (answer.ok()) {
            acknowledged.add(key);
          }
        });
  }

  // Faults.

  private void faultLater() {
    loop.timer(
        random.nextLong(5 * SECOND),
        () -> {
          if (!calm) {
            fault(servers.get(random.nextInt(servers.size())));
            faultLater();
          }
        });
  }

  private void fault(Server victim) {
    switch (random.nextInt(13)) {
      case 0, 1 -> crash(victim, random.nextBoolean());
      case 2 -> {
        if (random.nextInt(3) == 0) {
          world.count("power cut");
          servers.forEach(server -> crash(server, true));
        }
      }
      case 3 -> {
        world.fault("partition");
        servers.stream().filter(server -> random.nextBoolean()).forEach(cutOff::add);
        loop.timer(random.nextLong(8 * SECOND), cutOff::clear);
      }
      case 4 -> slowDown(victim);
      case 10, 11 -> learner().ifPresent(this::slowDown);
      case 5 -> {
        if (auto && servers.size() < MOST_SERVERS) {
          world.count("newcomer started");
          addServer();
        }
      }
      case 6, 7, 8 -> emptyDisk(victim);
      case 9 -> learner().ifPresent(this::stall);
      default -> {}
    }
  }

  private void crash(Server victim, boolean powerLoss) {
    victim.crash(powerLoss);
    downUntilNs.put(victim, world.nowNs() + random.nextLong(6 * SECOND));
  }

  private Optional<Server> learner() {
    return servers.stream().filter(server -> server.disk.joining).findFirst();
  }

  /** The member goes on writing its log, and applies nothing. */
  private void slowDown(Server victim) {
    Server.Running process = victim.process();
    if (process != null) {
      world.fault("slow server");
      process.life().pause(process.life().applyLoop, random.nextLong(2 * SECOND, 10 * SECOND));
    }
  }

  /** Keeps a learner down for longer than the leader waits for it, also after the other faults. */
  private void stall(Server learner) {
    if (stalledUntilNs.isEmpty() && world.nowNs() > FAULTS_NS * 3 / 4) { // it blocks all others
      world.fault("learner stalled");
      learner.crash(true);
      stalledUntilNs.put(learner, world.nowNs() + STALL_NS);
    }
  }

  private void emptyDisk(Server victim) {
    if (auto ? !keepsMajorityWithout(victim) : !mayLoseFixedId(victim)) {
      return;
    }
    world.fault("disk emptied");
    world.trace.note("server %d loses its disk", victim.number);
    lostIds.add(victim.memberId());
    Disk former = lostDisks.put(victim, victim.swapDisk(victim.emptyDisk()));
    if (former != null) {
      close(former);
    }
    if (random.nextBoolean()) { // the power fails, and the emptied member is the first to start
      for (Server server : servers) {
        server.crash(true);
        downUntilNs.put(server, world.nowNs() + random.nextLong(4 * SECOND, 8 * SECOND));
      }
      downUntilNs.remove(victim);
    }
  }

  /**
   * Whether a majority of disks survives among the voters, also by the older table of a lagging
   * member, and also after a promotion that is under way.
   */
  private boolean keepsMajorityWithout(Server victim) {
    if (servers.stream().filter(server -> server.disk.member != null).count() < 2) {
      // A founder may have answered with its id already. Only one that has founded is kept.
      return lostIds.isEmpty() && victim.disk.member == null;
    }
    long oldest = Long.MAX_VALUE;
    for (Server server : servers) {
      Server.Running process = server.process();
      if (process != null && !server.equals(victim)) {
        oldest = Math.min(oldest, process.life().log.commitIndex());
      } else if (server.disk.member != null && !server.equals(victim)) {
        oldest = 0;
      }
    }
    long last = world.reference.last().index();
    List<List<Long>> tables = new ArrayList<>(world.reference.voters(Math.min(oldest, last), last));
    tables.add(world.reference.members().list().stream().map(member -> member.getID()).toList());
    for (List<Long> ids : tables) {
      long lost = ids.stream().filter(id -> isLost(id) || id == victim.memberId()).count();
      if (!ids.isEmpty() && 2 * lost >= ids.size()) {
        return false;
      }
    }
    return last > 0;
  }

  private boolean isLost(long id) {
    return servers.stream().noneMatch(server -> server.memberId() == id);
  }

  /** A member is recognized by those that have heard of it. */
  private boolean mayLoseFixedId(Server victim) {
    return lostDisks.isEmpty()
        && servers.stream().allMatch(server -> server.disk.ids.containsServed(victim.number));
  }

  private static void close(Disk disk) {
    if (disk.member != null) {
      disk.member.engines.closeAll();
    }
  }

  private void heal() {
    calm = true;
    cutOff.clear();
    downUntilNs.clear();
    world.injector.calm();
    if (!auto) {
      lostDisks.forEach((server, disk) -> close(server.swapDisk(disk)));
      lostDisks.clear();
    }
  }

  // Checks.

  void placed(Server server, Place place) {
    checkInListener(
        clusterId == 0 || clusterId == place.clusterId(),
        "R31 server " + server.number + " takes a place in a second cluster");
    checkInListener(
        !place.founding() || place.members().size() == founders.size(),
        "R31 server " + server.number + " founds a cluster without all founders");
    clusterId = place.clusterId();
    world.count(place.founding() ? "founder placed" : "newcomer placed");
  }

  private void observeLag(Server server) {
    Server.Running process = server.process();
    long due = commitIndexes.get(Math.max(0, commitIndexes.size() - 1 - LAG_TICKS));
    if (process == null || process.life().raft.view().appliedIndex() < due) {
      laggedNs.put(server, world.nowNs());
    }
  }

  /** The bound leaves room for the drift of clocks. */
  void asksToVote(Server server) {
    world.count("asks to vote");
    checkInListener(
        world.nowNs() - laggedNs.getOrDefault(server, 0L) >= 9 * SECOND,
        "R33 server " + server.number + " asks to vote, and has not kept up");
  }

  /** Fails in a task of its own, since a future may catch the error of its listener. */
  private void checkInListener(boolean holds, String message) {
    loop.execute(() -> that(holds, message));
  }

  private void checkRemovals() {
    MemberTable members = world.reference.members();
    formerVoters.addAll(members.voters());
    for (long id : formerVoters) {
      that(
          !members.wasRemoved(id) || lostIds.contains(id),
          () -> "R32 voter " + id + " is removed, and still has its disk");
    }
    that(
        members.voters().size() <= servers.size(),
        "R32 a successor votes beside the voter that it replaces");
  }

  private boolean allVote() {
    List<Long> voters = world.reference.members().voters();
    return voters.size() == servers.size()
        && servers.stream()
            .map(Server::process)
            .allMatch(
                process ->
                    process != null
                        && process.life().serving
                        && process.life().raft.view().members().voters().equals(voters)
                        && voters.contains(process.life().member.id));
  }

  private void checkWrites(Server server) {
    RangeRequest all =
        RangeRequest.newBuilder()
            .setKey(ByteString.copyFromUtf8("key-"))
            .setRangeEnd(ByteString.copyFromUtf8("key."))
            .build();
    List<RangeResponse> replies = new ArrayList<>();
    for (int attempt = 0; replies.isEmpty(); attempt++) {
      that(attempt < 20, "P23 server " + server.number + " answers no read");
      world.transport.call(
          Objects.requireNonNull(server.disk.member),
          (life, context) -> life.kv.range(context, all),
          RangeResponse.parser(),
          answer -> {
            if (answer.ok()) {
              replies.add(answer.get());
            }
          });
      world.await("a read ends", CONVERGE_NS, world.transport::isIdle);
    }
    Set<String> missing = new TreeSet<>(acknowledged);
    replies.get(0).getKvsList().forEach(pair -> missing.remove(pair.getKey().toStringUtf8()));
    that(missing.isEmpty(), "P5 server " + server.number + " lacks " + missing);
  }
}
