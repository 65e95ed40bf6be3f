package io.mooring.lease;

import static io.mooring.lease.LeaseWorld.MS;
import static io.mooring.lease.LeaseWorld.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.mooring.api.etcdserverpb.LeaseRevokeRequest;
import io.mooring.api.internalpb.Command;
import io.mooring.api.internalpb.DelegateReport;
import io.mooring.api.storage.Snapshot;
import io.mooring.api.testing.Covers;
import io.mooring.eventloop.Loop;
import io.mooring.machine.Commands;
import io.mooring.machine.Outcome;
import io.mooring.machine.View;
import io.mooring.outage.DeferralPolicy.Kind;
import io.mooring.outage.GuardedPrefix;
import io.mooring.raft.FakeConsensus;
import io.mooring.raft.RaftStatus;
import io.mooring.read.LeaseKeysReader;
import io.vertx.core.Future;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * A leader with the expiry guard, and a follower whose clients renew leases. {@link LeaseWorld}
 * fails the test if a lease expires before a response allows (P18).
 */
@SuppressWarnings("NullAway.Init") // start() sets the fields
class LeaseDelegateTest {

  private static final int TTL = 12;
  private static final long INSTANCE = 1;
  private static final long CHECK = 2;
  private static final long OTHER = 3;

  /** Long enough to read a lease's keys, open a session and claim the lease. */
  private static final long DELEGATION_MS = 700;

  @TempDir Path directory;
  private LeaseWorld world;
  private LeaseWorld.Member leader;
  private Follower follower;
  private boolean sessionDependsOnCheck;

  @BeforeEach
  void start() {
    world = new LeaseWorld(1, directory);
    world.grantAll(8, TTL);
    attach("/services/pay/a", INSTANCE);
    attach("/alive/pay/a", CHECK);
    world.lead(3);
    leader = world.member(LeaseTiming.of(SECOND));
    leader.expiry.enableGuard(
        new ExpiryGuardSettings(
            0, ExpiryGuardSettings.MIN_LEASES, keys(leader.strand), leader.outages));
    run(1_000);
    world.lead(1);
    run(1_000);
    follower = new Follower(2, 100);
  }

  @AfterEach
  void close() {
    world.engine.close();
  }

  private LeaseKeysReader keys(Loop loop) {
    return new LeaseKeysReader(
        loop,
        task -> {
          world.raft.timer(5 * MS, task);
          return true;
        },
        world::view,
        List.of(GuardedPrefix.parse("/services/shop/=50")),
        this::classify);
  }

  private Kind classify(Snapshot store, ByteString key) {
    if (key.toStringUtf8().startsWith("/alive/")) {
      return sessionDependsOnCheck ? Kind.LOCK : Kind.RELAYED_LEASE;
    }
    return key.toStringUtf8().startsWith("/services/") ? Kind.INSTANCE : Kind.LEASE;
  }

  private void attach(String key, long leaseId) {
    world.apply(Commands.put(key, new byte[1], leaseId), world.term);
  }

  private void revoke(long leaseId) {
    LeaseRevokeRequest.Builder request = LeaseRevokeRequest.newBuilder().setID(leaseId);
    world.apply(Command.newBuilder().setLeaseRevoke(request).build(), world.term);
  }

  private void run(long ms) {
    world.sim.advance(ms * MS);
  }

  private void assertExpiresAfter(long leaseId, long ms) {
    run(ms - 150);
    assertThat(world.expired).doesNotContain(leaseId);
    run(400);
    assertThat(world.expired).contains(leaseId);
  }

  private final class Follower implements FakeConsensus {
    final long id;
    final LeaseDelegate delegate;
    final List<DelegateReport> reports = new ArrayList<>();
    boolean losesReports;
    boolean losesReads;

    /** The state while this member is lagging. */
    View frozenView;

    Follower(long id, long maxLeases) {
      this.id = id;
      Loop loop = world.sim.loop("follower-" + id);
      LeaseTiming timing = LeaseTiming.of(SECOND);
      delegate = new LeaseDelegate(loop, leader.clock, this, id, timing, leader.expiry.renewals());
      delegate.enable(
          new LeaseDelegate.Settings(
              keys(loop)::registrationKinds,
              () -> Future.succeededFuture(List.of(sessionDependsOnCheck)),
              this::report,
              maxLeases));
      delegate.start();
      world.sinks.add((delta, view) -> {
        if (frozenView == null) {
          delegate.offer(delta, view);
        }
      });
    }

