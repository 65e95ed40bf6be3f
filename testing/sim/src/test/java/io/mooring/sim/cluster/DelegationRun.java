package io.mooring.sim.cluster;

import static io.mooring.sim.cluster.ReferenceStore.that;
import static io.mooring.sim.cluster.Settings.MS;
import static io.mooring.sim.cluster.Settings.SECOND;
import static io.mooring.sim.cluster.SimulatedReports.LOST_NS;
import static java.util.Objects.requireNonNull;

import io.mooring.sim.cluster.LeaseHistory.GrantedLease;
import io.mooring.simulated.ConfigBuilder;
import io.vertx.core.Future;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Scripts the timings in which each rule of lease delegation matters (L4, L13 to L15), on an idle
 * cluster with a read replica. Random faults rarely produce them, because any later renewal through
 * the leader hides a lost one.
 *
 * <p>{@link LeaseHistory} checks P18 and P20 against the responses. This class adds the upper
 * bounds on expiry (G3, L10). The seed decides whether the delegate is a follower or the replica,
 * whether clocks drift, and whether the expiry guard is enabled.
 */
public final class DelegationRun {

  private static final int TTL = 3;
  private static final long TTL_NS = TTL * SECOND;

  /** How long the leader assumes that a delegate keeps renewing after its last report. */
  private static final long MAX_WINDOW_NS = SECOND;

  /** Allows for a tick, a round of heartbeats and a commit. */
  private static final long SLACK_NS = 200 * MS;

  private static final long HEARTBEAT_NS = 50 * MS;
  private static final long TIMEOUT_NS = 30 * SECOND;

  private final World world;

  // Chosen again for each scenario.
  private SimulatedMember leader;
  private SimulatedMember delegate;

  /** A follower that is not the delegate. */
  private SimulatedMember other;

  private DelegationRun(World world) {
    this.world = world;
  }

  /** Runs one seed, and throws an {@link AssertionError} that names the rule that it broke. */
  public static void of(long seed) throws IOException {
    Settings.Guard guard = seed / 4 % 2 == 0 ? Settings.Guard.OFF : Settings.Guard.PREFIXES;
    Settings settings =
        ConfigBuilder.from(Settings.withoutFaults(guard).withReplicas(1))
            .with(Settings::driftPpm, seed / 2 % 2 == 0 ? 0L : 50_000L)
            .build();
    Path root = SimulationRun.createTempDirectory();
    try (World world = new World(seed, root, new SplittableRandom(seed), settings)) {
      new DelegationRun(world).execute();
    } catch (RuntimeException | AssertionError failed) {
      throw new AssertionError(
          "%s%n%nDelegation seed %s".formatted(SimulationRun.describeFailure(failed), seed),
          failed);
    } finally {
      EngineStorage.delete(root);
    }
  }

  private void execute() {
    world.minCheckpointTtlSeconds = 20;
    world.injector.stopNewFaults();
    world.members().forEach(world::start);
    world.supervisor.start();
    run("other leases", this::otherLeasesAreNotDelegated);
    run("a new lock", this::leaseGainsLock);
    run("a revocation", this::leaseIsRevoked);
    run("a lagging delegate", this::delegateMissesRevocation);
    run("a dead instance", this::instanceDies);
    run("a slow renewal", this::ordinaryRenewalIsSlow);
    run("a late heartbeat", this::heartbeatIsLate);
    run("a partitioned delegate", this::delegateIsPartitioned);
    run("a crashed delegate", this::clientFailsOver);
    run("two delegates", this::clientMoves);
    run("a shutdown", this::delegateShutsDown);
    run("a lost claim", this::claimIsLost);
    run("lost reports", this::reportsAreLost);
    run("a late acknowledgment", this::acknowledgmentIsLate);
    run("a repeated report", this::repetitionIsAcknowledged);
    run("lost acknowledgments", this::acknowledgmentsAreLost);
    run("a stale release", this::releaseArrivesAgain);
    run("a paused leader", this::leaderPausesRepeatedly);
    run("a leadership transfer", this::leaderChangesUnnoticed);
    run("a deposed leader", this::deposedLeaderAcknowledges);
  }

