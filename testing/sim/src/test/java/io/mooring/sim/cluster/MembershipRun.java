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
import io.mooring.sim.cluster.SharedFlags.State;
import io.mooring.sim.cluster.SimulatedServer.Disk;
import io.mooring.simulated.SimScheduler.SimLoop;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.stream.Stream;

/**
 * Runs one seed of a cluster whose {@link SimulatedServer}s use the same flags at every startup.
 * Amid crashes, pauses and partitions, new members join, arbitrary sets of disks are lost, and
 * machines are cloned with or without their data. After a loss of quorum, the operator follows the
 * {@link Runbook}. Out of every four seeds, two set {@code initial-cluster-state} to {@code auto}
 * and one to {@code join}. The fourth uses {@code new}, and loses only one disk, which is put back
 * at the end.
 *
 * <p>The {@link MembershipInvariants} must hold throughout. Once the faults have ended, every
 * server must be a voting member, even after all of them reboot (P23), and must have every
 * acknowledged write (P5).
 *
 * <p>A run allows the one unsafe case of automatic bootstrap, in which no member can reach any of
 * the empty initial members. It undoes that bootstrap and continues.
 */
public final class MembershipRun {

  private static final long FAULTS_NS = 90 * SECOND;

  /**
   * Half of the seeds continue for this long after the usual faults, and lose several disks
   * simultaneously.
   */
  private static final long DISASTERS_NS = 70 * SECOND;

  /**
   * Allows for members joining one at a time, and for a stalled one being dropped only after five
   * minutes.
   */
  private static final long CONVERGE_NS = 600 * SECOND;

  private static final long STALL_NS = 400 * SECOND;
  private static final long TICK_NS = 200 * MS;
  private static final int MAX_SERVERS = 5;

  final World world;
  final SharedFlags flags;

  /** The machines whose names resolve, initial members first. */
  final List<SimulatedServer> servers = new ArrayList<>();

  /** The loop for supervisors, faults and calls between servers. */
  final SimLoop loop;

  final ServerNetwork network;
  final MembershipInvariants invariants;

  private final SplittableRandom random;
  private final Runbook runbook;
  private final boolean hasDisasters;

  /** Machines with an empty disk and the same name and peer URL as a server. */
  private final List<SimulatedServer> emptyCopies = new ArrayList<>();

  /** Disk images from which a machine with a different name and address may start. */
  private final List<Disk> fullCopies = new ArrayList<>();

  private final Map<SimulatedServer, Disk> lostDisks = new LinkedHashMap<>();
  private int machineCount;
  private int writeCount;
  private boolean hasStalled;
  private boolean faultsEnded;

  private MembershipRun(World world) {
    this.world = world;
    this.random = world.random.split();
    State state =
        List.of(State.NEW, State.AUTO, State.JOIN, State.AUTO).get(Math.floorMod(world.seed, 4));
    this.flags = new SharedFlags(state, world.settings.voters());
    this.hasDisasters = state != State.NEW && random.nextBoolean();
    this.loop = world.scheduler.loop("servers");
    this.network = new ServerNetwork(world, loop, servers);
    this.invariants = new MembershipInvariants(world, flags, network);
    this.runbook = new Runbook(this);
    world.members().forEach(world::delete); // the servers create their own members
    for (int i = 0; i < world.settings.voters(); i++) {
      addServer();
    }
    world.network.accepts = this::accepts;
  }

  /**
   * Runs a seed.
   *
   * @return the number of times that each kind of event occurred
   * @throws AssertionError if an invariant was violated; the message includes the end of the trace
   */
  public static Map<String, Integer> of(long seed) throws IOException {
    SplittableRandom random = new SplittableRandom(seed);
    Settings settings = settings(random);
    Path root = SimulationRun.createTempDirectory();
    try (World world = new World(seed, root, random, settings)) {
      try {
        new MembershipRun(world).execute();
        return world.counts;
      } catch (RuntimeException | AssertionError failed) {
        throw new AssertionError(
            "%s%n%nThe last events of the run:%n%s%n%nMembership seed %s, %s"
                .formatted(
                    SimulationRun.describeFailure(failed), world.trace.tail(), seed, settings),
            failed);
      }
    } finally {
      EngineStorage.delete(root);
    }
  }

