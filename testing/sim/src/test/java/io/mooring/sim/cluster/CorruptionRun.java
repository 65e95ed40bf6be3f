package io.mooring.sim.cluster;

import io.mooring.api.etcdserverpb.AlarmRequest;
import io.mooring.api.etcdserverpb.AlarmType;
import io.mooring.api.internalpb.AddMember;
import io.mooring.api.internalpb.CheckState;
import io.mooring.api.internalpb.Command;
import io.mooring.api.internalpb.RemoveMember;
import io.mooring.machine.cluster.MemberTable;
import io.mooring.machine.hash.StateHash;
import io.mooring.simulated.SimScheduler.SimLoop;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.SplittableRandom;

/**
 * A {@link SimulationRun} that corrupts one member at a time, in addition to all the other faults.
 * The corruption must be detected and repaired, after which the run ends with the usual checks.
 * Only the responses and state of a process with a {@link Flaw} are exempt from those checks.
 *
 * <p>Rows disappear or go stale, a store is lost, a bit flips in the log, or a member writes a
 * wrong value. Kills and partitions interrupt the repairs. The corruption marker file and disk
 * rollbacks are not simulated. A run ends early if a diverged leader's Raft snapshots replace all
 * healthy stores, which is a known limitation.
 */
public final class CorruptionRun {

  private static final long FAULTS_NS = 15 * Settings.SECOND;
  private static final long TICK_NS = 200 * Settings.MS;

  /** Enough filler entries to reach a state hash checkpoint about every three seconds. */
  private static final int FILLERS_PER_TICK = StateHash.CHECKPOINT_INTERVAL_ENTRIES / 16;

  private final World world;
  private final SplittableRandom random;
  private final SimLoop loop;

