package io.mooring.lease;

import static io.mooring.lease.LeaseWorld.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.api.testing.Covers;
import io.mooring.machine.Commands;
import io.mooring.outage.DeferralPolicy.Kind;
import io.mooring.outage.OutageHistory;
import io.mooring.read.LeaseKeysReader;
import io.vertx.core.Future;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Three members, of which the first two are simulated, and five leases with a TTL of 30 s. Each
 * test begins just after member 1 has renewed them all.
 */
@SuppressWarnings("NullAway.Init") // start() sets the field
class OutageGraceTest {

  private static final int TTL = 30;
  private static final int FIVE_MINUTES = 300;

  private static final long INSTANCE = 1;
  private static final long OTHER_INSTANCE = 2;
  private static final long PLAIN = 3;
  private static final long MIXED = 4;
  private static final long WITHOUT_KEYS = 5;

  @TempDir Path directory;
  private LeaseWorld world;

  @BeforeEach
  void start() {
    world = new LeaseWorld(1, directory);
    world.grantAll(5, TTL);
    attach("/relayed/a", INSTANCE);
    attach("/relayed/b", OTHER_INSTANCE);
    attach("/plain", PLAIN);
    attach("/relayed/c", MIXED);
    attach("/locks/of-any-form", MIXED);
    world.lead(3);
    addMember();
    addMember();
    run(1);
    world.lead(1);
    run(1);
    renew(INSTANCE, OTHER_INSTANCE, PLAIN, MIXED, WITHOUT_KEYS);
  }

  @AfterEach
  void close() {
    world.engine.close();
  }

  private void addMember() {
    LeaseWorld.Member member = world.member(LeaseTiming.of(SECOND));
    LeaseKeys keys =
        new LeaseKeysReader(
            member.strand,
            task -> {
              world.raft.timer(20 * LeaseWorld.MS, task);
              return true;
            },
            member::view,
            List.of(),
            (store, key) ->
                key.toStringUtf8().startsWith("/relayed/") ? Kind.RELAYED_LEASE : Kind.LEASE);
    member.expiry.enableGuard(
        new ExpiryGuardSettings(0, ExpiryGuardSettings.MIN_LEASES, keys, member.outages));
  }

  private void attach(String key, long leaseId) {
    world.apply(Commands.put(key, new byte[1], leaseId), world.term);
  }

  private void run(int seconds) {
    world.sim.advance(seconds * SECOND);
  }

  /** Renews leases, which takes one second. */
  private void renew(long... ids) {
    Future<long[]> renewed = leases().renewals().renew(world.client, ids);
    run(1);
    assertThat(renewed.result()).containsOnly(TTL);
  }

  private LeaseExpiry leases() {
    return world.members.get((int) world.leader - 1).expiry;
  }

  private void assertInstanceExpiresAfter(int seconds) {
    run(seconds - 2);
    assertThat(world.expired).doesNotContain(INSTANCE);
    run(4);
    assertThat(world.expired).contains(INSTANCE);
  }

  @Test
  @Covers("L10")
  void withoutAnOutageEveryLeaseExpiresOnTime() {
    run(TTL);
    assertThat(world.expired).hasSize(5);
  }

  @Test
  @Covers({"G2", "L11"})
  void aSilentMemberHoldsOnlyRelayedLeasesAndALateRenewalSavesThem() {
    world.unreachable.add(3L);
    run(TTL);
    assertThat(world.expired).containsExactlyInAnyOrder(PLAIN, MIXED, WITHOUT_KEYS);
    assertThat(world.members.get(0).outages.disconnectedMembers()).isOne();

    run(180);
    assertThat(leases().meter().held()).isEqualTo(2);
    renew(INSTANCE, OTHER_INSTANCE);
    assertThat(leases().meter().held()).isZero();
    assertThat(leases().meter().renewedWhileDeferred.sum()).isEqualTo(2);
  }

  @Test
  @Covers({"G3", "L11"})
  void theGraceEndsThoughTheMemberStaysSilent() {
    world.unreachable.add(3L);
    assertInstanceExpiresAfter(FIVE_MINUTES + TTL);
    assertThat(leases().meter().held()).isZero();
  }

  @Test
  void aLeaseThatIsRenewedThroughAnotherMemberGetsNoGrace() {
    world.unreachable.add(3L);
    run(5);
    renew(INSTANCE);
    run(TTL);
    assertThat(world.expired).contains(INSTANCE).doesNotContain(OTHER_INSTANCE);
  }

  @Test
  @Covers("G2")
  void aRenewalThatAMemberCompletesDuringItsShutdownKeepsTheGrace() {
    world.unreachable.add(3L);
    run(1);
    Future<long[]> renewed =
        leases().renewals().renewForwarded(world.client, new long[] {INSTANCE}, 3, world.term);
    run(1);
    assertThat(renewed.result()).containsOnly(TTL);

    assertInstanceExpiresAfter(FIVE_MINUTES + TTL - 2);
  }

  @Test
  void aShortOutageGivesAShortGrace() {
    world.unreachable.add(3L);
    run(10);
    world.unreachable.clear();
    assertInstanceExpiresAfter(10 + TTL);
  }

  @Test
  @Covers("L11")
  void aLinkThatFlapsDoesNotProlongTheGrace() {
    for (int round = 0; round < 4; round++) {
      world.unreachable.add(3L);
      run(10);
      world.unreachable.clear();
      run(10);
    }
    assertThat(world.expired).contains(INSTANCE);
  }

