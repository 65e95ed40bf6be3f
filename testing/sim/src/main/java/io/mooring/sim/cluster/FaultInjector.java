package io.mooring.sim.cluster;

import io.mooring.raft.core.Message;
import io.mooring.simulated.SimScheduler.SimLoop;
import java.util.List;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/**
 * Injects random faults until it is stopped: crashes, power failures, partitions, pauses, and disks
 * that fail, hang, slow down or fill up.
 */
final class FaultInjector {

  private static final long PAUSE_NS = 600 * Settings.MS;

  /** Models a machine that is migrated or suspended, and whose clock has jumped when it resumes. */
  private static final long LONG_PAUSE_NS = 60 * Settings.SECOND;

  private static final long MAX_DOWNTIME_NS = 8 * Settings.SECOND;

  /** Long enough for an election, if the other members can hold one. */
  private static final long DEPOSE_TIMEOUT_NS = 2_500 * Settings.MS;

  /**
   * Dropping appends leaves announced entries uncommitted. Dropping acknowledgements lets followers
   * commit long before the leader. Dropping heartbeat responses leaves the followers' requests as
   * the only way to confirm the leader.
   */
  private static final List<Class<? extends Message>> DROPPED_KINDS =
      List.of(Message.AppendEntries.class, Message.Appended.class, Message.HeartbeatReply.class);

  private final World world;
  private final SplittableRandom random;
  private final SimLoop loop;
  private boolean stopped;
  private long endedNs = Long.MAX_VALUE;

  FaultInjector(World world) {
    this.world = world;
    this.random = world.random.split();
    this.loop = world.scheduler.loop("trouble");
  }

  /**
   * Starts injecting faults. Some runs begin with only a leader change, which other faults would
   * usually prevent.
   */
  void start() {
    if (world.settings.partitions() && random.nextInt(3) == 0) {
      loop.timer(DEPOSE_TIMEOUT_NS, this::depose);
      loop.timer(2 * DEPOSE_TIMEOUT_NS, this::scheduleNextFault);
    } else {
      scheduleNextFault();
    }
  }

  /** Ends all faults and restarts the members that are down. */
  void end() {
    endedNs = world.nowNs();
    stopNewFaults();
    for (SimulatedMember member : world.servers()) {
      member.disk.crashAtCall = Long.MAX_VALUE;
      member.disk.failAtSync = Long.MAX_VALUE;
      freeDisk(member);
      Incarnation incarnation = member.incarnation();
      if (incarnation != null) {
        incarnation.resetDiskLatency();
        member.engines.failWrites(null);
        incarnation.loops().forEach(SimLoop::resume);
      }
      if (!member.isUp() && !member.isReplica()) {
        world.start(member);
      }
    }
  }

  /** Stops injecting new faults and heals the network. */
  void stopNewFaults() {
    stopped = true;
    world.network.endFaults();
    world.transport.lossless = true;
  }

  /** Returns when the faults ended, or a time in the future if they have not ended yet. */
  long faultFreeSinceNs() {
    return world.settings.hasFaults() || world.settings.fileCrashes() ? endedNs : 0;
  }

  boolean isStopped() {
    return stopped;
  }

  private void scheduleNextFault() {
    loop.timer(
        random.nextLong(PAUSE_NS),
        () -> {
          if (!stopped) {
            injectRandomFault();
            scheduleNextFault();
          }
        });
  }

