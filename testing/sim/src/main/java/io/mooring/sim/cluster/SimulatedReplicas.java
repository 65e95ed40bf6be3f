package io.mooring.sim.cluster;

import io.mooring.api.util.ReplicaIds;
import io.mooring.machine.Membership;
import io.mooring.peer.DirectoryGuard;
import io.mooring.raft.core.Configuration;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Supervises a run's read replicas. It keeps the configured number running, and replaces some with
 * empty ones until the faults end.
 *
 * <p>It stands in for {@code ReplicaStartup}, {@code ReplicaMonitor} and the peer handshake, and
 * asks the production {@link DirectoryGuard} whether a replica shares a member's history.
 */
final class SimulatedReplicas {

  private static final long TICK_NS = 200 * Settings.MS;

  /** While faults are injected, a replica keeps its disk for this many ticks on average. */
  private static final int DISK_LIFETIME_TICKS = 60;

  private final World world;

  SimulatedReplicas(World world) {
    this.world = world;
  }

  void start() {
    if (world.settings.replicas() > 0) {
      world.transport.loop.timer(TICK_NS, this::tick);
    }
  }

  private void tick() {
    start();
    world.replicas().forEach(this::supervise);
    SimulatedMember leader = world.leader();
    if (leader != null && world.replicas().size() < world.settings.replicas()) {
      add(leader);
    }
  }

  private void supervise(SimulatedMember replica) {
    boolean hasFaults = world.settings.crashes() && !world.injector.isStopped();
    if (hasFaults && replica.random.nextInt(DISK_LIFETIME_TICKS) == 0) {
      world.countFault("replica replaced");
      world.delete(replica);
    } else if (isSuperseded(replica)) {
      world.count("replica discards an old history");
      world.delete(replica);
    } else if (!replica.isUp() && !replica.hasServed) {
      world.delete(replica);
    } else if (!replica.isUp() && (!hasFaults || replica.random.nextInt(4) == 0)) {
      world.count("replica restarts with its data");
      world.start(replica);
    }
  }

  /** Whether a replica looks for the leader, and finds one with a different history. */
  private boolean isSuperseded(SimulatedMember replica) {
    Incarnation incarnation = replica.incarnation();
    SimulatedMember leader = world.leader();
    return (incarnation == null || incarnation.raft.leaderlessNs() >= Settings.SECOND)
        && leader != null
        && !accepts(leader, replica);
  }

  /** Starts an empty replica from the leader's description of the cluster. */
  private void add(SimulatedMember leader) {
    Membership members = leader.running().apply.view().membership();
    SimulatedMember replica =
        world.add(
            ReplicaIds.newId(world.random),
            new Configuration(members.voters(), List.of(), members.learners()));
    replica.directoryIds = leader.directoryIds;
    replica.recoveries = leader.recoveries;
    world.start(replica);
  }

  /** Returns whether as many replicas exist as the settings call for. */
  boolean isScaled() {
    return world.replicas().size() == world.settings.replicas();
  }

  /** Returns the replicas that a process believes to be connected to it. */
  Set<Long> connectedTo(SimulatedMember member) {
    Set<Long> connected = new TreeSet<>();
    for (SimulatedMember replica : world.replicas()) {
      boolean seemsCut = world.settings.linksKnow() && world.network.isCut(member.id, replica.id);
      if (!member.isReplica() && replica.isUp() && !seemsCut && accepts(member, replica)) {
        connected.add(replica.id);
      }
    }
    return connected;
  }

  /** Whether a link connects a replica to a member that rejects its handshake. */
  boolean isRejected(SimulatedNetwork.Link link) {
    return ReplicaIds.isReplica(link.from())
        ? !accepts(world.member(link.to()), world.member(link.from()))
        : ReplicaIds.isReplica(link.to())
            && !accepts(world.member(link.from()), world.member(link.to()));
  }

  /** Messages that are in flight outlive their sender, which is then null. */
  private static boolean accepts(
      @Nullable SimulatedMember member, @Nullable SimulatedMember replica) {
    return member == null
        || replica == null
        || DirectoryGuard.isSameHistory(replica.directoryIds, member.directoryIds);
  }
}