  /** Runs a scenario on a healthy cluster, and waits until its leases have ended. */
  private void run(String name, Runnable scenario) {
    try {
      world.await("all serve", TIMEOUT_NS, () -> world.leader() != null && world.hasConverged());
      world.run(world.random.nextLong(200 * MS)); // varies the phase of ticks and reports
      leader = requireNonNull(world.leader());
      List<SimulatedMember> followers =
          world.members().stream().filter(member -> member != leader).toList();
      delegate = world.seed % 2 == 0 ? followers.getFirst() : world.replicas().getFirst();
      other = followers.getLast();
      scenario.run();
      world.await("leases end (L10)", TIMEOUT_NS, world.leases::allEnded);
      world.leases.checkEndedLeases();
    } catch (AssertionError failed) {
      throw new AssertionError(failed.getMessage() + ", in the scenario with " + name, failed);
    }
    world.network.heal();
    world.reports.reportDelayNs = () -> 0;
    world.reports.acknowledgmentDelayNs = () -> 0;
    world.reports.onSend = (report, sendCopy) -> {};
    world.members().stream().filter(member -> !member.isUp()).forEach(world::start);
  }

  // Which leases a process renews (L13, P20).

  private void otherLeasesAreNotDelegated() {
    GrantedLease longLease = register((int) world.minCheckpointTtlSeconds);
    GrantedLease plain = register(TTL);
    attach(plain, other, "leader");
    GrantedLease lock = register(TTL);
    attach(lock, other, lock.lockKey());
    for (GrantedLease lease : List.of(longLease, plain, lock, grant(TTL))) {
      heartbeat(lease, 600 * MS);
      lease.revokeWithRetries();
    }
  }

  private void leaseGainsLock() {
    GrantedLease lease = delegated(TTL);
    attach(lease, delegate, lease.lockKey());
    heartbeat(lease, 600 * MS);
    world.crash(delegate, false); // it has released the lease, so the lock doesn't wait for it
    checkExpires(lease, lease.lastRenewedNs(), TTL_NS);
  }

  private void leaseIsRevoked() {
    GrantedLease lease = delegated(TTL);
    lease.revoke(delegate, () -> lease.renew(delegate));
    world.run(HEARTBEAT_NS);
  }

  /** The delegate's reports are acknowledged, but it applies nothing. */
  private void delegateMissesRevocation() {
    GrantedLease lease = delegated(TTL);
    delegate.running().applyLoop.pause(2 * SECOND);
    lease.revoke(other, () -> {});
    heartbeat(lease, 2 * SECOND);
  }

  private void instanceDies() {
    GrantedLease lease = delegated(TTL);
    checkExpires(lease, lease.lastRenewedNs(), TTL_NS);
  }

  /** The response to the first renewal arrives when most of the TTL has passed. */
  private void ordinaryRenewalIsSlow() {
    GrantedLease lease = register(TTL);
    Incarnation process = delegate.running();
    process.clientLoop.pause(10 * MS);
    leader.running().peerLoop.pause(20 * MS);
    long sentNs = world.nowNs();
    lease.renew(delegate);
    world.transport.loop.timer(15 * MS, () -> process.clientLoop.pause(TTL_NS * 2 / 3));
    checkExpires(lease, sentNs, TTL_NS);
  }

  /** A heartbeat arrives in the last quarter of the TTL, before a tick has released the lease. */
  private void heartbeatIsLate() {
    GrantedLease lease = delegated(TTL);
    world.run(TTL_NS * 3 / 4 - 250 * MS);
    delegate.running().backgroundLoop.pause(SECOND);
    world.run(400 * MS);
    renew(lease, delegate);
  }

  // How long the leader waits for a delegate (L15, G3).

  private void delegateIsPartitioned() {
    GrantedLease lease = delegated(TTL);
    long failedNs = world.nowNs();
    world.members().forEach(member -> world.network.cut(delegate, member, false));
    heartbeat(lease, 2 * SECOND);
    checkExpires(lease, failedNs, MAX_WINDOW_NS + TTL_NS);
  }