  private void injectRandomFault() {
    Settings settings = world.settings;
    SimulatedMember victim = world.anyServer();
    switch (random.nextInt(15)) {
      case 0, 1 -> {
        if (settings.crashes()) {
          crash(victim);
        }
      }
      case 2 -> {
        if (settings.crashes() && random.nextInt(6) == 0) {
          world.count("power cut");
          world.servers().forEach(member -> world.crash(member, true));
        }
      }
      case 3, 4 -> {
        if (settings.partitions()) {
          partition();
        }
      }
      case 5, 6 -> {
        if (settings.pauses()) {
          pause(victim);
        }
      }
      case 7 -> {
        if (settings.fileCrashes() && random.nextInt(3) == 0) {
          failWrite(victim);
        }
      }
      case 8 -> {
        if (settings.hangs()) {
          hang(victim);
        }
      }
      case 9 -> {
        if (settings.slowDisks()) {
          slowDown(victim);
        }
      }
      case 10 -> {
        if (settings.fullDisks()) {
          fillDisk(victim);
        }
      }
      case 11 -> {
        if (settings.fileCrashes() && victim.isUp()) {
          victim.disk.crashAtCall = victim.disk.calls() + 1 + random.nextInt(8);
        }
      }
      case 12 -> {
        if (settings.partitions() && random.nextBoolean()) {
          depose();
        }
      }
      case 13 -> {
        if (settings.partitions()) {
          dropOneMessageKind();
        }
      }
      default -> {
        Incarnation incarnation = victim.incarnation();
        if (settings.pauses() && incarnation != null) {
          world.countFault("pause");
          incarnation.clientLoop.pause(
              random.nextLong(PAUSE_NS)); // overflows its watch event queue
        }
      }
    }
    for (SimulatedMember member : world.members()) {
      if (!member.isUp() && !member.restartScheduled) {
        member.restartScheduled = true;
        loop.timer(
            random.nextLong(random.nextBoolean() ? MAX_DOWNTIME_NS : PAUSE_NS),
            () -> restartIfDown(member));
      }
    }
  }

  private void restartIfDown(SimulatedMember member) {
    member.restartScheduled = false;
    if (!member.isUp() && !member.deleted) {
      world.start(member);
    }
  }

  private void crash(SimulatedMember victim) {
    if (victim.isUp()) {
      world.count("crash of " + describeState(victim));
      world.crash(victim, random.nextInt(3) > 0);
    }
  }

  private void failWrite(SimulatedMember victim) {
    Incarnation incarnation = victim.incarnation();
    if (incarnation != null && random.nextInt(3) == 0) {
      incarnation.failEngine();
    } else {
      victim.disk.failAtSync = victim.disk.syncs() + 1 + random.nextInt(4);
    }
  }

  private void partition() {
    world.countFault("partition");
    world.members().stream()
        .filter(SimulatedMember::isUp)
        .forEach(member -> world.count("partition with " + describeState(member)));
    SimulatedMember leader = leader();
    if (leader != null && random.nextInt(3) == 0) {
      world.network.isolate(leader);
    } else {
      world.network.partition();
    }
    loop.timer(random.nextLong(6 * Settings.SECOND), world.network::heal);
  }

  private void dropOneMessageKind() {
    world.countFault("one kind of message lost");
    world.network.drop(DROPPED_KINDS.get(random.nextInt(DROPPED_KINDS.size())));
    loop.timer(random.nextLong(2 * Settings.SECOND), world.network::heal);
  }

  private @Nullable SimulatedMember leader() {
    for (SimulatedMember member : world.members()) {
      Incarnation incarnation = member.incarnation();
      if (incarnation != null
          && incarnation.serving
          && incarnation.raft.status().leaderId() == member.id) {
        return member;
      }
    }
    return null;
  }

  private void pause(SimulatedMember victim) {
    Incarnation incarnation = victim.incarnation();
    if (incarnation == null) {
      return;
    }
    boolean pausesAllLoops = random.nextBoolean();
    world.countFault("pause");
    world.count((pausesAllLoops ? "pause of " : "one loop paused of ") + describeState(victim));
    List<SimLoop> loops = incarnation.loops();
    boolean isLongPause = pausesAllLoops && random.nextInt(10) == 0;
    long durationNs =
        1 + random.nextLong(isLongPause ? LONG_PAUSE_NS : (10 * Settings.MS) << random.nextInt(10));
    SimLoop pausedLoop = pausesAllLoops ? null : loops.get(random.nextInt(loops.size()));
    String what = pausedLoop == null ? "member %d" : "loop " + pausedLoop + " of member %d";
    world.trace.recordEvent(what + " pauses for %d ms", victim.id, durationNs / Settings.MS);
    incarnation.pause(pausedLoop, durationNs);
  }