    private Future<Long> report(Loop loop, long leaderId, DelegateReport report, long timeoutNs) {
      reports.add(report);
      return losesReports
          ? Future.failedFuture("partitioned")
          : leader.expiry.renewals().report(loop, id, report);
    }

    /** Renews a lease through the leader, which takes 20 ms. */
    void forward(long leaseId) {
      long sentNs = delegate.nowNs();
      Future<long[]> ttls =
          leader
              .expiry
              .renewals()
              .renewForwarded(world.client, new long[] {leaseId}, id, world.term);
      run(20);
      assertThat(ttls.result()[0]).isPositive();
      world.promisedUntilNs.put(leaseId, sentNs + ttls.result()[0] * SECOND);
      delegate.onRenewedByLeader(leaseId, ttls.result()[0], sentNs);
    }

    void acquire(long leaseId) {
      forward(leaseId);
      run(DELEGATION_MS);
      assertThat(renews(leaseId)).isTrue();
    }

    boolean renews(long leaseId) {
      long ttl = delegate.tryRenew(leaseId);
      if (ttl > 0) {
        world.promisedUntilNs.put(leaseId, world.sim.nowNs() + ttl * SECOND);
      }
      return ttl > 0;
    }

    void setPartitioned(boolean partitioned) {
      losesReports = partitioned;
      losesReads = partitioned;
    }

    @Override
    public Future<View> linearizable(Loop loop, long deadlineNs) {
      return losesReads ? Future.failedFuture("partitioned") : Future.succeededFuture(world.view());
    }

    @Override
    public View view() {
      return frozenView == null ? world.view() : frozenView;
    }

    @Override
    public RaftStatus status() {
      return leader.status();
    }

    @Override
    public Future<Outcome> propose(Loop loop, Command command, long deadlineNs) {
      throw new AssertionError("a delegate proposes nothing");
    }

    @Override
    public boolean isBacklogged() {
      return false;
    }
  }

