package io.mooring.sim.cluster;

import io.mooring.api.internalpb.CompareAnswer;
import io.mooring.api.internalpb.CompareRequest;
import io.mooring.damage.Dispute;
import io.mooring.damage.RepairService;
import io.mooring.damage.StateComparison;
import io.mooring.eventloop.FatalHandler;
import io.mooring.raft.MemberLinks;
import io.mooring.simulated.SimScheduler.SimLoop;
import io.mooring.verify.Scrubber;
import io.vertx.core.Future;
import java.util.Set;

/**
 * The parts of a running member that find its damage, and that help damaged members. They are
 * connected as in the {@code member} package, but the store is verified every few seconds.
 */
final class DamageServices implements StateComparison.Store, MemberLinks {

  private static final long MAX_SCRUB_INTERVAL_NS = 10 * Settings.SECOND;

  final RepairService repairs;
  private final Incarnation life;
  private final Member member;
  private final World world;
  private final Scrubber scrubber;
  private final StateComparison comparison;

  DamageServices(Incarnation life, SimLoop verifyLoop, FatalHandler fatal) {
    this.life = life;
    this.member = life.member;
    this.world = life.world;
    // Writes, compactions and snapshots come between the steps of a verification.
    verifyLoop.slowDown(() -> member.random.nextLong(100 * Settings.MS));
    scrubber =
        new Scrubber(
            verifyLoop,
            () -> life.apply.view().engine(),
            life.pins,
            () -> world.nowNs() / Settings.MS,
            fatal);
    life.states.whenRefused(scrubber::verifySoon);
    comparison =
        new StateComparison(
            life.peerLoop, member.id, life.raft, this::compare, this, this::markedMembers, fatal);
    life.states.sendOnlyTo(this::admitsSnapshot);
    repairs =
        new RepairService(
            life.peerLoop,
            life.raft,
            this,
            comparison::isDisputed,
            index -> life.raft.appliedTerm(life.peerLoop, index),
            this::sendStore);
  }

  /** Starts the periodic work; {@code verified} says whether the start has verified the store. */
  void start(boolean verified) {
    scrubber.start(verified, () -> world.count("store verified"));
    comparison.start();
    scrubLater();
  }

  void stop() {
    scrubber.stop();
    comparison.stop();
  }

  private Set<Long> markedMembers() {
    return repairs.damagedMembers().keySet();
  }

  private boolean admitsSnapshot(long to) {
    boolean admitted = comparison.admitsSnapshot(to);
    if (!admitted) {
      world.count("snapshot refused in a dispute");
      world.damage.needsSnapshot(to);
    }
    return admitted;
  }

  private void scrubLater() {
    life.peerLoop.timer(
        member.random.nextLong(MAX_SCRUB_INTERVAL_NS),
        () -> {
          if (!world.injector.isOver()) {
            scrubber.verifySoon();
            scrubLater();
          }
        });
  }

  private Future<CompareAnswer> compare(long to, CompareRequest request, long timeoutNs) {
    CompareRequest greeted = request.toBuilder().setGreeting(member.greeting()).build();
    return world.network.call(
        member,
        life.peerLoop,
        to,
        timeoutNs,
        other -> Future.succeededFuture(other.damage.comparison.answer(greeted)));
  }

  private boolean sendStore(long to) {
    if (!world.network.carries(life, to)) {
      world.network.carry(life, to, Transmission.REPAIR_TERM, life.states.source());
    }
    return true;
  }

  @Override
  public Future<Void> verify() {
    return scrubber.verifyNow(life.peerLoop);
  }

  @Override
  public boolean isInherited() {
    return member.engines.isInherited();
  }

  @Override
  public void confirm(long index) {
    world.count("state confirmed");
    world.damage.confirmed(member.id);
    member.engines.confirm(index);
  }

  @Override
  public Dispute storedDispute() {
    return member.engines.dispute;
  }

  @Override
  public void store(Dispute dispute) {
    member.engines.dispute = dispute;
  }

  @Override
  public long connectedNs(long id) {
    Member other = world.member(id);
    return other == null || other.life() == null || world.network.isCut(member.id, id) ? -1 : 0;
  }

  @Override
  public long matchIndex(long id) {
    return life.raft.links().matchIndex(id);
  }
}