  /**
   * Hangs the disk of a member's Raft log or engine. Writes neither complete nor fail, as on a
   * cloud volume that is failing over to another path.
   */
  private void hang(SimulatedMember victim) {
    Incarnation incarnation = victim.incarnation();
    if (incarnation == null) {
      return;
    }
    world.countFault("hung disk");
    world.count("hung disk of " + describeState(victim));
    long durationNs =
        1 + random.nextLong(random.nextInt(10) == 0 ? LONG_PAUSE_NS : 8 * Settings.SECOND);
    boolean isEngineDisk = random.nextInt(3) == 0;
    String what = isEngineDisk ? "engine disk" : "log disk";
    world.trace.recordEvent(
        what + " of member %d hangs for %d ms", victim.id, durationNs / Settings.MS);
    if (isEngineDisk) {
      incarnation.hangEngine(durationNs);
    } else {
      incarnation.hangDisk(durationNs);
    }
  }

  /** Temporarily makes each write to a member's Raft log take up to two election timeouts. */
  private void slowDown(SimulatedMember victim) {
    Incarnation incarnation = victim.incarnation();
    if (incarnation == null) {
      return;
    }
    world.countFault("slow disk");
    long writeNs = 1 + random.nextLong(2 * Settings.SECOND);
    long durationNs = random.nextLong(8 * Settings.SECOND);
    world.trace.recordEvent(
        "each write to the disk of member %d takes %d ms", victim.id, writeNs / Settings.MS);
    incarnation.slowDownDisk(writeNs);
    loop.timer(
        durationNs,
        () -> {
          if (victim.incarnation() == incarnation) {
            incarnation.resetDiskLatency();
          }
        });
  }

  /** Temporarily fills the disk of a member's Raft log, leaving room for only a few writes. */
  private void fillDisk(SimulatedMember victim) {
    if (victim.diskFull) {
      return;
    }
    world.countFault("full disk");
    world.trace.recordEvent("disk of member %d is full", victim.id);
    victim.diskFull = true;
    victim.disk.capacityBytes =
        victim.disk.usedBytes() + random.nextLong(2 * world.settings.segmentBytes());
    loop.timer(random.nextLong(8 * Settings.SECOND), () -> freeDisk(victim));
  }

  private void freeDisk(SimulatedMember victim) {
    if (victim.diskFull) {
      world.trace.recordEvent("disk of member %d has room again", victim.id);
      victim.diskFull = false;
      victim.disk.capacityBytes = Long.MAX_VALUE;
    }
  }

  // Faults at moments that random timing rarely hits.

  /**
   * Partitions the leader until a new leader has committed an entry. The old leader then rejoins
   * with entries that no other member has.
   */
  private void depose() {
    SimulatedMember leader = leader();
    if (leader != null) {
      world.countFault("partition");
      keepIsolated(leader, world.reference.last().term(), world.nowNs() + DEPOSE_TIMEOUT_NS);
    }
  }

  private void keepIsolated(SimulatedMember leader, long term, long untilNs) {
    if (stopped || world.reference.last().term() > term || world.nowNs() > untilNs) {
      world.network.heal();
      return;
    }
    if (world.members().stream()
        .anyMatch(other -> other != leader && !world.network.isCut(leader.id, other.id))) {
      world.network.isolate(leader);
    }
    loop.timer(Settings.MS, () -> keepIsolated(leader, term, untilNs));
  }

