package io.mooring.lease;

import static io.mooring.lease.LeaseWorld.MS;
import static io.mooring.lease.LeaseWorld.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.api.error.EtcdError;
import io.mooring.api.testing.Covers;
import io.mooring.base.BackPressure.Reason;
import io.mooring.base.Check;
import io.mooring.machine.Commands;
import io.mooring.simulated.ConfigBuilder;
import io.vertx.core.Future;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Renewals that have to wait, and what happens to their leases meanwhile. */
@SuppressWarnings("NullAway.Init") // start() sets the fields
class RenewalTest {

  private static final long LONG = 1;
  private static final long OTHER = 2;
  private static final long LONG_TTL_SECONDS = 600;

  @TempDir Path directory;
  private LeaseWorld world;
  private LeaseWorld.Member leader;

  /** Starts a leader that makes a checkpoint every 4 s, and has made one of the long lease. */
  private void start(long tickNs) {
    world = new LeaseWorld(1, directory);
    leader =
        world.member(
            ConfigBuilder.from(LeaseWorld.timing())
                .with(LeaseTiming::tickNs, tickNs)
                .with(LeaseTiming::maxCheckpointIntervalNs, 4 * SECOND)
                .with(LeaseTiming::minCheckpointTtlSeconds, 120)
                .build());
    world.lead(1);
    world.sim.advance(20 * SECOND);
    grant(LONG, LONG_TTL_SECONDS);
    world.sim.advance(10 * SECOND + 100 * MS);
    assertThat(replicatedSeconds(LONG)).isLessThan(LONG_TTL_SECONDS);
  }

  private void grant(long id, long ttlSeconds) {
    world.apply(Commands.grant(id, ttlSeconds), world.term);
  }

  private Future<long[]> renew(long... ids) {
    return leader.expiry.renewals().renew(world.client, ids);
  }

  private long replicatedSeconds(long id) {
    return Check.present(world.view().leases().get(id), "no such lease").effectiveSeconds();
  }

  @Test
  @Covers({"P18", "L5"})
  void aRenewalFailsIfItsCheckpointIsResetInAnotherTerm() {
    start(SECOND); // the reset is applied before the tick that demotes the old leader
    world.extraProposalNs = 400 * MS;
    Future<long[]> renewal = renew(LONG);
    world.sim.advance(50 * MS);
    world.lead(2);
    world.sim.advance(600 * MS);
    assertThat(replicatedSeconds(LONG)).isLessThan(LONG_TTL_SECONDS);
    assertThat(renewal.cause()).hasMessageContaining(EtcdError.LEADER_CHANGED.text());
  }

  @Test
  @Covers("P18")
  void aLeaseGetsNoCheckpointWhileItsRenewalWaitsForAnotherLease() {
    start(100 * MS);
    grant(OTHER, LONG_TTL_SECONDS);
    world.sim.advance(3 * SECOND);
    world.extraProposalNs = 2 * SECOND;
    Future<long[]> renewal = renew(LONG, OTHER);
    world.sim.advance(3_500 * MS);
    assertThat(renewal.result()).containsOnly(LONG_TTL_SECONDS);
    assertThat(replicatedSeconds(OTHER)).isEqualTo(LONG_TTL_SECONDS);
  }

  @Test
  @Covers("P17")
  void aLeaseDoesNotExpireWhileItsRenewalWaitsForAnotherLease() {
    start(100 * MS);
    grant(OTHER, 2);
    world.sim.advance(1_500 * MS);
    world.extraProposalNs = SECOND;
    Future<long[]> renewal = renew(LONG, OTHER);
    world.sim.advance(2 * SECOND);
    assertThat(renewal.result()).containsExactly(LONG_TTL_SECONDS, 2);
    assertThat(world.expired).isEmpty();
  }

  /** The first renewal fails. A checkpoint after the reset of the second would undo that one. */
  @Test
  @Covers("P18")
  void aLeaseGetsNoCheckpointUntilAllOfItsRenewalsAreServed() {
    start(100 * MS);
    world.extraProposalNs = 3 * SECOND;
    Future<long[]> slow = renew(LONG);
    world.sim.advance(100 * MS);
    world.failsProposals = true;
    Future<long[]> failed = renew(LONG);
    world.sim.advance(100 * MS);
    world.failsProposals = false;
    world.sim.advance(5_500 * MS);
    assertThat(failed.failed()).isTrue();
    assertThat(slow.result()).containsExactly(LONG_TTL_SECONDS);
    assertThat(replicatedSeconds(LONG)).isEqualTo(LONG_TTL_SECONDS);
  }

  @Test
  @Covers("P17")
  void aRenewalThatCameInTimeKeepsItsLeaseAlthoughItFails() {
    start(100 * MS);
    grant(OTHER, 3);
    world.holdProofs(true);
    world.sim.advance(SECOND);
    Future<long[]> failed = renew(LONG, OTHER);
    world.sim.advance(7 * SECOND);
    world.faultPercent = 100;
    world.holdProofs(false);
    world.sim.advance(200 * MS);
    world.faultPercent = 0;
    assertThat(failed.failed()).isTrue();

    world.sim.advance(SECOND);
    Future<long[]> repeated = renew(OTHER);
    world.sim.advance(SECOND);
    assertThat(repeated.result()).containsExactly(3);
  }

  @Test
  void aRenewalDoesNotWaitForAnEarlierReadIndexBeforeRequestingItsOwn() {
    start(100 * MS);
    grant(OTHER, 60);
    world.holdProofs(true);
    for (int i = 1; i <= 3; i++) {
      var _ = renew(OTHER);
      world.sim.advance(MS);
      assertThat(world.heldProofs).hasSize(i);
    }
  }

  /** The ReadIndex that allows the expiry completes before the renewal's own. */
  @Test
  @Covers("P17")
  void anExpiryDoesNotOvertakeARenewalThatCameInTime() {
    start(100 * MS);
    grant(OTHER, 2);
    world.sim.advance(SECOND);
    world.holdProofs(true);
    Future<long[]> renewal = renew(OTHER);
    world.sim.advance(2 * SECOND);
    Runnable ownProof = world.heldProofs.remove(0);
    assertThat(world.heldProofs).isNotEmpty();
    world.holdProofs(false);
    world.sim.advance(SECOND);
    ownProof.run();
    world.sim.advance(100 * MS);
    assertThat(renewal.result()).containsExactly(2);
  }

  @Test
  void theRefusalEndsWithItsCause() {
    start(100 * MS);
    grant(OTHER, 60);
    world.holdProofs(true);
    List<Future<long[]>> stalled = new ArrayList<>();
    for (int round = 0; round < 30; round++) {
      stalled.addAll(renewOften());
    }
    assertThat(stalled).map(Future::cause).contains(Reason.RENEWALS.exception());

    world.holdProofs(false);
    for (int round = 0; round < 10; round++) {
      renewOften();
    }
    List<Future<long[]>> ordinary = new ArrayList<>();
    for (int round = 0; round < 30; round++) {
      ordinary.addAll(renewOften());
    }
    world.sim.advance(SECOND);
    assertThat(ordinary).allMatch(Future::succeeded);
  }

  private List<Future<long[]>> renewOften() {
    List<Future<long[]>> renewals = Stream.generate(() -> renew(OTHER)).limit(100).toList();
    world.sim.advance(100 * MS);
    return renewals;
  }
}