  private CorruptionRun(World world) {
    this.world = world;
    this.random = world.random.split();
    this.loop = world.scheduler.loop("damage");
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
        new CorruptionRun(world).execute();
        return world.counts;
      } catch (RuntimeException | AssertionError failed) {
        throw new AssertionError(
            "%s%n%nThe last events of the run:%n%s%n%nDamage seed %s, %s"
                .formatted(
                    SimulationRun.describeFailure(failed), world.trace.tail(), seed, settings),
            failed);
      }
    } finally {
      EngineStorage.delete(root);
    }
  }

  private void execute() {
    world.members().forEach(world::start);
    world.clients.subList(3, 7).forEach(KvClient::start); // three writers and a reader
    world.watchers.forEach(WatchingClient::start);
    world.leases.start();
    world.leaseHolder.start();
    world.operator.start();
    world.run(4 * Settings.SECOND); // gives the stores something to lose
    world.injector.start();
    tick();
    world.run(FAULTS_NS);
    world.injector.end();
    world.await("damage is repaired", 90 * Settings.SECOND, () -> isHealthy() || isBeyondRepair());
    if (isHealthy()) {
      new SimulationRun(world).finish();
    } else {
      world.count("divergence spread to all");
    }
  }

  /**
   * Whether Raft snapshots have spread a diverged state to all members, which then agree with each
   * other.
   */
  private boolean isBeyondRepair() {
    return world.members().stream().allMatch(this::hasDiverged);
  }

  private boolean isHealthy() {
    return world.members().size() == world.settings.voters()
        && world.reference.corruptMembers().isEmpty()
        && world.members().stream()
            .noneMatch(
                member -> member.hasFlaw() || member.logCorrupt || member.corruptionMarker != null)
        && (!world.injector.isStopped()
            || world.members().stream().allMatch(SimulatedMember::isUp));
  }

  private void tick() {
    loop.timer(TICK_NS, this::tick);
    SimulatedMember leader = world.leader();
    if (!isHealthy()) {
      world.members().forEach(this::supervise);
      if (world.members().stream().anyMatch(this::hasDiverged) && allKeepUp()) {
        advanceLog();
      }
      replaceMember();
      resolveAlarm();
    } else if (!world.injector.isStopped() && random.nextInt(5) == 0) {
      Incarnation victim =
          (leader != null && random.nextInt(3) == 0 ? leader : world.anyMember()).incarnation();
      if (victim != null && victim.serving) {
        damage(victim, victim.member == leader ? "a leader" : "a follower");
      }
    }
  }

  private void damage(Incarnation incarnation, String role) {
    SimulatedMember member = incarnation.member;
    String what;
    switch (random.nextInt(8)) {
      case 0 -> {
        what = "damaged log";
        world.crash(member, true);
        BitRot.corruptLog(member);
      }
      case 1 -> {
        what = "lost store";
        loseStore(member);
      }
      case 2, 3 -> {
        what = "divergence";
        incarnation.diverge();
      }
      default -> {
        boolean stale = random.nextBoolean();
        what = stale ? "stale rows" : "lost rows";
        if (!member.engines.corruptRows(random, stale)) {
          return;
        }
        incarnation.flaw = Flaw.LOST_DATA;
      }
    }
    world.trace.recordEvent(what + " at member %d", member.id);
    world.countFault(what);
    world.count("damage of " + role);
  }

  private void loseStore(SimulatedMember member) {
    world.crash(member, false);
    member.engines.loseFiles();
  }

  private void supervise(SimulatedMember member) {
    boolean calm = world.injector.isStopped();
    Incarnation incarnation = member.incarnation();
    if (!member.isUp()) {
      if (calm || member.corruptionMarker != null) {
        world.start(member);
      }
    } else if (incarnation == null) {
      if (!calm && random.nextInt(8) == 0) {
        world.crash(member, random.nextBoolean());
      }
    } else if (calm && incarnation.flaw != Flaw.NONE && random.nextInt(10) == 0) {
      // Later writes or a Raft snapshot may have undone the corruption. If so, a restart ends the
      // process's exemption from the checks.
      incarnation
          .store
          .scrubber()
          .verifyNow(incarnation.peerLoop)
          .onSuccess(passed -> loop.execute(() -> restartUnlessDiverged(incarnation)));
    }
  }

  private void restartUnlessDiverged(Incarnation incarnation) {
    if (incarnation.member.incarnation() == incarnation && !hasDiverged(incarnation.member)) {
      world.crash(incarnation.member, false);
    }
  }

  /**
   * Whether all serving members are keeping up, so that more entries can be added. A member that
   * always lags would never get a vote.
   */
  private boolean allKeepUp() {
    long leastIndex = world.reference.last().index() - StateHash.CHECKPOINT_INTERVAL_ENTRIES;
    return world.members().stream()
        .map(SimulatedMember::incarnation)
        .allMatch(incarnation ->
            incarnation == null
                || !incarnation.serving
                || incarnation.apply.view().appliedIndex() > leastIndex);
  }

  private boolean hasDiverged(SimulatedMember member) {
    Incarnation incarnation = member.incarnation();
    return incarnation != null && incarnation.diverged;
  }

  /**
   * Advances the log toward the next state hash checkpoint. The fillers are the entries with which
   * leaders of older releases published their hash.
   */
  private void advanceLog() {
    CheckState.Builder wrong =
        CheckState.newBuilder()
            .setConstruction(StateHash.HASH_VERSION)
            .setIndex(StateHash.CHECKPOINT_INTERVAL_ENTRIES);
    for (int i = 0; i < FILLERS_PER_TICK; i++) {
      propose(Command.newBuilder().setCheckState(wrong));
    }
  }

  /**
   * Replaces a member that is leaving. This stands in for an emptied member rejoining, which {@link
   * MembershipRun} simulates.
   */
  private void replaceMember() {
    MemberTable members = world.reference.members();
    for (SimulatedMember member : world.members()) {
      if (member.leaving && !members.wasRemoved(member.id)) {
        propose(Command.newBuilder().setRemoveMember(RemoveMember.newBuilder().setId(member.id)));
      }
    }
    if (members.list().size() < world.settings.voters()) {
      long id = 1;
      while (members.get(id) != null || members.wasRemoved(id)) {
        id++;
      }
      world.count("successor proposed");
      propose(
          Command.newBuilder()
              .setAddMember(AddMember.newBuilder().setId(id).addPeerUrls(World.peerUrl(id))));
    }
  }

  /**
   * Responds to a CORRUPT alarm as an operator would: deletes the diverged stores and disarms the
   * alarm.
   */
  private void resolveAlarm() {
    for (long memberId : world.reference.corruptMembers()) {
      world.count("no majority");
      world.members().stream().filter(this::hasDiverged).toList().forEach(this::loseStore);
      propose(
          Command.newBuilder()
              .setAlarm(
                  AlarmRequest.newBuilder()
                      .setAction(AlarmRequest.AlarmAction.DEACTIVATE)
                      .setMemberID(memberId)
                      .setAlarm(AlarmType.CORRUPT)));
    }
  }

  /** Proposes a command on the leader, if there is one. If that fails, the next tick retries it. */
  private void propose(Command.Builder command) {
    SimulatedMember leader = world.leader();
    Incarnation incarnation = leader == null ? null : leader.incarnation();
    if (incarnation != null) {
      SimLoop caller = incarnation.clientLoop;
      long deadlineNs = caller.nowNs() + Settings.SECOND;
      caller.execute(
          () -> incarnation.raft.propose(caller, command.setByMember(true).build(), deadlineNs));
    }
  }

  /** Returns random settings in which the membership changes only to replace a member. */
  private static Settings settings(SplittableRandom random) {
    Settings some = Settings.random(random, null);
    // With a short log most members have received a snapshot, and so cannot outvote another.
    long retainedBytes = random.nextInt(3) == 0 ? some.retainedBytes() : 1 << 20;
    return new Settings(
        some.voters(),
        0,
        some.segmentBytes(),
        retainedBytes,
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
        some.crashes(),
        some.fileCrashes(),
        some.partitions(),
        some.pauses(),
        some.hangs(),
        some.slowDisks(),
        some.fullDisks(),
        some.engine(),
        some.encodes(),
        false,
        some.compactions(),
        Settings.Guard.OFF,
        Switches.OFF);
  }
}