  private void execute() {
    try {
      servers.forEach(server -> server.downUntilNs = random.nextLong(5 * SECOND));
      loop.execute(this::tick);
      loop.execute(this::faultLater);
      runbook.start();
      if (hasDisasters) { // the worst disaster needs a cluster that has grown
        addServer();
      }
      world.run(FAULTS_NS);
      if (hasDisasters) {
        loop.execute(this::disaster);
        world.run(DISASTERS_NS);
      }
      heal();
      world.await("every server votes", CONVERGE_NS, this::allAreVoters);
      servers.forEach(server -> server.crash(true));
      world.await("every server votes after a reboot", CONVERGE_NS, this::allAreVoters);
      servers.forEach(this::checkWrites);
    } finally {
      lostDisks.values().forEach(Disk::close);
    }
  }

  private SimulatedServer addServer() {
    machineCount++;
    SimulatedServer server =
        new SimulatedServer(world, flags, network, invariants, machineCount, machineCount);
    servers.add(server);
    return server;
  }

  // Raft connections.

  /** Accepts a Raft message only from a running process whose greeting has been accepted. */
  private boolean accepts(SimulatedNetwork.Link link) {
    SimulatedServer from = network.serverOf(link.from());
    SimulatedServer to = network.serverOf(link.to());
    if (from == null || to == null || !connect(from, to)) {
      return false;
    }
    invariants.checkSingleDirectory(link.from(), from.disk.ids.getOwn());
    return true;
  }

  private boolean connect(SimulatedServer from, SimulatedServer to) {
    return from.process() != null && network.reaches(from, to) && to.acceptsGreeting(from);
  }

  // Periodic work.

  private void tick() {
    for (SimulatedServer server : machines()) {
      if (!server.isUp() && world.nowNs() >= server.downUntilNs) {
        server.start();
      }
      SimulatedServer.Running process = server.process();
      server.disk.hasData |=
          process != null && process.incarnation().raft.view().appliedIndex() > 0;
      pingOthers(server);
    }
    invariants.tick();
    if (!faultsEnded && !world.members().isEmpty()) {
      write(world.anyMember(), "key-" + writeCount++);
    }
    loop.timer(TICK_NS, this::tick);
  }

  private List<SimulatedServer> machines() {
    return Stream.concat(servers.stream(), emptyCopies.stream()).toList();
  }

  private void pingOthers(SimulatedServer server) {
    SimulatedServer.Running process = server.process();
    for (SimulatedServer other : servers) {
      if (process != null && !other.equals(server)) {
        MemberTable members = process.incarnation().raft.view().members();
        if (members.voters().isEmpty() || members.usesPeerUrl(List.of(other.url), 0)) {
          connect(server, other);
        }
      }
    }
  }

  private void write(SimulatedMember through, String key) {
    PutRequest request = PutRequest.newBuilder().setKey(ByteString.copyFromUtf8(key)).build();
    world.transport.call(
        through,
        (incarnation, context) -> incarnation.kv.put(context, request),
        PutResponse.parser(),
        answer -> {
          if (answer.ok()) {
            invariants.acknowledged(key);
          }
        });
  }

  // Faults.

  private void faultLater() {
    loop.timer(
        random.nextLong(5 * SECOND),
        () -> {
          if (!faultsEnded) {
            fault(servers.get(random.nextInt(servers.size())));
            faultLater();
          }
        });
  }

  private void fault(SimulatedServer victim) {
    switch (random.nextInt(15)) {
      case 0, 1 -> crash(victim, random.nextBoolean());
      case 2 -> {
        if (random.nextInt(3) == 0) {
          world.count("power cut");
          servers.forEach(server -> crash(server, true));
        }
      }
      case 3 -> {
        world.countFault("partition");
        network.partition(machines().stream().filter(server -> random.nextBoolean()).toList());
        invariants.partitioned();
        loop.timer(random.nextLong(8 * SECOND), () -> network.partition(List.of()));
      }
      case 4 -> slowDown(victim);
      case 5, 6 -> learner().ifPresent(this::slowDown);
      case 7 -> {
        if (flags.state() != State.NEW && servers.size() < MAX_SERVERS) {
          world.count("newcomer started");
          addServer();
        }
      }
      case 8, 9, 10 -> emptyDisk(victim);
      case 11 -> learner().ifPresent(this::stall);
      case 12 -> startEmptyCopy(victim);
      case 13 -> copyDisk(victim);
      default -> {}
    }
  }

  private void crash(SimulatedServer victim, boolean powerLoss) {
    victim.crash(powerLoss);
    keepDown(victim, random.nextLong(6 * SECOND));
    startFullCopies(victim);
  }

  private void keepDown(SimulatedServer server, long forNs) {
    server.downUntilNs = Math.max(server.downUntilNs, world.nowNs() + forNs);
  }

  private Optional<SimulatedServer> learner() {
    return servers.stream().filter(server -> server.disk.joining).findFirst();
  }