  @Test
  @Covers("G2")
  void theSuccessorOfALeaderThatHangsGivesTheGrace() {
    world.unreachable.add(1L);
    run(2);
    world.lead(2);
    run(TTL + 2);
    assertThat(world.expired).containsExactlyInAnyOrder(PLAIN, MIXED, WITHOUT_KEYS);
    assertInstanceExpiresAfter(FIVE_MINUTES - 4);
  }

  @Test
  @Covers("L11")
  void furtherLeadersDoNotBeginTheGraceAgain() {
    world.unreachable.add(3L);
    run(200);
    world.lead(2);
    assertInstanceExpiresAfter(100 + TTL);
  }

  @Test
  @Covers("G2")
  void aTimeWithoutALeaderIsGivenOnceMoreAfterItsEnd() {
    world.lead(0);
    run(100);
    world.lead(2);
    run(TTL + 2);
    assertThat(world.expired).containsExactlyInAnyOrder(PLAIN, MIXED, WITHOUT_KEYS);
    assertInstanceExpiresAfter(100 - 2);
  }

  @Test
  @Covers("G2")
  void aMemberThatStartsAndLeadsAssumesALongOutage() {
    world.lead(0);
    addMember();
    world.lead(3);
    assertInstanceExpiresAfter(FIVE_MINUTES + TTL);
  }

  @Test
  @Covers("G2")
  void aRestartedMemberThatTakesOverCountsItsOwnDowntime() {
    restartThirdMember(100).onClientPortsOpened();
    run(1);
    world.lead(3);

    run(TTL + 2);
    assertThat(world.expired).containsExactlyInAnyOrder(PLAIN, MIXED, WITHOUT_KEYS);
    assertInstanceExpiresAfter(100 - 2);
  }

  @Test
  @Covers("G2")
  void aLeaderWhosePortsAreStillClosedGivesTheGrace() {
    OutageHistory restarted = restartThirdMember(0);
    world.lead(3);

    run(2 * TTL);
    assertThat(world.expired).containsExactlyInAnyOrder(PLAIN, MIXED, WITHOUT_KEYS);
    restarted.onClientPortsOpened();
    assertInstanceExpiresAfter(2 * TTL + 1 + TTL);
  }

  @Test
  @Covers("G3")
  void aRestartDelaysNothingOnceItsClientsAreBack() {
    restartThirdMember(5).onClientPortsOpened();
    run(10);
    world.lead(3);

    assertInstanceExpiresAfter(TTL + 1);
  }

  /** Starts member 3, which follows member 1 and has its client ports closed. */
  private OutageHistory restartThirdMember(int downSeconds) {
    addMember();
    OutageHistory outages = world.members.getLast().outages;
    outages.restoreDowntime(downSeconds * SECOND);
    outages.onStartup();
    run(1);
    return outages;
  }

  @Test
  void theGraceRunsOutInSkippedTime() {
    world.unreachable.add(3L);
    skip(200);
    assertThat(world.expired).containsExactlyInAnyOrder(PLAIN, MIXED, WITHOUT_KEYS);
    renew(OTHER_INSTANCE);

    skip(20);
    assertThat(world.expired).hasSize(3);
    skip(120);
    assertThat(world.expired).hasSize(5);
  }

  @ParameterizedTest
  @ValueSource(ints = {-10, 0, 10, 30, 60, 100, 150, 1_000})
  void skippedTimeThatEndsNearTheDeadlineKeepsTheGrace(int leftMs) {
    world.unreachable.add(3L);
    Future<Long> remainingNs = leases().renewals().remainingNs(world.client, INSTANCE);
    run(1);
    world.promisedUntilNs.clear(); // they were made by the loop's time, which does not jump
    Future<Boolean> led = world.jump(remainingNs.result() - SECOND - leftMs * LeaseWorld.MS);
    run(3);

    assertThat(led.result()).isTrue();
    assertThat(world.expired).containsExactlyInAnyOrder(PLAIN, MIXED, WITHOUT_KEYS);
  }

  private void skip(int seconds) {
    Future<Boolean> led = world.jump(seconds * SECOND);
    run(1);
    assertThat(led.result()).isTrue();
  }

  @Test
  void followersKnowSinceWhenTheClientsOfALongOutageAreBack() {
    OutageHistory follower = world.members.get(1).outages;
    world.unreachable.add(3L);
    run(50);
    assertThat(follower.sinceClientsBackNs(60 * SECOND)).isEqualTo(Long.MAX_VALUE);
    run(20);
    world.unreachable.clear();
    run(60);
    assertThat(follower.sinceClientsBackNs(60 * SECOND)).isZero();
    run(30);
    assertThat(follower.sinceClientsBackNs(60 * SECOND)).isBetween(19 * SECOND, 21 * SECOND);
  }

  @Test
  void aLongPauseIsAnOutageWhoseClientsTakeAsLongToReturn() {
    OutageHistory follower = world.members.get(1).outages;
    follower.onPause(SECOND);
    assertThat(follower.sinceClientsBackNs(SECOND)).isEqualTo(Long.MAX_VALUE);

    follower.onPause(20 * SECOND);
    assertThat(follower.sinceClientsBackNs(20 * SECOND)).isZero();

    run(30);
    assertThat(follower.sinceClientsBackNs(20 * SECOND)).isBetween(9 * SECOND, 11 * SECOND);
  }
}