  /** Sometimes restarts a member right after it has sent a vote, before its next write. */
  void onSend(Incarnation incarnation, Message message) {
    boolean grantsVote =
        message instanceof Message.VoteReply reply && reply.granted() && !reply.isPreVote();
    if (grantsVote && world.settings.crashes() && random.nextInt(5) == 0) {
      loop.execute(() -> {
        if (!stopped && incarnation.member.incarnation() == incarnation) {
          world.count("crash after a vote");
          world.crash(incarnation.member, true);
          world.start(incarnation.member);
        }
      });
    }
  }

  /** Sometimes kills or pauses a process before it can report a renewal that it has served. */
  void onLocalRenewal(Incarnation incarnation) {
    if (stopped) {
      return;
    }
    SimulatedMember member = incarnation.member;
    int choice = random.nextInt(150);
    if (choice < 3 && world.settings.crashes()) {
      loop.execute(() -> {
        if (!stopped && member.incarnation() == incarnation) {
          world.count("crash after a local renewal");
          crash(member);
        }
      });
    } else if (choice == 3 && world.settings.pauses()) {
      world.countFault("pause");
      world.count("pause after a local renewal");
      world.trace.recordEvent("member %d pauses after a local renewal", member.id);
      incarnation.pause(
          random.nextBoolean() ? incarnation.backgroundLoop : null,
          random.nextLong(5 * Settings.SECOND));
    }
  }

  /**
   * Schedules one {@link LaggingDelete} for a member with a small heap that has started serving.
   * The member is made to lag, and is sent a delete that it must reject.
   */
  void onServing(Incarnation incarnation) {
    if (!stopped && world.settings.hangs() && incarnation.capacity.limitsDeletes()) {
      loop.timer(
          random.nextLong(5 * Settings.SECOND),
          () -> {
            if (!stopped && incarnation.member.incarnation() == incarnation) {
              new LaggingDelete(incarnation).start();
            }
          });
    }
  }

  /** Resends the same Raft snapshot after a delay, like a sender that got no response. */
  void onSnapshotInstalled(Incarnation incarnation, Message.InstallSnapshot snapshot) {
    incarnation.peerLoop.timer(
        random.nextLong(2 * Settings.SECOND),
        () -> {
          world.count("old snapshot");
          var ignored = incarnation.raft.receive(incarnation.peerLoop, snapshot);
        });
  }

  /**
   * Sometimes crashes a member that is switching to a repaired store, at one of its next file
   * operations.
   */
  void onStoreSwitch(SimulatedMember member) {
    if (!stopped && world.settings.crashes() && random.nextBoolean()) {
      member.disk.crashAtCall = member.disk.calls() + 1 + random.nextInt(40);
    }
  }

  /** Sometimes kills the leader while another member is loading a Raft snapshot. */
  void onSnapshotLoad() {
    if (!stopped && world.settings.crashes() && random.nextInt(3) == 0) {
      loop.timer(
          random.nextLong(2 * Settings.SECOND),
          () -> {
            SimulatedMember leader = leader();
            if (!stopped && leader != null) {
              world.count("leader lost while a state loads");
              crash(leader);
            }
          });
    }
  }

  /** Describes a member's state at the time of a fault. */
  private String describeState(SimulatedMember member) {
    Incarnation incarnation = member.incarnation();
    if (incarnation == null) {
      return "one that repairs itself";
    }
    if (member.isReplica()) {
      return "a replica";
    }
    if (!incarnation.serving) {
      return "one that replays";
    }
    if (world.network.isReceivingSnapshot(member)) {
      return "a receiver of a state";
    }
    if (world.network.isSendingSnapshot(member)) {
      return "a sender of a state";
    }
    long leader = incarnation.raft.status().leaderId();
    if (leader == 0) {
      return "one without a leader";
    }
    if (incarnation.apply.view().members().isLearner(member.id)) {
      return "a learner";
    }
    return leader == member.id ? "a leader" : "a follower";
  }
}