  /** Pauses the member's apply loop, while it continues to write its Raft log. */
  private void slowDown(SimulatedServer victim) {
    SimulatedServer.Running process = victim.process();
    if (process != null) {
      world.countFault("slow server");
      process
          .incarnation()
          .pause(process.incarnation().applyLoop, random.nextLong(2 * SECOND, 10 * SECOND));
    }
  }

  /**
   * Keeps a learner down for longer than the leader waits for it, even after the other faults have
   * ended.
   */
  private void stall(SimulatedServer learner) {
    // A stalled learner blocks all other joins, so stall it late, and never in a run that needs
    // those joins for a disaster.
    if (!hasStalled && !hasDisasters && world.nowNs() > FAULTS_NS * 3 / 4) {
      hasStalled = true;
      world.countFault("learner stalled");
      learner.crash(true);
      keepDown(learner, STALL_NS);
    }
  }

  // Copies.

  /** Starts an empty clone of a server. The name still resolves to the original. */
  private void startEmptyCopy(SimulatedServer original) {
    if (flags.state() != State.NEW && original.disk.hasData && emptyCopies.size() < 2) {
      world.countFault("empty copy started");
      emptyCopies.add(
          new SimulatedServer(world, flags, network, invariants, ++machineCount, original.number));
    }
  }

  /**
   * Takes a disk image, unless the cluster has only one voter. A copy of the only member is a
   * separate cluster, and would not be rejected.
   */
  private void copyDisk(SimulatedServer original) {
    SimulatedServer.Running process = original.process();
    if (process != null && process.incarnation().raft.view().members().voters().size() > 1) {
      fullCopies.add(original.disk.copy(world));
    }
  }

  /**
   * Tries to start a clone from a disk image of a server that has just crashed. While the original
   * is connected, the others would reject its clone anyway.
   */
  private void startFullCopies(SimulatedServer original) {
    SimulatedMember member = original.disk.member;
    for (Disk image : fullCopies) {
      if (member != null && image.member != null && image.member.id == member.id) {
        world.countFault("full copy started");
        machineCount++;
        SimulatedServer clone =
            new SimulatedServer(world, flags, network, invariants, machineCount, machineCount);
        clone.disk = image;
        if (!clone.refusesItsDisk()) {
          image.member.inheritPromisesOf(member);
          original.swapDisk(original.emptyDisk()).close();
          world.attach(image.member);
          servers.add(clone);
          clone.start();
          return;
        }
      }
    }
  }

  /** Shuts down the cloned machines. */
  void removeCopies() {
    emptyCopies.forEach(copy -> copy.crash(true));
    emptyCopies.clear();
    fullCopies.clear();
  }

  // Lost disks.

  /**
   * Replaces a server's disk with an empty one. A member with an empty disk rejects {@code
   * force-new-cluster}, so the operator also removes that flag.
   */
  void loseDisk(SimulatedServer victim) {
    world.trace.recordEvent("server %s loses its disk", victim.number);
    invariants.diskLost(victim.memberId());
    Disk former = lostDisks.put(victim, victim.swapDisk(victim.emptyDisk()));
    if (former != null) {
      former.close();
    }
    victim.hasLostItsDisk = true;
    victim.forceFlag = false;
  }

  /** Empties a server's disk if the cluster can continue without it. */
  private void emptyDisk(SimulatedServer victim) {
    if (flags.state() == State.NEW
        ? !mayLoseFixedId(victim)
        : !keepsMajorityWithout(List.of(victim))) {
      return;
    }
    world.countFault("disk emptied");
    loseDisk(victim);
    if (random.nextBoolean()) { // a power failure, after which the emptied member starts first
      for (SimulatedServer server : servers) {
        if (!server.equals(victim)) {
          server.crash(true);
          keepDown(server, random.nextLong(4 * SECOND, 8 * SECOND));
        }
      }
    }
  }

  /**
   * Empties the disks of all initial members, or a random set of disks. The machines come back one
   * at a time.
   */
  private void disaster() {
    if (faultsEnded) {
      return;
    }
    loop.timer(random.nextLong(20 * SECOND, 60 * SECOND), this::disaster);
    if (runbook.isRecovering() || !invariants.anyAcknowledged()) {
      return;
    }
    List<SimulatedServer> newcomers = servers.subList(flags.founderCount(), servers.size());
    boolean ofFounders =
        newcomers.stream().anyMatch(it -> it.disk.hasData) && random.nextInt(4) > 0;
    List<SimulatedServer> victims =
        servers.stream()
            .filter(server ->
                ofFounders ? flags.founders().containsKey(server.name) : random.nextBoolean())
            .toList();
    world.countFault(ofFounders ? "all founders lost" : "disks lost");
    if (ofFounders) {
      // The emptied initial members must learn of the cluster from the survivors alone, but a clone
      // would also tell them.
      removeCopies();
    }
    if (!victims.isEmpty() && !keepsMajorityWithout(victims)) {
      runbook.recoverLater();
    }
    for (SimulatedServer victim : victims) {
      loseDisk(victim);
      keepDown(victim, random.nextLong(random.nextBoolean() ? 5 * SECOND : 25 * SECOND));
    }
  }

