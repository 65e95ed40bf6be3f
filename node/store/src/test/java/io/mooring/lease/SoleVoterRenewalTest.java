package io.mooring.lease;

import static io.mooring.lease.LeaseWorld.MS;
import static io.mooring.lease.LeaseWorld.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.api.internalpb.Command;
import io.mooring.api.testing.Covers;
import io.mooring.machine.Commands;
import io.vertx.core.Future;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A sole voter that has applied its whole log needs no ReadIndex. In these tests, it gets none. */
class SoleVoterRenewalTest {

  private static final long LEASE = 7;

  @TempDir Path directory;
  private LeaseWorld world;
  private Renewals leader;

  private void lead(long... voters) {
    world = new LeaseWorld(1, directory);
    world.apply(Commands.found(voters), world.term);
    leader = world.member(LeaseWorld.timing()).expiry.renewals();
    world.lead(1);
    world.sim.advance(SECOND);
    world.apply(Commands.grant(LEASE, 2), world.term);
    world.holdProofs(true);
  }

  private Future<long[]> renew(long... ids) {
    Future<long[]> renewal = leader.renew(world.client, ids);
    world.sim.advance(MS);
    return renewal;
  }

  @Test
  @Covers("R13")
  void itServesRenewalsAndTtlQueriesOnArrival() {
    lead(1);
    assertThat(renew(LEASE, 8).result()).containsExactly(2, 0);
    Future<Long> remainingNs = leader.remainingNs(world.client, LEASE);
    world.sim.advance(MS);
    assertThat(remainingNs.result()).isBetween(SECOND, 2 * SECOND);
  }

  @Test
  @Covers("R13")
  void aLeaderWithOtherVotersWaits() {
    lead(1, 2);
    assertThat(renew(LEASE).isComplete()).isFalse();
  }

  @Test
  @Covers("P20")
  void itWaitsForAnEntryThatALearnerMayHaveAcknowledged() {
    lead(1);
    world.unapplied.add(Commands.grant(8, 30));
    assertThat(renew(8).isComplete()).isFalse();
  }

  @Test
  @Covers("P18")
  void itAllowsNoExpiry() {
    lead(1);
    world.sim.advance(3 * SECOND);
    assertThat(renew(8).result()).containsExactly(0);
    world.sim.advance(SECOND);
    assertThat(world.proposals).noneMatch(Command::hasExpireLeases);
  }
}