  /** The client returns after the last deadline that the leader knows, but within its TTL. */
  private void clientFailsOver() {
    GrantedLease lease = delegated(TTL);
    world.reports.reportDelayNs = () -> LOST_NS;
    heartbeat(lease, 500 * MS);
    world.crash(delegate, false);
    long renewedNs = lease.lastRenewedNs();
    world.run(renewedNs + TTL_NS * 9 / 10 - world.nowNs());
    renew(lease, other);
    that(lease.lastRenewedNs() > renewedNs, "L15 a renewal within the TTL was rejected");
  }

  /** One delegate releases the lease while the other has renewals that it cannot report. */
  private void clientMoves() {
    GrantedLease lease = delegated(TTL);
    renew(lease, other);
    heartbeat(lease, TTL_NS * 3 / 4 - 300 * MS);
    world.network.cut(delegate, leader, false);
    heartbeat(lease, 600 * MS);
    world.crash(delegate, false);
  }

  /** The release is the only report of the last renewal. */
  private void delegateShutsDown() {
    GrantedLease lease = delegated(TTL);
    world.run(SECOND);
    renew(lease, delegate);
    Future<?> stopped = delegate.running().stop(world.transport.loop);
    world.await("a clean shutdown", TIMEOUT_NS, stopped::isComplete);
    delegate.cleanUpAfterStop();
    checkExpires(lease, lease.lastRenewedNs(), TTL_NS);
  }

  // Faults that affect only reports (L14, L15).

  /** Another lease has opened the window. */
  private void claimIsLost() {
    GrantedLease lease = register(TTL);
    delegated(TTL);
    world.reports.reportDelayNs = () -> LOST_NS;
    renew(lease, delegate);
    world.run(500 * MS);
    renew(lease, delegate);
    world.crash(delegate, false);
  }

  private void reportsAreLost() {
    GrantedLease lease = delegated(TTL);
    world.reports.reportDelayNs = () -> LOST_NS;
    heartbeat(lease, 2 * SECOND);
    world.crash(delegate, false);
  }

  /** The last report that arrives is acknowledged after its window has closed. */
  private void acknowledgmentIsLate() {
    GrantedLease lease = delegated(TTL);
    world.reports.acknowledgmentDelayNs = () -> 1_200 * MS;
    world.reports.onSend = (report, sendCopy) -> world.reports.reportDelayNs = () -> LOST_NS;
    heartbeat(lease, 2 * SECOND);
    world.crash(delegate, false);
  }

  /** The last report that arrives is acknowledged only when it is repeated, two seconds later. */
  private void repetitionIsAcknowledged() {
    GrantedLease lease = delegated(2 * TTL);
    AtomicInteger attempts = new AtomicInteger();
    world.reports.onSend = (report, sendCopy) -> attempts.incrementAndGet();
    world.reports.acknowledgmentDelayNs = () -> attempts.get() == 0 ? LOST_NS : 0;
    world.reports.reportDelayNs = () -> attempts.get() < 2 ? 0 : LOST_NS;
    world.await("a repetition", TIMEOUT_NS, () -> attempts.get() >= 2);
    heartbeat(lease, 800 * MS);
    world.crash(delegate, false);
  }

  /** The delegate repeats one report forever, so its release is never sent. */
  private void acknowledgmentsAreLost() {
    GrantedLease lease = delegated(TTL);
    world.reports.acknowledgmentDelayNs = () -> LOST_NS;
    world.run(300 * MS); // the next report still arrives
    checkExpires(lease, world.nowNs(), MAX_WINDOW_NS + TTL_NS);
    world.crash(delegate, false);
  }

  /** A copy of a release arrives after the lease has been claimed again. */
  private void releaseArrivesAgain() {
    GrantedLease lease = delegated(2 * TTL);
    List<Runnable> copies = new ArrayList<>();
    world.reports.onSend =
        (report, sendCopy) -> {
          if (report.getReleasedList().contains(lease.id)) {
            copies.add(sendCopy);
          }
        };
    world.await("a release (L10)", TIMEOUT_NS, () -> !copies.isEmpty());
    awaitDelegation(lease);
    copies.getFirst().run();
    world.reports.reportDelayNs = () -> LOST_NS;
    heartbeat(lease, 600 * MS);
    world.crash(delegate, false);
  }

