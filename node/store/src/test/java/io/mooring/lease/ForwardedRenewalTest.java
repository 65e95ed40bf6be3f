package io.mooring.lease;

import static io.mooring.lease.LeaseWorld.MS;
import static io.mooring.lease.LeaseWorld.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.api.etcdserverpb.LeaseRevokeRequest;
import io.mooring.api.internalpb.Command;
import io.mooring.api.testing.Covers;
import io.mooring.machine.Commands;
import io.mooring.simulated.ConfigBuilder;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A follower's message confirms the leader for the renewals in it, and for nothing else. */
class ForwardedRenewalTest {

  private static final long FOLLOWER = 2;
  private static final long LEASE = 7;

  private LeaseWorld world;
  private Renewals leader;

  /** Heartbeats get no responses, so only a follower's own message can confirm the leader. */
  @BeforeEach
  void lead(@TempDir Path directory) {
    world = new LeaseWorld(1, directory);
    leader =
        world
            .member(
                ConfigBuilder.from(LeaseWorld.timing())
                    .with(LeaseTiming::maxCheckpointIntervalNs, 4 * SECOND)
                    .with(LeaseTiming::minCheckpointTtlSeconds, 120)
                    .build())
            .expiry
            .renewals();
    world.lead(1);
    world.sim.advance(20 * SECOND);
    world.apply(Commands.grant(LEASE, 60), world.term);
    world.holdProofs(true);
  }

  @Test
  @Covers({"R13", "P20"})
  void itNeedsNoRoundOfHeartbeats() {
    assertThat(forward(world.term, LEASE, 8).result()).containsExactly(60, 0);
  }

  @Test
  @Covers({"R13", "P18"})
  void aMessageFromAnotherTermWaitsForHeartbeats() {
    Future<long[]> renewal = forward(world.term - 1, LEASE);
    assertThat(renewal.isComplete()).isFalse();

    assertThat(afterHeartbeats(renewal)).containsExactly(60);
  }

  @Test
  @Covers({"R34", "P20"})
  void aRevocationThatIsNotAppliedYetIsNotOverlooked() {
    LeaseRevokeRequest revoke = LeaseRevokeRequest.newBuilder().setID(LEASE).build();
    world.unapplied.add(Command.newBuilder().setLeaseRevoke(revoke).build());

    assertThat(afterHeartbeats(forward(world.term, LEASE))).containsExactly(0);
  }

  @Test
  @Covers({"R34", "P18"})
  void aGrantThatIsNotAppliedYetDelaysOnlyItsOwnLease() {
    world.unapplied.add(Commands.grant(8, 30));

    assertThat(forward(world.term, LEASE).result()).containsExactly(60);
    assertThat(afterHeartbeats(forward(world.term, 8))).containsExactly(30);
  }

  @Test
  @Covers("P18")
  void aCheckpointIsClearedFirst() {
    world.apply(Commands.grant(8, 600), world.term);
    world.sim.advance(10 * SECOND + 100 * MS);
    assertThat(world.view().leases().get(8).effectiveSeconds()).isLessThan(600);

    assertThat(afterHeartbeats(forward(world.term, 8))).containsExactly(600);
    assertThat(world.view().leases().get(8).effectiveSeconds()).isEqualTo(600);
  }

  @Test
  @Covers({"R13", "P18", "P21"})
  void itConfirmsNeitherAnotherRenewalNorAnExpiry() {
    world.apply(Commands.grant(8, 2), world.term);
    Future<long[]> local = leader.renew(world.client, new long[] {8});
    world.sim.advance(3 * SECOND);

    assertThat(forward(world.term, LEASE).result()).containsExactly(60);
    world.sim.advance(SECOND);

    assertThat(local.isComplete()).isFalse();
    assertThat(world.proposals).noneMatch(Command::hasExpireLeases);
    assertThat(afterHeartbeats(local)).containsExactly(2);
  }

  @Test
  @Covers("P18")
  void aStalledRaftLoopDoesNotMakeItLate() {
    world.apply(Commands.grant(8, 2), world.term);
    Promise<Void> stall = Promise.promise();
    world.raftLoopTurn = stall.future();
    Future<long[]> renewal = forward(world.term, 8);
    world.sim.advance(3 * SECOND);
    stall.complete();

    assertThat(afterHeartbeats(renewal)).containsExactly(2);
  }

  private Future<long[]> forward(long term, long... ids) {
    Future<long[]> renewal = leader.renewForwarded(world.client, ids, FOLLOWER, term);
    world.sim.advance(MS);
    return renewal;
  }

  private long[] afterHeartbeats(Future<long[]> renewal) {
    world.unapplied.forEach(command -> world.apply(command, world.term));
    world.unapplied.clear();
    world.holdProofs(false);
    world.sim.advance(200 * MS);
    return renewal.result();
  }
}