  @Test
  @Covers({"L13", "L15", "P18", "G3"})
  void anInstanceLivesOnLocalRenewalsAndExpiresOneTtlAfterTheLast() {
    follower.acquire(INSTANCE);
    for (int i = 0; i < 10; i++) {
      run(TTL * 1_000 / 3);
      assertThat(follower.renews(INSTANCE)).isTrue();
    }
    assertExpiresAfter(INSTANCE, TTL * 1_000);
    assertThat(leader.expiry.meter().renewed.sum()).isEqualTo(12);

    follower.reports.clear();
    run(10_000);
    assertThat(follower.reports).as("reports without leases").isEmpty();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"", "/plain", "/services/pay/b /plain", "/services/pay/b /services/pay/3"})
  @Covers({"L13", "P20"})
  void aLeaseWithAnythingButARegistrationIsNeverDelegated(String keys) {
    keys.lines().flatMap(line -> List.of(line.split(" ")).stream()).forEach(k -> attach(k, OTHER));
    for (int i = 0; i < 3; i++) {
      follower.forward(OTHER);
      run(DELEGATION_MS);
      assertThat(follower.renews(OTHER)).isFalse();
    }
    assertThat(follower.reports).isEmpty();
  }

  @Test
  @Covers("L13")
  void aLeaseThatIsLongEnoughForCheckpointsIsNeverDelegated() {
    world.apply(Commands.grant(100, 120), world.term);
    attach("/services/pay/long", 100);
    follower.forward(100);
    run(DELEGATION_MS);
    assertThat(follower.renews(100)).isFalse();
  }

  @Test
  @Covers({"L13", "P20"})
  void aLeaseThatGainsALockReturnsToTheLeader() {
    follower.acquire(INSTANCE);
    attach("/locks/jobs/1", INSTANCE);
    assertThat(follower.renews(INSTANCE)).isFalse();
    follower.forward(INSTANCE);
    run(DELEGATION_MS);
    assertThat(follower.renews(INSTANCE)).isFalse();

    follower.setPartitioned(true);
    assertExpiresAfter(INSTANCE, TTL * 1_000 - DELEGATION_MS);
  }

  @Test
  @Covers("G3")
  void aLockExpiresOnTimeIfItsFormerDelegateFailsBeforeTheNextHeartbeat() {
    follower.acquire(INSTANCE);
    attach("/locks/jobs/1", INSTANCE);
    run(3_000);
    follower.setPartitioned(true);
    assertExpiresAfter(INSTANCE, TTL * 1_000 - 3_000);
  }

  @Test
  @Covers("G3")
  void aClaimDoesNotDelayALaterLeaseWithTheSameId() {
    follower.acquire(INSTANCE);
    revoke(INSTANCE);
    world.promisedUntilNs.remove(INSTANCE);
    world.apply(Commands.grant(INSTANCE, 2), world.term);
    assertExpiresAfter(INSTANCE, 2_000);
  }

  @Test
  @Covers("L13")
  void aCheckReturnsToTheLeaderOnceASessionDependsOnIt() {
    follower.acquire(CHECK);
    run(3_000);
    sessionDependsOnCheck = true;
    attach("/sessions/a", OTHER);
    run(DELEGATION_MS);
    assertThat(follower.renews(CHECK)).isFalse();

    follower.setPartitioned(true);
    assertExpiresAfter(CHECK, TTL * 1_000 - 3_000 - DELEGATION_MS);
  }

  @Test
  @Covers("L13")
  void theLeaderServesARenewalInTheLastQuarterOfTheTtl() {
    follower.acquire(INSTANCE);
    run(TTL * 1_000 * 3 / 4);
    assertThat(follower.renews(INSTANCE)).isFalse();
    follower.acquire(INSTANCE);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  @Covers("L14")
  void theWindowNeedsBothReportsAndReads(boolean losesReports) {
    follower.acquire(INSTANCE);
    follower.losesReports = losesReports;
    follower.losesReads = !losesReports;
    run(900);
    assertThat(follower.renews(INSTANCE)).isFalse();

    follower.setPartitioned(false);
    run(300);
    assertThat(follower.renews(INSTANCE)).isTrue();
  }

  @Test
  @Covers({"L14", "P20"})
  void aRevocationIsSeenWhenItIsAppliedOrWithinOneWindow() {
    follower.acquire(INSTANCE);
    follower.acquire(CHECK);
    revoke(CHECK);
    assertThat(follower.renews(CHECK)).isFalse();

    follower.frozenView = world.view();
    follower.losesReads = true;
    revoke(INSTANCE);
    run(900);
    assertThat(follower.renews(INSTANCE)).isFalse();
  }

  @Test
  @Covers({"L15", "P18", "G3"})
  void aRenewalThatIsNeverReportedStillCounts() {
    follower.acquire(INSTANCE);
    run(5_000);
    follower.setPartitioned(true);
    run(600);
    assertThat(follower.renews(INSTANCE)).isTrue();
    run(TTL * 1_000);
    assertThat(world.expired).doesNotContain(INSTANCE);
    run(600);
    assertThat(world.expired).contains(INSTANCE);
  }

  @Test
  @Covers({"L15", "P18"})
  void aClientThatMovesAfterAnUnreportedRenewalKeepsItsLease() {
    follower.acquire(INSTANCE);
    run(8_000);
    follower.setPartitioned(true);
    assertThat(follower.renews(INSTANCE)).isTrue();
    run(TTL * 1_000 - 100);

    new Follower(3, 100).acquire(INSTANCE);
    assertExpiresAfter(INSTANCE, TTL * 1_000);
  }

  @Test
  @Covers("L15")
  void aDelayedCopyOfAReleaseIsIgnored() {
    follower.acquire(INSTANCE);
    run(TTL * 1_000 * 3 / 4 + 400);
    DelegateReport release = follower.reports.getLast();
    assertThat(release.getReleasedList()).containsExactly(INSTANCE);
    follower.acquire(INSTANCE);
    run(5_000);

    Future<Long> session = leader.expiry.renewals().report(world.client, follower.id, release);
    run(10);
    assertThat(session.result()).isEqualTo(release.getSession());
    follower.setPartitioned(true);
    assertThat(follower.renews(INSTANCE)).isTrue();
    run(TTL * 1_000);
    assertThat(world.expired).doesNotContain(INSTANCE);
  }

  @Test
  @Covers("G3")
  void aDelegateThatShutsDownDelaysNoExpiry() {
    follower.acquire(INSTANCE);
    run(5_000);
    Future<Void> released = follower.delegate.releaseAll(world.client);
    run(10);
    assertThat(released.succeeded()).isTrue();
    follower.setPartitioned(true);
    assertExpiresAfter(INSTANCE, TTL * 1_000 - 5_000);
  }

  @Test
  @Covers("L14")
  void aDelegateThatTheLeaderHasForgottenClaimsItsLeasesAgain() {
    follower.acquire(INSTANCE);
    follower.losesReports = true;
    for (int i = 0; i < 26; i++) {
      run(5_000);
      follower.forward(INSTANCE);
    }
    follower.losesReports = false;
    run(DELEGATION_MS);
    assertThat(follower.renews(INSTANCE)).isFalse();
    follower.acquire(INSTANCE);
  }

  @Test
  @Covers({"L4", "L14"})
  void aNewTermEndsAllDelegations() {
    follower.acquire(INSTANCE);
    world.lead(1);
    run(DELEGATION_MS);
    assertThat(follower.renews(INSTANCE)).isFalse();
    follower.acquire(INSTANCE);
  }

  @Test
  void theRemainingTimeIncludesAnUnreportedRenewal() {
    follower.acquire(INSTANCE);
    assertThat(follower.delegate.remainingNs(INSTANCE, SECOND)).isEqualTo(TTL * SECOND);
    assertThat(follower.delegate.remainingNs(INSTANCE, Renewals.UNKNOWN))
        .isEqualTo(Renewals.UNKNOWN);
  }

  @Test
  void theLeaderRenewsTheLeasesBeyondTheLimit() {
    Follower small = new Follower(3, 1);
    small.acquire(INSTANCE);
    small.forward(CHECK);
    run(DELEGATION_MS);
    assertThat(small.renews(CHECK)).isFalse();
  }

  @Test
  @Covers({"G2", "L11"})
  void aCheckGetsItsGracePeriodAlthoughItsLastHeartbeatWasNotReported() {
    follower.acquire(CHECK);
    run(8_900);
    follower.setPartitioned(true);
    assertThat(follower.renews(CHECK)).isTrue();
    run(4_000); // the leader notices the outage after the deadline that it knows
    world.unreachable.add(follower.id);

    run(120_000);
    assertThat(world.expired).doesNotContain(CHECK);
  }

  @Test
  @Covers({"G2", "L11"})
  void reportedRenewalsAloneQualifyAServiceForDeferral() {
    long[] shop = LongStream.rangeClosed(4, 8).toArray();
    for (long id : shop) {
      attach("/services/shop/i" + id, id);
    }
    run(DELEGATION_MS);
    for (long id : shop) { // as if the previous leader's responses had been delayed
      follower.delegate.onRenewedByLeader(id, TTL, world.lastLeaderChangeNs);
    }
    for (int round = 0; round < 4; round++) {
      run(4_000);
      assertThat(LongStream.of(shop).allMatch(follower::renews)).isTrue();
    }

    run(2 * TTL * 1_000);
    assertThat(world.expired).doesNotContainAnyElementsOf(LongStream.of(shop).boxed().toList());
  }

  @ParameterizedTest
  @ValueSource(longs = {6_000, 20_000})
  @Covers({"G2", "L11"})
  void aLateReportDoesNotEndTheDeferralOfALostService(long partitionMs) {
    long[] shop = LongStream.rangeClosed(4, 8).toArray();
    for (long id : shop) {
      attach("/services/shop/i" + id, id);
      follower.forward(id);
    }
    for (int round = 0; round < 4; round++) {
      run(4_000);
      follower.losesReports = round == 3;
      assertThat(LongStream.of(shop).allMatch(follower::renews)).isTrue();
    }
    run(partitionMs);
    follower.losesReports = false; // but the clients are still partitioned

    run(2 * TTL * 1_000);
    assertThat(world.expired).doesNotContainAnyElementsOf(LongStream.of(shop).boxed().toList());
  }
}
