package io.mooring.sim.cluster;

import static io.mooring.sim.cluster.ReferenceStore.that;

import io.mooring.api.etcdserverpb.Member;
import io.mooring.api.internalpb.Command;
import io.mooring.api.internalpb.FoundCluster;
import io.mooring.log.SegmentLog;
import io.mooring.peer.DirectoryGuard;
import io.mooring.raft.InitialEntries;
import java.util.List;
import java.util.Objects;

/**
 * Recovers an idle cluster from a member that is missing entries which the read replicas have
 * applied. Each replica must reject linearizable reads until it has discarded its data (R38), and
 * must then catch up with the single remaining member.
 */
final class RecoveryScenario {

  private static final long TIMEOUT_NS = 30 * Settings.SECOND;
  private static final int LOST_ENTRIES = 5;

  private final World world;

  RecoveryScenario(World world) {
    this.world = world;
  }

  void run() {
    world.await("a leader", TIMEOUT_NS, () -> world.leader() != null && world.hasConverged());
    Incarnation leader = Objects.requireNonNull(world.leader()).running();
    List<Long> voters = world.reference.members().voters();
    if (voters.size() < 3) {
      return; // after concurrent removals, nothing can be committed without the survivor
    }
    SimulatedMember survivor =
        world.members().stream()
            .filter(member -> member != leader.member && voters.contains(member.id))
            .findFirst()
            .orElseThrow();
    world.crash(survivor, false);
    commitWithoutSurvivor(leader);
    world.members().stream()
        .filter(member -> member != leader.member)
        .forEach(member -> world.crash(member, false));
    world.await(
        "a leader with only replicas steps down (R35)",
        3 * Settings.SECOND,
        () -> world.leader() == null);
    world.members().stream().filter(member -> member != survivor).forEach(world::delete);

    survivor.onOpen = log -> forceNewCluster(survivor, log);
    world.start(survivor);
    survivor.onOpen = log -> {};
    world.replicas().forEach(this::readOrRestart);
    world.await(
        "replicas copy the recovered cluster (R38)",
        TIMEOUT_NS,
        () -> world.replicas().stream().noneMatch(world::isObsolete) && world.hasConverged());
    world.replicas().forEach(it -> world.reference.checkContent(it.id, it.running().apply.view()));
  }

  private void commitWithoutSurvivor(Incarnation leader) {
    long lastIndex = leader.raft.status().lastIndex() + LOST_ENTRIES;
    for (int i = 0; i < LOST_ENTRIES; i++) {
      var _ = leader.raft.propose(leader.peerLoop, IdleScenarios.NO_OP, Long.MAX_VALUE);
    }
    world.await(
        "replicas apply what the recovery will drop",
        TIMEOUT_NS,
        () -> world.replicas().stream().allMatch(replica -> replica.appliedIndex >= lastIndex));
  }

  private void forceNewCluster(SimulatedMember survivor, SegmentLog log) {
    world.rewind(log.last().index());
    survivor.recoveries = ++world.recoveries;
    survivor.directoryIds = DirectoryGuard.withRecovery(survivor.directoryIds, world.random);
    Member.Builder alone =
        Member.newBuilder().setID(survivor.id).addPeerURLs(World.peerUrl(survivor.id));
    FoundCluster.Builder forced = FoundCluster.newBuilder().addMembers(alone).setForce(true);
    InitialEntries.forceNewCluster(
        log, survivor.id, Command.newBuilder().setFoundCluster(forced).build());
  }

  private void readOrRestart(SimulatedMember replica) {
    if (world.random.nextInt(3) == 0) {
      world.crash(replica, false);
    } else {
      keepReading(replica.running());
    }
  }

  /** Sends linearizable reads to an obsolete replica until its process exits. */
  private void keepReading(Incarnation replica) {
    replica
        .raft
        .linearizable(replica.peerLoop, Long.MAX_VALUE)
        .onSuccess(
            world.failRunOnException(
                view -> that(false, "R38 " + replica.member + " serves the old history")));
    replica.peerLoop.timer(100 * Settings.MS, () -> keepReading(replica));
  }
}