  /**
   * Whether a majority of the voters would keep their disks. This must also hold for the older
   * membership that a lagging member sees, and after any promotion in progress.
   */
  private boolean keepsMajorityWithout(List<SimulatedServer> victims) {
    if (runbook.isRecovering()) {
      return false;
    }
    if (servers.stream().filter(server -> server.disk.member != null).count() < 2) {
      // An initial member may already have reported its ID. Allow at most one loss, and spare a
      // server that has bootstrapped.
      return !invariants.anyDiskLost() && victims.size() == 1 && victims.get(0).disk.member == null;
    }
    long oldest = Long.MAX_VALUE;
    for (SimulatedServer server : servers) {
      SimulatedServer.Running process = server.process();
      if (process != null && !victims.contains(server)) {
        oldest = Math.min(oldest, process.incarnation().log.commitIndex());
      } else if (server.disk.member != null && !victims.contains(server)) {
        oldest = 0;
      }
    }
    long last = world.reference.last().index();
    List<List<Long>> tables =
        new ArrayList<>(world.reference.voterSets(Math.min(oldest, last), last));
    tables.add(world.reference.members().list().stream().map(member -> member.getID()).toList());
    for (List<Long> ids : tables) {
      long lost = ids.stream().filter(id -> isLost(id, victims)).count();
      if (!ids.isEmpty() && 2 * lost >= ids.size()) {
        return false;
      }
    }
    return last > 0;
  }

  private boolean isLost(long id, List<SimulatedServer> victims) {
    return servers.stream()
        .noneMatch(server -> server.memberId() == id && !victims.contains(server));
  }

  /**
   * Whether a disk may be lost while member IDs are fixed. Only members that have heard from the
   * victim can detect the loss, so all of them must have.
   */
  private boolean mayLoseFixedId(SimulatedServer victim) {
    return lostDisks.isEmpty()
        && servers.stream().allMatch(server -> server.disk.ids.containsServed(victim.number));
  }

  // The end of the run.

  /** Ends the faults. The empty clones keep running and querying the cluster. */
  private void heal() {
    faultsEnded = true;
    network.calm();
    world.injector.stopNewFaults();
    world.await("the operator recovers the cluster", CONVERGE_NS, () -> !runbook.isRecovering());
    if (flags.state() == State.NEW) {
      lostDisks.forEach((server, disk) -> server.swapDisk(disk).close());
      lostDisks.keySet().forEach(server -> server.hasLostItsDisk = false);
      lostDisks.clear();
    }
  }

  private boolean allAreVoters() {
    List<Long> voters = world.reference.members().voters();
    return voters.size() == servers.size()
        && servers.stream()
            .map(SimulatedServer::process)
            .allMatch(process ->
                process != null
                    && process.incarnation().serving
                    && process.incarnation().raft.view().members().voters().equals(voters)
                    && voters.contains(process.incarnation().member.id));
  }

  private void checkWrites(SimulatedServer server) {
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
          (incarnation, context) -> incarnation.kv.range(context, all),
          RangeResponse.parser(),
          answer -> {
            if (answer.ok()) {
              replies.add(answer.get());
            }
          });
      world.await("a read ends", CONVERGE_NS, world.transport::isIdle);
    }
    invariants.checkWrites(
        server,
        replies.get(0).getKvsList().stream().map(pair -> pair.getKey().toStringUtf8()).toList());
  }

  /** Returns random settings without cluster faults, because this run injects its own. */
  private static Settings settings(SplittableRandom random) {
    Settings some = Settings.random(random, EngineKind.MEMORY);
    return new Settings(
        3,
        0,
        some.segmentBytes(),
        some.retainedBytes(),
        some.retainedEntries(),
        some.syncNs(),
        some.diskNs(),
        some.loadingNs(),
        some.delayNs(),
        some.lossPercent(),
        some.doublePercent(),
        some.reorders(),
        some.driftPpm(),
        some.linksKnow(),
        false,
        false,
        false,
        false,
        false,
        false,
        false,
        EngineKind.MEMORY,
        some.encodes(),
        false,
        false,
        Settings.Guard.OFF,
        Switches.OFF);
  }
}
