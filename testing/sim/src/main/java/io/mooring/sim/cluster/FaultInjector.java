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

  private static final long DOWN_NS = 8 * Settings.SECOND;

  /** Long enough for an election, if the other members can hold one. */
  private static final long DEPOSE_NS = 2_500 * Settings.MS;

  /**
   * Dropping appends leaves announced entries uncommitted. Dropping acknowledgements lets followers
   * commit long before the leader. Dropping heartbeat responses leaves the followers' requests as
   * the only way to confirm the leader.
   */
  private static final List<Message.Kind> DROPPED_KINDS =
      List.of(Message.Kind.APPEND_ENTRIES, Message.Kind.APPENDED, Message.Kind.HEARTBEAT_REPLY);

  private final World world;
  private final SplittableRandom random;
  private final SimLoop loop;
  private boolean over;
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
      loop.timer(DEPOSE_NS, this::depose);
      loop.timer(2 * DEPOSE_NS, this::later);
    } else {
      later();
    }
  }

  /** Ends all faults and restarts the members that are down. */
  void end() {
    endedNs = world.nowNs();
    calm();
    for (Member member : world.members()) {
      member.disk.crashAtCall = Long.MAX_VALUE;
      member.disk.failSync = Long.MAX_VALUE;
      free(member);
      Incarnation life = member.life();
      if (life != null) {
        life.usualDisk();
        member.engines.failWrites(null);
        life.loops().forEach(SimLoop::resume);
      }
      if (!member.up()) {
        world.start(member);
      }
    }
  }

  /** Stops injecting new faults and heals the network. */
  void calm() {
    over = true;
    world.network.calm();
    world.transport.calm = true;
  }

  /** Returns when the faults ended, or a time in the future if they have not ended yet. */
  long calmSinceNs() {
    return world.settings.hasFaults() || world.settings.fileCrashes() ? endedNs : 0;
  }

  boolean isOver() {
    return over;
  }

  private void later() {
    loop.timer(
        random.nextLong(PAUSE_NS),
        () -> {
          if (!over) {
            one();
            later();
          }
        });
  }

  private void one() {
    Settings settings = world.settings;
    Member victim = world.anyMember();
    switch (random.nextInt(15)) {
      case 0, 1 -> {
        if (settings.crashes()) {
          crash(victim);
        }
      }
      case 2 -> {
        if (settings.crashes() && random.nextInt(6) == 0) {
          world.count("power cut");
          world.members().forEach(member -> world.crash(member, true));
        }
      }
      case 3, 4 -> {
        if (settings.partitions()) {
          part();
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
          fill(victim);
        }
      }
      case 11 -> {
        if (settings.fileCrashes() && victim.up()) {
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
          dropOneKind();
        }
      }
      default -> {
        Incarnation life = victim.life();
        if (settings.pauses() && life != null) {
          world.fault("pause");
          life.clientLoop.pause(random.nextLong(PAUSE_NS)); // overflows its watch event queue
        }
      }
    }
    for (Member member : world.members()) {
      if (!member.up() && !member.comesBack) {
        member.comesBack = true;
        loop.timer(
            random.nextLong(random.nextBoolean() ? DOWN_NS : PAUSE_NS), () -> comeBack(member));
      }
    }
  }

  private void comeBack(Member member) {
    member.comesBack = false;
    if (!member.up() && !member.buried) {
      world.start(member);
    }
  }

  private void crash(Member victim) {
    if (victim.up()) {
      world.count("crash of " + state(victim));
      world.crash(victim, random.nextInt(3) > 0);
    }
  }

  private void failWrite(Member victim) {
    Incarnation life = victim.life();
    if (life != null && random.nextInt(3) == 0) {
      life.failEngine();
    } else {
      victim.disk.failSync = victim.disk.syncs() + 1 + random.nextInt(4);
    }
  }

  private void part() {
    world.fault("partition");
    world.members().stream()
        .filter(Member::up)
        .forEach(member -> world.count("partition with " + state(member)));
    Member leader = leader();
    if (leader != null && random.nextInt(3) == 0) {
      world.network.isolate(leader);
    } else {
      world.network.part();
    }
    loop.timer(random.nextLong(6 * Settings.SECOND), world.network::heal);
  }

  private void dropOneKind() {
    world.fault("one kind of message lost");
    world.network.drop(DROPPED_KINDS.get(random.nextInt(DROPPED_KINDS.size())));
    loop.timer(random.nextLong(2 * Settings.SECOND), world.network::heal);
  }

  private @Nullable Member leader() {
    for (Member member : world.members()) {
      Incarnation life = member.life();
      if (life != null && life.serving && life.raft.status().leaderId() == member.id) {
        return member;
      }
    }
    return null;
  }

  private void pause(Member victim) {
    Incarnation life = victim.life();
    if (life == null) {
      return;
    }
    boolean whole = random.nextBoolean();
    world.fault("pause");
    world.count((whole ? "pause of " : "one loop paused of ") + state(victim));
    List<SimLoop> loops = life.loops();
    boolean minute = whole && random.nextInt(10) == 0;
    long forNs =
        1 + random.nextLong(minute ? LONG_PAUSE_NS : (10 * Settings.MS) << random.nextInt(10));
    SimLoop one = whole ? null : loops.get(random.nextInt(loops.size()));
    String what = one == null ? "member %d" : "loop " + one + " of member %d";
    world.trace.note(what + " pauses for %d ms", victim.id, forNs / Settings.MS);
    life.pause(one, forNs);
  }

  /**
   * Hangs the disk of a member's Raft log or engine. Writes neither complete nor fail, as on a
   * cloud volume that is failing over to another path.
   */
  private void hang(Member victim) {
    Incarnation life = victim.life();
    if (life == null) {
      return;
    }
    world.fault("hung disk");
    world.count("hung disk of " + state(victim));
    long forNs = 1 + random.nextLong(random.nextInt(10) == 0 ? LONG_PAUSE_NS : 8 * Settings.SECOND);
    boolean ofEngine = random.nextInt(3) == 0;
    String what = ofEngine ? "engine disk" : "log disk";
    world.trace.note(what + " of member %d hangs for %d ms", victim.id, forNs / Settings.MS);
    if (ofEngine) {
      life.hangEngine(forNs);
    } else {
      life.hangDisk(forNs);
    }
  }

  /** Temporarily makes each write to a member's Raft log take up to two election timeouts. */
  private void slowDown(Member victim) {
    Incarnation life = victim.life();
    if (life == null) {
      return;
    }
    world.fault("slow disk");
    long writeNs = 1 + random.nextLong(2 * Settings.SECOND);
    long forNs = random.nextLong(8 * Settings.SECOND);
    world.trace.note(
        "each write to the disk of member %d takes %d ms", victim.id, writeNs / Settings.MS);
    life.slowDisk(writeNs);
    loop.timer(
        forNs,
        () -> {
          if (victim.life() == life) {
            life.usualDisk();
          }
        });
  }

  /** Temporarily fills the disk of a member's Raft log, leaving room for only a few writes. */
  private void fill(Member victim) {
    if (victim.diskFull) {
      return;
    }
    world.fault("full disk");
    world.trace.note("disk of member %d is full", victim.id);
    victim.diskFull = true;
    victim.disk.capacityBytes =
        victim.disk.usedBytes() + random.nextLong(2 * world.settings.segmentBytes());
    loop.timer(random.nextLong(8 * Settings.SECOND), () -> free(victim));
  }

  private void free(Member victim) {
    if (victim.diskFull) {
      world.trace.note("disk of member %d has room again", victim.id);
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
    Member leader = leader();
    if (leader != null) {
      world.fault("partition");
      keepIsolated(leader, world.reference.last().term(), world.nowNs() + DEPOSE_NS);
    }
  }

  private void keepIsolated(Member leader, long term, long untilNs) {
    if (over || world.reference.last().term() > term || world.nowNs() > untilNs) {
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
  void sends(Incarnation life, Message message) {
    boolean votes =
        message instanceof Message.VoteReply reply && reply.granted() && !reply.isPreVote();
    if (votes && world.settings.crashes() && random.nextInt(5) == 0) {
      loop.execute(
          () -> {
            if (!over && life.member.life() == life) {
              world.count("crash after a vote");
              world.crash(life.member, true);
              world.start(life.member);
            }
          });
    }
  }

  /**
   * Once a member with a small heap is serving, makes it lag once and sends it a delete that it
   * must reject.
   */
  void serves(Incarnation life) {
    if (!over && world.settings.hangs() && life.capacity.limitsDeletes()) {
      loop.timer(
          random.nextLong(5 * Settings.SECOND),
          () -> {
            if (!over && life.member.life() == life) {
              new LaggingDelete(life).start();
            }
          });
    }
  }

  /** Later offers a member the same Raft snapshot again, like a sender that got no response. */
  void installed(Incarnation life, Message.InstallSnapshot snapshot) {
    life.peerLoop.timer(
        random.nextLong(2 * Settings.SECOND),
        () -> {
          world.count("old snapshot");
          var ignored = life.raft.received(life.peerLoop, snapshot);
        });
  }

  /** Sometimes crashes a member during a file operation while it switches to a repaired store. */
  void switchesStore(Member member) {
    if (!over && world.settings.crashes() && random.nextBoolean()) {
      member.disk.crashAtCall = member.disk.calls() + 1 + random.nextInt(40);
    }
  }

  /** Sometimes kills the leader while another member is loading a Raft snapshot. */
  void loads() {
    if (!over && world.settings.crashes() && random.nextInt(3) == 0) {
      loop.timer(
          random.nextLong(2 * Settings.SECOND),
          () -> {
            Member leader = leader();
            if (!over && leader != null) {
              world.count("leader lost while a state loads");
              crash(leader);
            }
          });
    }
  }

  /** Describes a member's state at the time of a fault. */
  private String state(Member member) {
    Incarnation life = member.life();
    if (life == null) {
      return "one that repairs itself";
    }
    if (!life.serving) {
      return "one that replays";
    }
    if (world.network.receives(member)) {
      return "a receiver of a state";
    }
    if (world.network.sends(member)) {
      return "a sender of a state";
    }
    long leader = life.raft.status().leaderId();
    if (leader == 0) {
      return "one without a leader";
    }
    if (life.apply.view().members().isLearner(member.id)) {
      return "a learner";
    }
    return leader == member.id ? "a leader" : "a follower";
  }
}