  /**
   * A renewal is reported while a long pause has already extended the deadline further. Two more
   * pauses then replace that extension with a shorter one.
   */
  private void leaderPausesRepeatedly() {
    GrantedLease lease = delegated(15);
    world.run(10 * SECOND);
    delegate.running().backgroundLoop.pause(10_900 * MS);
    renew(lease, delegate);
    for (long pauseNs : List.of(10_800 * MS, 1_200 * MS, 1_200 * MS)) {
      leader.running().backgroundLoop.pause(pauseNs);
      world.run(pauseNs + 300 * MS);
    }
  }

  // Leader changes (L4, L14).

  private void leaderChangesUnnoticed() {
    GrantedLease lease = delegated(TTL);
    delegate.running().raftLoop.pause(TIMEOUT_NS);
    Incarnation former = leader.running();
    var _ = former.raft.transfer(former.peerLoop, other.id, former.peerLoop.nowNs() + SECOND);
    heartbeat(lease, 600 * MS);
    world.crash(delegate, false);
  }

  /**
   * A leader whose Raft event loop is stalled acknowledges a report long after it was replaced, and
   * the next leader confirms the delegate's read.
   */
  private void deposedLeaderAcknowledges() {
    delegate = world.replicas().getFirst(); // the election needs both followers
    GrantedLease lease = delegated(3 * TTL);
    Incarnation process = delegate.running();
    Incarnation former = leader.running();
    process.backgroundLoop.pause(TIMEOUT_NS);
    world.run(HEARTBEAT_NS);
    process.raftLoop.pause(TIMEOUT_NS);
    former.raftLoop.pause(TIMEOUT_NS);
    long term = world.reference.last().term();
    world.await("another leader", TIMEOUT_NS, () -> world.reference.last().term() > term);
    world.run(2 * MAX_WINDOW_NS);
    process.backgroundLoop.resume();
    world.run(5 * MS);
    process.raftLoop.resume();
    world.run(15 * MS);
    renew(lease, delegate);
    world.crash(delegate, false);
    former.raftLoop.resume();
  }

  // The client.

  private GrantedLease grant(int ttlSeconds) {
    List<GrantedLease> granted = new ArrayList<>();
    world.leases.grant(ttlSeconds, granted::add);
    world.await("a grant", TIMEOUT_NS, () -> !granted.isEmpty());
    return granted.getFirst();
  }

  private void attach(GrantedLease lease, SimulatedMember through, String key) {
    AtomicBoolean done = new AtomicBoolean();
    lease.attach(through, key, () -> done.set(true));
    world.await("a put", TIMEOUT_NS, done::get);
  }

  private GrantedLease register(int ttlSeconds) {
    GrantedLease lease = grant(ttlSeconds);
    attach(lease, delegate, HeartbeatClients.PREFIX + lease.id);
    return lease;
  }

  /** Returns a registration that the delegate has just renewed itself. */
  private GrantedLease delegated(int ttlSeconds) {
    GrantedLease lease = register(ttlSeconds);
    awaitDelegation(lease);
    return lease;
  }

  private void awaitDelegation(GrantedLease lease) {
    long untilNs = world.nowNs() + 2 * SECOND;
    do {
      that(world.nowNs() < untilNs, "a registration is not delegated");
      world.run(HEARTBEAT_NS);
      renew(lease, delegate);
    } while (!lease.wasRenewedLocally());
  }

  private void renew(GrantedLease lease, SimulatedMember through) {
    lease.renew(through);
    world.runUntil(HEARTBEAT_NS, world.transport::isIdle);
  }

  private void heartbeat(GrantedLease lease, long durationNs) {
    for (long untilNs = world.nowNs() + durationNs; world.nowNs() < untilNs; ) {
      lease.renew(delegate);
      world.run(HEARTBEAT_NS);
    }
  }

  /** Checks that a lease expires within {@code limitNs} of {@code fromNs} on the slowest clock. */
  private void checkExpires(GrantedLease lease, long fromNs, long limitNs) {
    long slowestNs = limitNs * 1_000_000 / (1_000_000 - world.settings.driftPpm());
    world.runUntil(fromNs + slowestNs + SLACK_NS - world.nowNs(), () -> lease.endedNs() != null);
    that(
        lease.endedNs() != null,
        () -> "G3 a dead instance has not expired within %s ms (L10)".formatted(limitNs / MS));
  }
}
