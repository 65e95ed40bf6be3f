package io.mooring.sim.cluster;

import io.mooring.api.internalpb.Command;
import io.mooring.api.internalpb.ExpireLeases;
import io.mooring.machine.View;
import io.mooring.raft.core.Message;
import io.mooring.sim.cluster.LeaseHistory.GrantedLease;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;

/**
 * Scripted faults for an idle cluster with three voting members. Random faults rarely produce these
 * schedules, and a workload would mask their effects.
 *
 * <p>A seed with partitions runs one scenario: an announced index is never committed, announced
 * entries become durable only after their leader is gone, or a lease runs out while only forwarded
 * renewals confirm the leader.
 */
final class IdleScenarios {

  /** More entries than the background tasks write during a scenario. */
  private static final int ENTRIES = 30;

  private static final int TTL_SECONDS = 2;

  /** Long enough for a Raft log write or a round of heartbeats. */
  private static final long STEP_NS = 300 * Settings.MS;

  private static final long TIMEOUT_NS = 30 * Settings.SECOND;

  /** A command that has no effect (L5) and that even a full store accepts. */
  static final Command NO_OP =
      Command.newBuilder().setExpireLeases(ExpireLeases.getDefaultInstance()).build();

  private final World world;

  IdleScenarios(World world) {
    this.world = world;
  }

  void runOne() {
    world.await("a leader", TIMEOUT_NS, () -> world.leader() != null);
    Incarnation leader = incarnationOf(Objects.requireNonNull(world.leader()));
    switch (world.random.nextInt(3)) {
      case 0 -> loseAnnouncedEntries(leader);
      case 1 -> syncAnnouncedEntriesLate(leader);
      default -> exhaustTtlWithoutHeartbeats();
    }
  }

  /**
   * Confirms reads at an announced index that is never committed, and checks that they don't block
   * later reads (R34). Under load, the next leader's log would soon reach that index.
   */
  private void loseAnnouncedEntries(Incarnation leader) {
    long term = leader.raft.status().term();
    world.network.drop(Message.AppendEntries.class);
    propose(leader, ENTRIES);
    var _ = readEverywhere();
    world.run(STEP_NS);
    depose(leader);
    if (world.invariants.announcements.announcedIndex(term) > world.reference.last().index()) {
      world.count("announcement never committed");
    }
    List<Future<View>> reads = readEverywhere();
    world.await(
        "reads resume after an announced index was lost (R34)",
        TIMEOUT_NS,
        () -> reads.stream().allMatch(Future::succeeded));
  }

  /**
   * Makes announced entries durable on the followers only after they have given up on the leader.
   * The announcement must not count in the next term (R34).
   */
  private void syncAnnouncedEntriesLate(Incarnation leader) {
    world.count("announcement durable after its term");
    world.members().stream()
        .filter(member -> member != leader.member)
        .forEach(member -> incarnationOf(member).hangDisk(3 * Settings.SECOND));
    propose(leader, ENTRIES);
    depose(leader);
  }

  /**
   * Lets one lease's TTL run out while the leader is confirmed only by the forwarded renewals of
   * another lease. {@link RenewalInvariants} checks that the first lease is not expired during that
   * time.
   */
  private void exhaustTtlWithoutHeartbeats() {
    List<GrantedLease> leases = new ArrayList<>();
    world.leases.grant(TTL_SECONDS, leases::add);
    world.leases.grant(TTL_SECONDS, leases::add);
    world.await("every call ends", TIMEOUT_NS, world.transport::isIdle);
    if (leases.size() < 2) {
      return; // the store is full
    }
    world.count("deadline without heartbeats");
    world.network.drop(Message.HeartbeatReply.class);
    for (long ns = 0; ns < (TTL_SECONDS + 1) * Settings.SECOND; ns += STEP_NS) {
      world.members().forEach(leases.get(0)::renew);
      propose(incarnationOf(world.anyMember()), 1); // the acknowledgements keep the quorum active
    }
    world.network.heal();
  }

  /** Proposes entries, and waits until the leader has announced them. */
  private void propose(Incarnation proposer, int entries) {
    for (int i = 0; i < entries; i++) {
      // The proposals must time out before an election, or they would be proposed again.
      var _ = proposer.raft.propose(proposer.peerLoop, NO_OP, proposer.peerLoop.nowNs() + STEP_NS);
    }
    world.run(STEP_NS);
  }

  /**
   * Partitions the leader until a new leader has committed an entry, and then waits until all
   * members follow the new one.
   */
  private void depose(Incarnation leader) {
    long term = leader.raft.status().term();
    world.network.heal();
    world.network.isolate(leader.member);
    world.await("another leader", TIMEOUT_NS, () -> world.reference.last().term() > term);
    world.network.heal();
    world.await(
        "members follow the new leader",
        TIMEOUT_NS,
        () ->
            world.servers().stream()
                .allMatch(each -> incarnationOf(each).raft.view().appliedTerm() > term));
  }

  private List<Future<View>> readEverywhere() {
    return world.servers().stream()
        .map(IdleScenarios::incarnationOf)
        .map(incarnation -> incarnation.raft.linearizable(incarnation.peerLoop, Long.MAX_VALUE))
        .toList();
  }

  private static Incarnation incarnationOf(SimulatedMember member) {
    return Objects.requireNonNull(member.incarnation());
  }
}
