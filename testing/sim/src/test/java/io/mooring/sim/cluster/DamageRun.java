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
 * A {@link Run} that corrupts one member at a time, in addition to all the other faults. The
 * corruption must be detected and repaired, after which the run ends with the usual checks. Only
 * the responses and state of a process with a {@link Flaw} are exempt from those checks.
 *
 * <p>Rows disappear or go stale, a store is lost, a bit flips in the log, or a member writes a
 * wrong value. Kills and partitions interrupt the repairs. The corruption marker file and disk
 * rollbacks are not simulated. A run ends early if a diverged leader's Raft snapshots replace all
 * healthy stores, which is a known limitation.
 */
public final class DamageRun {

  private static final long FAULTS_NS = 15 * Settings.SECOND;
  private static final long TICK_NS = 200 * Settings.MS;

  /** Enough filler entries to reach a state hash checkpoint about every three seconds. */
  private static final int FILLERS_PER_TICK = StateHash.CHECKPOINT_ENTRIES / 16;

  private final World world;
  private final SplittableRandom random;
  private final SimLoop loop;

  private DamageRun(World world) {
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
    Path root = Run.directory();
    try (World world = new World(seed, root, random, settings)) {
      try {
        new DamageRun(world).all();
        return world.counts;
      } catch (RuntimeException | AssertionError failed) {
        throw new AssertionError(
            "%s%n%nThe last events of the run:%n%s%n%nDamage seed %s, %s"
                .formatted(Run.reason(failed), world.trace.tail(), seed, settings),
            failed);
      }
    } finally {
      EngineStorage.delete(root);
    }
  }

  private void all() {
    world.members().forEach(world::start);
    world.clients.subList(3, 7).forEach(Client::start); // three writers and a reader
    world.followers.forEach(WatchingClient::start);
    world.leases.start();
    world.leaseHolder.start();
    world.operator.start();
    world.run(4 * Settings.SECOND); // gives the stores something to lose
    world.injector.start();
    tick();
    world.run(FAULTS_NS);
    world.injector.end();
    world.await("damage is repaired", 90 * Settings.SECOND, () -> isSound() || isBeyondRepair());
    if (isSound()) {
      new Run(world).finish();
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

  private boolean isSound() {
    return world.members().size() == world.settings.voters()
        && world.reference.corruptMembers().isEmpty()
        && world.members().stream()
            .noneMatch(member -> member.hasFlaw() || member.logDamaged || member.mark != null)
        && (!world.injector.isOver() || world.members().stream().allMatch(Member::up));
  }

  private void tick() {
    loop.timer(TICK_NS, this::tick);
    Member leader = world.leader();
    if (!isSound()) {
      world.members().forEach(this::supervise);
      if (world.members().stream().anyMatch(this::hasDiverged) && keepUp()) {
        advanceLog();
      }
      replaceMember();
      resolveAlarm();
    } else if (!world.injector.isOver() && random.nextInt(5) == 0) {
      Incarnation victim =
          (leader != null && random.nextInt(3) == 0 ? leader : world.anyMember()).life();
      if (victim != null && victim.serving) {
        damage(victim, victim.member == leader ? "a leader" : "a follower");
      }
    }
  }

  private void damage(Incarnation life, String role) {
    Member member = life.member;
    String what;
    switch (random.nextInt(8)) {
      case 0 -> {
        what = "damaged log";
        world.crash(member, true);
        BitRot.damage(member);
      }
      case 1 -> {
        what = "lost store";
        loseStore(member);
      }
      case 2, 3 -> {
        what = "divergence";
        life.diverge();
      }
      default -> {
        boolean stale = random.nextBoolean();
        what = stale ? "stale rows" : "lost rows";
        if (!member.engines.damageRows(random, stale)) {
          return;
        }
        life.flaw = Flaw.LOST_DATA;
      }
    }
    world.trace.note(what + " at member %d", member.id);
    world.fault(what);
    world.count("damage of " + role);
  }

  private void loseStore(Member member) {
    world.crash(member, false);
    member.engines.loseFiles();
  }

  private void supervise(Member member) {
    boolean calm = world.injector.isOver();
    Incarnation life = member.life();
    if (!member.up()) {
      if (calm || member.mark != null) {
        world.start(member);
      }
    } else if (life == null) {
      if (!calm && random.nextInt(8) == 0) {
        world.crash(member, random.nextBoolean());
      }
    } else if (calm && life.flaw != Flaw.NONE && random.nextInt(10) == 0) {
      // Later writes or a Raft snapshot may have undone the corruption. If so, a restart ends the
      // process's exemption from the checks.
      life.replica
          .scrubber()
          .verifyNow(life.peerLoop)
          .onSuccess(passed -> loop.execute(() -> restartUnlessDiverged(life)));
    }
  }

  private void restartUnlessDiverged(Incarnation life) {
    if (life.member.life() == life && !hasDiverged(life.member)) {
      world.crash(life.member, false);
    }
  }

  /**
   * Whether all serving members are keeping up, so that more entries can be added. A member that
   * always lags would never get a vote.
   */
  private boolean keepUp() {
    long leastIndex = world.reference.last().index() - StateHash.CHECKPOINT_ENTRIES;
    return world.members().stream()
        .map(Member::life)
        .allMatch(
            life -> life == null || !life.serving || life.apply.view().appliedIndex() > leastIndex);
  }

  private boolean hasDiverged(Member member) {
    Incarnation life = member.life();
    return life != null && life.diverged;
  }

  /**
   * Advances the log toward the next state hash checkpoint. The fillers are the entries with which
   * leaders of older releases published their hash.
   */
  private void advanceLog() {
    CheckState.Builder wrong =
        CheckState.newBuilder()
            .setConstruction(StateHash.CONSTRUCTION)
            .setIndex(StateHash.CHECKPOINT_ENTRIES);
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
    for (Member member : world.members()) {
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
    Member leader = world.leader();
    Incarnation life = leader == null ? null : leader.life();
    if (life != null) {
      SimLoop caller = life.clientLoop;
      long deadlineNs = caller.nowNs() + Settings.SECOND;
      caller.execute(
          () -> life.raft.propose(caller, command.setByMember(true).build(), deadlineNs));
    }
  }

  /** Returns random settings in which the membership changes only to replace a member. */
  private static Settings settings(SplittableRandom random) {
    Settings some = Settings.random(random, null);
    // With a short log most members have received a snapshot, and so cannot outvote another.
    long retainedBytes = random.nextInt(3) == 0 ? some.retainedBytes() : 1 << 20;
    return new Settings(
        some.voters(),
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
